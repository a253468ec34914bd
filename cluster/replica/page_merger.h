// Merges another replica's copy of a key into this replica, for the case that at least one of the
// two stores the key in pages (docs/internals/versions.md: R7).
//
// Where the two have split ("cut") the collection at different places, each part is merged like a
// record of its own. The smaller pages win, unless a copy is newer than all of them. A record
// without pages counts as a root and one page.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <vector>

#include "cluster/base/refusal.h"
#include "cluster/record/dot_list.h"
#include "cluster/replica/dots_to_adopt.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

class PageMerger {
 public:
  // Says what happens to an item that is live at the other replica, and that this replica has
  // received but no longer has. R1 and R2 are rules of docs/internals/versions.md.
  enum class Rule : uint8_t {
    kCopy,      // for a copy (R1): the item stays absent here
    kRestores,  // for a comparison (R2): the item was lost here, and is restored
    kRemoves,   // for a comparison (R2): the item stays absent, and a context records its removal
  };
  struct Merged {
    bool changed = false;
    // Whether the other replica has a live item that this one has received but has no trace of.
    // With kRemoves, an item that this replica knows as removed counts too.
    bool was_lost = false;
    bool is_cut_otherwise = false;  // whether the two replicas have different page ranges
    // Whether the replicas may still differ in a way that only a comparison would find.
    bool may_differ = false;
    // The ranges in which this replica has split a page of the other replica that has items. The
    // other replica must be sent these smaller pages.
    std::vector<PageRange> finer;
  };

  // `dots` names the writes whose whole effect is in the copy. The caller notes them as received.
  PageMerger(PageStore& pages, Rule rule, std::span<const Dot> dots = {});

  // Merges `theirs` into `record`, which is the key's record, loaded to be changed. If the result
  // is a refusal, some pages may have been merged all the same. `late_writes` is told what comes.
  std::expected<Merged, Refusal> Merge(StoredRecord& record, const Container& theirs,
                                       DotAdoptionGuard& late_writes, int64_t now_ms);
  // Turns the key's record into a root and pages. If `cuts` is true, the pages are also split so
  // that they fit the page size. Only a coordinator passes true.
  static void Split(PageStore& pages, StoredRecord& record, bool cuts);

 private:
  bool IsLost(const Container& theirs, const Container& here);
  void MergeRoot(StoredRecord& root, Container theirs);
  bool MergePage(const Page& theirs);
  std::vector<PageRange> PartsToMerge(const Page& theirs);
  std::optional<std::vector<ItemPlace>> PlacesWithNews(const Page& theirs);
  void JoinAs(const Page& theirs, Merged before);
  bool CutAround(PageRange range, const Context& theirs);
  bool MergePart(PageRange range, Container theirs, bool is_finer);
  void NoteNewDots(const Container& theirs, const Container& here);
  const ReceivedDots& received() { return records_.vnodes().Of(large_->partition()).received; }
  bool owns() const { return records_.ownership().Owns(large_->partition()); }
  // Whether the other replica's page may replace a damaged page here. A comparison may always do
  // so. A copy may do so only at an owner with peers, because its rebuild then brings the lost
  // items.
  bool MayReplaceDamaged() const {
    return rule_ != Rule::kCopy || (owns() && !records_.ownership().alone);
  }

  PageStore& pages_;
  RecordStore& records_;
  Rule rule_;
  DotList dots_;  // sorted
  // Only Split sets these two: the items are this replica's own, and pages are split by size.
  bool is_own_ = false;
  bool cuts_ = false;
  int64_t now_ms_ = 0;
  DotAdoptionGuard* late_writes_ = nullptr;  // nullptr in Split
  LargeCollection* large_ = nullptr;
  Context strays_;
  size_t parts_with_news_ = 0;  // of the page that is being merged
  Merged merged_;
  StoredRecord page_;  // scratch, reused
};

}  // namespace cartwheel::cluster
