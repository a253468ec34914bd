#include "storage/data_check.h"

#include <algorithm>
#include <utility>

#include "storage/patch.h"
#include "storage/posix_disk.h"

namespace cartwheel::storage {

Result<DataCheck> DataCheck::Open(const std::string& directory) {
  Result<DataDirectory> opened = DataDirectory::OpenForCheck(directory);
  if (!opened) return std::unexpected(opened.error());
  DataCheck check(*std::move(opened));
  Result<BaseCheck> base = CheckBase(check.directory_.data_file());
  if (!base) return std::unexpected(base.error());
  check.base_ = *std::move(base);
  if (auto read = check.ReadTheLog(); !read) return std::unexpected(read.error());
  return check;
}

Result<void> DataCheck::ReadTheLog() {
  const auto disk = NewPosixDisk(directory_.path());
  const auto apply = [this](LogPosition end, std::string_view payload) -> Result<void> {
    while (const auto operation = TakeOperation(payload)) {
      switch (operation->kind) {
        case LogOperation::Kind::kPut:
          changes_.Put(operation->keyspace, operation->key, operation->value);
          if (!edits_.empty()) edits_.erase({operation->keyspace, std::string(operation->key)});
          break;
        case LogOperation::Kind::kEdit:
        case LogOperation::Kind::kSplice: Edit(*operation); break;
        case LogOperation::Kind::kDelete:
          changes_.Delete(operation->keyspace, operation->key);
          break;
        case LogOperation::Kind::kDeleteRange:
          changes_.DeleteRange(operation->keyspace, operation->key, operation->value);
          break;
      }
    }
    if (!payload.empty()) return UnknownOperation(end);
    return {};
  };
  const auto contents = ReadLog(*disk, base_.covered, apply, log_);
  if (!contents) return std::unexpected(contents.error());
  log_goes_on_ = std::ranges::any_of(contents->segments, [this](const auto& segment) {
    return segment.begin <= base_.covered &&
           base_.covered - segment.begin <= segment.file->Size().value_or(0);
  });
  segments_ = contents->segments.size();
  return {};
}

// Applying each edit at once would copy a long value for each of its splices.
void DataCheck::Edit(const LogOperation& edit) {
  edits_[{edit.keyspace, std::string(edit.key)}].emplace_back(edit.kind, edit.value);
}

void DataCheck::VisitEdited(Keyspace keyspace, std::string_view key, std::string_view value,
                            const VisitRecord& visit) const {
  const auto edits = edits_.empty() ? edits_.end() : edits_.find({keyspace, std::string(key)});
  if (edits == edits_.end()) return visit(keyspace, key, value);
  std::string edited(value);
  std::string after;
  for (const auto& [kind, change] : edits->second) {
    if (kind == LogOperation::Kind::kEdit) {
      if (ApplyPatch(edited, change, after)) edited.swap(after);
    } else if (const auto splicing = DecodeLoggedSplicing(edited, change)) {
      splicing->ApplyTo(edited);
    }
  }
  visit(keyspace, key, edited);
}

Result<void> DataCheck::VisitRecords(const VisitRecord& visit) const {
  const auto of_base = CheckBase(
      directory_.data_file(), [&](Keyspace keyspace, std::string_view key, std::string_view value) {
        if (changes_.Find(keyspace, key).state == WriteBatch::State::kUntouched)
          VisitEdited(keyspace, key, value, visit);
      });
  if (!of_base) return std::unexpected(of_base.error());
  for (size_t i = 0; i < kKeyspaceCount; ++i) {
    const auto keyspace = static_cast<Keyspace>(i);
    for (const auto& [key, value] : changes_.entries(keyspace)) {
      if (value) VisitEdited(keyspace, key, *value, visit);
    }
  }
  return {};
}

}  // namespace cartwheel::storage
