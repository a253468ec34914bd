// Loads and saves the pages of this node's large collections. With each page it updates the
// collection's directory, order index and hints, and what the root says about the pages.
//
// Invariant: a key that has pages has a root. All stored parts of a change are in one batch.
//
// To delete a collection, or many items at one of its ends, the root lists their dots as "cleared".
// A sweep then walks over the pages in slices and removes these items; it continues after a
// restart. Until the sweep ends, the directory's counts are not reliable.
//
// A root also names items that are stored, but neither shown nor counted: those of a draft (an
// unfinished write in slices) and those of a hidden era (eras.h). These keys list sweeps and
// drafts:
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
#include "cluster/replica/large_collection_cache.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

class PageStore {
 public:
  // `run` identifies this run of the node's process: it differs after each restart, and is not 0.
  PageStore(RecordStore& records, Hints& hints, uint64_t run);
  // Call this after damage, before any collection is open, with the store keys of all roots. It
  // deletes the stored directories, so that they are rebuilt from the pages, and restarts the
  // sweeps.
  void StartAnew(std::span<const std::string> roots);

  // Sets the bytes of items above which a page is split. The other size limits derive from this
  // one.
  void SetPageBytes(size_t bytes) { page_bytes_ = bytes; }
  size_t page_bytes() const { return page_bytes_; }
  // The number of pages that can be processed in one slice, that is, in about a millisecond.
  size_t slice() const { return std::clamp<size_t>(page_bytes_ / 32, 1, 32); }
  // Redis keeps the insertion order of a hash with up to `fields` fields whose names and values
  // have up to `bytes` bytes. Pages cannot keep that order. So such a hash stays in one record,
  // unless it grows above 128 KiB.
  void SetOrderedHash(uint64_t fields, uint64_t bytes) {
    ordered_fields_ = fields;
    ordered_bytes_ = bytes;
  }
  // While this is false, a member has release 0.4, which knows nothing of new_formats.h.
  bool are_members_exact() const { return records_.are_members_exact(); }
  // As CutsOf in pages.h, with the cuts that all members know.
  std::vector<ItemPlace> CutsOf(const Container& page, size_t page_bytes) const;
  // Whether the collection has become too large for one record, and must be split into pages.
  // Chunks always must.
  bool NeedsPages(const StoredRecord& record) const;

  // ---- collections; a returned LargeCollection is valid until the turn ends

  // Whether any key in the store may have pages. If this is false, no key has pages.
  bool has_any() const { return has_any_; }
  void ExpectAny() { has_any_ = true; }
  // Returns the collection of this root, and loads it into memory if it is not there yet. `root`
  // must have Paging. `is_new` says that the record has only now become a root.
  LargeCollection& Open(const StoredRecord& root, bool is_new = false);
  // As Open, but by the key. Returns nullptr if the key's record is absent, damaged or no root.
  LargeCollection* Find(std::string_view store_key);
  LargeCollection* Find(const KeyRef& ref);
  // If the key of a damaged record has pages, this gives the record an empty Paging, so that it is
  // their root again when it is saved.
  void Adopt(StoredRecord& damaged);
  // Call this after pages have changed, to update the root. It adds `strays` to Paging::strays.
  // Unless a sweep is under way, it also sets the root's type from the pages and, on a node without
  // peers, drops a root that has no pages left.
  void Settle(LargeCollection& large, const Context& strays = {});
  // Stores `type` in the root as the collection's type. Unlike Settle, it does so during a sweep
  // too.
  void SetType(LargeCollection& large, Type type);
  // Call this after an undo has saved or erased the key's record. It makes the collection in memory
  // match that record and returns the collection, or nullptr if the record is no root.
  LargeCollection* FollowRoot(const StoredRecord& record);
  // Call this after the root has changed. If the root's eras (eras.h) now hide other items than
  // before, a sweep begins, which counts the visible items again.
  void FollowEras(LargeCollection& large, const Container& root);
  // Erases a record that was loaded to be changed: a plain key, a page or a root. A root that still
  // has pages is not erased: it loses everything except its Paging.
  void EraseRecord(StoredRecord& record);
  // Drops the directories of a database whose records were erased, or of all databases if
  // `database` is nullopt.
  void ForgetDatabase(std::optional<Database> database);

  // ---- pages; `range` is exactly the range of a page, or lies in a gap between pages

