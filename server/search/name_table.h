// Gives small numbers to names: to the keys of documents, and to terms.
//
// A search that is paused holds such numbers. So a name that is released keeps its number until all
// searches have ended that began before, and gets it back if it returns meanwhile.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/search/paged_array.h"

namespace cartwheel::server {

// Counts the changes of an index and the beginnings of its searches, from 1 on.
using IndexTime = uint64_t;

class NameTable {
 public:
  NameTable();
  NameTable(const NameTable&) = delete;
  NameTable& operator=(const NameTable&) = delete;

  // All numbers are below this.
  uint32_t end() const { return static_cast<uint32_t>(entries_.size()); }
  const std::string& NameOf(uint32_t number) const { return entries_[number].name; }
  bool IsInUse(uint32_t number) const { return entries_[number].released_at == kInUse; }
  // Returns nullopt unless the name is in use.
  std::optional<uint32_t> Find(std::string_view name) const;
  size_t memory_bytes() const { return memory_bytes_; }

  struct Used {
    uint32_t number;
    bool was_unused;  // it is new, or was released
  };
  Used Use(std::string_view name);
  void Release(uint32_t number, IndexTime now);
  // Returns a number that was released before `oldest_search`, or nullopt. The caller frees it.
  std::optional<uint32_t> NextToFree(IndexTime oldest_search);
  void Free(uint32_t number);
  bool HasToFree(IndexTime oldest_search) const {
    return !released_.empty() && released_.front().first < oldest_search;
  }
  // Frees a part of a table that is not used any more. Returns false when nothing is left.
  bool Shrink() { return entries_.Shrink(); }

 private:
  static constexpr IndexTime kInUse = 0;
  static constexpr IndexTime kFree = UINT64_MAX;

  struct Entry {
    std::string name;
    IndexTime released_at = kFree;
  };
  struct Known {
    uint32_t hash;
    uint32_t number;
  };
  struct Sought {
    uint32_t hash;
    std::string_view name;
  };
  struct Hash {
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
    size_t operator()(const auto& it) const { return it.hash; }
  };
  struct Equal {
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
    bool operator()(Known a, Known b) const { return a.number == b.number; }
    bool operator()(Sought a, Known b) const {
      return a.hash == b.hash && a.name == (*entries)[b.number].name;
    }
    const PagedArray<Entry>* entries = nullptr;
  };
  using Shard = boost::unordered_flat_set<Known, Hash, Equal>;

  PagedArray<Entry> entries_;
  // A table that grows moves all its entries at once, so there are many small ones.
  std::vector<Shard> shards_;
  std::deque<std::pair<IndexTime, uint32_t>> released_;
  std::vector<uint32_t> free_;
  size_t memory_bytes_ = 0;
};

}  // namespace cartwheel::server
