// Which nodes hold which partition. For a fixed list of members, a ring has the owners of each
// partition, and the order in which the other members stand in for an owner that fails.
//
// Both together are Dynamo's preference list ("Dynamo: Amazon's Highly Available Key-value Store",
// section 4.3), over equal arcs (section 6.2, strategy 3). Every node computes the same lists from
// the same members, in any order, and the same table. The health of nodes does not change them.
//
// While a partition moves (moves.h) it has old and new owners. Writes go to both sets, which
// together are its *holders*, and reads go to one set. Each change of a partition's owners or of
// its move's step gives it a new epoch, and a replica serves only requests of its own epoch.
//
// In a cluster with regions, a ring is the view of one node. Owners, holders and preference lists
// are those that this node's region uses (region_filter.h), unless a function says otherwise.
#pragma once

#include <algorithm>
#include <array>
#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/base/region_name.h"
#include "cluster/base/slot.h"
#include "cluster/ring/team_table.h"

namespace cartwheel::cluster {

inline constexpr uint32_t kMaxWeight = 10'000;

struct Member {
  NodeId node = kNoNode;
  std::string zone;     // the name of a group of nodes that can fail together; may be empty
  uint32_t weight = 1;  // its share of the data, relative to the other members; 0..kMaxWeight
  bool gone = false;    // declared dead: no node waits for data that only this member holds
  std::string region{kDefaultRegion};
  bool has_planned_weight = false;  // CLUSTER COMMIT is going to change `weight`
  // Only for placement: the host that the member shares with other members, or "".
  std::string machine{};

  bool operator==(const Member&) const = default;
};

// The most owners that a partition has in all regions together.
inline constexpr size_t kMaxOwners = kMaxCopies * kMaxRegions;

// The owners of every partition, in one row for each partition. Within a row, the owners are
// grouped by region.
struct OwnerTable {
  size_t copies = 0;          // the width of a row: the most owners that a partition has
  std::vector<NodeId> nodes;  // all rows, one after another; kNoNode fills up a short row

  bool operator==(const OwnerTable&) const = default;
};

// Returns a partition's owners, without the kNoNode entries that fill up its row.
std::span<const NodeId> RowOf(const OwnerTable& table, Partition partition);
// Sets the partition's owners. `owners` must not be empty. The table becomes wider if the row does
// not fit, and never narrower.
void SetRow(OwnerTable& table, Partition partition, std::span<const NodeId> owners);
// Makes the table as narrow as its longest row.
void Tighten(OwnerTable& table);
// Whether all partitions have the same owners.
bool IsOneTeam(const OwnerTable& table);

// The step that a partition's move has reached. After kSwitch the move ends, and the new owners are
// the partition's only owners.
enum class MoveStep : uint8_t {
  kPrepare = 1,  // a write needs W old owners and W new owners; a read asks the old owners
  kSwitch = 2,   // a write needs W old owners and W new owners; a read asks the new owners
};
struct Move {
  Partition partition = 0;
  MoveStep step = MoveStep::kPrepare;
  std::vector<NodeId> to;  // the new owners: all owners that the partition has after the move

  bool operator==(const Move&) const = default;
};

// Returns a table in which the owners of partition p are n consecutive members, beginning with the
// p-th one and wrapping around. This spreads the partitions evenly, but ignores zones and weights,
// and nearly all partitions change their owners when a member is added or removed.
OwnerTable RotatedTable(std::span<const Member> members, size_t n);

// During a move a write needs two quorums: one of the old owners and one of the new owners. These
// bits say to which of them a holder's copy counts.
inline constexpr uint8_t kOfOwners = 1;  // the old owners, or the owners if there is no move
inline constexpr uint8_t kOfOwnersAfter = 2;

// The node from whose view a ring is built, and the region that makes the cluster's decisions.
struct Viewpoint {
  NodeId self = kNoNode;  // with kNoNode, the ring is that of any node in the home
  std::string home{kDefaultRegion};
  std::string former_home{};  // the previous home while the home is changing; otherwise empty
};

class RegionFilter;

class Ring {
 public:
  struct Region {
    std::string name;
    std::vector<NodeId> members{};  // sorted by id
    // `holders` and `teams` are empty in a cluster of one region.
    std::vector<std::vector<NodeId>> holders{};  // for each partition, ordered as in HoldersOf
    TeamTable teams{};
  };
  using Nodes = boost::container::small_vector<NodeId, size_t{2} * kMaxCopies>;

  // A ring keeps the preference lists of all partitions, which takes 8 KiB for each member.
  static constexpr size_t kMaxMembers = 512;

  // `members` are 1..kMaxMembers distinct nodes. The owners of each partition are distinct members,
  // before and after a move. A partition has at most one move. `epochs` has the epoch of each
  // partition; if it is empty, all epochs are 0. `before` is an optional earlier ring, which only
  // saves time: the preference lists that have not changed are copied from it.
  Ring(std::vector<Member> members, const OwnerTable& owners, std::span<const Move> moves = {},
       std::span<const uint64_t> epochs = {}, const Ring* before = nullptr,
       const Viewpoint& viewpoint = {});

  // Returns the members of all regions, sorted by id.
  std::span<const Member> members() const { return members_; }
  // The most owners that a partition has.
  size_t copies() const { return copies_; }

