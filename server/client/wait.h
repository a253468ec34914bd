// The reasons why a client's next request does not run yet. Only Clients changes a session's wait.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "server/client/key_map.h"
#include "server/client/reply_queue.h"

namespace cartwheel::server {

// What to do once the SAVE that a client waits for has ended.
enum class AfterSave : uint8_t { kReply, kShutDown, kShutDownAnyway };

struct Running {};

// ---- waits that are checked again at every wake-up (Dispatcher::Wake)

// This node delays the request, which stays in the input: for example for CLIENT PAUSE, for a slow
// disk, or for unfinished work on a large collection that the request names.
struct Postponed {};
// The client has too many unsent replies.
struct MustRead {};
// The wait is over, and the client's buffered requests run in the next turn.
struct Resumes {};

// ---- waits for a reply

// BLPOP, WAIT, DEBUG SLEEP, an import or export. A client of Redis would wait here too, so CLIENT
// UNBLOCK and the end of the input end the wait.
struct Blocked {
  ReplyId reply = kNoReply;       // kNoReply if the command streams its output, as SYNC does
  int64_t until_us = INT64_MAX;   // the timeout, in monotonic time
  std::string at_timeout;         // the reply to send at the timeout
  std::vector<StoredKey> keys{};  // in whose queues the client stands (awaited_keys.h)
};
// The client waits for its sliced write, or its paused script, to finish here.
struct AwaitsWork {
  ReplyId reply = kNoReply;
};
struct AwaitsSave {
  ReplyId reply = kNoReply;
  AfterSave then = AfterSave::kReply;
};
// The client's next request must see the results of earlier ones, which still wait for other nodes.
struct AwaitsCalls {
  ReplyId blocking = kNoReply;  // the reply of a BLPOP or WAIT among them, which may never come
};

using ClientWait = std::variant<Running, Postponed, MustRead, Resumes, Blocked, AwaitsWork,
                                AwaitsSave, AwaitsCalls>;

}  // namespace cartwheel::server
