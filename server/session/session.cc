#include "server/session/session.h"

#include <utility>

namespace cartwheel::server {

Session::Session(SessionId client_id, Peer client_peer, Now now)
    : id(client_id),
      peer(std::move(client_peer)),
      connected_at(now),
      last_active_us(now.monotonic_us) {}

Session::~Session() = default;

bool Session::IsBlocked(bool is_paused, Now now) const {
  if (waits_for_late) return blocked_slot != 0;
  if (!waiting()) return postponed && is_paused;
  return now.monotonic_us < waiting_until_us && !waits_for_copy &&
         after_save == AfterSave::kNothing;
}

void Session::Append(std::string_view bytes) {
  if (!bytes.empty()) (late.empty() ? output : AddKnown()) += bytes;
}

std::string& Session::PushOutput() {
  if (replying) return pushes;
  const bool looks_like_reply = protocol == resp::Protocol::kResp2 || monitoring;
  return late.empty() || !looks_like_reply ? output : AddKnown();
}

std::string& Session::AddKnown() {
  late.push_back({.slot = next_slot++, .known = true, .on_data = false, .bytes = {}});
  return late.back().bytes;
}

}  // namespace cartwheel::server
