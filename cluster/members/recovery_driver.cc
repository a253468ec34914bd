#include "cluster/members/recovery_driver.h"

#include <algorithm>
#include <utility>

#include "cluster/base/node_name.h"
#include "cluster/members/home_rules.h"

namespace cartwheel::cluster {

// ---- for an operator

// Returns why this node may not recover the cluster now, or "" if it may. A recovery must start
// from the latest topology that any answering member has stored, so this node needs that first.
std::string RecoveryDriver::WhyNotRecover() const {
  if (!agreed_.is_formed()) return kInNoCluster;
  if (FindMember(agreed_.known().topology, context_.options.self)->gone)
    return "the cluster has given this node up";
  if (!roster_.MissesMajority()) {
    return "most of the members that decide answer; CLUSTER FORGET takes out a member that is dead";
  }
  const auto is_ahead = [this](NodeId node) {
    const MemberNews* const news = roster_.NewsOf(node);
    return news == nullptr || news->epoch > agreed_.epoch();
  };
  if (!agreed_.IsStoredLatest() || std::ranges::any_of(roster_.Answering(), is_ahead)) {
    return "this node is still learning of the latest change of the members; try again";
  }
  return {};
}

Recovery RecoveryDriver::RecoveryAtHand() const {
  return {agreed_.known().record, agreed_.known().topology, roster_.Answering(),
          admission_.Newcomers()};
}

std::expected<std::vector<std::string>, std::string> RecoveryDriver::Losses(int64_t now_us) const {
  if (std::string reason = WhyNotRecover(); !reason.empty()) return std::unexpected(reason);
  if (!watch_.IsMissed(now_us)) {
    return std::unexpected(
        "this node has only just begun to miss the other members; try again in a few seconds");
  }
  for (const auto& [address, target] : addresses_.all()) {
    const TopologyMember* const member = FindMember(agreed_.known().topology, target.node);
    if (member == nullptr || member->gone || target.node == context_.options.self ||
        roster_.IsLinked(target.node))
      continue;
    return std::unexpected("the member " + Text(target.node) + " still runs at " + Text(address) +
                           "; wait until it is linked, or stop it");
  }
  const Recovery recovery = RecoveryAtHand();
  const Topology next = recovery.Next(Recovery::GivesUp::kAllThatDoNotAnswer);
  if (OwningMembers(next).empty()) {
    return std::unexpected("all members that answer are leaving; start a new node first");
  }
  return recovery.Losses(next, context_.options.levels);
}

std::string RecoveryDriver::Recover(std::optional<std::string_view> home, int64_t now_us) {
  if (const auto losses = Losses(now_us); !losses) return losses.error();
  const Recovery recovery = RecoveryAtHand();
  const Topology next = recovery.Next(Recovery::GivesUp::kAllThatDoNotAnswer);
  if (home && !HasOwnerIn(next, *home))
    return "no member of the region " + std::string(*home) + " answers";
  CarryOut(recovery, home ? WithHome(next, *home, /*is_forced=*/true) : next, now_us);
  return {};
}

// Nothing is sent here. Once the new record is stored, this node's news (MemberNews) shows its
// epoch, and the other members ask for the record.
void RecoveryDriver::CarryOut(const Recovery& recovery, Topology next, int64_t now_us) {
  for (const std::string& loss : recovery.Losses(next, context_.options.levels))
    context_.Say("recovers the cluster, and gives up " + loss, true);
  agreed_.Impose(recovery.RecordOf(std::move(next), context_.Random()), now_us);
  watch_.SeeMajority();
  moves_.Stop();
}

// ---- a cache, by itself

bool RecoveryDriver::OnTime(int64_t now_us) {
  using Remedy = MajorityWatch::Remedy;
  if (!roster_.MissesMajority()) {
    watch_.SeeMajority();
    return false;
  }
  Remedy remedy = Remedy::kNone;
  if (context_.options.is_cache && WhyNotRecover().empty()) {
    if (ClusterInPlaceOfVoters()) remedy = Remedy::kJoinOtherCluster;
    if (RecoveryAtHand().HasEnoughSuccessors()) remedy = Remedy::kRecover;
  }
  const auto rank = std::ranges::count_if(roster_.Answering(),
                                          [this](NodeId it) { return it < context_.options.self; });
  watch_.MissMajority(remedy, static_cast<size_t>(rank), now_us);
  if (remedy == Remedy::kNone && watch_.TakeWarning(now_us))
    context_.Say("the members of the cluster cannot change: " + roster_.WhyNoMajority(), true);
  const Remedy due = watch_.TakeDue(now_us);
  if (due == Remedy::kJoinOtherCluster) joiner_.GiveWay(*ClusterInPlaceOfVoters(), now_us);
  if (due == Remedy::kRecover) {
    const Recovery recovery = RecoveryAtHand();
    CarryOut(recovery, recovery.Next(Recovery::GivesUp::kSucceeded), now_us);
  }
  return due != Remedy::kNone;
}

// Returns another cluster whose nodes now have the addresses of so many voters that the remaining
// voters are no majority, or nullopt if there is none. One node of that cluster must be at a seed
// address of this node. That rules out an unrelated cluster which got the addresses by chance.
std::optional<Joiner::OtherCluster> RecoveryDriver::ClusterInPlaceOfVoters() const {
  const std::vector<NodeId>& voters = agreed_.known().record.voters;
  const auto cluster_at = [this](const NodeAddress& address) -> uint64_t {
    const AskedAddresses::Target* const target = addresses_.Find(address);
    const bool answers = target != nullptr && target->node != kNoNode;
    return answers ? target->other_cluster : 0;
  };
  for (const NodeAddress& seed : context_.options.seeds) {
    const uint64_t other = cluster_at(seed);
    if (other == 0) continue;
    const auto left = std::ranges::count_if(voters, [&](NodeId voter) {
      const TopologyMember* const member = FindMember(agreed_.known().topology, voter);
      return member == nullptr || cluster_at(member->address) != other;
    });
    if (static_cast<size_t>(left) >= MajorityOf(voters.size())) continue;
    return Joiner::OtherCluster{
        .at = seed, .cluster_id = other, .members = addresses_.all().at(seed).other_members};
  }
  return std::nullopt;
}

}  // namespace cartwheel::cluster
