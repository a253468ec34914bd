#include "server/calls/paused_keys.h"

#include <algorithm>

#include "storage/check.h"

namespace cartwheel::server {

bool PausedKeys::NeedsPausedKey(const Session& session, const Command& command, Args args) {
  if (!command.HasTrait(kRunsQueue)) return !stored_.Of(command, args, session.database);
  const auto is_paused = [&](const WatchedKey& watched) {
    return tagging_.IsPaused({session.database, watched.key});
  };
  return std::ranges::any_of(session.transaction.watched, is_paused) ||
         std::ranges::any_of(session.transaction.queue, [&](const QueuedCommand& queued) {
           return NeedsPausedKey(session, *queued.command, queued.views());
         });
}

void PausedKeys::Follow(int64_t step_us, int64_t now_us) {
  storage::Check(has_new_step(), "each step is followed once");
  epoch_ = tagging_.epoch;
  until_us_ = tagging_.has_pause() ? now_us + 3 * step_us : INT64_MAX;
  clients_.WakeAt(now_us);
}

void PausedKeys::OnTime(int64_t now_us) {
  if (now_us < until_us_) return;
  until_us_ = INT64_MAX;
  clients_.WakeAt(now_us);
}

}  // namespace cartwheel::server
