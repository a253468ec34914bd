// The large collections that are in memory ("open"). Their changed directories are stored once in
// each turn. If memory is short, the least recently used collections are closed between two turns.
// After a failed commit, all collections are closed.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <list>
#include <string_view>
#include <vector>

#include "cluster/replica/large_collection.h"
#include "storage/keyed_hash.h"

namespace cartwheel::cluster {

class LargeCollectionCache {
 public:
  // Returns the collection, or nullptr if it is not open. The pointer is valid until the turn ends.
  LargeCollection* Find(std::string_view store_key);
  LargeCollection& Add(std::string_view store_key);
  void NoteChange(LargeCollection& large);
  void Close(LargeCollection& large);
  template <typename Each>
  void ForEach(const Each& each) {  // `each` may close the collection that it gets
    for (auto at = open_.begin(); at != open_.end();) each(*at++);
  }
  // Drops the collection's indexes, as Close does too. A large index is not freed at once:
  // later calls of FreeSome free it in slices.
  void DropIndexes(LargeCollection& large);

  void Stage(storage::Engine& engine);
  // Closes the least recently used collections until the others take at most `bytes` of memory.
  // Collections that have unsaved changes or were used very recently stay open in any case.
  void Trim(size_t bytes, int64_t now_ms);
  bool has_garbage() const { return !garbage_.empty(); }
  void FreeSome();
  size_t memory_bytes() const { return memory_; }

 private:
  struct Open : LargeCollection {
    bool has_changed = false;
    size_t counted = 0;  // this collection's share of memory_
    int64_t used_ms = 0;
  };
  std::list<Open> open_;    // the most recently used collection comes first
  std::list<Open> closed_;  // closed in this turn, and kept until Stage so that pointers stay valid
  boost::unordered_flat_map<std::string_view, std::list<Open>::iterator, storage::NameHash> by_key_;
  std::vector<Open*> changed_;
  std::vector<OrderIndex> garbage_;
  size_t memory_ = 0;
  int64_t now_ms_ = 0;
};

}  // namespace cartwheel::cluster
