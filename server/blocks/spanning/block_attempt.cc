#include "server/blocks/spanning/block_attempt.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kStepAgainAfterUs = 10'000;
constexpr Failure kNotApplied = {
    "UNCERTAIN acked=1 need=2 the owners of some keys cannot be reached; they make the changes "
    "when they are back",
    Status::kUncertain};
constexpr std::string_view kTooManyKeysInBranch =
    "ERR a block on keys of several nodes can use 16384 keys with the same owners; nothing was "
    "done";

}  // namespace

// ---- running

// The rules may have changed since the command got its stored names.
Task<std::vector<Reply>> BlockAttempt::Run(std::span<const Action> actions) {
  for (const Action& action : actions) {
    for (const cluster::KeyRef& ref : action.keys) {
      if (!calls_.tagging().Serves(ref)) Fail(ErrorReply(kKeysPaused));
    }
  }
  return RunOnAnyKeys(actions);
}

Task<std::vector<Reply>> BlockAttempt::RunOnAnyKeys(std::span<const Action> actions) {
  std::map<size_t, std::vector<size_t>> by_part;
  for (size_t i = 0; i < actions.size() && !failure_; ++i)
    by_part[PartOf(cluster::PartitionOfKey(actions[i].keys[0].key))].push_back(i);
  std::vector<BlockStep> steps;
  for (const auto& [part, indexes] : by_part) {
    std::set<StoredKey>& held = parts_[part].keys;
    BlockStep& step =
        steps.emplace_back(HeadOf(held.empty() ? StepKind::kBegin : StepKind::kRun, part));
    std::set<StoredKey> keys;
    for (const size_t i : indexes) {
      AppendAction(actions[i], step.body);
      for (const cluster::KeyRef& ref : actions[i].keys) keys.emplace(ref.database, ref.key);
    }
    step.keys.assign(keys.begin(), keys.end());
    held.merge(keys);
    if (held.size() > kMostKeysOfBlock) Fail(ErrorReply(kTooManyKeysInBranch));
  }
  if (failure_) steps.clear();
  const std::vector<Reply> answers = co_await calls_.Call(steps, options_);
  NoteRefusals(answers);

  std::vector<Reply> replies(actions.size());
  auto sent = by_part.begin();
  for (size_t i = 0; i < answers.size() && !failure_; ++i, ++sent) {
    parts_[sent->first].has_changes = answers[i].summary.integer != 0;
    std::optional<std::vector<Reply>> decoded = DecodeActionReplies(answers[i].bytes);
    if (!decoded || decoded->size() != sent->second.size()) Fail(ErrorReply(kNotForwardable));
    for (size_t k = 0; !failure_ && k < decoded->size(); ++k)
      replies[sent->second[k]] = std::move((*decoded)[k]);
  }
  if (failure_) std::ranges::fill(replies, *failure_);
  co_return replies;
}

Task<Reply> BlockAttempt::Run(const Action& action) {
  std::vector<Reply> replies = co_await Run(std::span(&action, 1));
  co_return std::move(replies[0]);
}

Task<Reply> BlockAttempt::Walk(KeyspaceRequest request, cluster::Database database,
                               resp::Protocol protocol) {
  if (!failure_ && !IsPlanted(Mutation::kListsWithoutPattern))
    co_await HoldPattern(cluster::DatabaseSet().set(database), request.pattern);
  std::vector<Action> actions;
  for (const Part& part : parts_) {
    for (const StoredKey& key : part.keys) {
      if (part.has_changes && key.first == database && !cluster::IsBlockRecord(key.second))
        actions.push_back(Action::On(RefOf(key), Action::Kind::kPresence));
    }
  }
  const std::vector<Reply> replies = co_await Run(actions);
  if (calls_.tagging().has_pause()) Fail(ErrorReply(kKeysPaused));
  if (failure_) co_return *failure_;
  request.SetBatches(calls_.tagging().batches);
  request.follows_flush = flushed_[database];
  std::vector<UnwrittenKey> unwritten;
  for (size_t i = 0; i < actions.size(); ++i) {
    if (const int64_t change = replies[i].summary.integer; change != 0)
      unwritten.push_back({std::string(actions[i].keys[0].key), change > 0});
  }
  const CallOptions options{.database = database, .protocol = protocol, .levels = options_.levels};
  Task<Reply> walk = calls_.Walk(std::move(request), options, std::move(unwritten),
                                 cluster::NextRandom(random_state_));
  Reply reply = co_await walk;
  if (reply.summary.is_error()) Fail(reply);
  co_return reply;
}

