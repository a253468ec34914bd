#include "cluster/members/move_driver.h"

#include <algorithm>
#include <span>
#include <utility>

#include "cluster/ring/enough_owners.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

namespace {

bool Contains(std::span<const NodeId> nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

// `taken` counts the moves that the next topology begins, advances or ends. `left` counts the moves
// that it leaves unchanged.
struct Steps {
  size_t taken = 0;
  size_t left = 0;
};
Steps StepsTo(const Topology& topology, const Topology& next) {
  Steps steps;
  for (const Move& move : topology.moves) {
    const auto after = std::ranges::lower_bound(next.moves, move.partition, {}, &Move::partition);
    const bool same = after != next.moves.end() && *after == move;
    same ? ++steps.left : ++steps.taken;
  }
  for (const Move& move : next.moves) {
    const bool begins =
        !std::ranges::binary_search(topology.moves, move.partition, {}, &Move::partition);
    if (begins) ++steps.taken;
  }
  return steps;
}

size_t CountSwitched(const Topology& topology) {
  return static_cast<size_t>(std::ranges::count(topology.moves, MoveStep::kSwitch, &Move::step));
}

// Counts the switches of `topology` that `next` does not end.
size_t CountStillSwitched(const Topology& topology, const Topology& next) {
  return static_cast<size_t>(std::ranges::count_if(topology.moves, [&](const Move& move) {
    return move.step == MoveStep::kSwitch &&
           std::ranges::binary_search(next.moves, move.partition, {}, &Move::partition);
  }));
}

bool IsOnItsWay(const Topology& topology, const Move& move, NodeId node) {
  const auto owners = RowOf(topology.owners, move.partition);
  return move.step == MoveStep::kPrepare && Contains(move.to, node) && !Contains(owners, node);
}

// While a member still fetches a partition, takes the fetched ones out of `states`. The next step
// then switches none of them. Otherwise each step that ends switches would begin others, and so
// call for one more step.
void HoldBackFetched(const Topology& topology, MemberStates& states) {
  MemberStates without = states;
  bool is_fetching = false;
  for (const Move& move : topology.moves) {
    for (const NodeId node : move.to) {
      if (IsOnItsWay(topology, move, node) &&
          std::erase(without[node].arrived, move.partition) == 0)
        is_fetching = true;
    }
  }
  if (is_fetching) states = std::move(without);
}

// Returns the members that have to take part in a move: first the new owners, then the owners that
// lose the partition, then the owners that keep it.
std::vector<NodeId> HoldersOf(const Topology& topology, const Move& move) {
  const auto owners = RowOf(topology.owners, move.partition);
  std::vector<NodeId> nodes;
  for (const NodeId node : move.to) {
    if (!Contains(owners, node)) nodes.push_back(node);
  }
  for (const NodeId node : owners) {
    if (!Contains(move.to, node)) nodes.push_back(node);
  }
  for (const NodeId node : move.to) {
    if (Contains(owners, node)) nodes.push_back(node);
  }
  return nodes;
}

}  // namespace

// ---- steps

void MoveDriver::OnTime(int64_t now_us) {
  if (!agreed_.is_member() || roster_.Proposer() != context_.options.self) {
    move_backoff_.GoesOn();
    return Stop();
  }
  if (roster_.CanPropose()) GoOnDue(now_us);
  if (!roster_.CanPropose()) return;
  const Topology& topology = agreed_.known().topology;
  if (!HasMovesToMake()) {
    const bool has_moved = said_that_it_moves_ && topology.halt.empty();
    if (has_moved) context_.Say("all partitions are where they are to be");
    if (has_moved) move_backoff_.Ended();
    return Stop();
  }
  if (now_us < next_move_us_) return;
  // Writes wait for the end of a switch. So the driver looks often while one is young.
  constexpr int64_t kLooksAtSwitch = 25;
  const int64_t every_us = context_.options.move_every_us;
  if (move_watches_.empty() && CountSwitched(topology) > 0) switched_us_ = now_us;  // another's
  const bool hurries =
      CountSwitched(topology) > 0 && now_us - switched_us_ < context_.options.gather_moves_us;
  next_move_us_ = now_us + (hurries ? every_us / kLooksAtSwitch : every_us);
  WatchMoves(now_us);
  if (hurries && !roster_.ReachesMajority()) return;  // a proposal would wait for its timeout
  MemberStates states = roster_.StatesOfMembers();
  if (now_us - moved_us_ < context_.options.gather_moves_us) HoldBackFetched(topology, states);
  auto next = NextStep(states);
  std::string trouble = TroubleOfArrivals();
  if (trouble.empty()) trouble = WhyStuck(next ? *next : topology, now_us);
  if (!trouble.empty()) {
    context_.Say("partitions are not moved for now: " + trouble +
                     "; that goes on by itself, or at once with CLUSTER COMMIT",
                 true);
    return agreed_.Propose(Halted(topology, trouble), roster_.Answering(), now_us);
  }
  if (!next) return;
  const size_t going_on = CountStillSwitched(topology, *next);
  const bool ends_all = going_on == 0 && CountSwitched(topology) > 0;
  const bool ends_some = going_on < CountSwitched(topology) && now_us - moved_us_ >= every_us;
  if (!ends_all && (hurries ? !ends_some : IsToGatherMore(*next, now_us))) return;
  if (CountSwitched(*next) > going_on) switched_us_ = now_us;
  moved_us_ = now_us;
  next_move_us_ = now_us + (CountSwitched(*next) > 0 ? every_us / kLooksAtSwitch : every_us);
  SayProgress(*next);
  agreed_.Propose(*std::move(next), roster_.Answering(), now_us);
}

int64_t MoveDriver::NextDeadline() const {
  // HasMovesToMake may place all partitions, for which only the proposer's clients should wait.
  // CanPropose compares two whole records, which is too much for every turn.
  if (roster_.Proposer() != context_.options.self || !agreed_.is_member()) return INT64_MAX;
  const bool has_work = said_that_it_moves_ || HasMovesToMake();
  return has_work && roster_.CanPropose() ? next_move_us_ : INT64_MAX;
}

void MoveDriver::Stop() {
  move_target_.reset();
  move_watches_.clear();
  arrival_watches_.clear();
  said_that_it_moves_ = false;
}

// Moves that cannot begin because of a halt do not count. So a cluster that waits, for example for
// an operator, does not keep waking this driver.
bool MoveDriver::HasMovesToMake() const {
  if (const uint64_t number = agreed_.known().number;
      std::exchange(judged_number_, number) != number) {
    const Topology& topology = agreed_.known().topology;
    const auto has_left = [&](const TopologyMember& member) { return HasLeft(topology, member); };
    if (topology.halt.empty()) {
      has_moves_to_make_ = !IsSettled(topology);
    } else {
      const bool lacks_copies =
          topology.halt == kCancelled && std::ranges::count(PartitionsBelowN(topology), true) > 0;
      has_moves_to_make_ = lacks_copies || !topology.moves.empty() ||
                           !topology.former_home.empty() ||
                           std::ranges::any_of(topology.members, has_left);
    }
  }
  return has_moves_to_make_;
}

// Proposes to resume halted moves once their pause is over. Moves that an operator has cancelled
// are not resumed.
void MoveDriver::GoOnDue(int64_t now_us) {
  const Topology& topology = agreed_.known().topology;
  const bool waits = !topology.halt.empty() && topology.halt != kCancelled;
  if (!waits || IsPlanted(Mutation::kStaysHalted)) return move_backoff_.GoesOn();
  if (!move_backoff_.IsOver(now_us)) return;
  Topology next = topology;
  next.halt.clear();
  context_.Say("partitions are moved again, after: " + topology.halt);
  agreed_.Propose(std::move(next), roster_.Answering(), now_us);
}

// Returns the owners that the moves lead to. The table is cached, because computing it takes a
// while, and the same weights give the same owners.
const OwnerTable& MoveDriver::OwnersToBe() {
  const Topology& topology = agreed_.known().topology;
  std::vector<Member> owning = OwningMembers(topology);
  if (!move_target_ || move_target_->owning != owning || move_target_->n != topology.n ||
      move_target_->halt != topology.halt) {
    move_target_ = MoveTarget{.owning = std::move(owning),
                              .n = topology.n,
                              .halt = topology.halt,
                              .epoch = agreed_.known().record.epoch,
                              .table = MovesLeadTo(topology)};
  }
  return move_target_->table;
}

std::optional<Topology> MoveDriver::NextStep(const MemberStates& states) {
  const MoveOptions options{.at_once = context_.options.moves_at_once,
                            .levels = context_.options.levels};
  auto next = NextMoves(agreed_.known().topology, OwnersToBe(), states, options);
  const bool is_old = move_target_->epoch < agreed_.known().record.epoch;
  const Topology& topology = agreed_.known().topology;
  if (next || !topology.moves.empty() || topology.tagging.change || !is_old) return next;
  move_target_.reset();
  return NextMoves(agreed_.known().topology, OwnersToBe(), states, options);
}

bool MoveDriver::IsToGatherMore(const Topology& next, int64_t now_us) const {
  if (now_us - moved_us_ >= context_.options.gather_moves_us) return false;
  const Steps steps = StepsTo(agreed_.known().topology, next);
  const size_t few = std::min(context_.options.moves_per_step, context_.options.moves_at_once / 4);
  return steps.left > 0 && steps.taken < few;
}

void MoveDriver::SayProgress(const Topology& next) {
  if (said_that_it_moves_ || next.moves.empty()) return;
  said_that_it_moves_ = true;
  size_t partitions = 0;
  for (size_t i = 0; i < kPartitions; ++i) {
    const auto partition = static_cast<Partition>(i);
    if (!std::ranges::is_permutation(RowOf(agreed_.known().topology.owners, partition),
                                     RowOf(OwnersToBe(), partition))) {
      ++partitions;
    }
  }
  context_.Say("moves partitions: " + std::to_string(partitions) + " of them come to other owners");
}

// ---- moves that make no progress

void MoveDriver::WatchMoves(int64_t now_us) {
  const Topology& topology = agreed_.known().topology;
  std::map<Partition, MoveWatch> watches;
  std::map<NodeId, ArrivalWatch> arrivals;
  for (const Move& move : topology.moves) {
    MoveWatch watch{.epoch = topology.epochs[move.partition], .since_us = now_us};
    const auto before = move_watches_.find(move.partition);
    if (before != move_watches_.end() && before->second.epoch == watch.epoch) {
      watch = before->second;
    }
    watches.emplace(move.partition, watch);
    for (const NodeId node : move.to) {
      const MemberNews* const news = roster_.NewsOf(node);
      if (!IsOnItsWay(topology, move, node) || news == nullptr || arrivals.contains(node)) continue;
      ArrivalWatch now{
          .keys = news->keys, .bytes = news->bytes, .arrived = news->arrived, .since_us = now_us};
      const auto was = arrival_watches_.find(node);
      const bool same = was != arrival_watches_.end() && was->second.keys == now.keys &&
                        was->second.bytes == now.bytes && was->second.arrived == now.arrived;
      if (same) now.since_us = was->second.since_us;
      arrivals.emplace(node, std::move(now));
    }
  }
  move_watches_ = std::move(watches);
  arrival_watches_ = std::move(arrivals);
}

// Returns the trouble that a member to which a partition moves has reported, or "" if there is
// none. That member need not know of the move: with a full disk it cannot store the new topology.
std::string MoveDriver::TroubleOfArrivals() const {
  const Topology& topology = agreed_.known().topology;
  for (const TopologyMember& member : topology.members) {
    const MemberNews* const news = roster_.NewsOf(member.node);
    if (news == nullptr || news->trouble.empty()) continue;
    const bool stops = std::ranges::any_of(
        topology.moves, [&](const Move& move) { return IsOnItsWay(topology, move, member.node); });
    if (stops) return TextOf(member.node) + ": " + news->trouble;
  }
  return {};
}

// Returns a line that names a member that holds up a move, or "" if there is none. Only moves at
// kPrepare count, as only these can be halted. A member holds up a move if for move_stuck_us it has
// not adopted the step, or has reported no new data. A move whose data keep arriving may take long.
std::string MoveDriver::WhyStuck(const Topology& next, int64_t now_us) const {
  const Topology& topology = agreed_.known().topology;
  for (const Move& move : next.moves) {
    const auto watch = move_watches_.find(move.partition);
    if (move.step != MoveStep::kPrepare || watch == move_watches_.end()) continue;
    if (now_us - watch->second.since_us < context_.options.move_stuck_us) continue;
    for (const NodeId node : HoldersOf(topology, move)) {
      const TopologyMember* const member = FindMember(topology, node);
      const MemberNews* const news = roster_.NewsOf(node);
      const bool is_gone = member == nullptr || member->gone;
      const bool adopted = news != nullptr && news->epoch >= watch->second.epoch;
      if (!adopted && !is_gone) return TextOf(node) + " does not take part";
    }
    for (const auto& [node, arrival] : arrival_watches_) {
      const bool waits = IsOnItsWay(topology, move, node) &&
                         !std::ranges::binary_search(arrival.arrived, move.partition);
      if (waits && now_us - arrival.since_us >= context_.options.move_stuck_us) {
        return "what is on its way to " + TextOf(node) + " does not arrive";
      }
    }
  }
  return {};
}

std::string MoveDriver::TextOf(NodeId node) const {
  const TopologyMember* const member = FindMember(agreed_.known().topology, node);
  return "the member at " + (member == nullptr ? "no address" : Text(member->address));
}

}  // namespace cartwheel::cluster
