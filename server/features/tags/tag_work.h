// The work on tag rules as one part of the server. It hands the inputs of the turn to the objects
// that learn rules, and to those that change them.
#pragma once

#include <cstdint>
#include <utility>

#include "server/features/tags/retagger.h"
#include "server/features/tags/rule_proposals.h"
#include "server/invoke/turn_part.h"

namespace cartwheel::server {

class TagWork final : public TurnPart {
 public:
  struct Parts {
    const Config& config;
    Member& member;  // has a MembershipDriver
    cluster::Replica& replica;
    ClusterCalls& calls;
    StepCalls& steps;
    const BlockSamples& samples;
  };
  // The parts must outlive this object.
  TagWork(const Parts& parts, uint64_t seed)
      : member_(parts.member),
        proposals_(parts.samples, parts.member, parts.replica),
        answers_(parts.config, parts.member, parts.replica, parts.calls),
        retagger_(parts.member, parts.steps, answers_, seed) {}

  RuleProposals& proposals() { return proposals_; }
  void On(cluster::NodeId from, const cluster::AskBatch& ask, Now /*now*/) {
    answers_.On(from, ask);
  }
  void On(cluster::NodeId from, const cluster::TellBatch& answer, Now /*now*/) {
    retagger_.On(from, answer);
  }
  void On(cluster::NodeId from, const cluster::ProposeRules& proposed, Now /*now*/) {
    proposals_.On(from, proposed);
  }
  void PeerUp(cluster::NodeId peer, Now /*now*/) override { proposals_.PeerUp(peer); }
  void Inspect(Now now) override { proposals_.Inspect(now.monotonic_us); }
  void BeforeCommit(Now now) override;

 private:
  Member& member_;
  RuleProposals proposals_;
  BatchAnswers answers_;
  Retagger retagger_;
};

}  // namespace cartwheel::server