// The patterns stop other writes until the commit. From then on the intents on the flush keys do,
// which move with their partitions.
Task<bool> BlockAttempt::Flush(cluster::DatabaseSet databases, Refill refill) {
  storage::Check(databases.any(), "a flush names its databases");
  co_await HoldPattern(databases, "*");
  if (failure_) co_return false;
  std::deque<std::string> keys;
  std::map<size_t, Action> by_part;
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    const cluster::KeyRef ref{0, keys.emplace_back(cluster::FlushKey(partition, databases))};
    const auto [at, is_new] = by_part.try_emplace(PartOf(partition));
    is_new ? void(at->second = Action::On(ref, Action::Kind::kFlush))
           : at->second.keys.push_back(ref);
  }
  const std::string sweep = EncodeSweep({.refill = refill});
  std::vector<Action> actions;
  for (auto& [part, action] : by_part) {
    if (!refill.is_of_flush()) action.words.emplace_back(sweep);
    // A team that has formed meanwhile has no pattern.
    if (parts_[part].keys.empty()) Fail(ErrorReply(kHoldsLost));
    actions.push_back(std::move(action));
  }
  co_await RunOnAnyKeys(actions);
  flushed_ |= databases;
  co_return !failure_;
}

// Holds a pattern key at each team, in the two steps that holds.h explains.
Task<bool> BlockAttempt::HoldPattern(cluster::DatabaseSet databases, std::string_view pattern) {
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    // The block would stop the writes of all teams while it waits for one.
    if (!calls_.HasWayTo(partition)) {
      Fail(ErrorReply(kNoDecider));
      co_return false;
    }
  }
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition)
    PartOf(partition);
  std::vector<StoredKey> keys;
  for (const Part& part : parts_) {
    for (cluster::Database database = 0; database < cluster::kMaxDatabases; ++database) {
      if (!databases[database]) continue;
      StoredKey key(database, cluster::PatternKey(part.partition, pattern));
      if (!part.keys.contains(key)) keys.push_back(std::move(key));
    }
  }
  std::vector<Action> actions(keys.size());
  for (size_t i = 0; i < keys.size(); ++i)
    actions[i] = Action::On(RefOf(keys[i]), Action::Kind::kPresence);
  for (int step = 0; step < 2; ++step) co_await RunOnAnyKeys(actions);
  co_return !failure_;
}

size_t BlockAttempt::PartOf(cluster::Partition partition) {
  for (size_t i = 0; i < parts_.size(); ++i) {
    if (routing().HaveOneTeam(parts_[i].partition, partition)) return i;
  }
  parts_.push_back({.partition = partition});
  return parts_.size() - 1;
}

StepHead BlockAttempt::HeadOf(StepKind kind, size_t part) const {
  StepHead head = head_;
  head.kind = kind;
  head.branch.number = static_cast<uint32_t>(part + 1);
  return head;
}

// The step's key leads to the branch's team. It is the name of the outcome if that team keeps it.
BlockStep BlockAttempt::StepOf(StepKind kind, size_t part) const {
  storage::Check(!parts_.at(part).keys.empty(), "a branch has a key");
  BlockStep step{HeadOf(kind, part)};
  step.AddRecord(cluster::BlockRecordName::Kind::kOutcome, RefOf(*parts_[part].keys.begin()));
  return step;
}

