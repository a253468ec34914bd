// Splits the owners of a partition by region. A row of the owner table has the owners of all
// regions, but a node counts its quorums only among the owners of one region
// (docs/internals/regions.md).
//
// Regions are numbered in the order of their names.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

class RegionFilter {
 public:
  // `members` are sorted by id. If none is in the region `home`, the first region is the home.
  RegionFilter(std::span<const Member> members, std::string_view home);

  size_t size() const { return names_.size(); }
  const std::string& NameOf(size_t region) const { return names_[region]; }
  size_t home() const { return home_; }
  // Returns the number of the node's region, or that of the home if the node is not a member.
  size_t RegionOf(NodeId node) const;

  std::vector<NodeId> In(size_t region, std::span<const NodeId> owners) const;
  // Returns those of `owners` to which the nodes of `region` send their requests. These are the
  // owners in `region`, unless it has none or all of them are gone (declared dead). Then they are
  // the owners in the home, or else in the first region that has any. So when a region gets its
  // first owners or loses its last ones, its nodes see an ordinary move.
  std::vector<NodeId> UsedBy(size_t region, std::span<const NodeId> owners) const;

 private:
  struct Entry {
    NodeId node;
    size_t region;
    bool gone;
  };

  const Entry* Find(NodeId node) const;

  std::vector<std::string> names_;
  std::vector<Entry> entries_;
  size_t home_ = 0;
};

// Returns the members of each region that has any, in the order of the regions' names.
std::vector<std::vector<Member>> MembersByRegion(std::span<const Member> members);

}  // namespace cartwheel::cluster
