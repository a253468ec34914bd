// The pages of this node's large collections, and everything that changes with one: its directory,
// the order index, its hints, and what the root says about its pages.
//
// Invariant: a key that has pages has a root. All that is stored changes in one batch.
//
// A collection is deleted by a note in its root: these dots are cleared. A sweep then removes their
// items in slices, also after a restart. Until it ends, the directory's counts are of no use.
//
// A root also names drafts and a hidden era: items that are stored, but neither shown nor
// counted.
//
//   "sweep" store key of the root  (in the keyspace kMeta, without a value)
//   "draft" store key of the root  (the same, on a node without peers)
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/replica/hints.h"
#include "cluster/replica/open_collections.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

class PageStore {
 public:
  // `run` identifies this start of the node: it differs for each start, and is not 0.
  PageStore(RecordStore& records, Hints& hints, uint64_t run);
  // Call it after damage, before any collection is open, with the store keys of all roots. Their
  // directories are made again from the pages, and their sweeps are repeated.
  void StartAnew(std::span<const std::string> roots);

  // A page is cut beyond so many bytes of items. The other limits follow from it.
  void SetPageBytes(size_t bytes) { page_bytes_ = bytes; }
  size_t page_bytes() const { return page_bytes_; }
  // So many pages are about a millisecond of work.
  size_t slice() const { return std::clamp<size_t>(page_bytes_ / 32, 1, 32); }
  // Pages keep no order of fields. Redis keeps the order in a hash of up to `fields` fields, whose
  // names and values have up to `bytes` bytes. So such a hash stays one record, up to 128 KiB.
  void SetOrderedHash(uint64_t fields, uint64_t bytes) {
    ordered_fields_ = fields;
    ordered_bytes_ = bytes;
  }
  // Whether the items have outgrown the record of their key.
  bool NeedsPages(const StoredRecord& record) const;

  // ---- collections; valid until the turn ends

  // Whether a key may have pages.
  bool has_any() const { return has_any_; }
  // `root` must have Paging. `is_new` says that the record has only now become a root.
  LargeCollection& Open(const StoredRecord& root, bool is_new = false);
  // Returns nullptr if the key has no root.
  LargeCollection* Find(std::string_view store_key);
  LargeCollection* Find(const KeyRef& ref);
  // Gives a damaged record that has pages the Paging by which it becomes their root again.
  void Adopt(StoredRecord& damaged);
  // Call it after pages have changed. The root gets these strays (Paging::strays) and, unless a
  // sweep is under way, the pages' type. A node without peers then drops a root that has no pages.
  void Settle(LargeCollection& large, const Context& strays = {});
  // Gives the root the type of a write. Unlike Settle, it does so during a sweep too.
  void SetType(LargeCollection& large, Type type);
  // An undo has saved or erased the key's record. Returns the collection as that record has it, or
  // nullptr if the record is no root.
  LargeCollection* FollowRoot(const StoredRecord& record);
  // The root has changed. If it hides other items than before, a sweep counts them anew.
  void FollowEras(LargeCollection& large, const Container& root);
  // Erases a record of any kind that was loaded to be changed. A root with pages is only emptied.
  void EraseRecord(StoredRecord& record);
  // Drops the directories of a database (nullopt: of all) whose records were erased.
  void ForgetDatabase(std::optional<Database> database);

  // ---- pages; `range` is that of a page, or lies in a gap

  // Leaves the items packed where it can.
  void Load(const LargeCollection& large, PageRange range, StoredRecord& page);
  // The same without what is hidden: what commands see.
  void LoadShown(const LargeCollection& large, PageRange range, StoredRecord& page);
  void LoadToChange(const LargeCollection& large, PageRange range, StoredRecord& page,
                    bool leaves_packed = false);
  // A command reads a page and then changes it. These two load the page into one shared record. The
  // second skips its load if the first left the page packed and `is_read` says that nothing was
  // written in between. The caller may move from the record if its items are not packed.
  StoredRecord& LoadAtHand(const LargeCollection& large, PageRange range);
  StoredRecord& LoadAtHandToChange(const LargeCollection& large, PageRange range,
                                   bool leaves_packed, bool is_read);
  // Stores the page, split at each place in `cuts`. Items of a stream add a cut at the end of
  // their places (page_range.h). Of a page that is cut, `page` keeps only the context.
  void Save(LargeCollection& large, PageRange range, StoredRecord& page,
            std::span<const ItemPlace> cuts = {});
  // An increment changes one item, so the order index and the directory need no look at the others.
  // BeforeCounting returns nullopt if they do need one. Otherwise SaveCounted can replace Save.
  struct Counted {
    Type type;
    std::string_view name;
    std::optional<ItemOrder> before;  // nullopt if the item was not shown
  };
  std::optional<Counted> BeforeCounting(const LargeCollection& large, StoredRecord& page, Type type,
                                        std::string_view name);
  void SaveCounted(LargeCollection& large, PageRange range, StoredRecord& page,
                   const Counted& counted);
  void Erase(LargeCollection& large, PageRange range, StoredRecord& page);
  // The directory does not match the pages, and is made again with the turn's commit.
  void Distrust(const LargeCollection& large) { distrusted_.insert(large.store_key); }
  // Returns a page as it travels to another node, with its root if that is small.
  Container WithRoot(const KeyRef& ref, Page page);

