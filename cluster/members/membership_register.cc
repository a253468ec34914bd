// Letting others in, and what the members agree on.
#include <algorithm>
#include <utility>

#include "cluster/base/node_name.h"
#include "cluster/members/membership.h"
#include "cluster/members/recovery.h"
#include "cluster/members/register_codec.h"
#include "cluster/ring/enough_owners.h"

namespace cartwheel::cluster {
namespace {

using Verdict = JoinReply::Verdict;

bool SpeaksNone(const JoinRequest& request) {
  return std::min(request.newest_protocol, kNewestProtocol) <
         std::max(request.oldest_protocol, kOldestProtocol);
}

}  // namespace

// ---- who asks

JoinReply Membership::OnRequest(const JoinRequest& request, const std::string& from_host,
                                int64_t now_us) {
  JoinReply reply{.nonce = request.nonce,
                  .node = options_.self,
                  .boot_nonce = options_.boot_nonce,
                  .cluster_id = 0,
                  .members = 0,
                  .verdict = Verdict::kUnformed,
                  .seen_host = from_host,
                  .reason = {},
                  .record = {}};
  const bool is_self = request.node == options_.self && request.boot_nonce == options_.boot_nonce;
  JoinRequest complete = request;
  if (complete.address.host.empty()) complete.address.host = from_host;
  if (!is_self && !request.record.empty()) LearnRecord(request.node, request.record, now_us);
  if (committed_ && is_taken_out() && request.cluster_id == committed_->topology.cluster_id &&
      (FindMember(committed_->topology, request.node) != nullptr || IsBehind(request))) {
    // A former member may be the only node that knows, or the only one that the asker reaches.
    reply.cluster_id = request.cluster_id;
    reply.members = committed_->topology.members.size();
    reply.verdict = Verdict::kFormed;
    reply.record = EncodeRegisterMessage(Chosen{committed_->record});
    return reply;
  }
  if (!committed_ || !formed()) {
    if (request.boot_nonce == 0) Meet(complete.address);
    return reply;
  }
  if (IsSingle() && !is_self) MeetBack(request, complete.address);
  // It is found there at least by one; so others can reach it there.
  if (IsSingle() && !is_self && self_found_.host.empty()) self_found_ = request.asked;
  const Topology& topology = committed_->topology;
  reply.cluster_id = topology.cluster_id;
  reply.members = topology.members.size();
  reply.verdict = Verdict::kFormed;
  if (is_self || request.cluster_id != reply.cluster_id) {
    if (!SpeaksNone(request)) return reply;
  }
  const TopologyMember* const member = FindMember(topology, request.node);
  if (SpeaksNone(request)) {
    reply.verdict = Verdict::kRefused;
    reply.reason = "it speaks protocol " + std::to_string(request.oldest_protocol) + " to " +
                   std::to_string(request.newest_protocol) + ", this node " +
                   std::to_string(kOldestProtocol) + " to " + std::to_string(kNewestProtocol);
  } else if (member != nullptr && request.node != options_.self) {
    reply.verdict = Verdict::kMember;
    reply.record = EncodeRegisterMessage(Chosen{committed_->record});
    // An address that was only seen may be a gateway's: it is dialled, and not recorded.
    FoundMember(request.node, complete.address);
    const bool moved = !request.address.host.empty() && member->address != request.address;
    if (moved) Admit(complete, now_us);
    if (moved) reply.reason = WhyNotThere(complete);
  } else if (IsBehind(request)) {
    reply.verdict = Verdict::kRefused;
    reply.reason = "it was taken out of the cluster";
    reply.record = EncodeRegisterMessage(Chosen{committed_->record});
  } else if (std::string reason = WhyNot(complete); !reason.empty()) {
    reply.verdict = Verdict::kRefused;
    reply.reason = std::move(reason);
  } else {
    reply.verdict = Verdict::kPending;
    Admit(complete, now_us);
    reply.reason = WhyNotThere(complete);
    if (reply.reason.empty() && majority_watch_.has_warned() && MissesMajority())
      reply.reason = WhyNoMajority();
  }
  DrainRegister(now_us);
  return reply;
}

// Two that are each alone in a cluster: which of them gives way is the same for both, so both have
// to know of the other.
void Membership::MeetBack(const JoinRequest& request, const NodeAddress& address) {
  if (request.cluster_id == 0 || request.cluster_id == known_->topology.cluster_id) return;
  const auto record = DecodeChosen(request.record);
  if (!record) return;
  const auto topology = DecodeTopology(record->bytes);
  const bool is_invited = request.boot_nonce == 0;
  if (!topology || (topology->members.size() != 1 && !is_invited)) return;
  if (request.holds_keys) keeps_keys_ = request.cluster_id;
  Meet(address);
}

// Who asks takes itself for a member, as it was in an earlier record.
bool Membership::IsBehind(const JoinRequest& request) const {
  const auto record = DecodeChosen(request.record);
  return record && request.cluster_id == committed_->topology.cluster_id &&
         record->epoch < committed_->record.epoch;
}

const MemberNews* Membership::NewsOf(NodeId node) const {
  if (node == options_.self) return &own_news_;
  const auto peer = peers_.find(node);
  return peer == peers_.end() || !peer->second.news ? nullptr : &*peer->second.news;
}

bool Membership::SomebodyHoldsKeys() const {
  return std::ranges::any_of(known_->topology.members, [this](const TopologyMember& member) {
    const MemberNews* const news = NewsOf(member.node);
    return news != nullptr && news->holds_keys;
  });
}

// All have told that they hold no keys, so that nothing would have to move. What the one who goes
// holds, and those who are gone, is not asked for.
bool Membership::IsKnownEmpty(NodeId without) const {
  return std::ranges::all_of(known_->topology.members, [&](const TopologyMember& member) {
    const MemberNews* const news = NewsOf(member.node);
    return member.gone || member.node == without || (news != nullptr && !news->holds_keys);
  });
}

// Another one, which is not there any more.
const TopologyMember* Membership::WhoseAddressItHas(const TopologyMember& asks) const {
  if (FindMember(known_->topology, asks.node) != nullptr) return nullptr;
  const auto other = std::ranges::find_if(known_->topology.members, [&](const auto& member) {
    return !member.gone && member.node != asks.node && member.address == asks.address;
  });
  return other == known_->topology.members.end() ? nullptr : &*other;
}

std::string Membership::WhyNot(const JoinRequest& request) const {
  if (request.node == options_.self) return "two nodes have its id, its data directory was copied";
  if (request.holds_keys) {
    return "it holds keys itself; a node joins empty: start it on a new data directory";
  }
  const Topology& topology = committed_->topology;
  if (request.ring_hash != topology.ring_hash) {
    return "its ring-hash is " + std::string(NameOf(request.ring_hash)) +
           ", and the cluster was created with " + std::string(NameOf(topology.ring_hash));
  }
  if (topology.members.size() >= Ring::kMaxMembers) return "the cluster is full";
  for (const TopologyMember& member : topology.members) {
    const bool is_there = member.node == options_.self || IsLinked(member.node);
    if (!member.gone && member.address == request.address && is_there) {
      return "it says that it is at " + Text(member.address) + ", where node " + Text(member.node) +
             " is; give it a cluster-announce-bus-ip of its own, or none";
    }
  }
  return {};
}

bool Membership::MayOwnAtOnce(const TopologyMember& asks) const {
  return FindMember(known_->topology, asks.node) == nullptr &&
         (options_.auto_commit != AutoCommit::kNo || MissingOwners(known_->topology) > 0 ||
          WhoseAddressItHas(asks) != nullptr);
}

// As a member, from what it says of itself. `empty`: the cluster is.
TopologyMember Membership::LetIn(const TopologyMember& asks, bool empty) const {
  TopologyMember member = asks;
  // What a member is to hold is not its own to say.
  if (const TopologyMember* const before = FindMember(known_->topology, asks.node)) {
    member = *before;
    member.address = asks.address;
    return member;
  }
  const TopologyMember* const place = WhoseAddressItHas(asks);
  if (place != nullptr && (place->weight > 0 || place->planned_weight)) {
    // The same machine with another disk.
    member.weight = place->weight;
    member.planned_weight = place->planned_weight;
    return member;
  }
  const bool owns = options_.auto_commit == AutoCommit::kYes ||
                    (options_.auto_commit == AutoCommit::kWhenEmpty && empty);
  if (!owns) member.planned_weight = std::exchange(member.weight, 0);
  return member;
}

void Membership::OnPassedOn(const JoinRequest& request, int64_t now_us) {
  if (!committed_ || !formed() || request.cluster_id != committed_->topology.cluster_id) return;
  const bool member = FindMember(committed_->topology, request.node) != nullptr;
  if (request.boot_nonce == 0) {
    // Not its own word: where another member has found it.
    if (member && places_.Note(request.node, request.asked)) found_.push_back(request.node);
    return;
  }
  if (Proposer() == options_.self && (member || WhyNot(request).empty())) Admit(request, now_us);
}

// ---- members and what they say

NodeId Membership::Proposer() const {
  if (topology() == nullptr) return kNoNode;
  NodeId first = kNoNode;
  for (const NodeId voter : committed_->record.voters) {
    if (voter != options_.self && !IsLinked(voter)) continue;
    if (first == kNoNode) first = voter;
    // One whose disk is full could not keep what it proposes.
    const MemberNews* const news = NewsOf(voter);
    if (news == nullptr || news->trouble.empty()) return voter;
  }
  return first;
}

void Membership::PeerUp(NodeId node) {
  peers_[node].linked = true;
  TellNews(node);
  TellPlaces(node);
}

void Membership::PeerDown(NodeId node) {
  Peer& peer = peers_[node];
  peer.linked = false;
  // What it held it still holds, until it says otherwise; what was on its way to it may be lost.
  if (peer.news) peer.news->arrived.clear();
}

void Membership::TellNews(NodeId to) {
  if (topology() != nullptr) outputs_.emplace_back(Tell{.to = to, .news = own_news_});
}

void Membership::TellAll() {
  for (const auto& [node, peer] : peers_) {
    if (peer.linked) TellNews(node);
  }
}

// What the node said of itself before it knew the topology.
void Membership::TakeBackReport(const Topology& adopted, uint64_t known_epoch) {
  const auto is_new = [&](uint64_t epoch) { return epoch > known_epoch; };
  if (std::ranges::none_of(adopted.epochs, is_new)) return;
  std::erase_if(own_news_.arrived,
                [&](Partition partition) { return is_new(adopted.epochs[partition]); });
  own_news_.drained = false;
  own_news_.trouble.clear();
}

void Membership::OnNews(NodeId from, const MemberNews& news) {
  if (!register_) return;
  peers_[from].news = news;
  register_->HeardOf(from, news.epoch);
}

void Membership::KnowsMore(NodeId node) {
  if (register_) register_->HeardOf(node, register_->chosen().epoch + 1);
}

void Membership::OnRegister(NodeId from, const RegisterMessage& message, int64_t now_us) {
  if (!register_) return;
  register_->On(from, message, now_us);
  DrainRegister(now_us);
}

// Of who carries it with a question or an answer, whose secret is ours.
void Membership::LearnRecord(NodeId from, const std::string& bytes, int64_t now_us) {
  if (!register_) return;
  const auto record = DecodeChosen(bytes);
  if (!record || record->epoch <= register_->chosen().epoch) return;
  const auto topology = DecodeTopology(record->bytes);
  if (!topology || topology->cluster_id != known_->topology.cluster_id) return;
  register_->On(from, RegisterMessage(Chosen{*record}), now_us);
  DrainRegister(now_us);
}

// ---- changes

// What is built on is what is stored here and what the register has.
bool Membership::IsReadyToPropose() const {
  return formed() && committed_ && !register_->is_proposing() &&
         committed_->record == register_->chosen();
}

bool Membership::CanPropose() const {
  return IsReadyToPropose() && Proposer() == options_.self;
}

void Membership::Propose(Topology next, int64_t now_us) {
  const Record& before = register_->chosen();
  const uint64_t epoch = before.epoch + 1;
  StampEpochs(known_->topology, next, epoch);
  register_->Propose(
      {.epoch = epoch, .voters = VotersOf(next, before.voters), .bytes = EncodeTopology(next)},
      now_us);
}

void Membership::ForgetPending(int64_t now_us) {
  std::erase_if(pending_, [&](const auto& entry) {
    const TopologyMember* const member = FindMember(known_->topology, entry.first);
    const bool done = member != nullptr && member->address == entry.second.member.address;
    return done || now_us - entry.second.last_us > kStillAsksUs;
  });
}

// Somebody has not told yet whether it holds keys, as it has only just come: if it holds none, who
// asks can be given its share at once.
bool Membership::MayBeFoundEmpty(int64_t now_us) const {
  if (SomebodyHoldsKeys()) return false;
  return std::ranges::any_of(pending_, [&](const auto& entry) {
    const Pending& pending = entry.second;
    return MayOwnAtOnce(pending.member) && now_us - pending.first_us < kTellWithinUs;
  });
}

void Membership::ProposeDue(int64_t now_us) {
  if (!formed()) return;
  const auto own = NewOwnAddress();
  if (own && CanPropose() && !pending_.contains(options_.self)) {
    Admit(RequestTo(*own, 0), now_us);
  }
  ForgetPending(now_us);
  if (now_us < propose_not_before_us_ || !CanPropose()) return;
  const Pending* first = nullptr;
  for (const auto& [node, pending] : pending_) {
    if (!IsThere(pending).value_or(false)) continue;
    if (first == nullptr || pending.first_us < first->first_us) first = &pending;
  }
  if (first == nullptr || now_us - first->first_us < options_.gather_us) return;
  // What somebody at whose address another is now had is gone with it.
  const TopologyMember* const place = WhoseAddressItHas(first->member);
  const bool empty = IsKnownEmpty(place == nullptr ? kNoNode : place->node);
  if (!empty && MayBeFoundEmpty(now_us)) {
    propose_not_before_us_ = now_us + options_.ask_every_us;
    return;
  }
  std::vector<TopologyMember> members;
  members.reserve(pending_.size());
  for (const auto& [node, pending] : pending_) {
    if (IsThere(pending).value_or(false)) members.push_back(LetIn(pending.member, empty));
  }
  const Placing placing =
      empty && known_->topology.moves.empty() ? Placing::kAtOnce : Placing::kByMoves;
  const Topology next = With(known_->topology, members, placing);
  Propose(WithEnoughOwners(next, MembersAway(), placing), now_us);
}

std::set<NodeId> Membership::MembersAway() const {
  std::set<NodeId> away;
  for (const TopologyMember& member : known_->topology.members) {
    if (!IsReached(member.node)) away.insert(member.node);
  }
  return away;
}

// Members that have joined before there were too few owners.
void Membership::ProposeEnoughOwners(int64_t now_us) {
  if (!CanPropose() || MissingOwners(known_->topology) == 0) return;
  const bool at_once = IsKnownEmpty() && known_->topology.moves.empty();
  Topology next = WithEnoughOwners(known_->topology, MembersAway(),
                                   at_once ? Placing::kAtOnce : Placing::kByMoves);
  if (next == known_->topology) return;
  Say("there are fewer than " + std::to_string(next.n) +
      " copies of each key: members that waited for CLUSTER COMMIT get their share now");
  Propose(std::move(next), now_us);
}

void Membership::DrainRegister(int64_t now_us) {
  if (!register_) return;
  for (Register::Output& output : register_->TakeOutputs()) {
    if (auto* const send = std::get_if<Register::Send>(&output)) {
      outputs_.emplace_back(Talk{.to = send->to, .message = std::move(send->message)});
    } else if (std::get<Register::Outcome>(output) == Register::Outcome::kUnknown) {
      propose_not_before_us_ = now_us + options_.look_every_us;
      wanted_change_.reset();  // who wanted it may say so again
      Say("a change of the cluster's members is not agreed on: " + WhyNoMajority(), true);
    }
  }
  Decode();
}

// `next` is going to replace the known topology.
void Membership::FollowRecovery(const Topology& next, uint64_t epoch) {
  const auto stays_in = [this](const Topology& topology) {
    const TopologyMember* const self = FindMember(topology, options_.self);
    return self != nullptr && !self->gone;
  };
  const bool has_recovered = stays_in(known_->topology) && IsRecovery(known_->record.epoch, epoch);
  if (stays_in(next)) {
    if (has_recovered) former_.Note(known_->topology, next);
    former_.DropTaken(next);
    if (std::exchange(joins_again_, false)) met_.clear();
  } else if (has_recovered) {
    former_ = {};
    joins_again_ = options_.is_cache;
    Say("the cluster has recovered without this node", true);
  }
}

// False: the record is one that this version cannot read; the one before it stays in use.
bool Membership::Decode() {
  const Record& record = register_->chosen();
  if (known_ && known_->record == record) return true;
  auto topology = DecodeTopology(record.bytes);
  if (!topology) {
    if (std::exchange(undecodable_epoch_, record.epoch) != record.epoch) {
      Say("the cluster's topology of epoch " + std::to_string(record.epoch) +
              " cannot be read: " + topology.error(),
          true);
    }
    return false;
  }
  if (known_) FollowRecovery(*topology, record.epoch);
  known_ = Known{.record = record, .topology = *std::move(topology)};
  has_moves_to_make_.reset();
  return true;
}

}  // namespace cartwheel::cluster
