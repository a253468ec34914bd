// What the members of a cluster agree on: which nodes they are, where they listen for each other,
// and which of them own which partition. The register (register.h) holds one record for each epoch.
//
//   u8  format: 3, or 4 with a ring of MD5, 2 more while another N is planned, and 4 more with
//       regions
//   u64 cluster id, u8 N, u8 planned N if there is one
//   varint number of members, by ascending id; of each: u64 id, varint + bytes host, u16 port,
//       varint + bytes zone, varint weight, varint planned weight + 1, 0: none; u8 gone
//   with regions: varint + bytes of each member's region, of the home, and of the former home
//   u8  most owners of a partition; of every partition so many u16: places in the list of members,
//       0xffff where there are fewer
//   of every partition varint epoch
//   varint number of moves, by ascending partition; of each: u16 partition, u8 step, u8 number of
//       owners after it, of each u16: its place
//   varint + bytes why nothing is moved
//
// Integers are little endian.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/ring_hash.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

inline constexpr size_t kMaxHostBytes = 255;  // of a DNS name, RFC 1035
inline constexpr size_t kMaxZoneBytes = 64;

// Where a node listens for the others: a name or an address, IPv6 without brackets.
struct NodeAddress {
  std::string host;
  uint16_t port = 0;

  auto operator<=>(const NodeAddress&) const = default;
};
// HOST:PORT, or [HOST]:PORT.
std::string Text(const NodeAddress& address);

struct TopologyMember {
  NodeId node = kNoNode;
  NodeAddress address{};
  std::string zone{};
  // The member's share of the data, which it reaches by moves (moves.h). With 0 the member waits
  // for its planned weight, or is leaving and is taken out once it holds nothing.
  uint32_t weight = 1;
  // The weight once the plan is carried out; 0: the member leaves. nullopt: no change is planned.
  std::optional<uint32_t> planned_weight{};
  // It is dead, says an operator: what it alone holds is given up. Its weight is, or is to be, 0.
  bool gone = false;
  std::string region{kDefaultRegion};

  uint32_t weight_to_be() const { return planned_weight.value_or(weight); }
  bool operator==(const TopologyMember&) const = default;
};

struct Topology {
  uint64_t cluster_id = 0;              // random, chosen by the first node; never 0
  uint8_t n = 0;                        // copies of a key in each region that has as many members
  std::vector<TopologyMember> members;  // by id, at least one
  OwnerTable owners;
  std::vector<uint64_t> epochs = std::vector<uint64_t>(kPartitions);  // of each partition (ring.h)
  std::vector<Move> moves{};                                          // by partition
  // Why moves are halted although the weights ask for them, as a part of one line for people. Empty
  // if moves are not halted.
  std::string halt{};
  RingHash ring_hash = RingHash::kCrc16;
  std::optional<uint8_t> planned_n{};  // differs from `n`
  std::string home{kDefaultRegion};    // the region that decides for the cluster
  // While it is not empty, the home is getting this region's decisions, and makes none.
  std::string former_home{};

  bool operator==(const Topology&) const = default;
};

// Returns nullptr if the node is not a member.
const TopologyMember* FindMember(const Topology& topology, NodeId node);
// Returns all members, in the form that Ring takes.
std::vector<Member> RingMembers(const Topology& topology);
// Returns the RingMembers with a weight above 0, as Place takes them. They may own nothing yet.
std::vector<Member> OwningMembers(const Topology& topology);
Ring RingOf(const Topology& topology);
// Whether a member of the region has a weight, and is not gone.
bool HasOwnerIn(const Topology& topology, std::string_view region);
// Whether the node owns a partition, or will after a move that is under way.
bool IsOwner(const Topology& topology, NodeId node);

// Whether the owners change at once with the members, or later by moves, as they must if there are
// keys. kAtOnce requires that no move is under way.
enum class Placing : uint8_t { kAtOnce, kByMoves };

// Returns `before` with `members` added, or in place of the members with their ids. kAtOnce places
// the owners anew (placement.h), unless the members with a weight are the same. If a new member has
// the address of an old one, kAtOnce removes the old one, and kByMoves marks it as gone and keeps
// it while it owns something. If a known member comes to another's address, the two swap addresses,
// as machines may do when they start again. A member that is gone counts as being at no address.
Topology With(const Topology& before, const std::vector<TopologyMember>& members,
              Placing placing = Placing::kAtOnce);
// The same without the member, which is not the only one that owns something. By moves: it stays,
// with no weight and gone, as long as it owns something.
Topology Without(const Topology& before, NodeId node, Placing placing = Placing::kAtOnce);

// Something is planned, and not done yet.
bool HasPlan(const Topology& topology);
// The same with its plan carried out. At least one member is to own something. With kByMoves a
// member that leaves stays, with no weight, until it has handed on its data. `halt` is cleared.
Topology Planned(const Topology& before, Placing placing = Placing::kAtOnce);

// Sets `epoch` in `next` for each partition whose set of owners or whose move differs from
// `before`. If the home differs, every partition gets the epoch.
void StampEpochs(const Topology& before, Topology& next, uint64_t epoch);

// The longest Topology::halt, which is printable ASCII.
inline constexpr size_t kMaxHaltBytes = 200;

// `topology.owners` must be no wider than its longest row (see Tighten).
std::string EncodeTopology(const Topology& topology);
// Never trusts the bytes. The error says what is wrong with them, as a part of one line.
std::expected<Topology, std::string> DecodeTopology(std::string_view bytes);

inline constexpr size_t kMaxVoters = 5;

// Returns the voters on the next record: those before that are still members, and more members, up
// to five. A majority of five outlives two, and more would only make it slower. Of two members, the
// earlier voter stays the only one. A member that is leaving gives way to others, and one that is
// gone has no vote. Regions get voters in turn, the home first. So of two regions the home has the
// majority, and of three any two have it.
std::vector<NodeId> VotersOf(const Topology& topology, const std::vector<NodeId>& before);

}  // namespace cartwheel::cluster
