#include "cluster/record/removed.h"

#include <algorithm>

#include "cluster/record/pages.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

bool WasRemoved(const Version& version, const Container* record, const ReceivedDots& received) {
  if (record != nullptr && record->Find(version.dot) != nullptr) return false;
  return received.Has(version.dot) && !IsPlanted(Mutation::kIgnoresReceived);
}

bool WasRemoved(const Element& element, const Container* record, const ReceivedDots& received) {
  if (record != nullptr && record->context.Covers(element.dot) && record->Has(element))
    return false;
  return received.Has(element.dot) && !IsPlanted(Mutation::kIgnoresReceived);
}

bool WasRemoved(const Counter::Entry& entry, const Counter* counter, const ReceivedDots& received) {
  const Counter::Entry* const own = counter == nullptr ? nullptr : counter->Find(entry.first);
  if (own != nullptr && own->total.number >= entry.total.number) return false;
  return received.Has(entry.last()) && !IsPlanted(Mutation::kIgnoresReceived);
}

[[gnu::flatten]] void DropRemovedAtPeer(Container& container, const Container* at_peer,
                                        const ReceivedDots& peer_received) {
  const auto gone = std::remove_if(
      container.versions.begin(), container.versions.end(),
      [&](const Version& version) { return WasRemoved(version, at_peer, peer_received); });
  container.versions.erase(gone, container.versions.end());
  const auto elements_gone = EraseElements(container.elements, [&](const Element& element) {
    return WasRemoved(element, at_peer, peer_received);
  });
  if (elements_gone > 0 && container.has_siblings) NoteSiblings(container);
  const auto reset = [&](Counter& counter, const Counter* theirs) {
    counter.ResetIf(
        [&](const Counter::Entry& entry) { return WasRemoved(entry, theirs, peer_received); });
  };
  reset(container.counter, at_peer == nullptr ? nullptr : &at_peer->counter);
  for (ElementCounter& each : container.element_counters) {
    const ElementCounter* const theirs =
        at_peer == nullptr ? nullptr : FindCounter(at_peer->element_counters, each.type, each.name);
    reset(each.counter, theirs == nullptr ? nullptr : &theirs->counter);
  }
}

bool HasLost(const Container& theirs, const Container& here, const ReceivedDots& received) {
  const auto is_lost = [&](Dot dot) { return !here.context.Covers(dot) && received.Has(dot); };
  const auto has_lost_count = [&](const Counter& counter) {
    return std::ranges::any_of(counter.entries(), [&](const Counter::Entry& entry) {
      return entry.IsLive() && is_lost(entry.last());
    });
  };
  return std::ranges::any_of(theirs.versions, is_lost, &Version::dot) ||
         std::ranges::any_of(theirs.elements, is_lost, &Element::dot) ||
         has_lost_count(theirs.counter) ||
         std::ranges::any_of(theirs.element_counters, has_lost_count, &ElementCounter::counter);
}

void DropForgotten(Container& theirs, const Container& here, const ReceivedDots& received) {
  const auto is_gone = [&](Dot dot) { return !here.context.Covers(dot) && received.Has(dot); };
  const auto gone = std::ranges::remove_if(theirs.versions, is_gone, &Version::dot);
  theirs.versions.erase(gone.begin(), gone.end());
  theirs.counter.ResetIf([&](const Counter::Entry& entry) { return is_gone(entry.last()); });
  DropIf(theirs, is_gone);
}

}  // namespace cartwheel::cluster
