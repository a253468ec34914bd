#include "server/features/tags/retagger.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "cluster/base/rendezvous.h"
#include "cluster/record/store_key.h"
#include "cluster/wire/change_codec.h"
#include "server/blocks/spanning/block_attempt.h"
#include "server/peers/membership_driver.h"
#include "server/text/config_text.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

using cluster::Retagging;
using cluster::Tagging;

constexpr int64_t kPollUs = 2'000;

}  // namespace

Retagger::Retagger(const Member& member, StepCalls& calls, BatchAnswers& own_answers, uint64_t seed)
    : member_(member), calls_(calls), own_answers_(own_answers), random_state_(~seed) {
  for (const uint64_t more : {member.options().boot_nonce, std::to_underlying(member.self())})
    random_state_ = cluster::NextRandom(random_state_) ^ more;
}

// There is one while is_current().
const cluster::Topology& Retagger::topology() const {
  return *member_.driver()->membership().topology();
}

void Retagger::Work(cluster::Time now) {
  const Tagging& tagging = member_.tagging();
  if (std::exchange(epoch_, tagging.epoch) != tagging.epoch) since_us_ = now.monotonic_us;
  if (std::exchange(batches_, tagging.batches) != tagging.batches || !moved_us_)
    moved_us_ = now.monotonic_us;
  if ((task_ && !task_->is_done()) || now.monotonic_us < rests_until_us_) return;
  const bool is_overdue =
      tagging.has_pause() &&
      now.monotonic_us >= since_us_ + member_.node_driver().LongestRetaggingStep();
  if (!is_overdue && member_.driver()->membership().roster().Proposer() != member_.self()) return;
  calls_.Resume(now);
  step_ = tagging;
  task_.emplace(TakeStep());
}

void Retagger::On(cluster::NodeId from, const cluster::TellBatch& answer) {
  if (answer.id == survey_id_) survey_.Take(from, answer);
}

// ---- the steps

// Clients get some time between two pauses, and more after a pause that was in vain.
Task<bool> Retagger::TakeStep() {
  constexpr int64_t kRestUs = 50'000;
  const Retagging::Step step = step_.change->step;
  Task<std::optional<Tagging>> work = step == Retagging::Step::kRests    ? ChooseBatch()
                                      : step == Retagging::Step::kPauses ? AwaitQuiet()
                                                                         : MoveBatch();
  const std::optional<Tagging> next = co_await work;
  const int64_t step_us = member_.node_driver().LongestRetaggingStep();
  for (const int64_t until_us = now_us() + step_us; next && is_current() && now_us() < until_us;) {
    member_.driver()->ProposeTagging(step_.epoch, *next, now_us());
    co_await calls_.Sleep(kPollUs);
  }
  if (!is_current() && member_.tagging().has_pause()) co_return true;
  const bool is_in_vain = step != Retagging::Step::kMoves && !member_.tagging().has_pause();
  rests_until_us_ = now_us() + (is_in_vain ? step_us : kRestUs);
  if (next && !member_.tagging().change) {
    LogNotice(step_.change->turned_at ? "all keys have their former tags again"
                                      : "all keys have the tags of the new rules");
    moved_us_.reset();
  }
  co_return true;
}

// A pause begins only if it can be expected to succeed.
Task<std::optional<Tagging>> Retagger::ChooseBatch() {
  const BatchSurvey survey = co_await Survey(cluster::kNoTerm);
  if (!is_current()) co_return std::nullopt;
  trouble_ = survey.WhyNotAll(topology());
  if (trouble_.empty() && Pinned(survey))
    co_return step_.WithPause(std::max(survey.EarliestEnd(), step_.change->from + 1));
  Tagging next = WithTrouble(step_);
  if (next == step_) co_return std::nullopt;
  co_return next;
}

// After the first survey no call writes a paused key any more. A later one has to find the owners
// equal. One more must find the same, in case a hint has slipped between two answers. It also
// raises all terms, so that the fencing tokens of a key go on growing in its new partition.
Task<std::optional<Tagging>> Retagger::AwaitQuiet() {
  const int64_t until_us = since_us_ + member_.node_driver().LongestRetaggingStep();
  bool has_drained = false;
  std::optional<BatchSurvey> equal;
  while (now_us() < until_us) {
    const cluster::Term least_term =
        equal ? std::min(equal->LargestTerm() + 1, cluster::kMaxTerm) : cluster::kNoTerm;
    BatchSurvey survey = co_await Survey(least_term);
    if (!is_current()) co_return std::nullopt;
    trouble_ = survey.WhyNotAll(topology());
    if (survey.answers.size() < topology().members.size()) break;
    if (trouble_.empty() && !survey.AreOwnersEqual(topology()))
      trouble_ = "the owners of a key differ; see CLUSTER VERIFY KEYS";
    if (trouble_.empty() && equal && survey.HasSameKeys(*equal)) {
      if (std::optional<Tagging> next = Pinned(survey)) co_return next;
      break;
    }
    equal.reset();
    if (std::exchange(has_drained, true) && trouble_.empty()) equal = std::move(survey);
  }
  if (trouble_.empty()) trouble_ = "the members answer too slowly";
  co_return WithTrouble(step_.AfterPause());
}

