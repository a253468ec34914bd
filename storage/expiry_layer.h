// The entries of Keyspace::kExpiry that a generation has added for its own records.
//
// The key of such an entry is a time and the key of a record, and it has no value. The record
// stands in the generation's layer of records, so the entry is kept as its first bytes and that
// record's ordinal. This takes about 14 bytes, where an Entry with its places in an index and a
// layer takes 80.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "storage/engine.h"
#include "storage/layer.h"

namespace cartwheel::storage {

class ExpiryLayer {
 public:
  struct [[gnu::packed]] Item {
    uint64_t prefix;   // SortedRuns::PrefixOf the entry's key
    uint32_t ordinal;  // of the record
  };

  // `records` outlives this object. It must keep an entry at each ordinal that an item names.
  explicit ExpiryLayer(const Layer& records) : records_(records) {}

  // Returns the record's key within the key of an entry, or "" if no item can stand for that entry.
  static std::string_view RecordKeyIn(std::string_view key);
  static std::string KeyOf(uint64_t prefix, const Entry& record);
  const Entry& RecordOf(Item item) const { return *records_.entries()[item.ordinal]; }
  std::string KeyOf(Item item) const { return KeyOf(item.prefix, RecordOf(item)); }

  bool empty() const { return chunks_.empty(); }
  size_t size() const { return size_; }
  // Whether an item names this ordinal. At most one does.
  bool Names(uint32_t ordinal) const { return ordinal < is_named_.size() && is_named_[ordinal]; }
  bool Has(std::string_view key) const;

  // No item may name the ordinal yet.
  void Add(Item item);
  // Returns false if the layer lacks the item.
  bool Remove(Item item);
  // Removes the items of a range as in Engine::DeleteRange, and returns them.
  std::vector<Item> RemoveRange(std::string_view begin, std::string_view end);

  // Calls `visit` with each item, in the order of their keys.
  void ForEach(const auto& visit) const {
    for (const Chunk& chunk : chunks_) {
      for (const Item item : chunk.items) visit(item);
    }
  }
  // Returns a cursor over the keys of both. A change of this layer invalidates it.
  std::unique_ptr<Cursor> Over(std::unique_ptr<Cursor> below) const;

 private:
  class MergedCursor;
  struct Chunk {
    Item last;                // a copy, so that a search among the chunks reads none of their items
    std::vector<Item> items;  // sorted, and never empty
  };
  // An item, or the end if `chunk` is the number of chunks.
  struct Position {
    size_t chunk = 0;
    size_t item = 0;

    bool operator==(const Position&) const = default;
  };

  Position FirstNot(const auto& is_before) const;
  Position From(Item item) const;
  Position From(std::string_view key) const;
  Position End() const { return {chunks_.size(), 0}; }
  Position Next(Position at) const;
  Item At(Position at) const { return chunks_[at.chunk].items[at.item]; }
  void Split(size_t chunk);

  const Layer& records_;
  std::deque<Chunk> chunks_;
  std::vector<bool> is_named_;  // by ordinal
  size_t size_ = 0;
};

}  // namespace cartwheel::storage
