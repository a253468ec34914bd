#include "cluster/ring/moves.h"

#include <algorithm>
#include <ranges>
#include <span>
#include <utility>

#include "cluster/ring/enough_owners.h"
#include "cluster/ring/placement.h"
#include "cluster/ring/region_filter.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

using Row = std::span<const NodeId>;

bool HasOwner(Row row, NodeId node) {
  return std::ranges::find(row, node) != row.end();
}

bool AreSame(Row a, Row b) {
  return std::ranges::is_permutation(a, b);
}

std::vector<NodeId> Difference(Row row, Row without) {
  std::vector<NodeId> rest;
  for (const NodeId node : row) {
    if (!HasOwner(without, node)) rest.push_back(node);
  }
  return rest;
}

bool IsGone(const Topology& topology, NodeId node) {
  const TopologyMember* const member = FindMember(topology, node);
  return member == nullptr || member->gone;
}

// A node without a weight is not meant to own anything, so no partition needs to move to it.
bool HasNoWeight(const Topology& topology, NodeId node) {
  const TopologyMember* const member = FindMember(topology, node);
  return member == nullptr || member->weight == 0;
}

// The inputs of one call of NextMoves.
struct Round {
  const Topology& topology;
  const MemberStates& states;
  const MoveOptions& options;
  const RegionFilter regions{RingMembers(topology), topology.home};

  // Whether `holds` is true for each region whose owners change. `holds` gets the region and the
  // owners that the region uses before and after.
  bool InEachRegion(Row from, Row to, auto&& holds) const {
    if (regions.size() == 1) return holds(0, from, to);
    for (size_t region = 0; region < regions.size(); ++region) {
      if (!AreSame(regions.In(region, from), regions.In(region, to)) &&
          !holds(region, regions.UsedBy(region, from), regions.UsedBy(region, to)))
        return false;
    }
    return true;
  }
  bool IsLinked(NodeId node) const {
    const auto state = states.find(node);
    return state != states.end() && state->second.linked;
  }
  bool HasAdopted(NodeId node, uint64_t epoch) const {
    const auto state = states.find(node);
    return state != states.end() && state->second.epoch >= epoch;
  }
  bool HasArrived(NodeId node, const Move& move) const {
    return HasAdopted(node, topology.epochs[move.partition]) &&
           std::ranges::binary_search(states.at(node).arrived, move.partition);
  }

  size_t W(size_t owners) const { return std::clamp<size_t>(options.levels.w, 1, owners); }
  size_t R(size_t owners) const { return std::clamp<size_t>(options.levels.r, 1, owners); }
  // Returns how many of `owners` owners are needed so that the remaining ones are fewer than W,
  // than R and than a majority.
  size_t Enough(size_t owners) const {
    return owners - std::min({W(owners), R(owners), MajorityOf(owners)}) + 1;
  }
  // Whether a majority of `owners` has reported that it has the former team's decisions. Owners
  // that are gone do not count. If the others are fewer than a majority, all of them must have
  // reported.
  bool HasTakenOver(Row owners, Partition partition) const {
    const auto is_alive = [this](NodeId owner) { return !IsGone(topology, owner); };
    const auto have = std::ranges::count_if(owners, [&](NodeId owner) {
      return is_alive(owner) && HasArrived(owner, {.partition = partition, .to = {}});
    });
    return have >= std::min<ptrdiff_t>(static_cast<ptrdiff_t>(MajorityOf(owners.size())),
                                       std::ranges::count_if(owners, is_alive));
  }

