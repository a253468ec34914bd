// Why the next request of a client does not run yet. Only Clients changes it.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "server/client/reply_queue.h"

namespace cartwheel::server {

// What follows the SAVE that a client waits for.
enum class AfterSave : uint8_t { kReply, kShutDown, kShutDownAnyway };

struct Running {};

// ---- waits that every wake-up looks at again

// The request is still in the input, and this node delays it: CLIENT PAUSE, a slow disk, work on
// its keys.
struct Postponed {};
// The client has too many unsent replies.
struct MustRead {};
// The wait is over, and the input goes on in the next turn.
struct Resumes {};

// ---- waits for a reply

// BLPOP, WAIT, DEBUG SLEEP, an import or export. A client of Redis would wait here too, so CLIENT
// UNBLOCK and the end of the input end the wait.
struct Blocked {
  ReplyId reply = kNoReply;      // none if other code writes to the output meanwhile, as for SYNC
  int64_t until_us = INT64_MAX;  // monotonic
  std::string at_timeout;        // the reply then
};
// A large copy or a paused script of the client is under way on this node.
struct AwaitsWork {
  ReplyId reply = kNoReply;
};
struct AwaitsSave {
  ReplyId reply = kNoReply;
  AfterSave then = AfterSave::kReply;
};
// The next request has to see what the earlier ones do, and these wait for other nodes.
struct AwaitsCalls {
  ReplyId blocking = kNoReply;  // the BLPOP or WAIT among them, which may wait for ever
};

using ClientWait = std::variant<Running, Postponed, MustRead, Resumes, Blocked, AwaitsWork,
                                AwaitsSave, AwaitsCalls>;

}  // namespace cartwheel::server
