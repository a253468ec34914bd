#include "server/features/backup/pruning.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <vector>

#include "server/features/backup/backup_files.h"
#include "server/features/backup/histories.h"

namespace cartwheel::server {
namespace {

class Pruner {
 public:
  Pruner(FileStore& store, const Histories& histories, OldestKept oldest)
      : store_(store), histories_(histories), oldest_(oldest) {}

  OrError<int64_t> Prune(uint64_t id);

 private:
  struct Listed {
    std::string path;
    BackupFile file;
  };
  struct Prunable {
    const History* history;
    int64_t last;  // its last moment in the lineage
    std::vector<Listed> fulls{};
  };

  OrError<> List(const History& history, const char* kind, std::vector<Listed>& files);
  const BackupName* OldestKeptFull() const;
  OrError<> DeleteBefore(const BackupName& full);
  OrError<> DeleteHistory(const History& history);
  OrError<int64_t> DeleteAbandonedParts(const std::vector<Listed>& fulls);

  FileStore& store_;
  const Histories& histories_;
  OldestKept oldest_;
  std::vector<Prunable> prunable_;  // the newest first
};

OrError<int64_t> Pruner::Prune(uint64_t id) {
  for (const auto& [each, last] : histories_.LineageOf(id)) {
    const History* const history = histories_.Find(each);
    const bool is_given_up =
        !histories_.IsCurrent(each) && history->tip.newest_ms <= oldest_.time_ms;
    if (history->last() > last && !is_given_up) continue;
    prunable_.push_back({history, last});
    if (const auto listed = List(*history, "full/", prunable_.back().fulls); !listed)
      return std::unexpected(listed.error());
  }
  if (prunable_.empty()) return 0;
  std::ranges::sort(prunable_, std::greater(), &Prunable::last);
  if (const BackupName* const full = OldestKeptFull()) {
    if (const auto deleted = DeleteBefore(*full); !deleted) return std::unexpected(deleted.error());
  }
  return DeleteAbandonedParts(prunable_.front().fulls);
}

OrError<> Pruner::List(const History& history, const char* kind, std::vector<Listed>& files) {
  const auto paths = store_.List(history.folder() + kind);
  if (!paths) return std::unexpected(paths.error());
  for (const std::string& path : *paths) {
    if (const auto file = BackupFile::Parse(history.folder(), path)) files.push_back({path, *file});
  }
  return {};
}

const BackupName* Pruner::OldestKeptFull() const {
  const BackupName* found = nullptr;
  for (const Prunable& each : prunable_) {
    for (const auto& [path, file] : each.fulls) {
      const BackupName& name = file.name;
      if (file.kind == BackupFile::Kind::kLast &&
          name.number <= std::min(each.last, oldest_.number) && name.time_ms <= oldest_.time_ms &&
          (found == nullptr || name.number > found->number))
        found = &name;
    }
  }
  return found;
}

// The newest go first, so that the rest can be restored at any point.
OrError<> Pruner::DeleteBefore(const BackupName& full) {
  const auto goes = [&full](const Prunable& of, const BackupName& name) {
    return of.last < full.first ||
           (name.is_full() ? name.first < full.first : name.number <= full.number);
  };
  const bool has_older = std::ranges::any_of(prunable_, [&](const Prunable& each) {
    return std::ranges::any_of(each.fulls,
                               [&](const Listed& it) { return goes(each, it.file.name); });
  });
  if (const auto verified = has_older ? VerifyBackup(store_, full) : OrError<>(); !verified)
    return std::unexpected(verified.error() + ", so older backups are kept");
  for (const Prunable& each : prunable_) {
    const bool goes_whole = each.last < full.first;
    if (each.history->first > full.number || (!has_older && !goes_whole)) continue;
    // Without its tips, no file of it counts as missing.
    for (const std::string& tip :
         goes_whole ? each.history->tip_files : std::vector<std::string>()) {
      if (auto deleted = store_.Delete(tip); !deleted) return deleted;
    }
    std::vector<Listed> files = each.fulls;
    if (auto listed = List(*each.history, "changes/", files); !listed) return listed;
    std::ranges::sort(files, std::greater(), [](const Listed& it) { return it.file.name.number; });
    for (const auto& [path, file] : files) {
      if (auto deleted = goes(each, file.name) ? store_.Delete(path) : OrError<>(); !deleted)
        return deleted;
    }
    if (auto deleted = goes_whole ? DeleteHistory(*each.history) : OrError<>(); !deleted)
      return deleted;
  }
  return {};
}

// Its file stays while a parent does, which would otherwise look as if nothing had continued it.
OrError<> Pruner::DeleteHistory(const History& history) {
  for (const char* const kind : {"full/", "changes/", ""}) {
    if (!history.is_flat || *kind != '\0') std::ignore = store_.Delete(history.folder() + kind);
  }
  const bool has_parent = std::ranges::any_of(
      history.parents, [this](uint64_t parent) { return histories_.Find(parent) != nullptr; });
  return has_parent ? OrError<>() : store_.Delete(history.file());
}

// A full backup counts as given up when a later one is finished.
OrError<int64_t> Pruner::DeleteAbandonedParts(const std::vector<Listed>& fulls) {
  std::map<int64_t, int64_t> finished;  // the number of each, by its first moment
  for (const auto& [path, file] : fulls) {
    if (file.kind == BackupFile::Kind::kLast) finished.emplace(file.name.first, file.name.number);
  }
  if (finished.empty()) return 0;
  for (const auto& [path, file] : fulls) {
    if (finished.contains(file.name.first) || file.name.first > finished.rbegin()->first) continue;
    if (const auto deleted = store_.Delete(path); !deleted) return std::unexpected(deleted.error());
  }
  return finished.rbegin()->second;
}

}  // namespace

OrError<int64_t> PruneBackups(FileStore& store, uint64_t history, OldestKept oldest) {
  const auto histories = Histories::Read(store);
  if (!histories) return std::unexpected(histories.error());
  return Pruner(store, *histories, oldest).Prune(history);
}

}  // namespace cartwheel::server