  // Whether the predicate `is` holds for as many owners as Enough returns. Owners that are gone do
  // not count. If the others are fewer than that number, `is` must hold for all of them.
  bool EnoughAre(Row owners, auto&& is) const {
    const auto alive = static_cast<size_t>(
        std::ranges::count_if(owners, [this](NodeId owner) { return !IsGone(topology, owner); }));
    const auto are = static_cast<size_t>(std::ranges::count_if(
        owners, [&](NodeId owner) { return !IsGone(topology, owner) && is(owner); }));
    return are >= std::min(Enough(owners.size()), alive);
  }
  bool AllAre(Row nodes, auto&& are) const {
    return std::ranges::all_of(nodes,
                               [&](NodeId node) { return IsGone(topology, node) || are(node); });
  }
  // Whether the predicate `are` holds for the nodes that have to know of a move: the owners that
  // are added, those that are removed (if `departures_too`), and enough of the old and of the new
  // owners.
  bool TheyAre(Row from, Row to, bool departures_too, auto&& are) const {
    return InEachRegion(from, to, [&](size_t, Row before, Row after) {
      return AllAre(Difference(after, before), are) &&
             (!departures_too || AllAre(Difference(before, after), are)) &&
             EnoughAre(before, are) && EnoughAre(after, are);
    });
  }
};

bool IsAdopted(const Round& round, const Move& move) {
  if (IsPlanted(Mutation::kSkipsAdoption)) return true;
  const uint64_t epoch = round.topology.epochs[move.partition];
  const Row from = RowOf(round.topology.owners, move.partition);
  const auto has_adopted = [&](NodeId node) { return round.HasAdopted(node, epoch); };
  if (move.step == MoveStep::kPrepare)
    return round.TheyAre(from, move.to, !IsPlanted(Mutation::kSkipsSource), has_adopted);
  // Writes wait during the switch, so it waits for no particular node. An owner that leaves and has
  // not heard of it shows nothing old: the seal has ended its lease.
  return round.InEachRegion(from, move.to, [&](size_t, Row before, Row after) {
    return round.EnoughAre(before, has_adopted) && round.EnoughAre(after, has_adopted);
  });
}

bool HaveAllArrived(const Round& round, const Move& move) {
  const Row from = RowOf(round.topology.owners, move.partition);
  return std::ranges::all_of(Difference(move.to, from),
                             [&](NodeId node) { return round.HasArrived(node, move); });
}

bool IsHandedOver(const Round& round, const Move& move) {
  const Row from = RowOf(round.topology.owners, move.partition);
  if (IsPlanted(Mutation::kMovesWithoutHandOver)) return true;
  for (size_t region = 0; region < round.regions.size(); ++region) {
    const std::vector<NodeId> before = round.regions.In(region, from);
    const std::vector<NodeId> after = round.regions.In(region, move.to);
    const bool has_team =
        std::ranges::any_of(before, [&](NodeId node) { return !IsGone(round.topology, node); });
    if (has_team && !AreSame(before, after) && !round.HasTakenOver(after, move.partition))
      return false;
  }
  return true;
}

// Whether all partitions go from one team to one other team. They then switch together, so that the
// cluster is one team at all times, and an atomic block may always use any keys.
bool MoveAsOne(const Topology& topology, const OwnerTable& target) {
  return IsOneTeam(topology.owners) && IsOneTeam(target) &&
         !AreSame(RowOf(topology.owners, 0), RowOf(target, 0));
}

bool MaySwitch(const Round& round, const Move& move) {
  return move.step == MoveStep::kSwitch || (IsAdopted(round, move) && HaveAllArrived(round, move));
}

// Whether the move is to be abandoned: it is at kPrepare, and an owner that it adds has no weight.
bool IsInVain(const Topology& topology, const Move& move) {
  if (move.step != MoveStep::kPrepare) return false;
  return std::ranges::any_of(Difference(move.to, RowOf(topology.owners, move.partition)),
                             [&](NodeId node) { return HasNoWeight(topology, node); });
}

