#include "server/blocks/spanning/step_calls.h"

#include <algorithm>
#include <utility>

#include "storage/check.h"

namespace cartwheel::server {

void BlockStep::AddRecord(cluster::BlockRecordName::Kind kind, const cluster::KeyRef& ref) {
  keys.emplace_back(0, cluster::BlockRecordName{kind, head.scope, head.branch.block, ref}.Encode());
}

Task<std::vector<Reply>> StepCalls::Call(std::span<const BlockStep> steps,
                                         const CallOptions& options) {
  const uint64_t round = ++last_round_;
  for (size_t i = 0; i < steps.size(); ++i) Send(steps[i], ForStep{round, i}, options);
  return Await(round, steps.size());
}

Task<Reply> StepCalls::Call(const BlockStep& step, const CallOptions& options) {
  std::vector<Reply> replies = co_await Call(std::span(&step, 1), options);
  co_return std::move(replies[0]);
}

Task<bool> StepCalls::Settle(BlockStep step, const CallOptions& options) {
  while (!step.keys.empty()) {
    const Reply reply = co_await Call(step, options);
    if (reply.summary.is_error()) co_return false;
    if (step.head.kind != StepKind::kSweep) break;
    const int64_t ended = std::clamp<int64_t>(reply.summary.integer, 0, std::ssize(step.keys));
    step.keys.erase(step.keys.begin(), step.keys.begin() + ended);
  }
  co_return true;
}

void StepCalls::Tell(const BlockStep& step, const cluster::Levels& levels) {
  Send(step, ReplyPlace{}, {.levels = levels});
}

void StepCalls::Send(const BlockStep& step, const Origin& origin, CallOptions options) {
  storage::Check(!step.keys.empty(), "a key leads each step to its team");
  StepHead head = step.head;
  for (const StoredKey& key : step.keys) head.databases.push_back(key.first);
  const Command& command = head.takes_holds() ? kRunStep : kOtherStep;
  const std::string encoded = head.Encode();
  const std::string count = std::to_string(step.keys.size());
  std::vector<std::string_view> args = {command.name, encoded, count};
  for (const StoredKey& key : step.keys) args.emplace_back(key.second);
  args.emplace_back(step.body);
  options.database = step.keys.back().first;
  calls_.router().BeginAt(routing().TowardsHolderOf(RefOf(step.keys[0]), options.levels), origin,
                          command, args, options, now_);
}

Task<Reply> StepCalls::Walk(KeyspaceRequest request, CallOptions options,
                            std::vector<UnwrittenKey> unwritten, uint64_t random) {
  const uint64_t round = ++last_round_;
  calls_.fan_out().BeginWalk(ForStep{round, 0}, request, options, random, now_,
                             std::move(unwritten));
  std::vector<Reply> replies = co_await Await(round, 1);
  co_return std::move(replies[0]);
}

Task<std::vector<Reply>> StepCalls::Await(uint64_t round, size_t parts) {
  Round& awaited = rounds_[round];
  awaited.replies.resize(parts);
  awaited.missing = parts;
  if (parts > 0) co_await SuspendInto(awaited.task);
  std::vector<Reply> replies = std::move(awaited.replies);
  rounds_.erase(round);
  co_return replies;
}

SuspendInto StepCalls::Sleep(int64_t microseconds) {
  return SuspendInto(sleeping_.emplace(now_.monotonic_us + microseconds, nullptr)->second);
}

std::vector<BlockStep> StepCalls::ForIntents(const StepHead& head,
                                             std::span<const StoredKey> keys) const {
  std::vector<BlockStep> steps;
  std::vector<cluster::Partition> partitions;  // one of each step
  for (const StoredKey& key : keys) {
    const cluster::Partition partition = cluster::PartitionOfKey(key.second);
    const bool sweeps = head.kind == StepKind::kApply && cluster::FlushedBy(key.second).any();
    const StepKind kind = sweeps ? StepKind::kSweep : head.kind;
    size_t i = 0;
    while (i < steps.size() &&
           (steps[i].head.kind != kind || !routing().HaveOneTeam(partitions[i], partition)))
      ++i;
    if (i == steps.size()) {
      steps.push_back({head});
      steps[i].head.kind = kind;
      // A sweep deletes as DEL does, so that later writes of its keys may be sloppy.
      if (sweeps) steps[i].head.ordering = Ordering::kLikeKey;
      partitions.push_back(partition);
    }
    steps[i].AddRecord(cluster::BlockRecordName::Kind::kIntent, RefOf(key));
    if (kind == StepKind::kApply) steps[i].keys.push_back(key);
  }
  return steps;
}

bool StepCalls::Resume(cluster::Time now) {
  now_ = now;
  CallResults results = calls_.TakeStepResults();
  const bool has_work = !results.empty() || NextDeadline() <= now.monotonic_us;
  for (CallResult& result : results) {
    const auto [id, part] = std::get<ForStep>(result.origin);
    Round& round = rounds_.at(id);
    storage::Check(round.missing > 0 && part < round.replies.size(), "each step is answered once");
    round.replies[part] = std::move(result.reply);
    if (--round.missing == 0) round.task.resume();
  }
  while (NextDeadline() <= now.monotonic_us) sleeping_.extract(sleeping_.begin()).mapped().resume();
  return has_work;
}

bool HaveAllSucceeded(std::span<const Reply> replies) {
  return std::ranges::none_of(replies, &ReplySummary::is_error, &Reply::summary);
}

Verdict VerdictIn(const Reply& reply) {
  for (const Verdict verdict : {Verdict::kAborted, Verdict::kCommitted}) {
    if (reply.summary == ReplySummary{.integer = std::to_underlying(verdict)}) return verdict;
  }
  return Verdict::kRuns;
}

}  // namespace cartwheel::server
