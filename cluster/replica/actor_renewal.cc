#include "cluster/replica/actor_renewal.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {

ActorRenewal::ActorRenewal(PageStore& pages, const Promises& promises, const RunStart& start,
                           bool always_durable)
    : records_(pages.records()),
      pages_(pages),
      promises_(promises),
      runs_(records_.engine(), start, always_durable) {}

void ActorRenewal::Begin(bool may_have_lost_writes, bool is_new) {
  const bool is_alone = records_.ownership().alone;
  if (may_have_lost_writes && !is_alone) {
    records_.vnodes().NoteLossOfAll();
    for (Partition partition = 0; partition < kPartitions; ++partition)
      records_.losses().NoteAll(partition);
  } else if (may_have_lost_writes || (is_new && !is_alone) || runs_.past() == Past::kMayLack) {
    records_.vnodes().RotateAll();
  } else if (runs_.past() == Past::kMayBeOld) {
    records_.vnodes().TakeNewActors();
  }
}

void ActorRenewal::TakeOwnership(const Ownership& now, bool is_new,
                                 std::vector<std::string>& damage) {
  const auto stored = records_.engine().Get(storage::Keyspace::kMeta, kOwnershipKey);
  const auto before = stored ? DecodeOwnership(*stored) : std::nullopt;
  if (stored && !before) {
    damage.emplace_back("which partitions this node owned: all go on under new actors");
    records_.vnodes().RotateAll();
  }
  if (before && !is_new) {
    records_.SetOwnership(*before);
    return SetOwnership(now);
  }
  ownership_due_ = !now.alone;
  if (now.alone) records_.vnodes().MarkAllComplete();
}

void ActorRenewal::SetOwnership(const Ownership& now) {
  pages_.open().ForEach([&](LargeCollection& large) {
    if (!now.Owns(large.partition())) large.told.clear();
  });
  const Ownership before = records_.ownership();
  records_.SetOwnership(now);
  records_.expiries().LookAgainFrom(0);
  if (now != before) ownership_due_ = true;
  if (now.alone) return records_.vnodes().MarkAllComplete();
  const auto begins_to_arrive = [&](Partition partition) {
    const auto arrives = now.arriving.find(partition);
    if (arrives == now.arriving.end()) return false;
    const auto arrived = before.arriving.find(partition);
    return arrived == before.arriving.end() || arrived->second != arrives->second;
  };
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (!now.Owns(partition)) continue;
    if (before.Owns(partition) && !begins_to_arrive(partition)) continue;
    records_.vnodes().Renew(partition);
    records_.NoteEarlierRecords(partition);
  }
}

bool ActorRenewal::RotateIfBehind(Partition partition, const ReceivedDots& received) {
  const ActorId actor = records_.vnodes().Of(partition).actor;
  const uint64_t highest = actor == ActorId{} ? 0 : received.HighestOf(actor);
  if (highest == 0 || !records_.vnodes().IsBehind(partition, Dot{actor, highest})) return false;
  if (received.IsClosed(actor)) {  // the owners have retired this actor (actor_retirement.h)
    Rebuild(partition);
  } else {
    records_.RotateAll();
  }
  return true;
}

bool ActorRenewal::RotateIfPast(const Run& told) {
  if (!runs_.IsLater(told)) return false;
  runs_.Follow(told);
  records_.RotateAll();
  return true;
}

OwnerWord ActorRenewal::WordOn(Partition partition) {
  // A vnode without an actor gets one here, so that it can report even if it has received nothing.
  records_.vnodes().ActorOf(partition);
  OwnerWord word = WordOf(records_.vnodes().Of(partition));
  // The report leaves out this vnode's last dots if their commit has failed (see Vnodes::Mint).
  word.counter = std::min(word.counter, word.received.BaseOf(word.actor));
  word.promised = promises_.promised(partition);
  return word;
}

void ActorRenewal::Rebuild(Partition partition) {
  records_.vnodes().Rotate(partition);
  records_.NoteEarlierRecords(partition);
}

// The ownership and the runs stay due until they are stored. So a full disk has to take them, or
// every turn fails.
bool ActorRenewal::Stage() {
  const bool marks_run = runs_.Stage();
  if (ownership_due_)
    records_.engine().PutRemains(storage::Keyspace::kMeta, kOwnershipKey,
                                 EncodeOwnership(records_.ownership()));
  return marks_run;
}

void ActorRenewal::Committed() {
  ownership_due_ = false;
  runs_.Committed();
}

}  // namespace cartwheel::cluster
