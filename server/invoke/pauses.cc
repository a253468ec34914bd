#include "server/invoke/pauses.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {

bool Pauses::Postpones(const Session& session, const Command& command, bool only_reads) const {
  if (is_stalled() || lifecycle_.is_stopping()) return true;
  const auto has = [&](uint32_t flags) { return session.HasFlagOf(command, flags); };
  if (has(kWrite) && engine_.WritesMustWait()) return true;
  if (member_.awaits_peers() && has(kWrite | kReadOnly)) return true;
  if (access_.Postpones(session, command)) return true;
  if (is_switching_ && !session.must_authenticate() &&
      (has(kWrite | kReadOnly | kMayReplicate) || (command.acl & kAclScripting) != 0))
    return true;
  // Redis treats a MONITOR client as a replica, so CLIENT PAUSE does not apply to it.
  if (mode_ == Mode::kNone || session.monitoring) return false;
  return mode_ == Mode::kAll || (has(kWrite | kMayReplicate) && !only_reads);
}

void Pauses::Pause(Mode mode, int64_t until_us) {
  mode_ = std::max(mode_, mode);
  paused_until_us_ = std::max(paused_until_us_, until_us);
}

void Pauses::Unpause(Now now) {
  mode_ = Mode::kNone;
  paused_until_us_ = 0;
  clients_.WakeAt(now.monotonic_us);
}

void Pauses::SetSwitching(bool is_switching) {
  if (std::exchange(is_switching_, is_switching) && !is_switching) clients_.WakeAt(0);
}

void Pauses::Stall(int64_t until_us) {
  stalled_until_us_ = std::max(stalled_until_us_, until_us);
}

void Pauses::Tick(Now now) {
  if (is_stalled() && now.monotonic_us >= stalled_until_us_) {
    stalled_until_us_ = 0;
    clients_.WakeAt(now.monotonic_us);
  }
  if (mode_ != Mode::kNone && now.monotonic_us >= paused_until_us_) Unpause(now);
}

int64_t Pauses::NextDeadline() const {
  if (is_stalled()) return stalled_until_us_;
  return mode_ != Mode::kNone ? paused_until_us_ : INT64_MAX;
}

}  // namespace cartwheel::server
