#include "cluster/replica/tombstone_sweeper.h"

#include <algorithm>
#include <utility>

#include "cluster/record/apply.h"
#include "cluster/record/pages.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/key_walk.h"

namespace cartwheel::cluster {

TombstoneSweeper::Walked TombstoneSweeper::Forget(Partition partition, const Floor& floor,
                                                  size_t limit, std::string& after) {
  Walked walked;
  Tombstones& tombstones = records_.tombstones();
  if (!records_.MayForgetIn(partition)) {
    tombstones.Distrust(partition);
    after.clear();
    return walked;
  }
  if (after.empty()) tombstones.BeginWalk(partition);
  StoredRecord record;
  // Collect the store keys first and forget afterwards, because a write invalidates the walk's
  // cursor.
  std::vector<std::string> found;
  std::optional<KeyWalk> open(std::in_place, records_, partition);
  KeyWalk& walk = *open;
  for (walk.SeekBehind(after); walk.AtKey() && walked.looked_at < limit; walk.Next()) {
    ++walked.looked_at;
    after = walk.store_key();
    if ((walk.MayBeHidden() || walk.IsRoot()) && walk.Read(record.container) &&
        Tombstones::HasAny(record.container))
      found.push_back(after);
  }
  if (!walk.AtKey()) after.clear();
  open.reset();
  for (const std::string& store_key : found)
    walked.forgotten += ForgetIn(store_key, floor, record) ? 1 : 0;
  return walked;
}

TombstoneSweeper::Walked TombstoneSweeper::ForgetNoted(Partition partition, const Floor& floor) {
  Walked walked;
  if (!records_.MayForgetIn(partition)) return walked;
  StoredRecord record;
  constexpr size_t kPrefetched = 16;
  const std::span<const std::string_view> noted = records_.tombstones().Take(partition);
  for (size_t i = 0; i < noted.size(); ++i) {
    if (i % kPrefetched == 0)
      records_.engine().Prefetch(storage::Keyspace::kData,
                                 noted.subspan(i, std::min(kPrefetched, noted.size() - i)));
    walked.forgotten += ForgetIn(noted[i], floor, record) ? 1 : 0;
  }
  walked.looked_at = noted.size();
  return walked;
}

// Erases a tombstone, or drops the reset counts of a record, if the floor allows it. A record that
// stays is noted in Tombstones again, for a later try. `record` is only a buffer. Returns whether
// the record was erased.
bool TombstoneSweeper::ForgetIn(std::string_view store_key, const Floor& floor,
                                StoredRecord& record) {
  record.store_key = store_key;
  records_.LoadToChange(record);
  if (record.state != StoredRecord::State::kSound || !Tombstones::HasAny(record.container))
    return false;
  const Partition partition = record.partition();
  if (record.is_page() || record.container.paging) {
    const bool has_work = HasDrafts(record.container) || MayForget(record.container, floor) ||
                          ForgetResetCounts(record.container, floor);
    if (has_work && ForgetPaged(store_key, floor, record)) return true;
  } else if (MayForget(record.container, floor)) {
    records_.EraseContext(store_key, record.bytes);
    return true;
  } else if (ForgetResetCounts(record.container, floor)) {
    records_.Save(record, 0);
  }
  records_.tombstones().Note(partition, store_key);
  return false;
}

// As ForgetIn, for a root or a page. Nothing is erased before all owners have received the dots
// that the root lists as cleared. A root is erased only after all of its pages. Returns whether the
// record was erased.
bool TombstoneSweeper::ForgetPaged(std::string_view store_key, const Floor& floor,
                                   StoredRecord& record) {
  const StoreKeyParts parts = *DecodeStoreKey(store_key);
  const KeyRef ref{parts.database, parts.key};
  LargeCollection* const large = pages_.Find(ref);
  if (large == nullptr || page_work_.IsHeld(ref) || page_work_.IsSwept(ref)) return false;
  if (!large->drafts.empty()) {
    pages_.DropAbandonedDrafts(*large);
    return false;
  }
  const ReceivedDots cleared = large->cleared.Anywhere();
  const auto all_have = [&](ActorId actor) { return cleared.HighestOf(actor) <= floor(actor); };
  if (!std::ranges::all_of(cleared.actors(), all_have)) return false;
  if (!parts.page && large->directory.pages() > 0) return false;
  record.store_key = store_key;
  records_.LoadToChange(record);
  if (MayForget(record.container, floor)) {
    pages_.EraseRecord(record);
    return true;
  }
  if (parts.page && ForgetResetCounts(record.container, floor))
    pages_.Save(*large, *parts.page, record);
  return false;
}

}  // namespace cartwheel::cluster