std::vector<BlockStep> BlockAttempt::ForIntents(StepKind kind, size_t part) const {
  const std::vector<StoredKey> keys(parts_[part].keys.begin(), parts_[part].keys.end());
  return calls_.ForIntents(HeadOf(kind, part), keys);
}

void BlockAttempt::Fail(Reply error) {
  storage::Check(error.summary.is_error(), "a block fails with an error");
  if (!failure_) failure_ = std::move(error);
}

// Before the commit, even a step with an uncertain result has changed no key.
void BlockAttempt::NoteRefusals(std::span<const Reply> replies) {
  for (const Reply& reply : replies) {
    if (!reply.summary.is_error()) continue;
    const bool is_passing =
        reply.summary.status == Status::kUncertain || ErrorTextOf(reply.bytes) == kDeposed;
    Fail(is_passing ? ErrorReply(kNoDecider) : reply);
  }
}

bool BlockAttempt::has_changes() const {
  return std::ranges::any_of(parts_, &Part::has_changes);
}

std::vector<StoredKey> BlockAttempt::keys() const {
  std::vector<StoredKey> keys;
  for (const Part& part : parts_) keys.insert(keys.end(), part.keys.begin(), part.keys.end());
  std::erase_if(keys, [](const StoredKey& key) { return cluster::IsBlockRecord(key.second); });
  return keys;
}

void BlockAttempt::Beat() {
  if (++beats_ % 2 != 0) return;
  for (size_t part = 0; part < parts_.size(); ++part) {
    if (!parts_[part].may_have_intents && !parts_[part].keys.empty())
      calls_.Tell(StepOf(StepKind::kRenew, part), options_.levels);
  }
}

// ---- ending

Task<std::optional<Reply>> BlockAttempt::End() {
  if (!failure_) {
    Task<bool> ending = has_changes() ? CommitChanges() : ConfirmReads();
    const bool is_done = co_await ending;
    if (is_done) co_return std::nullopt;
  }
  if (failure_->summary.status != Status::kUncertain) Abort();
  co_return failure_;
}

// If all branches are still valid, the block has had all its keys at one moment.
Task<bool> BlockAttempt::ConfirmReads() {
  storage::Check(!failure_ && !has_changes(), "the block has only read");
  std::vector<BlockStep> steps;
  steps.reserve(parts_.size());
  for (size_t part = 0; part < parts_.size(); ++part)
    steps.push_back(StepOf(StepKind::kCommit, part));
  const std::vector<Reply> replies = co_await calls_.Call(steps, options_);
  NoteRefusals(replies);
  co_return !failure_;
}

// The anchor branch needs no intents, so it is the one with the most keys among those with
// changes.
Task<bool> BlockAttempt::CommitChanges() {
  storage::Check(!failure_ && has_changes(), "the block has run whole");
  const auto weight = [](const Part& part) { return part.has_changes ? part.keys.size() : 0; };
  const auto anchor =
      static_cast<size_t>(std::ranges::max_element(parts_, {}, weight) - parts_.begin());
  BlockStep commit = StepOf(StepKind::kCommit, anchor);
  std::vector<BlockStep> prepares;
  std::vector<StoredKey> with_intents;
  for (size_t part = 0; part < parts_.size(); ++part) {
    if (part == anchor) continue;
    parts_[part].may_have_intents = true;
    prepares.emplace_back(StepOf(StepKind::kPrepare, part)).body = commit.keys[0].second;
    with_intents.insert(with_intents.end(), parts_[part].keys.begin(), parts_[part].keys.end());
  }
  const std::vector<Reply> prepared = co_await calls_.Call(prepares, options_);
  NoteRefusals(prepared);
  if (failure_) co_return false;

  std::ranges::move(FlushKeysOf(anchor), std::back_inserter(with_intents));
  if (!with_intents.empty()) commit.body = EncodeOutcome(with_intents);
  Reply committed = co_await calls_.Call(commit, options_);
  if (committed.summary.status == Status::kUncertain && !prepares.empty()) {
    const Verdict verdict = co_await FindVerdict(commit.keys[0], with_intents[0]);
    if (verdict != Verdict::kRuns)
      committed = verdict == Verdict::kCommitted ? OkReply() : ErrorReply(kNoDecider);
  }
  committed.summary.status == Status::kUncertain ? Fail(committed) : NoteRefusals({&committed, 1});
  if (failure_ || with_intents.empty()) co_return !failure_;

  const bool are_applied = co_await ApplyIntents();
  if (are_applied || IsPlanted(Mutation::kForgetsBeforeApplied))
    calls_.Tell(StepOf(StepKind::kErase, anchor), options_.levels);
  if (!are_applied) Fail(ErrorReply(kNotApplied));
  co_return are_applied;
}