// Advances each move by at most one step. Returns false if no move has changed.
bool GoOn(const Round& round, bool moves_as_one, Topology& next) {
  const std::vector<Move>& moves = round.topology.moves;
  const auto for_all = [&](auto holds) {
    return std::ranges::all_of(moves, [&](const Move& move) { return holds(round, move); });
  };
  const auto may_end = [](const Round& of, const Move& move) {
    return move.step == MoveStep::kSwitch && IsAdopted(of, move) && IsHandedOver(of, move);
  };
  const bool all_wait = moves_as_one && (moves.size() < kPartitions || !for_all(MaySwitch));
  const bool none_ends = moves_as_one && !all_wait && !for_all(may_end);
  next.moves.clear();
  for (Move move : moves) {
    if (IsInVain(round.topology, move)) continue;
    bool ends = !none_ends && may_end(round, move);
    if (move.step == MoveStep::kPrepare && !all_wait && MaySwitch(round, move)) {
      move.step = MoveStep::kSwitch;
      ends = IsPlanted(Mutation::kSkipsSwitch);
    }
    if (ends) {
      SetRow(next.owners, move.partition, move.to);
    } else {
      next.moves.push_back(std::move(move));
    }
  }
  return next.moves != moves;
}

// How many partitions are moving to each member. Moves that add no owner are counted under kNoNode.
using OnTheirWay = std::map<NodeId, size_t>;

std::vector<NodeId> WhoCount(Row from, Row to) {
  std::vector<NodeId> come = Difference(to, from);
  if (come.empty()) come.push_back(kNoNode);
  return come;
}

// After a move has reduced the number of a partition's owners, the remaining owners may lack writes
// that the former owners have not delivered yet. A further move would assume that they have these
// writes. So while the number of owners is not N, this function lets a move begin only when the
// region's members outside the move keep no records for other nodes.
//
// With an owner that is gone, that wait would never end: the records that are kept for it are
// handed on only when a move has replaced it.
bool IsHandedOn(const Round& round, Partition partition, Row from, Row to) {
  if (std::ranges::any_of(from, [&](NodeId node) { return IsGone(round.topology, node); }))
    return true;
  return round.InEachRegion(from, to, [&](size_t region, Row before, Row) {
    if (before.size() == round.topology.n) return true;
    return std::ranges::all_of(round.topology.members, [&](const TopologyMember& member) {
      if (member.gone || HasOwner(from, member.node) || HasOwner(to, member.node)) return true;
      if (round.regions.RegionOf(member.node) != region) return true;
      const auto state = round.states.find(member.node);
      return state != round.states.end() && state->second.drained &&
             state->second.epoch >= round.topology.epochs[partition];
    });
  });
}

bool MayBegin(const Round& round, Row from, Row to, const OnTheirWay& on_their_way) {
  const bool has_room = std::ranges::all_of(WhoCount(from, to), [&](NodeId node) {
    const auto count = on_their_way.find(node);
    return count == on_their_way.end() || count->second < round.options.at_once;
  });
  const bool may_hold = std::ranges::none_of(
      Difference(to, from), [&](NodeId node) { return HasNoWeight(round.topology, node); });
  return has_room && may_hold &&
         round.TheyAre(from, to, true, [&](NodeId node) { return round.IsLinked(node); });
}

// Whether a read of the owners `to` finds each write to the owners `from`. The read has to ask a
// new owner, which has everything, or an owner that stays and has the write. In the worst case all
// owners that go are among the W that the write has reached.
bool FindsAll(const Round& round, Row from, Row to) {
  const size_t go = Difference(from, to).size();
  const size_t stay = from.size() - go;
  const size_t have = round.W(from.size()) - std::min(round.W(from.size()), go);
  return round.R(to.size()) + have > stay;
}

// Whether each majority of the new owners `to`, which are fewer, includes an added owner or shares
// an owner with each majority of the old owners `from`.
bool MajoritiesMeet(Row from, Row to) {
  const size_t go = Difference(from, to).size();
  const size_t have = MajorityOf(from.size()) - std::min(MajorityOf(from.size()), go);
  return MajorityOf(to.size()) + have > from.size() - go;
}

