// How partitions come to other owners while clients go on: which changes of the topology follow
// from what the members have told. One change may move many partitions on at once.
//
//   step       writes need              reads ask    goes on when
//   (stable)   W of the owners          R of those   the weights ask for other owners
//   kPrepare   W of them and W of       R of those   each new owner has all of the partition, and
//              those after              before       the step is adopted
//   kSwitch    the same                 R of those   the step is adopted, and the team before has
//                                       after        handed over to a majority of those after
//   (stable)   W of those after         R of those
//
// A step is adopted when enough nodes have reported its epoch or a later one: all owners that come
// or go, unless they are gone, and so many of the owners before and of those after that the rest
// make up neither W, nor R, nor a majority. The epoch is in every request on data, and a replica
// does nothing under another one than its own. Without the two steps an acknowledged write could be
// missed by a read that began after it: of two coordinators one may know of the new owners and the
// other not. The rules were checked by a model; each of them is needed, and the simulator finds it
// when one is taken away (storage/mutation.h).
//
// Until kSwitch a move can be given up: its owners before have missed nothing. During kSwitch no
// team decides on the partition (decision/hand_over.h). If all partitions go from one team to one
// other, they switch together.
//
// Partitions with too few copies come first, and an operator who cancels moves cancels none of
// those.
//
// With regions, the rules hold for the owners that each region uses (region_filter.h). A region
// whose owners stay is not waited for. No move begins while the home moves.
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

// What a member has told last of itself, as MemberNews.
struct MemberState {
  bool linked = false;  // moves that need the member begin only while it is linked
  uint64_t epoch = 0;   // of the topology that the member has adopted
  bool drained = false;
  std::vector<Partition> arrived;  // ascending
  std::string trouble;
  bool is_of_release_03 = false;  // so it takes no part in a hand-over
};
using MemberStates = std::map<NodeId, MemberState>;

struct MoveOptions {
  // Partitions on their way to one member at one time, those that have arrived not counted.
  size_t at_once = 64;
  // The smallest W and R that clients ask for. The rules above use these.
  Levels levels;
};

// Nothing is to be moved, not even the home: the owners are those that the weights ask for, and
// nobody is to be taken out.
bool IsSettled(const Topology& topology);

// Whether the member has no weight, no plan and no partition. It stays a member until it has handed
// on the records that it keeps for other nodes, or is gone.
bool HasLeft(const Topology& topology, const TopologyMember& member);

// The owners that the weights ask for, from where the moves under way lead to.
OwnerTable TargetOf(const Topology& topology);
// Returns TargetOf(topology). After an operator has cancelled moves, it returns the present owners
// instead, except for the partitions that lack copies.
OwnerTable MovesLeadTo(const Topology& topology);

// The change that is next, as far as one is possible now. `target`: MovesLeadTo(topology), or what
// it was earlier for the same weights. Moves begin only between members that are linked. Owners
// that differ from the target in their order alone are put in order once nothing is on its way. A
// member without weight or plan that owns nothing, and is drained or gone, is taken out. nullopt:
// nothing can be done now.
std::optional<Topology> NextMoves(const Topology& topology, const OwnerTable& target,
                                  const MemberStates& states, const MoveOptions& options);

// The value of Topology::halt after an operator has cancelled moves. It stays until a plan is
// carried out. A halt for any other reason may end by itself.
inline constexpr std::string_view kCancelled = "cancelled by an operator";

// Gives up the moves that are at kPrepare. No more begin until `halt` is empty again. With the
// reason kCancelled, moves of partitions that lack copies still go on and begin.
Topology Halted(const Topology& topology, std::string reason);

}  // namespace cartwheel::cluster