// Finds out what has become of an uncertain commit, or returns kRuns. An outcome is also missing if
// the Recovery has finished a committed block. That is ruled out if an intent is still there
// afterwards.
Task<Verdict> BlockAttempt::FindVerdict(const StoredKey& outcome, const StoredKey& with_intent) {
  const int64_t until_us = calls_.now().monotonic_us + calls_.deadline_us();
  BlockStep ask{head_};
  ask.head.kind = StepKind::kAsk;
  ask.keys.push_back(outcome);
  bool is_on_intent = false;
  while (calls_.now().monotonic_us < until_us) {
    const Reply reply = co_await calls_.Call(ask, options_);
    const Verdict verdict = VerdictIn(reply);
    const bool has_record = verdict == Verdict::kCommitted;
    if (verdict == Verdict::kRuns) {
      co_await calls_.Sleep(kStepAgainAfterUs);
    } else if (is_on_intent) {
      co_return has_record ? Verdict::kAborted : Verdict::kRuns;
    } else if (has_record) {
      co_return Verdict::kCommitted;
    } else {
      is_on_intent = true;
      ask.keys.clear();
      ask.AddRecord(cluster::BlockRecordName::Kind::kIntent, RefOf(with_intent));
    }
  }
  co_return Verdict::kRuns;
}

std::vector<StoredKey> BlockAttempt::FlushKeysOf(size_t part) const {
  std::vector<StoredKey> keys;
  if (flushed_.none()) return keys;
  std::ranges::copy_if(parts_[part].keys, std::back_inserter(keys),
                       [](const StoredKey& key) { return cluster::FlushedBy(key.second).any(); });
  return keys;
}

// A sweep takes as long as it has keys, so the deadline begins with the first failure.
Task<bool> BlockAttempt::ApplyIntents() {
  std::optional<int64_t> until_us;
  for (;;) {
    std::vector<Task<bool>> steps;
    for (size_t part = 0; part < parts_.size(); ++part) {
      for (BlockStep& step :
           parts_[part].may_have_intents
               ? ForIntents(StepKind::kApply, part)
               : calls_.ForIntents(HeadOf(StepKind::kApply, part), FlushKeysOf(part)))
        steps.push_back(calls_.Settle(std::move(step), options_));
    }
    bool have_all_ended = true;
    for (Task<bool>& step : steps) {
      const bool has_ended = co_await step;
      have_all_ended &= has_ended;
    }
    if (have_all_ended) co_return true;
    if (!until_us) until_us = calls_.now().monotonic_us + calls_.deadline_us();
    if (calls_.now().monotonic_us >= *until_us) co_return false;
    co_await calls_.Sleep(kStepAgainAfterUs);
  }
}

void BlockAttempt::Abort() {
  storage::Check(failure_ && failure_->summary.status != Status::kUncertain,
                 "a block that may have committed is not aborted");
  for (size_t part = 0; part < parts_.size(); ++part) {
    // The block may have failed between finding a team and its first step there.
    if (parts_[part].keys.empty()) continue;
    const std::vector<BlockStep> steps = parts_[part].may_have_intents
                                             ? ForIntents(StepKind::kErase, part)
                                             : std::vector{StepOf(StepKind::kErase, part)};
    for (const BlockStep& step : steps) calls_.Tell(step, options_.levels);
  }
}

}  // namespace cartwheel::server
