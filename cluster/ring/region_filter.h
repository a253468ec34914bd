// Takes the owners of a partition apart by region. The owner table has those of all regions in one
// row, and each node counts its quorums among a part of that row (docs/regions.md).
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
  // Returns the home for a node that is no member.
  size_t RegionOf(NodeId node) const;

  std::vector<NodeId> In(size_t region, std::span<const NodeId> owners) const;
  // Returns the owners that the nodes of a region use. These are its own, unless it has none or all
  // of them are gone. Then they are those of the home, or of the first region that has any. So a
  // region that is new, or is leaving, sees an ordinary move.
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