// Returns the step kMoves, in which the keys that cannot move are pinned.
std::optional<Tagging> Retagger::Pinned(const BatchSurvey& survey) {
  constexpr size_t kShownBytes = 60;
  Tagging next = step_;
  next.change->step = Retagging::Step::kMoves;
  for (const auto& [key, may_move] : survey.Keys()) {
    if (may_move || next.change->next.Pin(RefOf(key))) continue;
    trouble_ = "too many keys are too large, such as " +
               QuoteWord(cluster::ClientNameOf(key.second).substr(0, kShownBytes));
    return std::nullopt;
  }
  return next;
}

Tagging Retagger::WithTrouble(Tagging next) const {
  constexpr int64_t kPatienceUs = 10'000'000;
  if (now_us() < moved_us_.value_or(now_us()) + kPatienceUs) return next;
  std::string& trouble = next.change->trouble = trouble_.substr(0, cluster::kMaxHaltBytes);
  std::ranges::replace_if(trouble, [](char c) { return c < ' ' || c > '~'; }, '?');
  if (trouble != step_.change->trouble) LogWarning("keys get no other tags for now: " + trouble);
  return next;
}

// All owners were equal, so a key that a majority of them lacks has moved.
Task<std::optional<Tagging>> Retagger::MoveBatch() {
  constexpr size_t kKeysInBlock = 128;
  const BatchSurvey survey = co_await Survey(cluster::kNoTerm);
  if (!is_current() || !survey.HasMajorities(member_.node().ring())) co_return std::nullopt;
  // All regions should have the new names before their clients look there. A cut must not keep the
  // keys paused, though, and a link that is too slow for the step counts as one.
  const bool is_in_time = now_us() < since_us_ + member_.node_driver().LongestRetaggingStep();
  const uint8_t regions = is_in_time ? survey.RegionsHeard(topology()) : 1;
  std::vector<StoredKey> keys;
  for (const auto& [key, may_move] : survey.Keys()) keys.push_back(key);
  std::ranges::sort(keys, {}, [](const StoredKey& key) { return cluster::SlotOf(key.second); });
  std::deque<Task<bool>> blocks;
  for (size_t first = 0; first < keys.size(); first += kKeysInBlock) {
    blocks.push_back(MoveKeys(
        std::span(keys).subspan(first, std::min(kKeysInBlock, keys.size() - first)), regions));
  }
  bool has_moved_all = true;
  for (Task<bool>& block : blocks) {
    const bool has_moved = co_await block;
    has_moved_all &= has_moved;
  }
  if (!has_moved_all) co_return std::nullopt;
  co_return step_.AfterMove();
}

// ---- work with the other members

// Waits for the members that are healthy, but not for long.
Task<BatchSurvey> Retagger::Survey(cluster::Term least_term) {
  const cluster::AskBatch ask{survey_id_ = cluster::NextRandom(random_state_), step_.epoch,
                              least_term};
  survey_ =
      Question<cluster::TellBatch>(now_us() + member_.node_driver().LongestRetaggingStep() * 2 / 5);
  for (const cluster::NodeId node : calls_.routing().Healthy()) {
    survey_.Await(node);
    node == member_.self() ? own_answers_.On(node, ask)
                           : void(member_.node().peers().SendAnyway(node, ask));
  }
  while (is_current() && !survey_.IsOver(now_us())) {
    co_await calls_.Sleep(kPollUs);
    survey_.GiveUp([this](cluster::NodeId node) { return !calls_.routing().IsHealthy(node); });
  }
  co_return BatchSurvey{survey_.TakeAnswers()};
}

// Gives the keys their new names in one block. A key that is gone stays gone.
Task<bool> Retagger::MoveKeys(std::span<const StoredKey> keys, uint8_t regions) {
  CallOptions options{.levels = member_.default_levels()};
  options.levels.decides_locally = options.levels.writes_in_home = false;
  options.levels.regions = std::max<uint8_t>(regions, 1);
  StepHead head;
  head.branch.block = cluster::NextRandom(random_state_);
  head.age = {calls_.now().unix_ms * 1000, head.branch.block};
  BlockAttempt attempt(calls_, head, options);
  std::vector<Action> actions;
  // A batch that a member of release 0.4 has begun has no key with siblings.
  const Action::Kind kind = member_.node().peers().version().AllSpeak(cluster::kExactProtocol)
                                ? Action::Kind::kExportSiblings
                                : Action::Kind::kExport;
  actions.reserve(keys.size());
  for (const StoredKey& key : keys) actions.push_back(Action::On(RefOf(key), kind));
  const std::vector<Reply> values = co_await attempt.RunOnAnyKeys(actions);
  if (!HaveAllSucceeded(values) || !is_current()) attempt.Fail(ErrorReply(kKeysPaused));

  const cluster::Change deletion = cluster::Change::Delete();
  const std::string deleted = cluster::EncodeChanges({&deletion, 1});
  std::deque<std::string> new_names;
  actions.clear();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (values[i].bytes.empty()) continue;
    new_names.push_back(step_.change->next.StoredNameOf(RefOf(keys[i])));
    actions.emplace_back(Action::On({keys[i].first, new_names.back()}, Action::Kind::kImport))
        .words.emplace_back(values[i].bytes);
    actions.emplace_back(Action::On(RefOf(keys[i]), Action::Kind::kImport))
        .words.emplace_back(deleted);
  }
  co_await attempt.RunOnAnyKeys(actions);
  const std::optional<Reply> failure = co_await attempt.End();
  co_return !failure;
}

}  // namespace cartwheel::server
