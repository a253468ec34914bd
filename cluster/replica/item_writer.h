// Makes a command's changes of items in this node's replica: in the record of their key, or in the
// pages of a large collection. It gives the writes their dots (docs/internals/versions.md: R8), and
// remembers the pages that other nodes need a copy of.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/record/dot_list.h"
#include "cluster/record/elements_change.h"
#include "cluster/replica/delta_builder.h"
#include "cluster/replica/effect.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

class ItemWriter {
 public:
  explicit ItemWriter(PageStore& pages) : pages_(&pages), records_(&pages.records()) {}

  // Call before each write. `follows` says that the write is sent in one copy with the previous
  // write, so the pages which that one changed stay noted. While owners are cut off, the write
  // retracts the hash fields that it removes (retraction.h).
  void Begin(bool follows, const WriteOptions& options) {
    retracts_at_ms_ =
        options.rivals == Rivals::kUnheard ? std::optional(options.now_ms) : std::nullopt;
    is_late_ = options.seen != nullptr;
    may_be_in_place_ = options.may_be_in_place;
    new_elements_.clear();
    minted_.clear();
    in_place_.reset();
    has_joined_ = false;
    delta_.ClearPages();
    if (!follows) touched_.clear();
  }
  Dot Mint(Partition partition) { return minted_.emplace_back(records_->vnodes().Mint(partition)); }
  const DotList& minted() const { return minted_; }

  // Whether a change is small and simple enough to be made in a record's bytes, without decoding.
  static bool IsOfFew(const ElementsChange& change);
  // Makes the change in the loaded record, which the caller then saves. `is_read` says that the
  // record has not changed since the command read it.
  void Change(StoredRecord& record, const ElementsChange& change, Hlc now, bool is_read);
  // Sets the expiry of a collection in its loaded record or root. `dot` is the last one minted.
  void MoveExpiry(StoredRecord& record, Dot dot, ExpireAt expire_at);
  // If the write has only changed items and the expiry in `record`, or items in a few pages, this
  // appends its delta to `out` and returns true. Otherwise it returns false, and appends nothing.
  bool EncodeInPlace(const StoredRecord& record, const ElementsChange& change, std::string& out);
  // Turns the record of a collection into a root and pages, and saves them.
  void Split(StoredRecord& record);

  // The five functions below save what they change. In Terms, `is_read` is as for Change, and
  // `is_late` says that items from other nodes may have arrived since the command read the key.
  struct Terms {
    Hlc now;
    bool is_read = false;
    bool is_late = false;
  };
  void ChangePages(LargeCollection& large, const ElementsChange& change, const Terms& terms);
  // Adds items to a draft, the hidden items of an unfinished write in slices. A new draft
  // begins at the last dot that was minted.
  void AddToDraft(LargeCollection& large, const ElementsChange& change, Hlc now);
  // These three remove items, but never those of a draft. RemoveSeen removes the items that
  // `seen` covers, but of a string all or none. RemoveShown removes all but the items of a hidden
  // era (eras.h).
  void RemoveSeen(LargeCollection& large, const Context& seen);
  void RemoveAll(LargeCollection& large);
  void RemoveShown(LargeCollection& large);

  // Returns the pages that the write has changed. Their names and values are views into the storage
  // engine's memory.
  std::vector<Page> Touched(const LargeCollection& large);
  bool has_joined() const { return has_joined_; }
  const std::vector<PageRange>& touched() const { return touched_; }
  // Returns the pages that overlap `ranges`, which must be in ascending order.
  std::vector<Page> PagesIn(const LargeCollection& large, std::span<const PageRange> ranges);
  void OnCommit();

 private:
  void MakeElements(Partition partition, const ElementsChange& change, Hlc now);
  void RetractFields(StoredRecord& record, const ElementsChange& change);
  bool ChangePacked(StoredRecord& record, const ElementsChange& change, bool is_read);
  void ChangeUnpacked(StoredRecord& record, const ElementsChange& change);
  void ChangeCounters(StoredRecord& record, const ElementsChange& change);
  void ChangePage(LargeCollection& large, PageRange range, const ElementsChange& change,
                  const Terms& terms);
  void JoinIfSmall(LargeCollection& large, PageRange range, size_t bytes);
  void Trim(LargeCollection& large, PageRange range);
  void RemoveIf(LargeCollection& large, const std::function<bool(Dot)>& is_chosen);
  void RemoveIn(LargeCollection& large, PageRange range);
  void MintInRoot(LargeCollection& large);
  bool HasStrays(const LargeCollection& large, const ReceivedDots& received) const;
  std::vector<ItemPlace> SavePage(LargeCollection& large, PageRange range, StoredRecord& page,
                                  const std::optional<PageStore::Counted>& counted = std::nullopt);

  PageStore* pages_;
  RecordStore* records_;
  DotList minted_;
  std::optional<int64_t> retracts_at_ms_;
  bool is_late_ = false;  // the change may have been worked out on another state of the key
  bool may_be_in_place_ = false;
  // The digest of the items (DigestOfItems) before the last change. It is nullopt if other nodes
  // cannot apply that change in place.
  std::optional<uint64_t> in_place_;
  std::vector<PageRange> touched_;
  std::vector<std::pair<PageRange, size_t>> shrunk_;  // small pages, with the bytes of their items
  bool has_joined_ = false;
  DeltaBuilder delta_;  // collects the write's first pages, while each can be changed in place
  StoredRecord page_;   // this member and the next are reused buffers
  std::vector<Element> new_elements_;
};

}  // namespace cartwheel::cluster
