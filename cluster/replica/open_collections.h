// The large collections that are in memory. Their directories are stored once a turn. Those that
// were used least are closed between two turns if memory is short, and all after a commit that
// failed.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <list>
#include <string_view>
#include <vector>

#include "cluster/replica/large_collection.h"

namespace cartwheel::cluster {

class OpenCollections {
 public:
  // Returns the collection, or nullptr if it is not in memory. It stays valid until the turn ends.
  LargeCollection* Find(std::string_view store_key);
  LargeCollection& Add(std::string_view store_key);
  void NoteChange(LargeCollection& large);
  void Close(LargeCollection& large);
  template <typename Each>
  void ForEach(const Each& each) {  // `each` may close the collection that it gets
    for (auto at = open_.begin(); at != open_.end();) each(*at++);
  }
  // Drops the collection's order index. FreeSome frees a large index in slices, as after Close.
  void DropOrder(LargeCollection& large);

  void Stage(storage::Engine& engine);
  // Closes collections that were not used for a while, until the rest takes `bytes`.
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
  // A store key holds a hash already.
  struct Hash {
    size_t operator()(std::string_view store_key) const { return UseHashOf(store_key); }
  };
  std::list<Open> open_;    // the one used last first
  std::list<Open> closed_;  // in this turn
  boost::unordered_flat_map<std::string_view, std::list<Open>::iterator, Hash> by_key_;
  std::vector<Open*> changed_;
  std::vector<OrderIndex> garbage_;
  size_t memory_ = 0;
  int64_t now_ms_ = 0;
};

}  // namespace cartwheel::cluster
