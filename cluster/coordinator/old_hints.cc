#include "cluster/coordinator/old_hints.h"

#include <algorithm>

#include "cluster/record/pages.h"
#include "cluster/record/removed.h"

namespace cartwheel::cluster {

bool OldHints::Add(const Container& record) {
  if (record.paging || record.IsDeleted()) return false;
  DotList live = LiveDotsOfItems(record);
  for (const Version& version : record.versions) live.push_back(version.dot);
  for (const Counter::Entry& entry : record.counter.entries()) {
    if (entry.IsLive()) live.push_back(entry.last());
  }
  const size_t before = dots_.size();
  for (const Dot dot : live) {
    if (!all_.get().context.Covers(dot)) dots_.push_back(dot);
  }
  all_ = OwnedContainer(Sync(all_.get(), record));
  return dots_.size() > before;
}

std::optional<Container> OldHints::WithDeletions(const Container& record,
                                                 std::span<const Dot> received) const {
  ReceivedDots known;
  for (const Dot dot : received) known.Add(dot);
  if (record.paging || !HasLost(all_.get(), record, known)) return std::nullopt;
  Container rest = all_.get();
  DropForgotten(rest, record, known);
  return Sync(record, rest);
}

}  // namespace cartwheel::cluster
