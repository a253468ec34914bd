#include "cluster/members/member_state_table.h"

#include <algorithm>

namespace cartwheel::cluster {

namespace {

// Joins the words as in a sentence: "A", "A and B", "A, B and C".
std::string AsList(const std::vector<std::string>& words) {
  std::string text;
  for (size_t i = 0; i < words.size(); ++i) {
    if (i > 0) text += i + 1 < words.size() ? ", " : " and ";
    text += words[i];
  }
  return text;
}

}  // namespace

// ---- this node's news

void MemberStateTable::SetHoldsKeys(bool holds_keys) {
  if (std::exchange(own_news_.holds_keys, holds_keys) != holds_keys) TellAll();
}

void MemberStateTable::SetReport(const Report& report) {
  const bool is_urgent = own_news_.drained != report.drained ||
                         own_news_.arrived != report.arrived || own_news_.trouble != report.trouble;
  own_news_.drained = report.drained;
  own_news_.keys = report.keys;
  own_news_.bytes = report.bytes;
  own_news_.arrived = report.arrived;
  own_news_.trouble = report.trouble;
  if (!is_urgent) return;
  const NodeId proposer = Proposer();
  if (proposer == kNoNode) return;
  // Any voter may have to end a hand-over.
  const bool is_for_all_voters = IsHandingOver(agreed_.known().topology);
  for (const NodeId voter : agreed_.stored().record.voters) {
    if (voter != context_.options.self && (voter == proposer || is_for_all_voters)) TellNews(voter);
  }
  TellThroughThird();
}

void MemberStateTable::FollowStored() {
  const uint64_t epoch_before = std::exchange(own_news_.epoch, agreed_.epoch());
  if (!agreed_.has_stored()) return;
  const std::vector<uint64_t>& epochs = agreed_.stored().topology.epochs;
  const auto is_new = [&](uint64_t epoch) { return epoch > epoch_before; };
  if (std::ranges::none_of(epochs, is_new)) return;
  std::erase_if(own_news_.arrived, [&](Partition partition) { return is_new(epochs[partition]); });
  own_news_.drained = false;
  own_news_.trouble.clear();
}

void MemberStateTable::TellNews(NodeId to) {
  if (agreed_.topology() != nullptr)
    context_.Add(MembershipContext::Tell{.to = to, .news = own_news_});
}

void MemberStateTable::TellAll() {
  for (const auto& [node, peer] : peers_) {
    if (peer.linked) TellNews(node);
  }
  TellThroughThird();
}

// Writes wait for the end of a hand-over, so one broken link must not keep its news from the
// proposer.
void MemberStateTable::TellThroughThird() {
  if (agreed_.topology() == nullptr || !IsHandingOver(*agreed_.topology())) return;
  const NodeId proposer = Proposer();
  for (const NodeId third : Answering()) {
    if (third == proposer || third == context_.options.self) continue;
    MemberNews news = own_news_;
    news.of = context_.options.self;
    return context_.Add(MembershipContext::Tell{.to = third, .news = std::move(news)});
  }
}

// ---- the other members

void MemberStateTable::SetNews(NodeId from, const MemberNews& news) {
  if (news.of.value_or(from) != from) return MergePassedNews(news);
  peers_[from].news = news;
  const NodeId proposer = news.of ? Proposer() : kNoNode;
  if (proposer != kNoNode && proposer != from && proposer != context_.options.self)
    context_.Add(MembershipContext::Tell{.to = proposer, .news = news});
}

// Such news may be older than what the member has said itself.
void MemberStateTable::MergePassedNews(const MemberNews& news) {
  const auto peer = news.of ? peers_.find(*news.of) : peers_.end();
  if (peer == peers_.end()) return;
  std::optional<MemberNews>& known = peer->second.news;
  if (!known || known->epoch < news.epoch ||
      (known->epoch == news.epoch && std::ranges::includes(news.arrived, known->arrived)))
    known = news;
}

void MemberStateTable::PeerUp(NodeId node) {
  peers_[node].linked = true;
  TellNews(node);
}

void MemberStateTable::PeerDown(NodeId node) {
  Peer& peer = peers_[node];
  peer.linked = false;
  // The rest of the member's news stays valid. But the member may have lost the partitions that
  // were moving to it, so these no longer count as arrived.
  if (peer.news) peer.news->arrived.clear();
}

const MemberNews* MemberStateTable::NewsOf(NodeId node) const {
  if (node == context_.options.self) return &own_news_;
  const auto peer = peers_.find(node);
  return peer == peers_.end() || !peer->second.news ? nullptr : &*peer->second.news;
}

bool MemberStateTable::IsLinked(NodeId node) const {
  const auto peer = peers_.find(node);
  return peer != peers_.end() && peer->second.linked;
}

// Every turn asks for this. Members and peers are both in the order of their ids.
bool MemberStateTable::AreAllLinked() const {
  auto peer = peers_.begin();
  for (const TopologyMember& member : agreed_.known().topology.members) {
    if (member.node == context_.options.self || member.gone) continue;
    while (peer != peers_.end() && peer->first < member.node) ++peer;
    if (peer == peers_.end() || peer->first != member.node || !peer->second.linked) return false;
  }
  return true;
}

std::vector<NodeId> MemberStateTable::Linked() const {
  std::vector<NodeId> linked;
  for (const auto& [node, peer] : peers_) {
    if (peer.linked) linked.push_back(node);
  }
  return linked;
}

bool MemberStateTable::IsReached(NodeId node) const {
  return node == context_.options.self || (IsLinked(node) && NewsOf(node) != nullptr);
}

std::set<NodeId> MemberStateTable::MembersAway() const {
  std::set<NodeId> away;
  for (const TopologyMember& member : agreed_.known().topology.members) {
    if (!IsReached(member.node)) away.insert(member.node);
  }
  return away;
}

std::set<NodeId> MemberStateTable::Answering() const {
  std::set<NodeId> answering;
  for (const TopologyMember& member : agreed_.stored().topology.members) {
    const bool answers = !member.gone && IsLinked(member.node) && !silent_.contains(member.node);
    if (answers || member.node == context_.options.self) answering.insert(member.node);
  }
  return answering;
}

MemberStates MemberStateTable::StatesOfMembers() const {
  MemberStates states;
  for (const TopologyMember& member : agreed_.known().topology.members) {
    const MemberNews* const news = NewsOf(member.node);
    if (news == nullptr) continue;
    states[member.node] = {.linked = IsReached(member.node),
                           .epoch = news->epoch,
                           .drained = news->drained,
                           .arrived = news->arrived,
                           .trouble = news->trouble};
  }
  return states;
}

bool MemberStateTable::SomebodyHoldsKeys() const {
  return std::ranges::any_of(agreed_.known().topology.members,
                             [this](const TopologyMember& member) {
                               const MemberNews* const news = NewsOf(member.node);
                               return news != nullptr && news->holds_keys;
                             });
}

bool MemberStateTable::IsKnownEmpty(NodeId without) const {
  return std::ranges::all_of(agreed_.known().topology.members, [&](const TopologyMember& member) {
    const MemberNews* const news = NewsOf(member.node);
    return member.gone || member.node == without || (news != nullptr && !news->holds_keys);
  });
}

// ---- the voters

NodeId MemberStateTable::Proposer() const {
  if (agreed_.topology() == nullptr) return kNoNode;
  NodeId first = kNoNode;
  for (const NodeId voter : agreed_.stored().record.voters) {
    if (voter != context_.options.self && (!IsLinked(voter) || silent_.contains(voter))) continue;
    if (first == kNoNode) first = voter;
    // Prefer a voter that reports no trouble: with a full disk it could not store its own proposal.
    const MemberNews* const news = NewsOf(voter);
    if (news == nullptr || news->trouble.empty()) return voter;
  }
  return first;
}

bool MemberStateTable::ReachesMajority() const {
  const std::vector<NodeId>& voters = agreed_.stored().record.voters;
  const auto reached = std::ranges::count_if(
      voters, [this](NodeId voter) { return voter == context_.options.self || IsLinked(voter); });
  return static_cast<size_t>(reached) > voters.size() / 2;
}

// Returns false if this node itself is marked as `gone`: the cluster goes on without this node, so
// the node has no majority to miss.
bool MemberStateTable::MissesMajority() const {
  if (!agreed_.is_formed() || FindMember(agreed_.known().topology, context_.options.self)->gone)
    return false;
  const std::set<NodeId> answering = Answering();
  const std::vector<NodeId>& voters = agreed_.stored().record.voters;
  const auto answer =
      std::ranges::count_if(voters, [&](NodeId it) { return answering.contains(it); });
  return static_cast<size_t>(answer) < MajorityOf(voters.size());
}

std::string MemberStateTable::WhyNoMajority() const {
  const std::set<NodeId> answering = Answering();
  std::vector<std::string> away;
  for (const NodeId voter : agreed_.stored().record.voters) {
    const TopologyMember* const member = FindMember(agreed_.stored().topology, voter);
    if (answering.contains(voter) || member == nullptr) continue;
    away.push_back(Text(member->address));
  }
  if (away.size() == 1) {
    return "it needs the member at " + away.front() +
           ", which does not answer; start it, or see CLUSTER RECOVER if its data are lost";
  }
  return std::to_string(away.size()) + " of the " +
         std::to_string(agreed_.stored().record.voters.size()) +
         " members that decide do not answer: " + AsList(away) +
         "; start them, or see CLUSTER RECOVER if their data are lost";
}

}  // namespace cartwheel::cluster
