// Takes a change of the tag rules from step to step (docs/internals/retagging.md).
//
// The proposer does that. Any member takes over a pause that lasts too long. Several can be at work
// at once: the members agree on only one next step, and a key moves in one atomic block.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "server/blocks/spanning/step_calls.h"
#include "server/features/tags/batch_answers.h"
#include "server/features/tags/batch_survey.h"
#include "server/peers/member.h"
#include "server/peers/question.h"

namespace cartwheel::server {

class Retagger {
 public:
  // All references must outlive this object. The member has a MembershipDriver.
  Retagger(const Member& member, StepCalls& calls, BatchAnswers& own_answers, uint64_t seed);

  // Call in each turn while the rules change.
  void Work(cluster::Time now);
  void On(cluster::NodeId from, const cluster::TellBatch& answer);

 private:
  bool is_current() const { return member_.tagging().epoch == step_.epoch; }
  int64_t now_us() const { return calls_.now().monotonic_us; }
  const cluster::Topology& topology() const;

  Task<bool> TakeStep();
  // Each of these three returns the next step, or nullopt if there is none yet.
  Task<std::optional<cluster::Tagging>> ChooseBatch();
  Task<std::optional<cluster::Tagging>> AwaitQuiet();
  Task<std::optional<cluster::Tagging>> MoveBatch();
  std::optional<cluster::Tagging> Pinned(const BatchSurvey& survey);
  cluster::Tagging WithTrouble(cluster::Tagging next) const;
  Task<BatchSurvey> Survey(cluster::Term least_term);
  Task<bool> MoveKeys(std::span<const StoredKey> keys, uint8_t regions);

  const Member& member_;
  StepCalls& calls_;
  BatchAnswers& own_answers_;
  uint64_t random_state_;
  // The member's Tagging as it was last seen, and since when.
  uint64_t epoch_ = 0;
  int64_t since_us_ = 0;
  std::optional<int64_t> moved_us_;  // when the last batch moved, or the change began
  uint64_t batches_ = 0;
  int64_t rests_until_us_ = 0;
  std::string trouble_;
  cluster::Tagging step_;  // that the task works on
  uint64_t survey_id_ = 0;
  Question<cluster::TellBatch> survey_;
  std::optional<Task<bool>> task_;
};

}  // namespace cartwheel::server
