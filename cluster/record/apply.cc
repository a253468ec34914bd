#include "cluster/record/apply.h"

#include <algorithm>

#include "cluster/record/removed.h"
#include "cluster/record/shown_dots.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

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

bool ReplacesAll(const Container& copy, const Container& local, const ReceivedDots& received) {
  const auto has_only_strings = [](const Container& each) {
    return each.counter.empty() && each.elements.empty() && each.element_counters.empty() &&
           !each.paging && each.decision == 0;
  };
  if (copy.versions.size() != 1 || !has_only_strings(copy) || !has_only_strings(local))
    return false;
  const Dot dot = copy.versions[0].dot;
  return !local.context.Covers(dot) && copy.context.Includes(local.context) && !received.Has(dot);
}

bool OnlyCountsOn(const Container& copy, const Container& local) {
  const auto is_a_string = [](const Container& each) {
    return each.elements.empty() && each.element_counters.empty() && !each.paging;
  };
  const auto goes_on = [](const Counter::Entry& theirs, const Counter::Entry& ours) {
    return theirs.first == ours.first && theirs.reset == ours.reset && theirs.total >= ours.total;
  };
  return local.counter.IsLive() && is_a_string(copy) && is_a_string(local) &&
         copy.decision == local.decision && copy.versions == local.versions &&
         std::ranges::equal(copy.counter.entries(), local.counter.entries(), goes_on) &&
         copy.counter != local.counter && copy.context.Includes(local.context);
}

}  // namespace cartwheel::cluster
