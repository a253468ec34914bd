#include "server/transfer/redis_import.h"

#include <algorithm>

#include "server/text/log.h"

namespace cartwheel::server {

bool RedisImport::Work(Now now, ImportStatus& status) {
  using enum ImportStatus::State;
  const bool more = info_ && replica_.Work(now, !cutover_ || !cutover_->is_copying());
  if (!cutover_) Poll(now);
  if (wants_fence_ && !cutover_ && !source_.is_asking())
    cutover_.emplace(source_, replica_, *loader_, slots_ ? &*slots_ : nullptr, *wants_fence_, now);
  const auto outcome = cutover_ ? cutover_->Work(now) : std::nullopt;
  if (outcome) {
    cutover_.reset();
    wants_fence_.reset();
    if (!outcome->empty()) LogWarning("the cutover has failed: " + *outcome);
  }
  status.state = outcome == "" ? kDone : StateNow();
  status.error =
      outcome.value_or(status.state == kFailed ? loader_->queue().error() : replica_.trouble());
  const uint64_t ahead = info_ && replica_.has_snapshot() ? info_->offset.value_or(0) : 0;
  status.lag_bytes = ahead - std::min(ahead, replica_.offset());
  status.keys_in_doubt = status.state == kDone ? 0 : loader_->queue().doubts().size();
  if (status.state != kLoading || !replica_.is_streaming()) {
    progress_.reset();
    return more;
  }
  if (!progress_) progress_.emplace("importing", now.monotonic_us);
  progress_->Update(loader_->counts().keys, info_->keys, now.monotonic_us);
  return more;
}

// A source that refuses INFO is found out at the beginning, not at the cutover.
void RedisImport::Poll(Now now) {
  constexpr int64_t kPollUs = 250'000;
  if (const auto answers = source_.Take(now.monotonic_us)) {
    if (*answers) {
      OnPolled(**answers);
    } else if (!info_) {
      loader_->queue().Fail(answers->error());
    }
    if (info_) poll_at_us_ = now.monotonic_us + kPollUs;
  }
  if (source_.is_asking() || now.monotonic_us < poll_at_us_) return;
  source_.Ask({"INFO"});
  if (slots_) source_.Ask({"CLUSTER", "NODES"});
}

// The slots of a source in a cluster are known before its snapshot is asked for.
void RedisImport::OnPolled(const std::vector<FlatReply>& answers) {
  SourceInfo info = ParseSourceInfo(answers[0].text);
  if (slots_) {
    std::string why = slots_->Check(answers.back().text);
    if (!why.empty()) return loader_->queue().Fail(std::move(why));
  } else if (info.is_in_cluster) {
    slots_.emplace();
    return loader_->ExpectOtherSources();
  }
  info_ = std::move(info);
}

// A cutover takes its fence away before the import fails.
ImportStatus::State RedisImport::StateNow() const {
  using enum ImportStatus::State;
  if (wants_fence_) return kCuttingOver;
  if (!loader_->queue().error().empty()) return kFailed;
  if (!info_ || !replica_.is_accepted() || !replica_.trouble().empty()) return kConnecting;
  return replica_.has_snapshot() ? kFollowing : kLoading;
}

}  // namespace cartwheel::server
