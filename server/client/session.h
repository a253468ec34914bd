// One client's connection, without the socket: its input that has not run yet, its replies, and
// what it has said about itself. The server changes it, and the driver moves bytes in and out.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <variant>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/record/session_context.h"
#include "cluster/record/value.h"
#include "resp/reply_writer.h"
#include "resp/request_parser.h"
#include "server/acl/user.h"
#include "server/client/pending_input.h"
#include "server/client/reply_queue.h"
#include "server/client/survey.h"
#include "server/client/transaction.h"
#include "server/client/wait.h"
#include "server/config/config.h"
#include "server/table/command.h"
#include "server/text/now.h"

namespace cartwheel::server {

class KeyView;

using SessionId = uint64_t;

// The place of a pending reply.
struct ReplyPlace {
  SessionId session = 0;
  ReplyId reply = kNoReply;
};

// The two ends of a client's connection.
struct Endpoint {
  std::string address;        // "127.0.0.1:50000", "[::1]:50000" or "/path:0"
  std::string local_address;  // of the server's end
  bool loopback = false;
  bool unix_socket = false;
  int fd = -1;  // only CLIENT LIST shows it
  bool tls = false;
};

// What a client has said about itself, and what few commands look at.
struct ClientSettings {
  std::string name;
  std::string library_name;
  std::string library_version;
  bool no_evict = false;
  bool no_touch = false;
  bool reads_anywhere = false;  // READONLY: its reads are not redirected
  bool asking = false;          // ASKING: nor is its next command or transaction
  bool takes_end_mark = false;  // these two by REPLCONF, for SYNC
  bool syncs_only_functions = false;
};

// The names are sorted, so that replies do not depend on hashing.
struct Subscriptions {
  using Names = std::set<std::string, std::less<>>;
  Names channels;
  Names patterns;
  Names shard_channels;

  size_t count() const { return channels.size() + patterns.size(); }  // as Redis counts
  bool empty() const { return count() + shard_channels.size() == 0; }
};

// How often in a row a client has sent the same request and got MOVED (core/redirect.h).
struct SentAway {
  size_t request = 0;  // its hash
  int times = 0;
  uint64_t turn = 0;  // of the last time
};

// How far a connection is from its end. Past kOpen no further request runs.
enum class Ending : uint8_t {
  kOpen,
  kAfterPendingReplies,
  kAfterOutput,  // the driver closes it once the output is sent
  kNow,          // the driver closes it at the end of this turn, and drops the output
};

// CLIENT REPLY SKIP sets kSkipNext, which becomes kSkip for the one command behind it.
enum class ReplyMode : uint8_t { kOn, kOff, kSkipNext, kSkip };

class Session {
 public:
  Session(SessionId client_id, Endpoint client_endpoint, Now now);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  const SessionId id;
  const Endpoint endpoint;
  const Now connected_at;
  int64_t last_active_us;  // monotonic; of the last bytes or reply

  // Who the client is.
  const User* user = nullptr;  // nullptr only in an atomic block whose client may do everything
  bool authenticated = false;
  bool is_stranger = true;  // it has never been authenticated
  bool is_own = false;      // the server itself is the client, without a socket

  // How its commands run.
  resp::Protocol protocol = resp::Protocol::kResp2;
  cluster::Database database = 0;
  ReplyMode reply_mode = ReplyMode::kOn;
  cluster::Levels levels;                         // by DYN.QUORUM, for all its requests, ...
  std::optional<cluster::Levels> command_levels;  // ... and for the present one
  ClientSettings settings;

  // Its requests.
  resp::RequestParser parser;
  PendingInput input;
  bool input_ended = false;
  const Command* last_command = nullptr;  // also nullptr after an unknown one
  std::vector<std::string> blocked_in;    // the arguments of its last blocking command
  ClientWait wait;
  uint64_t hold_ticket = 0;  // its place among the sessions that wait; 0 while it runs

  ReplyQueue replies;
  Transaction transaction;
  RunningExec exec;
  Subscriptions subscriptions;
  bool monitoring = false;

  // In a cluster.
  cluster::SessionContext seen;                // of the keys that it used last
  std::unordered_multiset<uint64_t> updating;  // PendingCall::updates of all its calls
  Survey survey = Survey::kBegins;
  SentAway sent_away;

  // Only in the session that runs the commands of an atomic block.
  KeyView* view = nullptr;
  SessionId caller = 0;  // the block's client, if that is on this node

  Ending ending = Ending::kOpen;
  std::string close_reason;              // for the log
  int64_t over_soft_limit_since_us = 0;  // 0 while its output is below that limit
  bool touched = false;                  // it has something for the driver in this turn

  // The driver sets these.
  struct Socket {
    void* handle = nullptr;     // the server never looks at it
    bool shakes_hands = false;  // of TLS
    size_t in_flight = 0;       // bytes that the driver has taken and the socket has not
  };
  Socket socket;

  template <typename... Waits>
  bool Is() const {
    return (std::holds_alternative<Waits>(wait) || ...);
  }
  bool held_back() const { return !Is<Running>(); }
  // Whether it is neither running nor idle: CLIENT LIST and INFO show it as blocked.
  bool waiting() const { return !Is<Running, MustRead>(); }
  // Whether it waits where a client of Redis would wait too: for a key, for WAIT, for the end of a
  // pause. Any other wait is a delay by this node, and ends by itself.
  bool IsBlocked(bool is_paused, Now now) const;

  bool closing() const { return ending != Ending::kOpen; }
  bool is_script() const { return id == 0; }  // its commands are those of an atomic block
  bool subscribed() const { return !subscriptions.empty(); }
  bool silent() const { return reply_mode == ReplyMode::kOff || reply_mode == ReplyMode::kSkip; }
  bool must_authenticate() const { return !authenticated && user != nullptr && !user->IsOpen(); }
  const cluster::Levels& present_levels() const {
    return command_levels ? *command_levels : levels;
  }
  // Whether the command has one of the CommandFlags, or is EXEC and a queued command has.
  bool HasFlagOf(const Command& command, uint32_t flags) const {
    return command.HasFlag(flags) || (command.HasTrait(kRunsQueue) && transaction.HasQueued(flags));
  }
  // Whether the command may write, and the client has asked for DW.
  bool AsksForDisk(const Command& command) const {
    return present_levels().dw > 0 &&
           (command.HasFlag(kWrite) || command.program != Program::kNone);
  }

  size_t unsent_bytes() const { return replies.unsent_bytes() + socket.in_flight; }
  ClientClass client_class() const {
    return subscribed() || monitoring ? ClientClass::kPubSub : ClientClass::kNormal;
  }
  resp::ReplyWriter writer() { return replies.writer(protocol); }
  // For bytes that answer no request.
  resp::ReplyWriter push_writer() {
    return {replies.PushOutput(protocol == resp::Protocol::kResp2 || monitoring), protocol};
  }
  // Reserves the reply of the command that runs.
  ReplyPlace ReserveReply() {
    return {id, exec.is_running ? replies.ReserveElement() : replies.Reserve(silent())};
  }
};

}  // namespace cartwheel::server