// Returns the owners after the next move: `target`, plus the old owners that cannot safely be
// removed yet. For example, one move cannot remove two of three owners if a write may be stored at
// these two only.
std::vector<NodeId> TowardsTarget(const Round& round, Row from, Row target) {
  std::vector<NodeId> to(target.begin(), target.end());
  const bool promised = round.R(from.size()) + round.W(from.size()) > from.size();
  for (const NodeId node : Difference(from, target)) {
    const bool is_safe = (!promised || FindsAll(round, from, to)) &&
                         (target.size() >= from.size() || MajoritiesMeet(from, to));
    if (is_safe || to.size() == kMaxCopies) break;
    if (!IsGone(round.topology, node)) to.push_back(node);
  }
  // If no old owner can be removed safely, as when a write may be at a single owner, smaller moves
  // do not help. The partition then moves straight to the target.
  if (AreSame(from, to)) to.assign(target.begin(), target.end());
  return to;
}

std::vector<NodeId> TowardsTargetInEachRegion(const Round& round, Row from, Row target) {
  std::vector<NodeId> to;
  for (size_t region = 0; region < round.regions.size(); ++region) {
    const std::vector<NodeId> before = round.regions.In(region, from);
    std::vector<NodeId> after = round.regions.In(region, target);
    if (!before.empty() && !after.empty()) after = TowardsTarget(round, before, after);
    to.insert(to.end(), after.begin(), after.end());
  }
  return to;
}

// Whether the new home has all decisions of the former home. In every partition, a majority of the
// new home's owners must have reported so, or all that are not gone if those are fewer.
bool HasHomeArrived(const Round& round) {
  return std::ranges::all_of(
      std::views::iota(Partition{0}, Partition{kPartitions}), [&](Partition partition) {
        const Row owners = RowOf(round.topology.owners, partition);
        return round.HasTakenOver(round.regions.In(round.regions.home(), owners), partition);
      });
}

bool Begin(const Round& round, const OwnerTable& target, bool moves_as_one, Topology& next) {
  OnTheirWay on_their_way;
  std::vector<bool> moves(kPartitions);
  for (const Move& move : round.topology.moves) {
    moves[move.partition] = true;
    // A move whose data have arrived only waits for its steps to be adopted. It does not count
    // against MoveOptions::at_once, so other moves may begin meanwhile.
    if (move.step != MoveStep::kPrepare || HaveAllArrived(round, move)) continue;
    for (const NodeId node : WhoCount(RowOf(round.topology.owners, move.partition), move.to)) {
      ++on_their_way[node];
    }
  }
  bool begins = false;
  // The partitions with fewer than N owners that are not gone begin their moves first.
  std::vector<Partition> order;
  order.reserve(kPartitions);
  const std::vector<bool> below = PartitionsBelowN(round.topology);
  for (const bool lacks : {true, false}) {
    for (Partition each = 0; each < kPartitions; ++each) {
      if (below[each] == lacks) order.push_back(each);
    }
  }
  for (const Partition partition : order) {
    const Row from = RowOf(round.topology.owners, partition);
    if (moves[partition] || AreSame(from, RowOf(target, partition))) continue;
    std::vector<NodeId> to = TowardsTargetInEachRegion(round, from, RowOf(target, partition));
    if (moves_as_one && !next.moves.empty() && !AreSame(to, next.moves[0].to))
      to = next.moves[0].to;
    if (!MayBegin(round, from, to, on_their_way)) continue;
    if (!IsHandedOn(round, partition, from, to)) continue;
    for (const NodeId node : WhoCount(from, to)) ++on_their_way[node];
    next.moves.push_back({.partition = partition, .step = MoveStep::kPrepare, .to = std::move(to)});
    begins = true;
  }
  std::ranges::sort(next.moves, {}, &Move::partition);
  return begins;
}

// Whether the member is gone, or has reported under the latest epoch that it keeps no records for
// other nodes. Under an earlier epoch it may have been planned to join, and so have stood in for an
// owner since its report.
bool HasHandedOn(const Round& round, const TopologyMember& member) {
  if (member.gone) return true;
  uint64_t latest = std::ranges::max(round.topology.epochs);
  for (const auto& [node, state] : round.states) latest = std::max(latest, state.epoch);
  const auto state = round.states.find(member.node);
  return state != round.states.end() && state->second.drained && state->second.epoch >= latest;
}