  // Loads the page. Its items stay in their stored encoding (`page.packed`) if that is possible.
  void Load(const LargeCollection& large, PageRange range, StoredRecord& page);
  // As Load, but drops the items of drafts and of a hidden era. The result is what commands see.
  void LoadShown(const LargeCollection& large, PageRange range, StoredRecord& page);
  void LoadToChange(const LargeCollection& large, PageRange range, StoredRecord& page,
                    bool leaves_packed = false);
  // These two load a page into one shared buffer, for a command that reads the page and then
  // changes it. LoadAtHand works like LoadShown. LoadAtHandToChange works like LoadToChange, but
  // skips the load if LoadAtHand has left the same page whole and `is_read` says that nothing was
  // written since.
  const StoredRecord& LoadAtHand(const LargeCollection& large, PageRange range);
  StoredRecord& LoadAtHandToChange(const LargeCollection& large, PageRange range,
                                   bool leaves_packed, bool is_read);
  // Stores the page, split at each place in `cuts`. A page is also split where the places of its
  // items' type end (page_range.h). After a split, `page` holds only the context.
  void Save(LargeCollection& large, PageRange range, StoredRecord& page,
            std::span<const ItemPlace> cuts = {});
  // A fast way to save an increment of one item, which updates the order index and the directory
  // without reading the page's other items. Call BeforeCounting before the increment, and
  // SaveCounted after it. If BeforeCounting returns nullopt, use Save instead of SaveCounted.
  struct Counted {
    Type type;
    std::string_view name;
    std::optional<ItemOrder> before;  // the item's order before, or nullopt if it was not visible
  };
  std::optional<Counted> BeforeCounting(const LargeCollection& large, const StoredRecord& page,
                                        Type type, std::string_view name);
  void SaveCounted(LargeCollection& large, PageRange range, StoredRecord& page,
                   const Counted& counted);
  void Erase(LargeCollection& large, PageRange range, StoredRecord& page);
  // Replaces the pages within `range` by one. Their contexts must hold for all of the range, and no
  // other page may overlap it. Returns false, and changes nothing, if `may_join` refuses one of the
  // pages, or if one is damaged.
  bool Join(LargeCollection& large, PageRange range,
            const std::function<bool(const Container&)>& may_join);
  // Reports that the directory does not match the pages. It is rebuilt before this turn's commit.
  void Distrust(const LargeCollection& large) { distrusted_.insert(large.store_key); }
  // Wraps a page in a container, for sending it to another node. The container has the root's
  // cleared dots and drafts. It has the rest of the root too, unless the root holds a string.
  Container WithRoot(const KeyRef& ref, Page page);

  // ---- sweeps

  // Adds `dots` to the root's cleared dots, begins a sweep that removes their items, and runs its
  // first slice. `is_all` says that the cleared dots cover all items here, so the key shows none.
  void Clear(LargeCollection& large, const ClearedDots& dots, bool is_all);
  // As Clear, but the sweep runs no slice yet. So the collection stays, even if no item does.
  void BeginClearing(LargeCollection& large, const ClearedDots& dots);
  // Returns dots that cover all items of the collection at this replica, except those of drafts.
  // They may also cover writes that have not arrived yet.
  ReceivedDots DotsAround(const LargeCollection& large);
  bool IsSwept(std::string_view store_key) const {
    return !sweeps_.empty() && sweeps_.contains(store_key);
  }
  bool has_sweeps() const { return !sweeps_.empty(); }
  // Sweep runs one slice of the key's sweep, which must be under way. SweepAny runs one slice of
  // the first sweep in the list, and requires has_sweeps().
  void Sweep(const std::string& store_key);
  void SweepAny() { Sweep(std::string(sweeps_.begin()->first)); }

  // ---- drafts

  // Notes these dots as drafts in the root. Call it before their items are stored.
  void AddDrafts(LargeCollection& large, const Context& drafts);
  // Ends the draft, so that its items become visible. Commands see them after the sweep that this
  // call begins has counted them.
  void EndDraft(LargeCollection& large, const Context::Interval& draft);
  // Deletes the drafts that no node can finish any more. This node's own drafts count as such, so
  // call it only while no command of this node is writing a draft of the key.
  void DropAbandonedDrafts(LargeCollection& large);
  // Returns the store keys of the roots that may have drafts. Only a node without peers adds to
  // this list. A root stays in it until ForgetDrafted is called.
  const std::set<std::string>& drafted() const { return drafted_; }
  void ForgetDrafted(const std::string& store_key);

  // ---- the turn

  void Stage();
  void OnCommit(bool committed);
  LargeCollectionCache& open() { return open_; }
  RecordStore& records() { return records_; }
  Hints& hints() { return hints_; }
  // Returns a cursor that says that all changes of pages up to now have been seen.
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
  void BeginSweep(const std::string& store_key, PageRange range = {});
  void Hide(const LargeCollection& large, StoredRecord& page);
  uint32_t CountShown(const LargeCollection& large, PageRange range, const StoredRecord& page);
  std::set<std::string> LoadMarked(std::string_view prefix);
  void LoadMarks();

  RecordStore& records_;
  Hints& hints_;
  LargeCollectionCache open_;
  // The sweeps under way: for the store key of each root, the ranges that are left to sweep.
  std::map<std::string, std::vector<PageRange>, std::less<>> sweeps_;
  std::set<std::string> drafted_;
  std::set<std::string> distrusted_;
  size_t page_bytes_ = 1024;
  uint64_t ordered_fields_ = 0;
  uint64_t ordered_bytes_ = 0;
  uint64_t run_;
  uint64_t stamp_ = 0;
  bool has_any_ = false;
  StoredRecord at_hand_;
  // Says which page LoadAtHand has left whole in `at_hand_`: the collection's stamp at that time,
  // and the page's range. If both still match, LoadAtHandToChange need not load the page again.
  std::optional<std::pair<uint64_t, PageRange>> read_;
  StoredRecord root_;  // a reused buffer, as are `other_` and `key_`
  StoredRecord other_;
  std::string key_;
};

}  // namespace cartwheel::cluster
