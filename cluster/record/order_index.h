// The members of a large sorted set in the order of their scores, with their ranks. The index is
// kept in memory only. It is needed because the set's pages are ordered by the hashes of the names.
//
// Members are packed into leaves, and leaves are gathered in groups. The index counts the members
// of each leaf and of each group, so it finds a rank quickly.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "cluster/base/running_sums.h"
#include "cluster/record/item.h"

namespace cartwheel::cluster {

struct Scored {
  ItemOrder order = 0;
  std::string_view name{};

  auto operator<=>(const Scored&) const = default;
};

class OrderIndex {
 public:
  // The member must not be in the index yet.
  void Insert(const Scored& member);
  // Returns false if the member is not in the index.
  bool Erase(const Scored& member);

  uint64_t size() const { return size_; }
  uint64_t CountBefore(const Scored& member) const;
  // Calls `each` for `count` members from the rank `first` on, or for fewer if there are no more.
  // The names that `each` gets are valid until the index changes.
  void Range(uint64_t first, uint64_t count, const std::function<void(const Scored&)>& each) const;
  Scored At(uint64_t rank) const;

  size_t memory_bytes() const { return memory_; }
  // Frees a part of the memory, so that a large index can be destroyed in short steps. The index
  // must not be used afterwards, except to call this again. Returns false once all leaves are
  // freed.
  bool FreeSome();

 private:
  using Leaf = std::vector<char>;  // for each member: u64 order, varint length of the name, name
  // No leaf and no group is empty.
  struct Group {
    std::vector<ItemOrder> firsts;
    std::vector<uint32_t> counts;
    std::vector<Leaf> leaves;
  };
  struct Spot {
    size_t group = 0;
    size_t leaf = 0;
    size_t offset = 0;
    uint32_t before = 0;  // how many members of the leaf come before `offset`
    bool is_there = false;
  };
  Spot Find(const Scored& member) const;
  void NoteFirst(const Spot& spot);
  void SplitLeaf(const Spot& spot);
  void SplitGroup(size_t index);
  void EraseLeaf(const Spot& spot);
  void Fit(Leaf& leaf, size_t bytes);

  std::vector<ItemOrder> firsts_;
  std::vector<Group> groups_;
  RunningSums sums_;
  uint64_t size_ = 0;
  size_t memory_ = 0;
};

}  // namespace cartwheel::cluster