bool TakeOut(const Round& round, Topology& next) {
  return std::erase_if(next.members, [&](const TopologyMember& member) {
           return HasLeft(round.topology, member) && HasLeft(next, member) &&
                  HasHandedOn(round, member);
         }) > 0;
}

bool PutInOrder(const OwnerTable& target, Topology& next) {
  if (!next.moves.empty() || next.owners == target) return false;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (!AreSame(RowOf(next.owners, partition), RowOf(target, partition))) return false;
  }
  next.owners = target;
  return true;
}

}  // namespace

bool HasLeft(const Topology& topology, const TopologyMember& member) {
  return member.weight == 0 && !member.planned_weight && !IsOwner(topology, member.node);
}

bool IsHandingOver(const Topology& topology) {
  return !topology.former_home.empty() ||
         std::ranges::count(topology.moves, MoveStep::kSwitch, &Move::step) > 0;
}

bool IsSettled(const Topology& topology) {
  const bool somebody_leaves = std::ranges::any_of(
      topology.members, [&](const TopologyMember& member) { return HasLeft(topology, member); });
  return topology.moves.empty() && !somebody_leaves && topology.former_home.empty() &&
         !topology.tagging.change && TargetOf(topology) == topology.owners;
}

OwnerTable TargetOf(const Topology& topology) {
  OwnerTable table = topology.owners;
  for (const Move& move : topology.moves) SetRow(table, move.partition, move.to);
  const std::vector<Member> owning = OwningMembers(topology);
  return owning.empty() ? table : Place(table, owning, topology.n);
}

OwnerTable MovesLeadTo(const Topology& topology) {
  OwnerTable target = TargetOf(topology);
  if (topology.halt != kCancelled) return target;
  OwnerTable table = topology.owners;
  const std::vector<bool> below = PartitionsBelowN(topology);
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (below[partition]) SetRow(table, partition, RowOf(target, partition));
  }
  return table;
}

std::optional<Topology> NextMoves(const Topology& topology, const OwnerTable& target,
                                  const MemberStates& states, const MoveOptions& options) {
  const Round round{.topology = topology, .states = states, .options = options};
  const bool somebody_owns = !OwningMembers(topology).empty();
  Topology next = topology;
  if (!std::exchange(next.former_home, {}).empty())
    return HasHomeArrived(round) ? std::optional(next) : std::nullopt;
  // Keys get their tags before their partitions part, unless that is stuck or copies are missing.
  const std::optional<Retagging>& retagging = topology.tagging.change;
  if (retagging && retagging->trouble.empty() && topology.moves.empty() &&
      std::ranges::none_of(topology.members, &TopologyMember::gone))
    return std::nullopt;
  const bool may_begin = topology.halt.empty() || topology.halt == kCancelled;
  const bool moves_as_one = may_begin && somebody_owns && MoveAsOne(topology, target);
  bool changes = GoOn(round, moves_as_one, next);
  if (may_begin && somebody_owns) changes = Begin(round, target, moves_as_one, next) || changes;
  changes = TakeOut(round, next) || changes;
  if (!changes && topology.halt.empty() && somebody_owns) changes = PutInOrder(target, next);
  if (!changes) return std::nullopt;
  Tighten(next.owners);
  return next;
}

Topology Halted(const Topology& topology, std::string reason) {
  Topology halted = topology;
  const std::vector<bool> below = PartitionsBelowN(topology);
  std::erase_if(halted.moves, [&](const Move& move) {
    const bool is_needed = reason == kCancelled && below[move.partition];
    return move.step == MoveStep::kPrepare && !is_needed;
  });
  // The reason may come from another member, so it is made printable and cut to the allowed length.
  std::ranges::replace_if(reason, [](char c) { return c < ' ' || c > '~'; }, '?');
  reason.resize(std::min(reason.size(), kMaxHaltBytes));
  halted.halt = reason.empty() ? "for no reason that was told" : std::move(reason);
  return halted;
}

}  // namespace cartwheel::cluster
