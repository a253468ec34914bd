// The list of the pages that a large collection has at this replica, with the number of items in
// each. It finds the page for a place or for a rank (an item's index). Pages do not overlap, and
// each holds one type. A gap is a range without a page: the replica knows nothing of its places.
//
// The directory is stored in chunks, in the same batch as the changes of its pages. It can be
// rebuilt from the pages. A chunk has this key and this value:
//
//   "pages" u8 database, u64 hash of the key, u32 number of the chunk, key  (in the keyspace kMeta)
//   for each page: its range (page_range.h), u32 items, u32 bytes; u32 checksum
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/running_sums.h"
#include "cluster/record/page_range.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

inline constexpr std::string_view kDirectoriesKey = "pages";

class PageDirectory {
 public:
  static constexpr size_t kPagesInChunk = 32;  // a chunk is split when it gets so many
  struct Entry {
    PageRange range;
    uint32_t items = 0;
    uint32_t bytes = 0;  // the page's size, rounded so that small changes need no new chunk on disk
    uint64_t stamp = 0;  // the serial number of the page's last change; kept only in memory
    uint64_t live = 0;   // DigestOfLive of the page's items, or 0 if unknown; only in memory
  };

  // Loads the directory of the collection whose root has the store key `root`. Every entry gets
  // `stamp`. Returns false, and leaves the directory empty, if none is stored or a chunk is
  // damaged.
  bool Load(storage::Reader& engine, std::string_view root, uint64_t stamp);
  // Stores the chunks that have changed. A directory without pages is stored as one empty chunk,
  // which stays until Erase is called.
  void Save(storage::Engine& engine, std::string_view root);
  void Erase(storage::Engine& engine, std::string_view root);

  // Adds the entry of a new page, whose range must lie in a gap, or replaces the entry that has
  // exactly the same range.
  void Set(Entry entry);
  void Remove(PageRange range);
  void Clear();

  // Returns the first page that ends at or after `place`, or nullptr if there is none. The pointer
  // is valid until the directory changes.
  const Entry* From(ItemPlace place) const;
  const Entry* Behind(PageRange range) const {
    return range.last == kLastPlace ? nullptr : From(range.last.next());
  }
  // Returns the last page that ends before the range, or nullptr if none does in its quarter.
  const Entry* Before(PageRange range) const;
  // As From, but only among the pages whose last change (Entry::stamp) is later than `since`.
  const Entry* ChangedFrom(ItemPlace place, uint64_t since) const;
  // Returns the page that holds the place. If no page does, it returns an entry whose `stamp` is 0
  // and whose range is the gap around the place, limited to QuarterOf(place).
  Entry At(ItemPlace place) const;
  // These load into the processor's cache what At(place) is going to read. The second takes the
  // result of the first, and should come some time later, before any change.
  size_t PrefetchChunk(ItemPlace place) const;
  void PrefetchEntry(size_t chunk, ItemPlace place) const;

  // Returns how many items, of all types, are in the pages that end before the place.
  uint64_t ItemsBefore(ItemPlace place) const;
  // Returns the page that holds the item with this rank, and changes `rank` to the item's index
  // within that page. Ranks count the items of all types, and `rank` must be below items().
  const Entry& OfRank(uint64_t& rank) const;

  uint64_t ItemsOf(Type type) const { return items_[static_cast<size_t>(type) - 1]; }
  uint64_t items() const { return std::reduce(items_.begin(), items_.end()); }
  // Returns the rank of the first item of `type`, which must be the type that the key shows. Only
  // items of the later kCollectionTypes can come before that item: these have the lowest places,
  // but the first four types hide them.
  uint64_t FirstRankOf(Type type) const {
    return type >= Type::kStream
               ? 0
               : std::reduce(&items_[static_cast<size_t>(Type::kStream) - 1], items_.end());
  }
  // Returns the value for Paging::type.
  Type type() const;
  uint64_t pages() const { return pages_; }
  uint64_t bytes() const { return bytes_; }
  size_t memory_bytes() const;

 private:
  struct Chunk {
    uint32_t number = 0;
    bool has_changed = false;
    std::vector<Entry> entries{};  // never empty
    // The coarse last place of each entry, and then the largest number. A search reads only these.
    std::array<uint64_t, kPagesInChunk> ends{};

    void NoteEnds();
    size_t CoarselyBefore(ItemPlace place) const;
    // Returns how many entries end before `place`.
    size_t Before(ItemPlace place) const;
  };
  struct Position {
    size_t chunk = 0;
    size_t entry = 0;
  };
  const Entry* LastFoundAt(ItemPlace place) const;
  size_t ChunkAt(ItemPlace place) const;
  void AddChunk(size_t index, Chunk chunk);
  void Split(size_t index);
  void Count(const Entry& entry, uint64_t sign);
  void NoteChange(size_t index);
  uint32_t NewNumber();

  std::vector<std::unique_ptr<Chunk>> chunks_;
  // These three have one value per chunk: its last place, its latest stamp, its number of items.
  std::vector<ItemPlace> lasts_;
  std::vector<uint64_t> stamps_;
  RunningSums sums_;
  std::vector<Chunk*> changed_;
  std::vector<uint32_t> unused_;  // the numbers of chunks that are still stored but have no pages
  // The result of the last lookup, kept because a command asks for the same page several times.
  // After a change of the directory this may point to another page, or to none.
  mutable Position last_found_;
  uint32_t next_number_ = 0;
  std::array<uint64_t, static_cast<size_t>(Type::kChunkedString)> items_{};
  uint64_t pages_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace cartwheel::cluster
