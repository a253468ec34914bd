#include "server/client/session.h"

#include <utility>

namespace cartwheel::server {

Session::Session(SessionId client_id, Endpoint client_endpoint, Now now)
    : id(client_id),
      endpoint(std::move(client_endpoint)),
      connected_at(now),
      last_active_us(now.monotonic_us) {}

Session::~Session() = default;

bool Session::IsBlocked(bool is_paused, Now now) const {
  if (const auto* const calls = std::get_if<AwaitsCalls>(&wait)) return calls->blocking != kNoReply;
  if (const auto* const blocked = std::get_if<Blocked>(&wait))
    return now.monotonic_us < blocked->until_us;
  return is_paused && Is<Postponed>();
}

}  // namespace cartwheel::server