  // ---- sweeps

  // Clears these dots, and sweeps a first slice. `is_all`: no item here has another dot.
  void Clear(LargeCollection& large, const ReceivedDots& dots, bool is_all);
  // Returns dots that cover all items here except drafts, and perhaps some that have not come yet.
  ReceivedDots DotsAround(const LargeCollection& large);
  bool IsSwept(std::string_view store_key) const {
    return !sweeps_.empty() && sweeps_.contains(store_key);
  }
  bool has_sweeps() const { return !sweeps_.empty(); }
  // Runs one slice of the key's sweep, or with SweepAny of the first sweep. That sweep must exist.
  void Sweep(const std::string& store_key);
  void SweepAny() { Sweep(std::string(sweeps_.begin()->first)); }

  // ---- drafts

  // Notes these dots as drafts in the root. Call it before their items are stored.
  void AddDrafts(LargeCollection& large, const Context& drafts);
  // The items of the draft are shown from now on, once the sweep has counted them.
  void EndDraft(LargeCollection& large, const Context::Interval& draft);
  // Clears the drafts that no node can end any more. No command of this node is writing one.
  void DropAbandonedDrafts(LargeCollection& large);
  // On a node without peers: the roots that may have drafts, until ForgetDrafted.
  const std::set<std::string>& drafted() const { return drafted_; }
  void ForgetDrafted(const std::string& store_key);

  // ---- the turn

  void Stage();
  void OnCommit(bool committed);
  OpenCollections& open() { return open_; }
  RecordStore& records() { return records_; }
  Hints& hints() { return hints_; }
  // Returns a cursor that is past all changes of pages so far.
  PageCursor now() const { return {.run = run_, .since = stamp_}; }

 private:
  void PrepareToChange(const LargeCollection& large, PageRange range, StoredRecord& page,
                       bool leaves_packed);
  void LoadRoot(const LargeCollection& large);
  void Drop(LargeCollection& large);
  void Follow(LargeCollection& large, PageRange range, const StoredRecord& page);
  void Store(LargeCollection& large, PageRange range, StoredRecord& page, uint32_t items);
  void NoteChange(LargeCollection& large);
  void DropSurveys(LargeCollection& large);
  std::vector<PageRange> Rebuild(LargeCollection& large);
  void FillGaps(LargeCollection& large, PageRange overlapped);
  void SweepPage(LargeCollection& large, PageRange range);
  void SaveCleared(LargeCollection& large);
  void BeginSweep(const std::string& store_key);
  void Hide(const LargeCollection& large, StoredRecord& page);
  uint32_t CountShown(const LargeCollection& large, PageRange range, const StoredRecord& page);
  std::set<std::string> LoadMarked(std::string_view prefix);
  void LoadMarks();

  RecordStore& records_;
  Hints& hints_;
  OpenCollections open_;
  std::map<std::string, ItemPlace, std::less<>> sweeps_;  // by root: the next place to sweep
  std::set<std::string> drafted_;
  std::set<std::string> distrusted_;
  size_t page_bytes_ = 1024;
  uint64_t ordered_fields_ = 0;
  uint64_t ordered_bytes_ = 0;
  uint64_t run_;
  uint64_t stamp_ = 0;
  bool has_any_ = false;
  StoredRecord at_hand_;
  // Lets LoadAtHandToChange skip a second load: the number of the collection's last change, and the
  // page's range. It is set while `at_hand_` is packed, and as LoadAtHand has left it.
  std::optional<std::pair<uint64_t, PageRange>> read_;
  StoredRecord root_;  // scratch, reused, like `other_` and `key_`
  StoredRecord other_;
  std::string key_;
};

}  // namespace cartwheel::cluster
