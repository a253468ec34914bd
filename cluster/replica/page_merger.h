// Takes in what another replica knows of a key, if one of the two has pages (docs/versions.md: R7).
//
// Where they have cut the collection differently, the finer cut wins. Then each part is merged like
// a record of its own. A key's whole record is a root and one page.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <vector>

#include "cluster/base/refusal.h"
#include "cluster/record/dot_list.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

class PageMerger {
 public:
  // What becomes of an item that is live at the other replica, but was received here and is gone.
  enum class Rule : uint8_t {
    kCopy,      // R1: it stays gone
    kRestores,  // R2: it was lost here
    kRemoves,   // R2: it stays gone, and a context says so
  };
  struct Merged {
    bool changed = false;
    bool was_lost = false;  // an item as in Rule was met; with kRemoves, any that is gone here
    bool is_cut_otherwise = false;  // the two replicas have different page ranges
    bool may_differ = false;        // the replicas may still differ, and no copy will show it
    std::vector<PageRange> finer;   // pages here that the other replica has to be sent
  };

  // `dots` names the writes whose whole effect is in the copy. The caller notes them as received.
  PageMerger(PageStore& pages, Rule rule, std::span<const Dot> dots = {});

  // `record`: the key's, loaded to be changed. After a refusal a part may have been merged.
  std::expected<Merged, Refusal> Merge(StoredRecord& record, const Container& theirs,
                                       int64_t now_ms);
  // Makes a root and pages of the key's record. With `cuts`, which only a coordinator sets, the
  // pages are cut to the page size.
  static void Split(PageStore& pages, StoredRecord& record, bool cuts);

 private:
  bool IsLost(const Container& theirs, const Container& here);
  void MergeRoot(StoredRecord& root, Container theirs);
  bool MergePage(const Page& theirs);
  std::vector<PageRange> PartsToMerge(const Page& theirs);
  std::optional<std::vector<ItemPlace>> PlacesWithNews(const Page& theirs);
  bool CutAround(PageRange range);
  bool MergePart(PageRange range, Container theirs, bool is_finer);
  void NoteNewDots(const Container& theirs, const Container& here);
  const ReceivedDots& received() { return records_.vnodes().Of(large_->partition()).received; }
  bool owns() const { return records_.ownership().Owns(large_->partition()); }
  // An owner rebuilds after a loss, so a copy may take the place of the damaged page.
  bool MayReplaceDamaged() const {
    return rule_ != Rule::kCopy || (owns() && !records_.ownership().alone);
  }

  PageStore& pages_;
  RecordStore& records_;
  Rule rule_;
  DotList dots_;         // in order
  bool is_own_ = false;  // Split merges this replica's own items; only Split sets `cuts_`
  bool cuts_ = false;
  int64_t now_ms_ = 0;
  LargeCollection* large_ = nullptr;
  Context strays_;
  Merged merged_;
  StoredRecord page_;  // scratch, reused
};

}  // namespace cartwheel::cluster
