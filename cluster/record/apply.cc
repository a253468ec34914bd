#include "cluster/record/apply.h"

#include <algorithm>
#include <tuple>

#include "cluster/record/plain_key.h"
#include "cluster/record/removed.h"
#include "cluster/record/retraction.h"
#include "cluster/record/shown_dots.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// Whether the join of the two entries is `theirs`.
bool Overtakes(const Counter::Entry& theirs, const Counter::Entry& ours) {
  return theirs.first == ours.first && theirs.total >= ours.total &&
         std::tie(theirs.reset, theirs.reset_by) >= std::tie(ours.reset, ours.reset_by);
}

}  // namespace

bool IsAllReceived(const Context& context, const ReceivedDots& received) {
  return std::ranges::all_of(context.intervals(), [&](const Context::Interval& each) {
    const uint64_t first = IsPlanted(Mutation::kTestsLastNumber) ? each.last : each.first;
    return received.HasAll(each.actor, first, each.last);
  });
}

std::optional<Container> ApplyCopy(const Container* local, Container copy,
                                   const ReceivedDots& received, const Floor& floor) {
  const bool was_live = !copy.IsDeleted();
  // Drops from the copy what this replica has removed. This replica is the "peer" of that function.
  DropRemovedAtPeer(copy, local, received);
  if (local != nullptr) return Sync(*local, copy);
  copy.own_contiguous = false;
  // `known` means that this replica had received and removed all that was live in the copy. It is
  // enough to check the last dot of each interval (SessionDots): the key has no pages here, so that
  // write brought its whole context, with the earlier dots of the interval.
  const bool known =
      was_live && copy.IsDeleted() &&
      std::ranges::all_of(SessionDots(copy.context), [&](Dot dot) { return received.Has(dot); });
  if (known || MayForget(copy, floor)) return std::nullopt;
  return copy;
}

bool ForgetResetCounts(Container& container, const Floor& floor) {
  if (container.element_counters.empty()) return false;
  const bool all_know_all =
      container.context.IsWithin(floor) || IsPlanted(Mutation::kForgetsCountsEarly);
  const auto all_have = [&floor](Dot dot) {
    return dot != Dot{} && dot.number <= floor(dot.actor);
  };
  const auto is_final = [&](const Counter::Entry& entry) {
    return !entry.IsLive() && !floor.IsFormer(entry.first.actor) &&
           (all_know_all || (all_have(entry.last()) && all_have(entry.reset_by)));
  };
  bool any = false;
  for (ElementCounter& each : container.element_counters) any |= each.counter.ForgetIf(is_final);
  std::erase_if(container.element_counters,
                [](const ElementCounter& each) { return each.counter.empty(); });
  return any;
}

bool MayForget(const Container& container, const Floor& floor) {
  if (IsPlanted(Mutation::kForgetsUnseen)) return container.IsDeleted();
  if (!container.IsDeleted() || !container.context.IsWithin(floor)) return false;
  const auto is_former = [&floor](const Counter::Entry& entry) {
    return floor.IsFormer(entry.first.actor);
  };
  return std::ranges::none_of(container.counter.entries(), is_former) &&
         std::ranges::none_of(container.element_counters, [&](const ElementCounter& each) {
           return std::ranges::any_of(each.counter.entries(), is_former);
         });
}

[[gnu::flatten]] bool Replaces(const Container& copy, const Container& local,
                               const ReceivedDots& received) {
  if (copy.paging || local.paging || !copy.element_counters.empty() ||
      !local.element_counters.empty() || copy.has_siblings || copy.versions.size() > 1 ||
      copy.decision < local.decision || copy.context == local.context ||
      !copy.context.Includes(local.context) || HasRetractions(copy.context) ||
      (local.context.empty() && copy.IsDeleted()))
    return false;
  const auto stays = [&](const Version& version) {
    if (IsOutdated(version, copy.decision)) return false;
    return local.context.Covers(version.dot) ? std::ranges::contains(local.versions, version)
                                             : !WasRemoved(version, &local, received);
  };
  const auto is_overtaken = [&](const Counter::Entry& ours) {
    const Counter::Entry* const theirs = copy.counter.Find(ours.first);
    return theirs != nullptr && Overtakes(*theirs, ours);
  };
  const auto was_removed = [&](const Counter::Entry& theirs) {
    return theirs.reset != theirs.total && WasRemoved(theirs, &local.counter, received);
  };
  const auto is_new = [&](const Element& element) {
    return !local.context.Covers(element.dot) && !received.Has(element.dot);
  };
  return std::ranges::all_of(copy.versions, stays) && std::ranges::all_of(copy.elements, is_new) &&
         std::ranges::all_of(local.counter.entries(), is_overtaken) &&
         std::ranges::none_of(copy.counter.entries(), was_removed);
}

[[gnu::flatten]] bool Replaces(const PlainKey& copy, const PlainKey& local,
                               const ReceivedDots& received) {
  const Context::Interval& ours = local.writes;
  const bool follows = local.empty()
                           ? !copy.IsDeleted()
                           : copy.Covers({ours.actor, ours.first}) && copy.writes.last > ours.last;
  const auto is_new = [&](Dot dot) { return !local.Covers(dot) && !received.Has(dot); };
  const auto& version = copy.version;
  const auto& count = copy.count;
  return follows && copy.decision >= local.decision &&
         (!version || (!IsOutdated(*version, copy.decision) &&
                       (is_new(version->dot) || version == local.version))) &&
         (!local.count || (count && Overtakes(*count, *local.count))) &&
         (!count || count->reset == count->total || count == local.count || is_new(count->last()));
}

}  // namespace cartwheel::cluster
