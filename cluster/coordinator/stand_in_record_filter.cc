#include "cluster/coordinator/stand_in_record_filter.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/record/pages.h"
#include "cluster/record/removed.h"

namespace cartwheel::cluster {
namespace {

DotList LiveDots(const Container& record) {
  DotList live = LiveDotsOfItems(record);
  for (const Version& version : record.versions) live.push_back(version.dot);
  for (const Counter::Entry& entry : record.counter.entries()) {
    if (entry.IsLive()) live.push_back(entry.last());
  }
  if (!record.paging) return live;
  for (const Page& page : record.paging->pages) {
    for (const Dot dot : LiveDotsOfItems(page.container)) live.push_back(dot);
  }
  return live;
}

// Splits `page` into parts, at each place where one of the pages `of_owner` begins or ends.
std::vector<Page> CutLike(const Page& page, std::span<const Page> of_owner) {
  std::vector<ItemPlace> cuts;
  for (const Page& other : of_owner) {
    for (const ItemPlace cut : {other.range.first, other.range.last.next()}) {
      if (cut > page.range.first && cut <= page.range.last) cuts.push_back(cut);
    }
  }
  std::ranges::sort(cuts);
  cuts.erase(std::ranges::unique(cuts).begin(), cuts.end());
  return Cut(page.container, page.range, cuts);
}

// Finds the parts of the stand-ins' pages (`hinted`) with items that the owner has deleted and
// forgotten. Returns only those parts, with these items removed.
std::vector<Page> PagesWithDeletions(std::span<const Page> hinted, std::span<const Page> of_owner,
                                     const ReceivedDots& received) {
  const Container nothing;
  std::vector<Page> changed;
  for (const Page& page : hinted) {
    for (Page& part : CutLike(page, of_owner)) {
      const auto same_place = std::ranges::find_if(
          of_owner, [&](const Page& other) { return other.range.Has(part.range.first); });
      const Container& at_owner = same_place == of_owner.end() ? nothing : same_place->container;
      if (!HasLost(part.container, at_owner, received)) continue;
      DropForgotten(part.container, at_owner, received);
      changed.push_back(std::move(part));
    }
  }
  return changed;
}

}  // namespace

bool StandInRecordFilter::Add(const Container& record) {
  const size_t before = dots_.size();
  for (const Dot dot : LiveDots(record)) {
    if (!asked_.Has(dot)) dots_.push_back(dot);
    asked_.Add(dot);
  }
  if (dots_.size() == before) return false;
  all_ = OwnedContainer(Sync(all_.get(), record));
  return true;
}

std::optional<Container> StandInRecordFilter::WithDeletions(const Container& record,
                                                            std::span<const Dot> received) const {
  ReceivedDots known;
  for (const Dot dot : received) known.Add(dot);
  Container rest = all_.get();
  bool has_deletions = false;
  if (rest.paging || record.paging) {
    rest = AsPaged(std::move(rest));
    rest.paging->pages =
        PagesWithDeletions(rest.paging->pages, AsPaged(record).paging->pages, known);
    has_deletions = !rest.paging->pages.empty();
  }
  if (!has_deletions && !HasLost(rest, record, known)) return std::nullopt;
  DropForgotten(rest, record, known);
  return Sync(record, rest);
}

}  // namespace cartwheel::cluster
