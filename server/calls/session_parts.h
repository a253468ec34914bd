// What each kind of call needs of its client's session.
#pragma once

#include "server/calls/call_options.h"
#include "server/client/session.h"

namespace cartwheel::server {

inline CallOptions OptionsOf(Session& session) {
  return {.database = session.database,
          .protocol = session.protocol,
          .levels = session.present_levels(),
          .writes = &session.seen.writes(),
          .no_touch = session.settings.no_touch};
}

// Reserves the place of the call's reply. The statistics count the call as one of `counted_as`, or
// not at all if that is nullptr.
inline ReplyPlace Reserve(Session& session, const Command* counted_as) {
  const ReplyPlace place = session.ReserveReply();
  session.replies.CallOf(place.reply)->command = counted_as;
  return place;
}

}  // namespace cartwheel::server
