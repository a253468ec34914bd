// Which nodes hold which partition: a table of owners for a fixed list of members, and behind the
// owners, for every partition, the order in which the other members stand in for one that fails.
//
// Together that is Dynamo's preference list ("Dynamo: Amazon's Highly Available Key-value Store",
// section 4.3), over equal arcs (section 6.2, strategy 3). Every node computes the same from the
// same members and table, in whatever order they are given. Health has no part in it.
//
// While a partition moves (moves.h) it has two sets of owners, before and after: writes go to both,
// reads to one of them. Each change of a partition's owners or of its step has a number, the epoch
// of the partition, and what is asked of a replica under another one is not done.
//
// In a cluster with regions a ring is that of one node. Owners, holders and the preference list are
// those of its region (region_filter.h), unless a name says otherwise.
#pragma once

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
  std::string zone;     // what fails together; may be empty
  uint32_t weight = 1;  // of what it holds, beside others; 0..kMaxWeight
  bool gone = false;    // declared dead: no node waits for data that only this member holds
  std::string region{kDefaultRegion};

  bool operator==(const Member&) const = default;
};

// The most owners that a partition has in all regions together.
inline constexpr size_t kMaxOwners = kMaxCopies * kMaxRegions;

// The owners of every partition: one row for each partition, and in a row region by region.
struct OwnerTable {
  size_t copies = 0;          // the width of a row: the most owners that a partition has
  std::vector<NodeId> nodes;  // partition by partition, each filled up with kNoNode

  bool operator==(const OwnerTable&) const = default;
};

// Returns a partition's owners, without the kNoNode entries that fill up its row.
std::span<const NodeId> RowOf(const OwnerTable& table, Partition partition);
// `owners` is not empty. The table becomes wider where it has to, and never narrower.
void SetRow(OwnerTable& table, Partition partition, std::span<const NodeId> owners);
// Makes the table as narrow as its longest row.
void Tighten(OwnerTable& table);
// Whether all partitions have the same owners.
bool IsOneTeam(const OwnerTable& table);

// How far a partition is on its way to other owners. Afterwards those are its owners, and it is not
// on its way any more.
enum class MoveStep : uint8_t {
  kPrepare = 1,  // writes: W of the owners before and W of those after; reads: of those before
  kSwitch = 2,   // writes: the same; reads: of those after
};
struct Move {
  Partition partition = 0;
  MoveStep step = MoveStep::kPrepare;
  std::vector<NodeId> to;  // the owners after it

  bool operator==(const Move&) const = default;
};

// Each partition's owners are consecutive members, the next one's begin one member further: as even
// as can be, blind to zones and weights, and everything moves when a member comes or goes.
OwnerTable RotatedTable(std::span<const Member> members, size_t n);

// The quorums that a holder's copy counts to, as bits.
inline constexpr uint8_t kOfOwners = 1;  // the owners before a move, or without one
inline constexpr uint8_t kOfOwnersAfter = 2;

// Whose ring it is, and where the cluster decides.
struct Viewpoint {
  NodeId self = kNoNode;  // kNoNode: a node of the home
  std::string home{kDefaultRegion};
  std::string former_home{};  // empty unless the home is moving
};

class RegionFilter;

class Ring {
 public:
  struct Region {
    std::string name;
    std::vector<NodeId> members{};  // by id
    // The next two are empty in a cluster of one region.
    std::vector<std::vector<NodeId>> holders{};  // by partition, in the order of HoldersOf
    TeamTable teams{};
  };
  using Nodes = boost::container::small_vector<NodeId, size_t{2} * kMaxCopies>;

  // The preference lists of all partitions are kept: 8 KiB a member.
  static constexpr size_t kMaxMembers = 512;

  // Members are distinct, 1..kMaxMembers; the owners of each partition are distinct members, before
  // and after a move. Moves are of distinct partitions. `epochs`: of each partition; empty: 0.
  // `before`: an earlier ring, only to save time. Preference lists that stay are copied from it.
  Ring(std::vector<Member> members, const OwnerTable& owners, std::span<const Move> moves = {},
       std::span<const uint64_t> epochs = {}, const Ring* before = nullptr,
       const Viewpoint& viewpoint = {});

