#include "cluster/replica/page_merger.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "cluster/record/apply.h"
#include "cluster/record/owned_container.h"
#include "cluster/record/pages.h"
#include "cluster/record/removed.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// A page of this replica is cut where one of `theirs` begins or ends within it. Returns a place in
// each part of such a page that none of `theirs` brings.
std::vector<ItemPlace> PlacesOfRests(const PageDirectory& directory, std::span<const Page> theirs) {
  std::vector<ItemPlace> rests;
  const auto note = [&](ItemPlace inside, ItemPlace beside) {
    const PageDirectory::Entry here = directory.At(inside);
    const auto brings = [beside](const Page& page) { return page.range.Has(beside); };
    if (here.items > 0 && here.range.Has(beside) && std::ranges::none_of(theirs, brings))
      rests.push_back(beside);
  };
  for (const Page& page : theirs) {
    note(page.range.first, page.range.first.previous());
    note(page.range.last, page.range.last.next());
  }
  return rests;
}

}  // namespace

PageMerger::PageMerger(PageStore& pages, Rule rule, std::span<const Dot> dots)
    : pages_(pages), records_(pages.records()), rule_(rule), dots_(dots.begin(), dots.end()) {
  if (!std::ranges::is_sorted(dots_)) std::ranges::sort(dots_);
}

void PageMerger::Split(PageStore& pages, StoredRecord& record, bool cuts) {
  pages.records().Unpack(record);
  const OwnedContainer whole(std::move(record.container));
  record.container = AsPaged(whole.get());
  const std::vector<Page> items = std::exchange(record.container.paging->pages, {});
  pages.records().Save(record, 0);
  PageMerger merger(pages, Rule::kRestores);
  merger.is_own_ = true;
  merger.cuts_ = cuts;
  LargeCollection& large = *(merger.large_ = &pages.Open(record, /*is_new=*/true));
  for (const Page& page : items) merger.MergePage(page);
  std::string store_key;
  // The pages replace all items that the key has ever had, also where they leave a gap.
  for (const Type type : std::span(kCollectionTypes).first(kQuarters)) {
    EncodePageKey(large.store_key, QuarterOf(type), store_key);
    pages.records().TellWatcher(store_key);
  }
  for (const auto* page = large.directory.From(kFirstPlace); page != nullptr;
       page = large.directory.Behind(page->range)) {
    EncodePageKey(large.store_key, page->range, store_key);
    pages.hints().PassOn(large.store_key, store_key);
  }
  if (large.directory.pages() > 0) pages.Settle(large, merger.strays_);
  pages.records().LoadToChange(record);
}