  // Returns the nodes that reads ask, in the order of the owner table. These are the owners, and
  // during a move the old owners at kPrepare and the new owners at kSwitch.
  std::span<const NodeId> OwnersOf(Partition partition) const {
    return PreferenceList(partition).first(rows_[partition].owners);
  }
  // Returns the nodes that writes go to: first OwnersOf, then the other old or new owners of a
  // move.
  std::span<const NodeId> HoldersOf(Partition partition) const;
  // Returns the bits kOfOwners and kOfOwnersAfter for the node at index `holder` of HoldersOf.
  uint8_t QuorumsOf(Partition partition, size_t holder) const;
  // Whether the node is one of HoldersOf. During a move, these can be more than OwnersOf.
  bool Owns(NodeId node, Partition partition) const;
  bool IsMoving(Partition partition) const { return rows_[partition].moving; }
  // Whether a move at kPrepare adds the node to the partition's owners. Reads do not ask it yet.
  bool IsPreparedFor(NodeId node, Partition partition) const;
  // Returns the old owners that are not among the new owners, or none if the partition does not
  // move.
  std::vector<NodeId> DeparturesOf(Partition partition) const;
  // Returns the partition's epoch, which grows whenever its owners or the step of its move change.
  uint64_t EpochOf(Partition partition) const { return rows_[partition].epoch; }
  // The partitions whose holders, step or epoch differ from `before`; all if the members differ.
  PartitionSet DifferentFrom(const Ring& before) const;
  // Returns the holders, then all other members of the region as fallbacks. Fallbacks are ordered
  // by a rendezvous hash (Thaler and Ravishankar, 1998) of partition and node, so that the work of
  // a lost node is spread over all others. There are two exceptions to this order. First comes one
  // fallback of each zone that has no holder. Last come the members that are gone or have no
  // weight, such as those that are joining or leaving.
  std::span<const NodeId> PreferenceList(Partition partition) const {
    return std::span(lists_).subspan(partition * members_.size(), rows_[partition].listed);
  }
  // The largest epoch of any partition.
  uint64_t epoch() const { return epoch_; }

  // The partitions, grouped into teams by OwnersOf.
  const TeamTable& teams() const { return teams_; }
  // Returns the owners if all partitions have the same ones, and otherwise none.
  std::span<const NodeId> owners_of_all() const;
  // Whether the partition's move is at kSwitch, the step in which the old team hands the partition
  // over to the new team.
  bool IsSwitched(Partition partition) const { return rows_[partition].switched; }
  // Returns the holders that count to `quorum`, which is kOfOwners or kOfOwnersAfter, sorted by id.
  TeamId TeamIn(Partition partition, uint8_t quorum) const;

  bool IsGone(NodeId node) const;
  // Whether the member has the zone and the region of the viewpoint's node.
  bool IsInOwnZone(NodeId node) const { return std::ranges::contains(own_zone_, node); }

  // --- Regions

  bool has_regions() const { return regions_.size() > 1; }
  // Returns all regions, sorted by name.
  std::span<const Region> regions() const { return regions_; }
  const Region& own_region() const { return regions_[own_]; }
  const Region& home_region() const { return regions_[home_]; }
  // Returns the previous home while the home is changing to another region, and otherwise nullptr.
  const Region* former_home() const { return former_ == home_ ? nullptr : &regions_[former_]; }
  // Whether this node's region makes the cluster's decisions now. While the home is changing, no
  // region does.
  bool is_home() const { return own_ == home_ && former_ == home_; }
  // Returns the members that are in some preference list of this ring, sorted by id: the members of
  // this node's region, and the holders in other regions that this region uses.
  std::span<const NodeId> near() const { return near_; }
  bool IsNear(NodeId node) const;
  // Returns the partition's holders in other regions, except for those that are among HoldersOf.
  std::span<const NodeId> FarHoldersOf(Partition partition) const {
    return far_.empty() ? std::span<const NodeId>() : far_[partition];
  }
  // Returns the nodes of OwnersOf, followed by those of FarHoldersOf.
  Nodes OwnersEverywhereOf(Partition partition) const;
  // Whether the node is a holder in any region.
  bool Keeps(NodeId node, Partition partition) const;
  bool IsMovingAnywhere(Partition partition) const { return rows_[partition].moving_anywhere; }

 private:
  struct Row {
    uint8_t owners = 0;
    uint8_t holders = 0;
    bool moving = false;
    bool switched = false;
    bool moving_anywhere = false;
    uint16_t listed = 0;
    // The result of QuorumsOf for each holder.
    std::array<uint8_t, size_t{2} * kMaxCopies> quorums{};
    uint64_t epoch = 0;

    bool operator==(const Row&) const = default;
  };

  static std::vector<NodeId> SetHolders(Row& row, std::span<const NodeId> owners, const Move* move);
  std::vector<NodeId> SetHoldersOfRegions(Partition partition, std::span<const NodeId> owners,
                                          const Move* move, const RegionFilter& filter);
  void TakeRegions(const RegionFilter& filter, const Viewpoint& viewpoint);
  void ListPartition(Partition partition, std::span<const NodeId> holders);
  void FindTeams(const OwnerTable& owners, std::span<const Move* const> move_of,
                 const RegionFilter& filter);

  std::vector<Member> members_;
  size_t copies_;
  std::vector<Row> rows_;  // by partition
  uint64_t epoch_ = 0;
  TeamTable teams_;
  // The preference lists. That of partition p begins at p * members_.size(). Only its first
  // Row::listed entries are nodes; the rest, up to the next list, are kNoNode.
  std::vector<NodeId> lists_;
  std::vector<Region> regions_;
  size_t own_ = 0;
  size_t home_ = 0;
  size_t former_ = 0;  // the index of the previous home while the home is changing; else home_
  std::vector<NodeId> near_;
  std::vector<NodeId> own_zone_;  // empty if this node has no zone
  // For each partition, the result of FarHoldersOf; empty if there is only one region.
  std::vector<std::vector<NodeId>> far_;
};

}  // namespace cartwheel::cluster
