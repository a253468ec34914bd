// Which pages a large collection has at this replica, and how many items each holds. It finds the
// page of a place or of a rank. Pages do not overlap, and each is of one type. Of a gap between
// them the replica knows nothing.
//
// The directory is stored in chunks, in the batch of its pages, and can be rebuilt from the pages.
//
//   "pages" u8 database, u64 hash of the key, u32 number of the chunk, key  (in the keyspace kMeta)
//   of each page: u64 first place, u64 last place, u32 items, u32 bytes; u32 checksum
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
  struct Entry {
    PageRange range;
    uint32_t items = 0;
    uint32_t bytes = 0;  // rounded, so that few changes of a value change the directory
    uint64_t stamp = 0;  // numbers the page's last change; not stored, nor is `live`
    uint64_t live = 0;   // DigestOfLive of its items, or 0 if that is not known
  };

  // `root`: the store key of the collection's key. All pages get the stamp. Returns false, and has
  // no pages, if nothing is stored or a chunk is damaged.
  bool Load(storage::Engine& engine, std::string_view root, uint64_t stamp);
  // Stores what has changed. An empty directory has a chunk too, until it is erased.
  void Save(storage::Engine& engine, std::string_view root);
  void Erase(storage::Engine& engine, std::string_view root);

  // Adds a page in a gap, or replaces the one with this range.
  void Set(Entry entry);
  void Remove(PageRange range);
  void Clear();

  // Returns the first page that ends at or behind the place, or nullptr. Valid until a change.
  const Entry* From(ItemPlace place) const;
  const Entry* Behind(PageRange range) const {
    return range.last == UINT64_MAX ? nullptr : From(range.last + 1);
  }
  // As From, but only among the pages whose last change (Entry::stamp) is later than `since`.
  const Entry* ChangedFrom(ItemPlace place, uint64_t since) const;
  // Returns the page that holds the place. If none does, returns the gap around the place, within
  // QuarterOf(place), as an entry whose `stamp` is 0.
  Entry At(ItemPlace place) const;
  // A hint for the processor that At will be asked for the place.
  void Prefetch(ItemPlace place) const;

  // Returns how many items, of all types, are in the pages that end before the place.
  uint64_t ItemsBefore(ItemPlace place) const;
  // Returns the page that holds a rank, and takes the items before that page off `rank`. Ranks
  // count the items of all types, and `rank` must be below items().
  const Entry& OfRank(uint64_t& rank) const;

  uint64_t ItemsOf(Type type) const { return items_[static_cast<size_t>(type) - 1]; }
  uint64_t items() const { return std::reduce(items_.begin(), items_.end()); }
  // Returns the rank of the first item, if the type is the one that is shown. A stream stands
  // before all other types, and is hidden by each.
  uint64_t FirstRankOf(Type type) const {
    return type == Type::kStream ? 0 : ItemsOf(Type::kStream);
  }
  // Returns the first of kCollectionTypes that has items, or kString if none has.
  Type type() const;
  uint64_t pages() const { return pages_; }
  uint64_t bytes() const { return bytes_; }
  size_t memory_bytes() const;

 private:
  struct Chunk {
    uint32_t number = 0;
    bool has_changed = false;
    std::vector<Entry> entries{};  // at least one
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
  std::vector<ItemPlace> lasts_;  // by chunk, like `stamps_` and `sums_`: its last place
  std::vector<uint64_t> stamps_;
  RunningSums sums_;
  std::vector<Chunk*> changed_;
  std::vector<uint32_t> unused_;  // numbers of stored chunks that have no pages
  // Caches the last lookup, since a command asks several times for one page. After a change of the
  // directory this may point to another page, or to none.
  mutable Position last_found_;
  uint32_t next_number_ = 0;
  std::array<uint64_t, std::size(kCollectionTypes)> items_{};
  uint64_t pages_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace cartwheel::cluster
