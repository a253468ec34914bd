#include "cluster/members/joiner.h"

#include <algorithm>
#include <vector>

#include "cluster/base/cluster_text.h"
#include "cluster/members/register_codec.h"
#include "storage/check.h"

namespace cartwheel::cluster {

Joiner::Joiner(MembershipContext& context, AgreedTopology& agreed, const MemberStateTable& roster,
               AskedAddresses& addresses, const OwnAddress& own_address, Admission& admission)
    : context_(context),
      agreed_(agreed),
      roster_(roster),
      addresses_(addresses),
      own_address_(own_address),
      admission_(admission),
      founding_(
          {.look_us = context.options.founding.look_us,
           .wait_us = context.options.founding.wait_us,
           .enough = std::max<size_t>(context.options.founding.enough, context.options.levels.w)}) {
}

// ---- creating a cluster

bool Joiner::BeginAlone() {
  const bool waits = founding_.waits() || (!agreed_.has_record() && !wanted_);
  if (waits) founding_.BeginAlone();
  return waits;
}

void Joiner::OnTime(int64_t now_us) {
  if (!started_us_) started_us_ = now_us;
  founding_.Started(now_us);
  if (!agreed_.has_record() && HasGivenUpWanted(now_us) && founding_.MayCreate(Listed(), now_us))
    Create();
  OpenDue(now_us);
  SayWhoIsAwaited(now_us);
}

// Whether this node is free to choose or create a cluster: it wants to join none, or no node of the
// wanted cluster has answered for ten seconds.
bool Joiner::HasGivenUpWanted(int64_t now_us) const {
  constexpr int64_t kGivenUpUs = 10'000'000;
  return !wanted_ || now_us - wanted_->heard_us > kGivenUpUs;
}

Founding::Listed Joiner::Listed() const {
  using Found = AskedAddresses::Found;
  Founding::Listed listed{.nodes = context_.options.seeds.size(), .tried = true};
  for (const NodeAddress& seed : context_.options.seeds) {
    const AskedAddresses::Target& target = addresses_.all().at(seed);
    listed.in_none += target.found == Found::kSelf || target.found == Found::kUnformed ? 1 : 0;
    listed.tried = listed.tried && target.tried;
  }
  listed.is_first = !context_.options.seeds.empty() &&
                    addresses_.all().at(context_.options.seeds.front()).found == Found::kSelf;
  return listed;
}

void Joiner::Create() {
  Topology topology{.cluster_id = context_.Random(),
                    .n = context_.options.n,
                    .members = {},
                    .owners = {},
                    .ring_hash = context_.options.ring_hash};
  NodeAddress address = own_address_.Best();
  // This node may not know its own host yet. A placeholder does no harm: no other node knows of
  // this node before the two have talked, and then this node learns its host.
  if (address.host.empty()) address.host = "localhost";
  topology = With(topology, {{.node = context_.options.self,
                              .address = address,
                              .zone = context_.options.zone,
                              .weight = context_.options.weight,
                              .region = context_.options.region}});
  agreed_.Begin({.epoch = 1, .voters = {context_.options.self}, .bytes = EncodeTopology(topology)});
  const size_t expected = std::max<size_t>(context_.options.seeds.size(), 1);
  founding_.Created(std::min<size_t>({context_.options.levels.w, context_.options.n, expected}));
  context_.Say("created the cluster " + ClusterText(topology.cluster_id));
}

void Joiner::OpenDue(int64_t now_us) {
  if (!founding_.waits() || agreed_.topology() == nullptr) return;
  if (!founding_.GivesUp(now_us)) return;
  const size_t owners = OwningMembers(*agreed_.topology()).size();
  context_.Say("serves clients though " + MembersText(owners) + " of the " +
                   std::to_string(context_.options.n) + " that are to hold each key " +
                   (owners == 1 ? "is" : "are") +
                   " there: what is lost here is lost. Copies are made once other nodes join",
               true);
}

// Logs once which seeds do not answer. It does so only after founding.look_us, so that nodes which
// start at about the same time log nothing.
void Joiner::SayWhoIsAwaited(int64_t now_us) {
  const bool waits = founding_.waits() || (!agreed_.has_record() && !wanted_);
  if (!waits || said_who_is_awaited_ || now_us - *started_us_ < context_.options.founding.look_us)
    return;
  std::string awaited;
  for (const NodeAddress& address : addresses_.Unanswered()) {
    awaited += (awaited.empty() ? "" : ", ") + Text(address);
  }
  if (awaited.empty()) return;
  said_who_is_awaited_ = true;
  const bool begins = founding_.waits() || Listed().is_first;
  const std::string how_long =
      begins
          ? "for " + std::to_string(founding_.LeftUs(now_us) / 1'000'000) + " s more; "
          : "as " + Text(context_.options.seeds.front()) + " is the one that creates a cluster; ";
  context_.Say("serves no client yet and waits for the other nodes of cluster-join, " + how_long +
                   "CLUSTER COMMIT begins without them. Nobody answers at " + awaited,
               true);
}

// ---- joining a cluster

void Joiner::OnCluster(const NodeAddress& to, const JoinReply& reply, int64_t now_us) {
  using Verdict = JoinReply::Verdict;
  storage::Check(!agreed_.is_member(), "a member joins no cluster");
  if (agreed_.is_taken_out() && reply.verdict == Verdict::kMember && IsOld(reply)) return;
  // This node stays with the cluster that it has chosen. But the node that has last answered for
  // that cluster may have left it for another one, and then this node follows.
  const bool may_choose = HasGivenUpWanted(now_us) || to == wanted_->at;
  if (!may_choose && reply.cluster_id != wanted_->cluster_id)
    return addresses_.TellRefusal(to, "it is of another cluster than the one that is to be joined");
  wanted_ = {.cluster_id = reply.cluster_id, .at = to, .heard_us = now_us};
  switch (reply.verdict) {
    case Verdict::kFormed: return addresses_.AskAt(to, now_us);
    case Verdict::kMember: return Join(to, reply);
    case Verdict::kRefused:
      addresses_.AskAt(to, now_us + context_.options.look_every_us);
      return addresses_.TellRefusal(to, reply.reason);
    case Verdict::kPending:
      if (!reply.reason.empty()) addresses_.TellRefusal(to, reply.reason);
      return;
    case Verdict::kUnformed: return;
  }
}

// Whether the record in the reply is of this node's cluster, and is not later than the known
// record.
bool Joiner::IsOld(const JoinReply& reply) const {
  const auto record = DecodeChosen(reply.record);
  return record && reply.cluster_id == agreed_.known().topology.cluster_id &&
         record->epoch <= agreed_.known().record.epoch;
}

void Joiner::Join(const NodeAddress& to, const JoinReply& reply) {
  const auto record = DecodeChosen(reply.record);
  const auto topology =
      record ? DecodeTopology(record->bytes) : std::unexpected(std::string("no record"));
  if (!topology || topology->cluster_id != wanted_cluster() ||
      FindMember(*topology, context_.options.self) == nullptr) {
    const std::string what = topology ? "a topology without this node" : topology.error();
    return context_.Say("the node at " + Text(to) + " answered with " + what, true);
  }
  agreed_.Begin(*record);
  context_.Say("joined the cluster " + ClusterText(topology->cluster_id) + " of " +
               MembersText(topology->members.size()) + " at " + Text(to));
}

void Joiner::OnForeignCluster(const NodeAddress& to, const JoinReply& reply, int64_t now_us) {
  // The node at `to` already asks to join this cluster, so it is the one that gives way.
  if (admission_.IsAwaited(to)) return;
  const uint64_t own = agreed_.known().topology.cluster_id;
  const bool gives_way =
      reply.members > 1 || reply.cluster_id < own || reply.cluster_id == keeps_keys_;
  if (agreed_.IsSingle() && !roster_.HoldsKeys() && addresses_.WasGiven(to) && gives_way) {
    context_.Say("gives up its cluster of one, which holds nothing, to join the cluster " +
                 ClusterText(reply.cluster_id));
    return Abandon(reply.cluster_id, to, now_us);
  }
  const bool it_gives_way = reply.members == 1 && agreed_.IsSingle() && !gives_way;
  if (it_gives_way) return;
  AskedAddresses::Target& target = addresses_.all().at(to);
  target.other_cluster = reply.cluster_id;
  target.other_members = reply.members;
  if (!target.IsNews(ClusterText(reply.cluster_id))) return;
  context_.Say(HowToBecomeOne({.at = to, .cluster_id = reply.cluster_id, .members = reply.members}),
               true);
}

// If two nodes are each alone in a cluster, OnForeignCluster decides at each of them which one
// gives way. It runs only on a reply, so each of the two has to ask the other.
void Joiner::MeetBack(const JoinRequest& request, const NodeAddress& address) {
  if (request.cluster_id == 0 || request.cluster_id == agreed_.known().topology.cluster_id) return;
  const auto record = DecodeChosen(request.record);
  if (!record) return;
  const auto topology = DecodeTopology(record->bytes);
  const bool is_invited = request.boot_nonce == 0;
  if (!topology || (topology->members.size() != 1 && !is_invited)) return;
  if (request.holds_keys) keeps_keys_ = request.cluster_id;
  addresses_.Meet(address);
}

std::string Joiner::WhyNotJoin() const {
  if (roster_.HoldsKeys()) return "it holds keys; a node joins empty";
  if (!agreed_.is_member() || agreed_.IsSingle()) return {};
  return "it is in a cluster of " + std::to_string(agreed_.known().topology.members.size()) +
         " members already";
}

// ---- leaving a cluster

void Joiner::Abandon(uint64_t for_cluster, const NodeAddress& at, int64_t now_us) {
  agreed_.Abandon();
  founding_.Abandoned();
  admission_.DropAll();
  wanted_ = {.cluster_id = for_cluster, .at = at, .heard_us = now_us};
  for (auto& [address, target] : addresses_.all()) target.next_us = 0;
}

// This node drops its keys, since clients may have changed or deleted them in the other cluster.
void Joiner::GiveWay(const OtherCluster& other, int64_t now_us) {
  context_.Say("the members that decide have started again and created the cluster " +
                   ClusterText(other.cluster_id) +
                   ": this node drops the keys of its cache, and joins them",
               true);
  Abandon(other.cluster_id, other.at, now_us);
  drops_keys_ = true;
}

void Joiner::FollowStored(bool is_ended) {
  if (agreed_.has_stored()) founding_.SetOwners(OwningMembers(agreed_.stored().topology).size());
  if (is_ended) EndMembership();
}

void Joiner::EndMembership() {
  const Topology& topology = agreed_.known().topology;
  const std::string keeps =
      roster_.HoldsKeys() ? "; it keeps the keys that it holds, and serves none of them" : "";
  const std::string then = agreed_.joins_again()
                               ? "; it drops the keys of its cache, and joins again"
                               : keeps + "; CLUSTER MEET lets it in again";
  context_.Say("was taken out of the cluster " + ClusterText(topology.cluster_id) + then, true);
  admission_.DropAll();
  wanted_.reset();
  // A node that is going to join again asks all members that are not gone. It keeps the record
  // meanwhile, which stops it from creating a cluster of its own.
  std::vector<NodeAddress> to_meet;
  for (const TopologyMember& member : topology.members) {
    if (agreed_.joins_again() && !member.gone) to_meet.push_back(member.address);
  }
  addresses_.SetMet(std::move(to_meet));
  drops_keys_ |= agreed_.joins_again();
}

// ---- two clusters, of which neither gives way

std::optional<Joiner::OtherCluster> Joiner::FindOtherCluster() const {
  if (!agreed_.is_formed()) return std::nullopt;
  for (const auto& [address, target] : addresses_.all()) {
    if (target.other_cluster == 0) continue;
    return OtherCluster{
        .at = address, .cluster_id = target.other_cluster, .members = target.other_members};
  }
  return std::nullopt;
}

std::string Joiner::HowToBecomeOne(const OtherCluster& other) const {
  const uint64_t members = agreed_.known().topology.members.size();
  const std::string two =
      "there are two clusters: " + ClusterText(agreed_.known().topology.cluster_id) + " of " +
      MembersText(members) + " here, and " + ClusterText(other.cluster_id) + " of " +
      MembersText(other.members) + " at " + Text(other.at) + ". ";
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

std::string Joiner::WhyNotMeet(const NodeAddress& address) const {
  const AskedAddresses::Target* const target = addresses_.Find(address);
  const bool is_other = agreed_.is_formed() && target != nullptr && target->other_cluster != 0;
  if (!is_other || (agreed_.IsSingle() && !roster_.HoldsKeys())) return {};
  return HowToBecomeOne(
      {.at = address, .cluster_id = target->other_cluster, .members = target->other_members});
}

}  // namespace cartwheel::cluster