std::expected<PageMerger::Merged, Refusal> PageMerger::Merge(StoredRecord& record,
                                                             const Container& theirs,
                                                             DotAdoptionGuard& late_writes,
                                                             int64_t now_ms) {
  late_writes_ = &late_writes;
  now_ms_ = now_ms;
  const bool was_absent = record.state == StoredRecord::State::kAbsent;
  if (record.state == StoredRecord::State::kDamaged) rule_ = Rule::kRestores;
  merged_.is_cut_otherwise = !was_absent && (!record.container.paging || !theirs.paging);
  if (!record.container.paging) Split(pages_, record, /*cuts=*/false);
  if (!record.container.paging) return std::unexpected(Refusal::kFailed);
  large_ = &pages_.Open(record);

  Container root = AsPaged(theirs);
  const std::vector<Page> pages = std::move(root.paging->pages);
  ClearedDots cleared = DecodeCleared(root.paging->cleared);
  const Context drafts = DecodeDrafts(root.paging->cleared);
  root.paging.emplace();
  // A deleted key that is written again keeps its cleared dots only at the owners that have not
  // forgotten its tombstone yet. No owner misses a write then, so nothing else starts a comparison.
  const bool one_has_forgotten =
      root.context.empty() ? was_absent && cleared == ClearedDots()
                           : record.container.IsDeleted() && !cleared.Includes(large_->cleared);
  MergeRoot(record, std::move(root));
  merged_.may_differ |= one_has_forgotten && rule_ == Rule::kCopy;
  pages_.AddDrafts(*large_, drafts);
  // This replica had no record of the key, so all items that it has ever received for the key were
  // removed. Clearing all received dots records that.
  if (was_absent && merged_.was_lost && rule_ == Rule::kRemoves)
    cleared.Join(ClearedDots(received()));
  if (!large_->cleared.Includes(cleared)) {
    merged_.changed = true;
    pages_.Clear(*large_, cleared, /*is_all=*/false);
    // If this node no longer has peers, Clear may have erased the root because no pages were left.
    if (pages_.Find(record.store_key) == nullptr) return std::unexpected(Refusal::kStale);
  }
  const std::vector<ItemPlace> rests = PlacesOfRests(large_->directory, pages);
  const bool is_sound =
      std::ranges::all_of(pages, [this](const Page& page) { return MergePage(page); });
  // This replica has missed a split, which may have cut the rest too. If the dot of that write has
  // come with these pages, nothing else starts a comparison.
  merged_.may_differ |= rule_ == Rule::kCopy && std::ranges::any_of(rests, [this](ItemPlace rest) {
                          return large_->directory.At(rest).items > 0;
                        });
  pages_.Settle(*large_, strays_);
  if (!is_sound) return std::unexpected(Refusal::kFailed);
  return std::move(merged_);
}

// Whether something that is live in `theirs` was received here but has left no trace in `here`. The
// cause may be a record whose store key is damaged, and not a removal. If LookAround finds such a
// record, the partition forgets its received dots, so the test is repeated afterwards.
bool PageMerger::IsLost(const Container& theirs, const Container& here) {
  if (!owns() || !HasLost(theirs, here, received())) return false;
  if (rule_ == Rule::kRestores || records_.ownership().alone) return true;
  records_.losses().LookAround(large_->store_key, now_ms_);
  return HasLost(theirs, here, received());
}

void PageMerger::MergeRoot(StoredRecord& root, Container theirs) {
  if (theirs.context.empty()) return;
  theirs.own_contiguous = false;
  merged_.was_lost = IsLost(theirs, root.container);
  if (owns() && rule_ != Rule::kRestores) DropRemovedAtPeer(theirs, &root.container, received());
  const bool is_doubted = merged_.was_lost && rule_ == Rule::kCopy &&
                          root.container.context.empty() && theirs.IsDeleted() &&
                          IsAllReceived(theirs.context, received());
  merged_.may_differ = is_doubted;
  late_writes_->NoteMerge(large_->partition(), theirs, root.container, received());
  Container both = Sync(root.container, theirs);
  if (is_doubted || both == root.container) return;
  root.container = std::move(both);
  records_.Save(root, now_ms_);
  pages_.FollowEras(*large_, root.container);
  merged_.changed = true;
}

// Merges one page of the other replica. Returns false if a page of this replica is damaged and may
// not be replaced. CutAround and MergePart return false in the same case.
bool PageMerger::MergePage(const Page& theirs) {
  const std::vector<PageRange> parts = PartsToMerge(theirs);
  const bool may_join = parts.size() > 1 && rule_ == Rule::kCopy && IsPageRange(theirs.range);
  Merged before = may_join ? merged_ : Merged();
  parts_with_news_ = 0;
  for (PageRange part : parts) {
    const bool is_finer = part != theirs.range;
    if (IsPlanted(Mutation::kMergesIntoCoarser)) part = large_->directory.At(part.first).range;
    if (!CutAround(part, theirs.container.context)) return false;
    if (!MergePart(part, is_finer ? PartOf(theirs.container, part) : theirs.container, is_finer))
      return false;
  }
  if (may_join && parts_with_news_ == parts.size()) JoinAs(theirs, std::move(before));
  return true;
}

