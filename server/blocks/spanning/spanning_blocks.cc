#include "server/blocks/spanning/spanning_blocks.h"

#include <algorithm>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {

SpanningBlocks::SpanningBlocks(const BlockSession::Parts& parts, cluster::Replica& replica,
                               Executor& executor, BlockRunner& blocks, ClusterCalls& calls,
                               uint64_t seed)
    : cluster_(calls),
      calls_(parts.config, calls),
      engines_(parts.telemetry.stopwatch()),
      parts_{parts, replica, executor, blocks, calls_, engines_, samples_, calls, now_},
      branches_(parts.member.node(), replica, executor, calls.coordinator()),
      recovery_(replica, parts.member, calls_),
      random_state_(seed) {
  for (const uint64_t more :
       {uint64_t{parts.member.options().boot_nonce}, std::to_underlying(parts.member.self())})
    random_state_ = cluster::NextRandom(random_state_) ^ more;
}

bool SpanningBlocks::is_idle() const {
  return running_.empty() && branches_.empty() && recovery_.is_idle() && calls_.is_idle();
}

bool SpanningBlocks::Work(Now now) {
  const std::vector<uint64_t> begun = cluster_.router().TakeSpanning();
  if (begun.empty() && is_idle()) return false;
  now_ = parts_.member.ClusterTime(now);
  bool has_worked = branches_.DropBroken() || !begun.empty();
  has_worked |= calls_.Resume(parts_.member.node_driver().TimeOf(now));
  for (const uint64_t decision : begun) {
    const DecisionAttempts::Decision* const request = cluster_.router().attempts().Find(decision);
    storage::Check(request != nullptr, "a call is kept until its attempt has ended");
    Running& running = running_[decision];
    running.block =
        std::make_unique<SpanningBlock>(parts_, *request, cluster::NextRandom(random_state_));
    running.task.emplace(Run(decision, *running.block));
  }
  has_worked |= engines_.Resume();
  for (const uint64_t decision : std::exchange(ended_, {})) running_.erase(decision);
  return Beat() || has_worked;
}

Task<bool> SpanningBlocks::Run(uint64_t decision, SpanningBlock& block) {
  Reply reply = co_await block.Run();
  cluster_.EndSpanning(decision, std::move(reply));
  ended_.push_back(decision);
  co_return true;
}

// Returns false if no beat is due.
bool SpanningBlocks::Beat() {
  if (now_.monotonic_us < next_beat_us_) return false;
  next_beat_us_ =
      now_.monotonic_us + calls_.deadline_us() / cluster::BlockRecords::kBeatsInDeadline;
  parts_.replica.block_records().Beat();
  branches_.Beat(calls_.now());
  for (const auto& [decision, running] : running_) running.block->Beat();
  recovery_.Beat();
  return true;
}

int64_t SpanningBlocks::NextDeadline() const {
  return is_idle() ? INT64_MAX : std::min(next_beat_us_, calls_.NextDeadline());
}

void SpanningBlocks::Forget(const cluster::SessionContext& session) {
  for (const auto& [decision, running] : running_) running.block->Forget(session);
}

bool SpanningBlocks::Kill(bool function) {
  bool has_killed = false;
  for (const auto& [decision, running] : running_) has_killed |= running.block->Kill(function);
  return has_killed;
}

}  // namespace cartwheel::server
