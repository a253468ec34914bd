// Creating a cluster, whom that waits for, and what becomes of two clusters.
#include <algorithm>
#include <utility>

#include "cluster/base/cluster_text.h"
#include "cluster/members/membership.h"

namespace cartwheel::cluster {

std::vector<NodeAddress> Membership::Unanswered() const {
  std::vector<NodeAddress> unanswered;
  for (const NodeAddress& seed : options_.seeds) {
    const auto target = targets_.find(seed);
    const bool answers = target == targets_.end() || target->second.found != Found::kNothing;
    if (!answers) unanswered.push_back(seed);
  }
  return unanswered;
}

Founding::Listed Membership::Listed() const {
  Founding::Listed listed{.nodes = options_.seeds.size(), .tried = true};
  for (const NodeAddress& seed : options_.seeds) {
    const Target& target = targets_.at(seed);
    listed.in_none += target.found == Found::kSelf || target.found == Found::kUnformed ? 1 : 0;
    listed.tried = listed.tried && target.tried;
  }
  listed.is_first =
      !options_.seeds.empty() && targets_.at(options_.seeds.front()).found == Found::kSelf;
  return listed;
}

bool Membership::MayCreate(int64_t now_us) const {
  if (register_ || (wanted_ != 0 && now_us - wanted_us_ <= kGivenUpUs)) return false;
  return founding_.MayCreate(Listed(), now_us);
}

void Membership::Create() {
  Topology topology{.cluster_id = Random(),
                    .n = options_.n,
                    .members = {},
                    .owners = {},
                    .ring_hash = options_.ring_hash};
  NodeAddress address = OwnAddress();
  // Until somebody has asked or answered nobody could reach it anyway.
  if (address.host.empty()) address.host = "localhost";
  topology = With(topology, {{.node = options_.self,
                              .address = address,
                              .zone = options_.zone,
                              .weight = options_.weight}});
  Record record{.epoch = 1, .voters = {options_.self}, .bytes = EncodeTopology(topology)};
  register_.emplace(
      options_.self,
      Register::State{.chosen = std::move(record), .promised = {}, .accepted = {}, .record = {}},
      options_.reg, Random());
  changed_ = true;
  Decode();
  const size_t expected = std::max<size_t>(options_.seeds.size(), 1);
  founding_.Created(std::min<size_t>({options_.levels.w, options_.n, expected}));
  Say("created the cluster " + ClusterText(topology.cluster_id));
}

// What it waits for is told once, when it begins to take longer than nodes that start together do.
void Membership::SayWhoIsAwaited(int64_t now_us) {
  const bool waits = founding_.waits() || (!register_ && wanted_ == 0);
  if (!waits || said_who_is_awaited_ || now_us - started_us_ < options_.founding.look_us) return;
  std::string awaited;
  for (const NodeAddress& address : Unanswered()) {
    awaited += (awaited.empty() ? "" : ", ") + Text(address);
  }
  if (awaited.empty()) return;
  said_who_is_awaited_ = true;
  const bool begins = founding_.waits() || Listed().is_first;
  const std::string how_long =
      begins ? "for " + std::to_string(founding_.LeftUs(now_us) / 1'000'000) + " s more; "
             : "as " + Text(options_.seeds.front()) + " is the one that creates a cluster; ";
  Say("serves no client yet and waits for the other nodes of cluster-join, " + how_long +
          "CLUSTER COMMIT begins without them. Nobody answers at " + awaited,
      true);
}

void Membership::OpenDue(int64_t now_us) {
  if (!founding_.waits() || topology() == nullptr) return;
  if (!founding_.GivesUp(now_us)) return;
  const size_t owners = OwningMembers(*topology()).size();
  Say("serves clients though " + MembersText(owners) + " of the " + std::to_string(options_.n) +
          " that are to hold each key " + (owners == 1 ? "is" : "are") +
          " there: what is lost here is lost. Copies are made once other nodes join",
      true);
}

// ---- a cache whose voters have started again, and have created another cluster

// The nodes of that cluster are at the addresses of so many voters that the others are no majority.
// One of them is in this node's list, so it is not by chance that they have these addresses.
std::optional<Membership::OtherCluster> Membership::ClusterInPlaceOfVoters() const {
  const std::vector<NodeId>& voters = known_->record.voters;
  const auto cluster_at = [this](const NodeAddress& address) -> uint64_t {
    const auto target = targets_.find(address);
    const bool answers = target != targets_.end() && target->second.node != kNoNode;
    return answers ? target->second.other_cluster : 0;
  };
  for (const NodeAddress& seed : options_.seeds) {
    const uint64_t other = cluster_at(seed);
    if (other == 0) continue;
    const auto left = std::ranges::count_if(voters, [&](NodeId voter) {
      const TopologyMember* const member = FindMember(known_->topology, voter);
      return member == nullptr || cluster_at(member->address) != other;
    });
    if (static_cast<size_t>(left) >= MajorityOf(voters.size())) continue;
    return OtherCluster{
        .at = seed, .cluster_id = other, .members = targets_.at(seed).other_members};
  }
  return std::nullopt;
}

// Its keys go, since clients may have changed or deleted them in the other cluster.
void Membership::GiveWay(const OtherCluster& other, int64_t now_us) {
  Say("the members that decide have started again and created the cluster " +
          ClusterText(other.cluster_id) + ": this node drops the keys of its cache, and joins them",
      true);
  Abandon(other.cluster_id, other.at, now_us);
  drops_keys_ = true;
}

// ---- two clusters, none of which gives way

std::optional<Membership::OtherCluster> Membership::FindOtherCluster() const {
  if (!is_formed()) return std::nullopt;
  for (const auto& [address, target] : targets_) {
    if (target.other_cluster == 0) continue;
    return OtherCluster{
        .at = address, .cluster_id = target.other_cluster, .members = target.other_members};
  }
  return std::nullopt;
}

std::string Membership::HowToBecomeOne(const OtherCluster& other) const {
  const uint64_t members = known_->topology.members.size();
  const std::string two = "there are two clusters: " + ClusterText(known_->topology.cluster_id) +
                          " of " + MembersText(members) + " here, and " +
                          ClusterText(other.cluster_id) + " of " + MembersText(other.members) +
                          " at " + Text(other.at) + ". ";
  if (members == 1) {
    return two +
           "To make them one, copy the keys that you need from this node to the other cluster, "
           "then say FLUSHALL here: once this node holds no keys it joins the other one";
  }
  if (other.members == 1) {
    return two +
           "To make them one, copy the keys that you need from that node to this cluster, "
           "then say FLUSHALL there, and CLUSTER MEET there with the address of this node";
  }
  return two +
         "To make them one, copy the keys that you need from one to the other, then stop the nodes "
         "of the one, delete their data directories and start them again: they join the other one";
}

std::string Membership::WhyNotMeet(const NodeAddress& address) const {
  const auto target = targets_.find(address);
  const bool is_other =
      is_formed() && target != targets_.end() && target->second.other_cluster != 0;
  if (!is_other || (IsSingle() && !HoldsKeys())) return {};
  return HowToBecomeOne({.at = address,
                         .cluster_id = target->second.other_cluster,
                         .members = target->second.other_members});
}

}  // namespace cartwheel::cluster