// The other replica has joined pages. Those here follow if they now have just its context. The two
// then differ in no more than they did `before` this page.
void PageMerger::JoinAs(const Page& theirs, Merged before) {
  const auto is_as_theirs = [&theirs](const Container& page) {
    return page.context == theirs.container.context;
  };
  if (!owns() || merged_.was_lost || TypeAt(theirs.range.last) != large_->type ||
      !pages_.Join(*large_, theirs.range, is_as_theirs))
    return;
  merged_ = std::move(before);
  merged_.changed = true;
}

// Divides the range of the other replica's page at the borders of this replica's pages and gaps,
// and returns the parts. If there are many parts, it may return only those that contain a place
// from PlacesWithNews.
std::vector<PageRange> PageMerger::PartsToMerge(const Page& theirs) {
  const auto part_at = [&](ItemPlace place) {
    const PageRange here = large_->directory.At(place).range;
    return PageRange{std::max(here.first, theirs.range.first),
                     std::min(here.last, theirs.range.last)};
  };
  std::vector<PageRange> parts = {part_at(theirs.range.first)};
  while (parts.back().last != theirs.range.last) {
    parts.push_back(part_at(parts.back().last.next()));
    if (parts.size() != kQuarters + pages_.slice()) continue;
    const auto places = PlacesWithNews(theirs);
    if (!places) continue;
    parts.clear();
    for (const ItemPlace place : *places) {
      if (parts.empty() || !parts.back().Has(place)) parts.push_back(part_at(place));
    }
    merged_.is_cut_otherwise = true;
    break;
  }
  return parts;
}

// Returns the places at which the other replica's page may change something here, or nullopt if it
// may do so anywhere. This saves work, since that page can span thousands of pages here. If this
// replica has received all removals that the page knows, only the places of the page's own items
// matter. If the copy brings one new removal, all pages here that have items matter too.
std::optional<std::vector<ItemPlace>> PageMerger::PlacesWithNews(const Page& theirs) {
  if (!owns()) return std::nullopt;
  const Container& page = theirs.container;
  ReceivedDots known = records_.vnodes().ReceivedWithTurn(large_->partition());
  for (const Dot dot : LiveDotsOfItems(page)) known.Add(dot);
  std::vector<ItemPlace> places;
  if (!IsAllReceived(page.context, known)) {
    const auto news = std::ranges::count_if(dots_, [&known](Dot dot) { return known.Add(dot); });
    if (news > 1 || !IsAllReceived(page.context, known)) return std::nullopt;
    const PageDirectory& directory = large_->directory;
    for (uint64_t rank = directory.ItemsBefore(theirs.range.first); rank < directory.items();) {
      uint64_t within = rank;
      const PageDirectory::Entry& entry = directory.OfRank(within);
      if (entry.range.first > theirs.range.last) break;
      places.push_back(std::max(entry.range.first, theirs.range.first));
      rank += entry.items;
    }
  }
  for (const Element& each : page.elements) places.push_back(each.place());
  for (const ElementCounter& each : page.element_counters) places.push_back(each.place());
  std::ranges::sort(places);
  return places;
}

bool PageMerger::CutAround(PageRange range, const Context& theirs) {
  const PageDirectory::Entry here = large_->directory.At(range.first);
  if (here.stamp == 0 || here.range == range) return true;
  merged_.is_cut_otherwise = true;
  pages_.LoadToChange(*large_, here.range, page_);
  if (page_.state != StoredRecord::State::kSound) {
    if (!MayReplaceDamaged()) return false;
    rule_ = Rule::kRestores;
    pages_.Erase(*large_, here.range, page_);
    return true;
  }
  // A late copy of a page that was joined since splits it again, but only here.
  merged_.may_differ |= rule_ == Rule::kCopy && page_.container.context.Includes(theirs);
  std::vector<ItemPlace> cuts;
  if (here.range.first < range.first) cuts.push_back(range.first);
  if (range.last < here.range.last) cuts.push_back(range.last.next());
  pages_.Save(*large_, here.range, page_, cuts);
  return true;
}

