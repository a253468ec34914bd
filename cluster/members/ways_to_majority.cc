#include "cluster/members/ways_to_majority.h"

#include <algorithm>
#include <utility>

#include "cluster/base/levels.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

void WaysToMajority::FindAll(int64_t now_us) {
  changes_ = Changes();
  are_all_direct_ = true;
  PartitionSet without_way;
  for (const Team& team : parts_.ring.teams().all()) FindFor(team, without_way, now_us);
  if (std::exchange(without_way_, without_way) != without_way)
    parts_.standings.SetWithoutWay(without_way);
}

// A silent peer is found an rpc timeout after it was asked, and that time counts as time without a
// way. An older loss of a link is not the reason why a way is lost now.
void WaysToMajority::FindFor(const Team& team, PartitionSet& without_way, int64_t now_us) {
  const int64_t loss_us = parts_.standings.latest_loss_us();
  const int64_t since_us = now_us - loss_us < cut_off_after_us_ * 3 / 5 ? loss_us : now_us;
  const CoordinatorChoice& choice = parts_.choice;
  const NodeId chosen = choice.Of(team);
  const bool has_majority = chosen != kNoNode && choice.HearsMajority(chosen, team, false);
  const bool lacks_room = has_majority && !choice.HearsMajority(chosen, team, true);
  const bool is_complete = has_majority && parts_.copies.IsCompleteIn(chosen, team.partitions);
  const NodeId detour = has_majority && chosen == self_ ? DetourOf(team) : kNoNode;
  // When a cut heals, an owner's first Standing may date from the cut. So a node that hears a
  // majority restarts its wait at each change, and the next Standing has time to arrive.
  const auto answers = [this](NodeId owner) {
    return owner == self_ || parts_.peers.health().Answers(owner);
  };
  const bool waits_anew =
      !has_majority && std::cmp_greater_equal(std::ranges::count_if(team.owners, answers),
                                              MajorityOf(team.owners.size()));
  for (const Partition partition : ListOf(team.partitions)) {
    const bool is_direct = is_complete || (has_majority && HearsCompleteOwner(team, partition));
    without_way[partition] = !is_direct;
    Known& known = known_[partition];
    known.via = is_direct ? detour : RelayFor(partition);
    known.has_way = is_direct || known.via != kNoNode;
    known.lacks_room = lacks_room;
    const auto since = [](bool is_so, int64_t before_us, int64_t from_us) {
      return !is_so ? 0 : before_us != 0 ? before_us : std::max<int64_t>(from_us, 1);
    };
    known.lost_us = since(!known.has_way || lacks_room, known.lost_us, since_us);
    if (waits_anew && known.lost_us != 0) known.lost_us = std::max(known.lost_us, now_us);
    known.switched_us = since(parts_.ring.IsSwitched(partition), known.switched_us, now_us);
    are_all_direct_ &= known.via == kNoNode && known.lost_us == 0 && known.switched_us == 0;
  }
}

bool WaysToMajority::HearsCompleteOwner(const Team& team, Partition partition) const {
  return std::ranges::any_of(team.owners, [&](NodeId owner) {
    return (owner == self_ || parts_.peers.health().Answers(owner)) &&
           parts_.copies.IsComplete(owner, partition);
  });
}

NodeId WaysToMajority::RelayFor(Partition partition) const {
  const Peers& peers = parts_.peers;
  if (!peers.version().AllSpeak(kExactProtocol) || IsPlanted(Mutation::kSloppyWithoutRelay))
    return kNoNode;
  for (const NodeId node : parts_.ring.PreferenceList(partition)) {
    if (peers.health().Answers(node) && peers.status().PhaseOf(node) != PeerPhase::kStops &&
        parts_.standings.HasWay(node, partition))
      return node;
  }
  return kNoNode;
}

// Two owners without a link between them may each find itself the best, and would depose each other
// all the time. So the one of the later rank leaves the choice to an owner that hears both.
NodeId WaysToMajority::DetourOf(const Team& team) const {
  const PeerHealth& health = parts_.peers.health();
  if (!parts_.peers.version().AllSpeak(kExactProtocol)) return kNoNode;
  for (const NodeId earlier : team.ranked) {
    if (earlier == self_) break;
    if (health.Answers(earlier) || parts_.ring.IsGone(earlier)) continue;
    for (const NodeId third : team.ranked) {
      if (health.Answers(third) && !parts_.standings.Misses(third, earlier)) return third;
    }
  }
  return kNoNode;
}

// A hand-over needs majorities of two teams and of the voters. It counts as stuck if it takes twice
// as long as a cut may while some member is away.
Way WaysToMajority::Find(Partition partition, int64_t now_us) const {
  const Known& known = known_[partition];
  const int64_t patience_us = IsPlanted(Mutation::kSloppyAtOnce) ? 0 : cut_off_after_us_;
  if (known.switched_us != 0 && now_us >= known.switched_us + 2 * cut_off_after_us_ &&
      !parts_.standings.has_nothing_to_say())
    return {.exists = false, .is_cut_off = true};
  return {.exists = known.has_way,
          .via = known.via,
          .lacks_room = known.lacks_room,
          .is_cut_off = known.lost_us != 0 && now_us >= known.lost_us + patience_us};
}

void WaysToMajority::Postpone(int64_t by_us) {
  if (are_all_direct_) return;
  for (Known& known : known_) {
    for (int64_t* const since_us : {&known.lost_us, &known.switched_us}) {
      if (*since_us != 0) *since_us += by_us;
    }
  }
}

std::vector<TeamId> WaysToMajority::CutOffTeams(int64_t now_us) const {
  std::vector<TeamId> teams;
  if (are_all_direct_) return teams;
  const auto is_cut_off = [&](Partition each) { return Find(each, now_us).is_cut_off; };
  for (const Team& team : parts_.ring.teams().all()) {
    if (std::ranges::any_of(ListOf(team.partitions), is_cut_off)) teams.push_back(team.owners);
  }
  return teams;
}

}  // namespace cartwheel::cluster