  // Of all regions, by id.
  std::span<const Member> members() const { return members_; }
  // The most owners that a partition has.
  size_t copies() const { return copies_; }

  // The nodes that reads ask, in table order: the owners, or at kSwitch the owners after the move.
  std::span<const NodeId> OwnersOf(Partition partition) const {
    return PreferenceList(partition).first(rows_[partition].owners);
  }
  // The nodes that writes go to: OwnersOf, then the other owners before or after a move.
  std::span<const NodeId> HoldersOf(Partition partition) const;
  // To which quorums a holder counts, by its place in HoldersOf.
  uint8_t QuorumsOf(Partition partition, size_t holder) const;
  // Whether the node is one of HoldersOf. During a move, these can be more than OwnersOf.
  bool Owns(NodeId node, Partition partition) const;
  bool IsMoving(Partition partition) const { return rows_[partition].moving; }
  // The partition is on its way to the node, and nobody reads it there yet.
  bool IsPreparedFor(NodeId node, Partition partition) const;
  // The owners that the partition's move takes away. Empty if the partition does not move.
  std::vector<NodeId> DeparturesOf(Partition partition) const;
  // Larger whenever the partition's owners or its step are others.
  uint64_t EpochOf(Partition partition) const { return rows_[partition].epoch; }
  // The partitions whose holders, step or epoch differ from `before`; all if the members differ.
  PartitionSet DifferentFrom(const Ring& before) const;
  // Every member of the region once: the holders, then the fallbacks by rendezvous hash (Thaler and
  // Ravishankar, 1998) of partition and node, so that what a lost node held is spread over all
  // others. The first fallbacks are one of each zone that has neither a holder nor an earlier
  // fallback; the last are those with no weight, which are on their way in or out.
  std::span<const NodeId> PreferenceList(Partition partition) const {
    return std::span(lists_).subspan(partition * members_.size(), rows_[partition].listed);
  }
  // The largest epoch of any partition.
  uint64_t epoch() const { return epoch_; }

  // The partitions, grouped into teams by OwnersOf.
  const TeamTable& teams() const { return teams_; }
  // Returns the owners if all partitions have the same ones, and otherwise none.
  std::span<const NodeId> owners_of_all() const;
  // Whether the partition is at MoveStep::kSwitch, where its former team hands it over.
  bool IsSwitched(Partition partition) const { return rows_[partition].switched; }
  // Returns the holders that count to kOfOwners, or to kOfOwnersAfter.
  TeamId TeamIn(Partition partition, uint8_t quorum) const;

  bool IsGone(NodeId node) const;

  // --- Regions

  bool has_regions() const { return regions_.size() > 1; }
  // By name.
  std::span<const Region> regions() const { return regions_; }
  const Region& own_region() const { return regions_[own_]; }
  const Region& home_region() const { return regions_[home_]; }
  // Returns nullptr unless the home is moving.
  const Region* former_home() const { return former_ == home_ ? nullptr : &regions_[former_]; }
  // Whether the nodes of this region decide for the whole cluster now.
  bool is_home() const { return own_ == home_ && former_ == home_; }
  // The members that are in some preference list, by id.
  std::span<const NodeId> near() const { return near_; }
  bool IsNear(NodeId node) const;
  // The holders in all regions that are not among HoldersOf.
  std::span<const NodeId> FarHoldersOf(Partition partition) const {
    return far_.empty() ? std::span<const NodeId>() : far_[partition];
  }
  // OwnersOf, then FarHoldersOf.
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
    std::array<uint8_t, size_t{2} * kMaxCopies> quorums{};  // by holder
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
  size_t former_ = 0;  // home_ unless the home is moving
  std::vector<NodeId> near_;
  std::vector<std::vector<NodeId>> far_;  // by partition; empty with one region
};

}  // namespace cartwheel::cluster
