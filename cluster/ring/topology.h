// The topology is what the members of a cluster agree on: which nodes are members, where they
// listen for each other, and which of them own which partition. The register (paxos_register.h)
// holds one encoded topology for each epoch:
//
//   u8  format: 3, or 4 if keys are placed by MD5; plus 2 while another N is planned; plus 4 if
//       there are regions; plus 8 if there are tag rules, or some are planned
//   u64 cluster id, u8 N, u8 planned N if there is one
//   varint number of members, by ascending id; for each: u64 id, varint + bytes host, u16 port,
//       varint + bytes zone, varint weight, varint planned weight + 1 (0 without a plan), u8 gone
//   with regions: varint + bytes of each member's region, of the home, and of the former home
//   u8  width of the owner table; for each partition that many u16: the index of an owner in the
//       list of members, or 0xffff to fill up the row
//   for each partition: varint epoch
//   varint number of moves, by ascending partition; for each: u16 partition, u8 step, u8 number of
//       new owners, and for each of these its u16 index in the list of members
//   varint + bytes the reason why moves are halted (Topology::halt)
//   with tag rules: as AppendTagging writes them, u8 whether rules are planned, and these rules
//
// Integers are little endian.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/ring_hash.h"
#include "cluster/ring/ring.h"
#include "cluster/ring/tag_rules.h"

namespace cartwheel::cluster {

inline constexpr size_t kMaxHostBytes = 255;  // the longest DNS name, by RFC 1035
inline constexpr size_t kMaxZoneBytes = 64;

// Where a node listens for other nodes. `host` is a name or an IP address; an IPv6 address has no
// brackets.
struct NodeAddress {
  std::string host;
  uint16_t port = 0;

  auto operator<=>(const NodeAddress&) const = default;
};
// Returns the address as HOST:PORT, or as [HOST]:PORT if the host is an IPv6 address.
std::string Text(const NodeAddress& address);

struct TopologyMember {
  NodeId node = kNoNode;
  NodeAddress address{};
  std::string zone{};
  // The member's share of the data, which it gets through moves (moves.h). A member with weight 0
  // either waits for its planned weight, or is leaving and is removed once it holds nothing.
  uint32_t weight = 1;
  // The weight that the member gets when the plan is carried out, or nullopt if no change is
  // planned. A planned weight of 0 means that the member is to leave.
  std::optional<uint32_t> planned_weight{};
  // The member is declared dead, as a rule by an operator, and the data that only this member holds
  // are given up. Its weight or its planned weight is 0.
  bool gone = false;
  std::string region{kDefaultRegion};

  uint32_t weight_to_be() const { return planned_weight.value_or(weight); }
  bool operator==(const TopologyMember&) const = default;
};

struct Topology {
  uint64_t cluster_id = 0;  // random, chosen by the first node; never 0
  uint8_t n = 0;            // N: the copies of a key in each region that has at least N members
  std::vector<TopologyMember> members;  // sorted by id; there is at least one
  OwnerTable owners;
  // The epoch of each partition (ring.h).
  std::vector<uint64_t> epochs = std::vector<uint64_t>(kPartitions);
  std::vector<Move> moves{};  // the moves under way, sorted by partition
  // Why moves are halted although the weights ask for them, or empty if they are not halted. The
  // text is shown to operators within a line.
  std::string halt{};
  RingHash ring_hash = RingHash::kCrc16;
  // The N that the plan sets, if there is one; it differs from `n`.
  std::optional<uint8_t> planned_n{};
  std::string home{kDefaultRegion};  // the region that decides for the cluster
  // The previous home while the home is changing, and otherwise empty. During that change the new
  // home gets the decisions of the previous home, and makes no decisions itself.
  std::string former_home{};
  Tagging tagging{};
  // The tag rules that the plan sets, if it changes them. None are planned during a Retagging.
  std::optional<std::vector<TagRule>> planned_rules{};

  bool operator==(const Topology&) const = default;
};

// Returns nullptr if the node is not a member.
const TopologyMember* FindMember(const Topology& topology, NodeId node);
// Returns all members, in the form that Ring takes.
std::vector<Member> RingMembers(const Topology& topology);
// Returns the RingMembers with a weight above 0, among which Place (placement.h) divides the
// partitions. Some of them may own nothing yet.
std::vector<Member> OwningMembers(const Topology& topology);
Ring RingOf(const Topology& topology);
// Whether a member of the region has a weight, and is not gone.
bool HasOwnerIn(const Topology& topology, std::string_view region);
// Whether the node owns a partition, or will after a move that is under way.
bool IsOwner(const Topology& topology, NodeId node);

// Says when a change of the members changes the owners: at once, or later through moves. A cluster
// that has keys needs moves. kAtOnce requires that no move is under way.
enum class Placing : uint8_t { kAtOnce, kByMoves };

// Returns `before` with `members` added; each replaces a member with the same id. kAtOnce chooses
// the owners anew (placement.h), unless the members with a weight are the same. If a new member has
// the address of an old one, kAtOnce removes the old one, and kByMoves marks it as gone and keeps
// it while it owns something. If a known member comes to another member's address, the two swap
// addresses, as machines may do when they start again. The address of a gone member counts as free.
Topology With(const Topology& before, const std::vector<TopologyMember>& members,
              Placing placing = Placing::kAtOnce);
// Returns `before` without the member `node`, which must not be the only owner. With kByMoves, a
// member that still owns a partition is not removed yet: it gets weight 0 and is marked as gone.
Topology Without(const Topology& before, NodeId node, Placing placing = Placing::kAtOnce);

// Whether another N, another weight of a member or other tag rules are planned.
bool HasPlan(const Topology& topology);
// Returns `before` with its plan carried out and `halt` cleared. At least one member must have a
// weight afterwards. With kByMoves a member that leaves stays in the list, with weight 0, until it
// has handed its data to other nodes.
Topology Planned(const Topology& before, Placing placing = Placing::kAtOnce);

// Sets `epoch` in `next` for each partition whose set of owners or whose move differs from
// `before`. If a move of the home begins or ends, every partition gets the epoch. So does
// `next.tagging` if it differs.
void StampEpochs(const Topology& before, Topology& next, uint64_t epoch);

// The most bytes of Topology::halt. That text must be printable ASCII.
inline constexpr size_t kMaxHaltBytes = 200;

// `topology.owners` must be no wider than its longest row (see Tighten).
std::string EncodeTopology(const Topology& topology);
// Accepts any bytes. If they are not a valid topology, the error is a short phrase that says why.
std::expected<Topology, std::string> DecodeTopology(std::string_view bytes);

inline constexpr size_t kMaxVoters = 5;

// Returns the voters that agree on the change after `topology`. Five voters survive the loss of
// two, and more would only slow the agreement down. If there would be two voters, only one votes.
//
// They are spread as copies are: over regions, the home first, then over zones, then over machines.
// So with two regions the home has the majority, and with three regions or zones any two have it.
// Among equals, the voters of `before` stay. A member that is `away` or waits for its share becomes
// a voter only if too few others can, and so does one that leaves. A gone member votes only if all
// are gone.
std::vector<NodeId> VotersOf(const Topology& topology, const std::vector<NodeId>& before,
                             const std::set<NodeId>& away = {});

}  // namespace cartwheel::cluster
