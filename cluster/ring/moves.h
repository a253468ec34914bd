// How partitions move to other owners while clients go on: NextMoves derives the next topology from
// what the members have reported. One change of the topology may advance many moves.
//
//   step      a write needs          a read asks       the step ends when
//   (stable)  W old owners           R old owners      the weights ask for other owners
//   kPrepare  W old and W new ones   R old owners      each added owner has the whole partition,
//                                                      and the step is adopted
//   kSwitch   W old and W new ones   R new owners      the step is adopted, and the old team has
//                                                      handed over to a majority of the new one
//   (stable)  W new owners           R new owners
//
// A step is *adopted* when enough nodes have reported its epoch or a later one. These are all
// owners that are added or removed, unless they are *gone* (declared dead), and so many of the old
// and of the new owners that the rest make up neither W, nor R, nor a majority. Every request on
// data names the epoch, and a replica serves only requests of its own epoch. Without the two steps
// a read could miss an acknowledged write, since one coordinator may know of the new owners and
// another one not. A model has checked the rules. Each rule is needed: the simulator finds a
// failure when one is taken away (storage/mutation.h).
//
// Before kSwitch a move can be abandoned, since the old owners have missed no write. During kSwitch
// no team decides on the partition (decision/hand_over.h). If all partitions go from one team to
// one other team, they reach kSwitch together.
//
// Partitions with too few copies move first, and their moves go on even if an operator cancels the
// moves.
//
// With regions, the rules hold for the owners that each region uses (region_filter.h). A move does
// not wait for a region whose owners stay the same. No move begins while the home changes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// What a member has last reported about itself in its MemberNews, and how it is linked.
struct MemberState {
  bool linked = false;  // whether it is this node, or has a link to this node and has sent its news
  uint64_t epoch = 0;   // of the topology that the member has adopted
  bool drained = false;
  std::vector<Partition> arrived;  // as MemberNews::arrived; ascending
  std::string trouble;
};
using MemberStates = std::map<NodeId, MemberState>;

struct MoveOptions {
  // The most partitions that move to one member at the same time. A partition whose data have
  // arrived at all its new owners does not count.
  size_t at_once = 64;
  // The smallest W and R that clients ask for. The rules at the top of this file use these values.
  Levels levels;
};

// Whether nothing is left to do: no partition moves, the home is not changing, the owners are those
// that the weights ask for, and no member waits to be removed.
bool IsSettled(const Topology& topology);

// Whether the member has no weight, no planned weight and no partition. Such a member is removed
// only when it has delivered the records that it keeps for other nodes, or is gone.
bool HasLeft(const Topology& topology, const TopologyMember& member);

// Whether writes wait for the end of a switch, or of a move of the home.
bool IsHandingOver(const Topology& topology);

// Returns the owners that the weights ask for. The placement starts from the owners that the
// partitions will have when the present moves have ended.
OwnerTable TargetOf(const Topology& topology);
// Returns TargetOf(topology). After an operator has cancelled moves, it returns the present owners
// instead, except for the partitions that lack copies.
OwnerTable MovesLeadTo(const Topology& topology);

// Returns the next topology, or nullopt if nothing can be done now. `target` is the result of
// MovesLeadTo, for this topology or for an earlier one with the same weights. Moves begin only
// between members that are linked. Owners that differ from `target` only in their order are
// reordered once no partition moves. A member for which HasLeft holds is removed once it is gone or
// keeps no more records for other nodes.
std::optional<Topology> NextMoves(const Topology& topology, const OwnerTable& target,
                                  const MemberStates& states, const MoveOptions& options);

// The value of Topology::halt after an operator has cancelled moves. It stays until a plan is
// carried out. A halt for any other reason may end by itself.
inline constexpr std::string_view kCancelled = "cancelled by an operator";

// Returns `topology` without the moves that are at kPrepare, and with `reason` as its `halt`. No
// move begins until `halt` is empty again. The exception is the reason kCancelled: with it, moves
// of partitions that lack copies still go on and begin.
Topology Halted(const Topology& topology, std::string reason);

}  // namespace cartwheel::cluster
