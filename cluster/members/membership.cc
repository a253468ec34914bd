#include "cluster/members/membership.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {

Membership::Membership(const Options& options, const std::optional<PaxosRegister::State>& stored,
                       uint64_t seed, FormerMembers former)
    : context_(options, seed), agreed_(context_, stored, std::move(former)) {}

// Takes in what the register (paxos_register.h) has done, and reacts to it, for example to a failed
// proposal. It runs after each input that may have reached the register.
void Membership::Settle(int64_t now_us) {
  const AgreedTopology::Events events = agreed_.Settle();
  if (events.has_joined_again) addresses_.SetMet({});
  if (events.has_lost_proposal || !agreed_.has_record()) changes_.Drop();
  if (!events.has_lost_proposal) return;
  admission_.ProposeNotBefore(now_us + context_.options.look_every_us);
  context_.Say("a change of the cluster's members is not agreed on: " + roster_.WhyNoMajority(),
               true);
}

// ---- from an operator

std::string Membership::Request(const MemberChange& change, int64_t now_us) {
  if (std::holds_alternative<CommitPlan>(change) && joiner_.BeginAlone()) return {};
  std::string reason = changes_.Begin(change, now_us);
  Settle(now_us);
  return reason;
}

std::string Membership::Recover(int64_t now_us) {
  std::string reason = recovery_.Recover(std::nullopt, now_us);
  if (reason.empty()) changes_.Drop();
  Settle(now_us);
  return reason;
}

void Membership::ProposeTagging(uint64_t epoch, const Tagging& next, int64_t now_us) {
  if (!agreed_.IsReadyToPropose() || agreed_.known().topology.tagging.epoch != epoch) return;
  Topology topology = agreed_.known().topology;
  topology.tagging = next;
  agreed_.Propose(std::move(topology), roster_.Answering(), now_us);
  Settle(now_us);
}

// ---- from other nodes

JoinReply Membership::OnRequest(const JoinRequest& request, const std::string& from_host,
                                int64_t now_us) {
  JoinReply reply = service_.OnRequest(request, from_host, now_us);
  Settle(now_us);
  return reply;
}

void Membership::Replied(const NodeAddress& to, const JoinReply& reply, int64_t now_us) {
  discovery_.Replied(to, reply, now_us);
  Settle(now_us);
}

void Membership::PeerUp(NodeId peer) {
  roster_.PeerUp(peer);
  places_.TellPlaces(peer);
}

void Membership::OnNews(NodeId from, const MemberNews& news, int64_t now_us) {
  if (!agreed_.has_record()) return;
  roster_.SetNews(from, news);
  if (news.of.value_or(from) == from) agreed_.HeardOf(from, news.epoch);
  Settle(now_us);
}

void Membership::KnowsMore(NodeId node, int64_t now_us) {
  agreed_.HeardOfLater(node);
  Settle(now_us);
}

void Membership::OnRegister(NodeId from, const RegisterMessage& message, int64_t now_us) {
  agreed_.On(from, message, now_us);
  Settle(now_us);
}

// ---- time, and the end of a turn

void Membership::OnTime(int64_t now_us) {
  joiner_.OnTime(now_us);
  if (recovery_.OnTime(now_us)) changes_.Drop();
  discovery_.OnTime(now_us);
  agreed_.OnTime(now_us);
  changes_.OnTime(now_us);
  admission_.OnTime(now_us);
  moves_.OnTime(now_us);
  // A member may have been away at the last change, or release 0.4 may have chosen the voters.
  if (now_us >= next_news_us_ && roster_.CanPropose() && !roster_.MissesMajority() &&
      agreed_.HasBetterVoters(roster_.Answering()))
    agreed_.Propose(agreed_.known().topology, roster_.Answering(), now_us);
  Settle(now_us);
  if (now_us < next_news_us_) return;
  next_news_us_ = now_us + context_.options.news_every_us;
  own_address_.TellProposer(now_us);
  roster_.TellAll();
}

int64_t Membership::NextDeadline() const {
  return std::min({next_news_us_, recovery_.NextDeadline(), discovery_.NextDeadline(),
                   agreed_.NextDeadline(), changes_.NextDeadline(), admission_.NextDeadline(),
                   moves_.NextDeadline()});
}

void Membership::Committed(bool committed) {
  if (!committed) return context_.TakeBackOutputs();
  const bool was_in = topology() != nullptr;
  if (!agreed_.Committed()) return;
  const bool is_ended = was_in && agreed_.is_taken_out();
  roster_.FollowStored();
  joiner_.FollowStored(is_ended);
  if (is_ended) {
    roster_.ForgetPeers();
    changes_.Drop();
    moves_.Stop();
  }
  places_.ForgetFormerMembers();
  discovery_.ChooseTargets();
  context_.Add(Adopt{.topology = topology() == nullptr ? std::optional<Topology>() : *topology(),
                     .drops_keys = joiner_.TakeDropsKeys()});
  roster_.TellAll();
}

}  // namespace cartwheel::cluster
