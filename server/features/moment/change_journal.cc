#include "server/features/moment/change_journal.h"

#include <functional>

#include "cluster/base/byte_fields.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {
namespace {

constexpr size_t kRecentEntries = 1 << 15;  // fits into the processor's cache

}  // namespace

void ChangeJournal::Note(std::string_view store_key) {
  if (!is_on()) return;
  const uint64_t hash = storage::KeyedHash(store_key);
  const auto tag = static_cast<uint16_t>(hash >> 48 | 1);
  const cluster::Partition partition = cluster::PartitionOf(cluster::SlotIn(store_key));
  List& list = lists_[partition];
  Recent& recent = recent_[hash % kRecentEntries];
  if (recent.tag == tag && recent.partition == partition) {
    const auto at = static_cast<uint32_t>(recent.offset - list.forgotten);
    if (cluster::ByteReader(std::string_view(list.entries).substr(at)).Bytes() == store_key) return;
  }
  recent = {tag, partition, static_cast<uint32_t>(list.forgotten + list.entries.size())};
  Append(list, store_key);
}

void ChangeJournal::NoteFlush(std::optional<cluster::Database> database) {
  const auto entry = static_cast<char>(database.value_or(cluster::kMaxDatabases));
  for (List& list : lists_) Append(list, {&entry, 1});
}

void ChangeJournal::Append(List& list, std::string_view entry) {
  bytes_ -= list.entries.size();
  cluster::ByteWriter(list.entries).Bytes(entry);
  bytes_ += list.entries.size();
  if (bytes_ > most_bytes_) ForgetBefore(TakeMark());
}

ChangeJournal::Mark ChangeJournal::TakeMark() {
  lists_.resize(cluster::kPartitions);
  recent_.assign(kRecentEntries, {});
  Mark mark;
  for (const List& list : lists_) mark.push_back(list.forgotten + list.entries.size());
  return mark;
}

void ChangeJournal::ForgetBefore(const Mark& mark) {
  for (size_t i = 0; i < lists_.size(); ++i) {
    List& list = lists_[i];
    if (mark[i] <= list.forgotten) continue;
    bytes_ -= mark[i] - list.forgotten;
    list.entries.erase(0, mark[i] - list.forgotten).shrink_to_fit();
    list.forgotten = mark[i];
  }
}

std::optional<std::string_view> ChangeJournal::Between(const Mark& from, const Mark& until,
                                                       cluster::Partition partition) const {
  const List& list = lists_[partition];
  if (from[partition] < list.forgotten) return std::nullopt;
  return std::string_view(list.entries)
      .substr(from[partition] - list.forgotten, until[partition] - from[partition]);
}

}  // namespace cartwheel::server