bool PageMerger::MergePart(PageRange range, Container theirs, bool is_finer) {
  pages_.LoadToChange(*large_, range, page_);
  const Container& here = page_.container;
  const bool exists = page_.state == StoredRecord::State::kSound;
  const bool is_damaged = !exists && large_->directory.At(range.first).stamp != 0;
  if (is_damaged && !MayReplaceDamaged()) return false;
  if (is_finer) {
    merged_.is_cut_otherwise = true;
    merged_.may_differ |= !theirs.IsDeleted();
    if (!theirs.IsDeleted()) merged_.finer.push_back(range);
  }
  theirs.own_contiguous &= is_own_;
  const uint64_t their_live = rule_ == Rule::kRemoves ? DigestOfLive(theirs) : 0;
  DropCleared(theirs, large_->cleared);
  const bool is_lost = IsLost(theirs, here);
  merged_.was_lost |= is_lost;
  if (is_lost && rule_ != Rule::kRestores && !is_damaged)
    DropRemovedAtPeer(theirs, &here, received());
  // As in ApplyCopy, do not create a page only for a context whose writes were all received before.
  // If the disk has lost the page, that context would claim that the page's items were removed.
  const bool is_known = !exists && !is_damaged && !is_own_ && owns() && theirs.IsDeleted() &&
                        IsAllReceived(theirs.context, received());
  if (is_known && (!is_lost || rule_ != Rule::kRemoves)) {
    merged_.may_differ |= is_lost;
    merged_.was_lost |= their_live != 0;
    return true;
  }
  Container both = Sync(here, theirs);
  merged_.was_lost |= rule_ == Rule::kRemoves && DigestOfLive(both) != their_live;
  if (exists && both == here) return true;
  // This replica may be the only one that knows how much of a count a deletion has reset
  // (docs/internals/versions.md: R11). `may_differ` leads to a comparison, which tells the other
  // owners.
  const bool has_cleared_counts =
      !both.element_counters.empty() && !large_->cleared.everywhere().actors().empty();
  merged_.may_differ |= has_cleared_counts && DigestOfLive(both) != DigestOfLive(theirs);
  if (!is_own_) late_writes_->NoteMerge(large_->partition(), theirs, here, received());
  NoteNewDots(theirs, here);
  ++parts_with_news_;
  page_.container = std::move(both);
  pages_.Save(
      *large_, range, page_,
      cuts_ ? pages_.CutsOf(page_.container, pages_.page_bytes()) : std::vector<ItemPlace>());
  merged_.changed = true;
  return true;
}

// Notes the new dots of a merged page. They are scattered over all dots of the collection, so
// noting each as received would leave millions of gaps in the received dots while a replica is
// filled. So only dots near the received ones are noted as received. The others are noted in the
// root (Paging::strays), and count as received after the owners have compared.
void PageMerger::NoteNewDots(const Container& theirs, const Container& here) {
  const bool is_owner = owns();
  const ReceivedDots& known = received();
  if (is_owner && IsAllReceived(theirs.context, known)) return;
  for (const Dot dot : LiveDotsOfItems(theirs)) {
    if (here.context.Covers(dot)) continue;
    if (is_owner && (std::ranges::binary_search(dots_, dot) || known.Has(dot))) continue;
    if (is_owner && dot.number <= known.BaseOf(dot.actor) + pages_.slice() * pages_.slice()) {
      records_.vnodes().Receive(large_->partition(), dot);
    } else if (!strays_.Covers(dot)) {
      Context around;
      around.AppendInterval({dot.actor, 1, dot.number});
      strays_.Join(around);
    }
  }
}

}  // namespace cartwheel::cluster
