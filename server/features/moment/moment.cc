#include "server/features/moment/moment.h"

#include <algorithm>
#include <utility>

#include "cluster/coordinator/node.h"

namespace cartwheel::server {
namespace {

size_t LeastOwners(const Member& member) {
  if (!member.has_peers()) return 1;
  size_t least = member.default_levels().r;
  for (const cluster::Team& team : member.node().ring().teams().all())
    least = std::min(least, team.owners.size());
  return least;
}

}  // namespace

std::string NameOfNode(const Member& member, cluster::NodeId node) {
  return node == member.self() ? "this node" : "the node at " + member.AddressOf(node);
}

// The rests between attempts leave writers most of the time.
std::optional<std::string> Moment::Take(Now now) {
  constexpr int64_t kMostPatienceUs = 400'000;
  constexpr int64_t kGiveUpUs = 10'000'000;
  if (!sources_.empty()) return "";
  if (!mailbox_ && now.monotonic_us < due_us_) return std::nullopt;
  std::string trouble = mailbox_ ? Continue(now) : Begin(now);
  if (trouble.empty()) return sources_.empty() ? std::nullopt : std::optional("");
  Release();
  if (now.monotonic_us - began_us_ > kGiveUpUs) return trouble;
  due_us_ = now.monotonic_us + 3 * patience_us_;
  patience_us_ = std::min(2 * patience_us_, kMostPatienceUs);
  return std::nullopt;
}

// Begin, Continue and End return why the attempt has failed, or "".
std::string Moment::Begin(Now now) {
  const Member& member = post_.member();
  nodes_ = {member.self()};
  if (member.has_peers()) {
    const cluster::Node& node = member.node();
    if (!member.WhyNotServing().empty() || !node.in_cluster()) return "this node is in no cluster";
    for (const cluster::NodeId peer : node.ring().near()) {
      if (peer != node.self() && node.routing().IsHealthy(peer)) nodes_.push_back(peer);
    }
    for (const cluster::Team& team : node.ring().teams().all()) {
      const auto healthy = std::ranges::count_if(
          team.owners, [&](auto owner) { return node.routing().IsHealthy(owner); });
      if (std::cmp_less(healthy, std::min<size_t>(member.default_levels().r, team.owners.size())))
        return "some partitions have too few owners that answer";
    }
  }
  ++terms_.number;
  time_ms_ = member.ClusterTime(now).unix_ms();
  due_us_ = member.has_peers() ? now.monotonic_us + 2 * patience_us_ : INT64_MAX;
  mailbox_.emplace(post_);
  AskAll({.terms = terms_, .patience_us = patience_us_, .nodes = nodes_});
  return "";
}

std::string Moment::Continue(Now now) {
  using enum MomentStep::Kind;
  for (auto& [from, message] : mailbox_->Take()) {
    if (std::ranges::count(nodes_, from.node) == 0) continue;
    auto* const answer = std::get_if<StepAnswer>(&message);
    if (answer == nullptr || !answer->refusal.empty())
      return NameOfNode(post_.member(), from.node) + ' ' +
             (answer == nullptr ? "is lost" : answer->refusal);
    question_.Take(from.node, std::move(answer->partitions));
  }
  if (!question_.IsOver(now.monotonic_us)) return "";
  if (!question_.awaited().empty())
    return NameOfNode(post_.member(), *question_.awaited().begin()) + " does not answer";
  if (step_ == kResume) return End();
  AskAll({.kind = step_ == kHold ? kFreeze : kResume});
  return "";
}

std::string Moment::End() {
  auto sources = FindSources(question_.TakeAnswers(), LeastOwners(post_.member()));
  if (!sources) return sources.error();
  sources_ = *std::move(sources);
  for (const auto& [node, source] : sources_)
    mailbox_->Send(
        {node, kMailboxOfMoments},
        MomentStep{.kind = MomentStep::Kind::kKeep, .sources = BitsOfPartitions(source.whole)});
  return "";
}

void Moment::AskAll(const MomentStep& step) {
  step_ = step.kind;
  question_ = decltype(question_)(due_us_);
  for (const cluster::NodeId node : nodes_) {
    question_.Await(node);
    mailbox_->Send({node, kMailboxOfMoments}, step);
  }
}

void Moment::Release() {
  if (mailbox_) AskAll({.kind = MomentStep::Kind::kRelease});
  mailbox_.reset();
}

}  // namespace cartwheel::server
