#include "server/client/supply.h"

#include <algorithm>

#include "server/ops/stream.h"
#include "server/ops/stream_reads.h"

namespace cartwheel::server {

bool Wanted::is_of_group() const {
  return type == cluster::Type::kStream && AwaitedEntries::Decode(of_stream).group;
}

bool Wanted::claims() const {
  return type == cluster::Type::kStream && AwaitedEntries::Decode(of_stream).claims_after_ms;
}

Supply::Supply(cluster::Collection* items, int64_t now_ms)
    : items_(items), now_ms_(now_ms), left_(items == nullptr ? 0 : items->size()) {}

bool Supply::Take(const Wanted& wanted) {
  if (items_ == nullptr || items_->type() != wanted.type) return wanted.is_of_group();
  const auto take_one = [](uint64_t& left) {
    if (left == 0) return false;
    --left;
    return true;
  };
  if (wanted.type != cluster::Type::kStream) return take_one(left_);
  const AwaitedEntries awaited = AwaitedEntries::Decode(wanted.of_stream);
  Stream stream(*items_);
  if (!awaited.group) return stream.LastEntry() && stream.LastEntry()->id > awaited.after;
  auto left = left_by_group_.find(*awaited.group);
  if (left == left_by_group_.end()) {
    const auto group = stream.FindGroup(*awaited.group);
    if (!group) return true;
    const auto first = IdAfter(group->last_id);
    left =
        left_by_group_.emplace(*awaited.group, first ? stream.CountEntries({.first = *first}) : 0)
            .first;
  }
  return take_one(left->second) ||
         (awaited.claims_after_ms && TakeIdle(*awaited.group, *awaited.claims_after_ms));
}

// Idle entries wake one client of their group. Its claim changes the key, which wakes the next one.
bool Supply::TakeIdle(std::string_view group, int64_t least_idle_ms) {
  const auto [found, is_new] = idle_ms_by_group_.try_emplace(std::string(group));
  std::optional<int64_t>& longest = found->second;
  if (is_new) {
    Stream stream(*items_);
    const StreamGroup stored = stream.FindGroup(group).value_or(StreamGroup());
    stream.ForEachPendingByDelivery(stored, [&](const PendingEntry& pending) {
      if (stream.FindEntry(pending.id)) longest = pending.IdleMs(now_ms_);
      return !longest;
    });
  }
  if (!longest) return false;
  if (*longest < least_idle_ms) {
    grows_in_ms_ = std::min(grows_in_ms_.value_or(INT64_MAX), least_idle_ms - *longest);
    return false;
  }
  longest.reset();
  return true;
}

}  // namespace cartwheel::server
