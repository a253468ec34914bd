// The state of one client's connection, without the socket: unprocessed input, replies and
// settings. The server changes it, and the event loop (shell/) moves bytes in and out.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/record/session_context.h"
#include "cluster/record/value.h"
#include "resp/reply_writer.h"
#include "resp/request_parser.h"
#include "server/acl/user.h"
#include "server/client/pending_input.h"
#include "server/client/pipeline_order.h"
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

// MONITOR and SLOWLOG show this as the client's address for the calls of a script.
inline constexpr std::string_view kScriptAddress = "lua";

// Identifies a pending reply: its session, and its id in that session's ReplyQueue.
struct ReplyPlace {
  SessionId session = 0;
  ReplyId reply = kNoReply;
  LineIndex line = kNoLine;  // if the reply is that of a call which `order` counts
};

// The two ends of a client's connection.
struct Endpoint {
  std::string address;        // "127.0.0.1:50000", "[::1]:50000" or "/path:0"
  std::string local_address;  // the address of the server's end
  bool loopback = false;
  bool unix_socket = false;
  int fd = -1;  // used only for display in CLIENT LIST
  bool tls = false;
};

// Returns the host of "127.0.0.1:50000" or "[::1]:50000".
inline std::string HostOf(std::string_view address) {
  const std::string_view host = address.substr(0, address.rfind(':'));
  return std::string(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
}

// Whether the client connected to this TCP port. Port 0 means that the listener is turned off.
inline bool CameInAt(int port, const Endpoint& endpoint) {
  return port != 0 && !endpoint.unix_socket &&
         endpoint.local_address.ends_with(':' + std::to_string(port));
}

// The client's name and its rarely used options, as set by CLIENT, READONLY, ASKING and REPLCONF.
struct ClientSettings {
  std::string name;
  std::string library_name;
  std::string library_version;
  bool no_evict = false;
  bool no_touch = false;
  bool reads_anywhere = false;  // READONLY: the client's reads are not redirected
  bool asking = false;          // ASKING: its next command or transaction is not redirected
  bool takes_end_mark = false;  // REPLCONF capa eof: SYNC may send an RDB with an end mark
  // REPLCONF rdb-filter-only functions: SYNC sends the functions, but no keys.
  bool syncs_only_functions = false;
  uint16_t listening_port = 0;  // REPLCONF: that of a replica
  bool is_replica = false;      // PSYNC: it gets a snapshot and commands, and no replies
  bool has_snapshot = false;    // all of it is in the output
};

// The channels and patterns that a client subscribes to. They are sorted, so that the order in
// replies does not depend on a hash function.
struct Subscriptions {
  using Names = std::set<std::string, std::less<>>;
  Names channels;
  Names patterns;
  Names shard_channels;

  size_t count() const { return channels.size() + patterns.size(); }  // without shard channels
  bool empty() const { return count() + shard_channels.size() == 0; }
};

// What CLIENT TRACKING and CLIENT CACHING have set. Tracking keeps `prefixes` in step with its own.
struct TrackingModes {
  bool is_on = false;
  bool broadcasts = false;
  bool opts_in = false;
  bool opts_out = false;
  bool skips_own_writes = false;  // NOLOOP
  bool is_next_special = false;   // CLIENT CACHING: the next command is an exception
  bool is_redirect_broken = false;
  SessionId redirect = 0;
  std::set<std::string, std::less<>> prefixes{};

  // Whether the keys that the present command reads are tracked.
  bool tracks_reads() const { return is_on && !broadcasts && opts_in == is_next_special; }
  int64_t shown_redirect() const { return is_on ? static_cast<int64_t>(redirect) : -1; }
};

// How often in a row a client has sent the same request and got MOVED (core/redirect.h).
struct SentAway {
  size_t request = 0;  // a hash of the request's arguments
  int times = 0;
  uint64_t turn = 0;  // the turn in which the request was last redirected
};

// Whether and when the connection closes. Requests run only in the state kOpen.
enum class Ending : uint8_t {
  kOpen,
  kAfterPendingReplies,
  kAfterOutput,  // the event loop closes the connection once the output is sent
  kNow,          // the event loop closes it at the end of this turn, and drops the output
};

// CLIENT REPLY SKIP sets kSkipNext, which becomes kSkip while the following command runs.
enum class ReplyMode : uint8_t { kOn, kOff, kSkipNext, kSkip };

class Session {
 public:
  Session(SessionId client_id, Endpoint client_endpoint, Now now);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  const SessionId id;
  Endpoint endpoint;
  const Now connected_at;
  int64_t last_active_us;  // monotonic time of the last input or reply, for the idle timeout

  // Who the client is.
  const User* user = nullptr;  // nullptr only in an atomic block whose client may do everything
  bool authenticated = false;
  bool is_of_sentinel = false;  // it came in at sentinel-port
  bool is_stranger = true;      // the client has never been authenticated
  bool is_own = false;          // an internal client without a socket, such as an import

  // How the client's commands run.
  resp::Protocol protocol = resp::Protocol::kResp2;
  cluster::Database database = 0;
  ReplyMode reply_mode = ReplyMode::kOn;
  cluster::Levels levels;  // the connection's quorums (R, W, ...), set by DYN.QUORUM
  std::optional<cluster::Levels> command_levels;  // overrides `levels` for the current command
  bool has_chosen_where_to_decide = false;        // by DYN.QUORUM DECIDE
  bool has_chosen_where_to_write = false;         // by DYN.QUORUM WRITE
  ClientSettings settings;

  // The client's requests and replies.
  resp::RequestParser parser;
  PendingInput input;
  bool input_ended = false;
  bool has_next_request = false;          // input stands behind the request that runs
  const Command* last_command = nullptr;  // nullptr at first, and after an unknown command
  std::vector<std::string> blocked_in;    // the arguments of its last blocking command
  ClientWait wait;
  uint64_t hold_ticket = 0;  // position in the order of waiting sessions; 0 if not waiting

  ReplyQueue replies;
  Transaction transaction;
  RunningExec exec;
  Subscriptions subscriptions;
  bool monitoring = false;
  TrackingModes tracking;

  // In a cluster.
  cluster::SessionContext seen;  // the versions that the client has seen of its recent keys
  PipelineOrder order;
  Survey survey = Survey::kBegins;
  SentAway sent_away;

  // These two are set only in BlockRunner's session, which runs the commands of atomic blocks.
  KeyView* view = nullptr;
  SessionId caller = 0;  // the client that sent the block, if it is connected to this node

  Ending ending = Ending::kOpen;
  std::string close_reason;              // for the log
  int64_t over_soft_limit_since_us = 0;  // 0 while the output is below the soft output buffer limit
  bool touched = false;                  // the event loop must look at this session in this turn

  // The state of the socket, which the event loop maintains.
  struct Socket {
    void* handle = nullptr;     // the event loop's connection object, opaque to the server
    bool shakes_hands = false;  // the TLS handshake is not finished
    bool is_on_io_thread = false;
    size_t in_flight = 0;  // bytes taken from the output, but not yet written to the socket
  };
  Socket socket;

  template <typename... Waits>
  bool Is() const {
    return (std::holds_alternative<Waits>(wait) || ...);
  }
  bool held_back() const { return !Is<Running>(); }
  // Whether CLIENT LIST and INFO show the session as blocked: in every wait except MustRead.
  bool waiting() const { return !Is<Running, MustRead>(); }
  // Whether the session waits where a client of Redis would wait too: for a key, in WAIT, or for
  // the end of CLIENT PAUSE. Any other wait is a delay by this node, and ends by itself.
  bool IsBlocked(bool is_paused, Now now) const;

  bool closing() const { return ending != Ending::kOpen; }
  bool is_script() const { return id == 0; }  // the session that runs atomic blocks
  bool subscribed() const { return !subscriptions.empty(); }
  bool silent() const { return reply_mode == ReplyMode::kOff || reply_mode == ReplyMode::kSkip; }
  bool must_authenticate() const {
    return !authenticated && !is_of_sentinel && user != nullptr && !user->IsOpen();
  }
  const cluster::Levels& present_levels() const {
    return command_levels ? *command_levels : levels;
  }
  // Whether the command has one of `flags` (CommandFlags). For EXEC, the queued commands count too.
  bool HasFlagOf(const Command& command, uint32_t flags) const {
    return command.HasFlag(flags) || (command.HasTrait(kRunsQueue) && transaction.HasQueued(flags));
  }
  // Whether the command may write, and the client wants writes on disk before the reply (DW > 0).
  bool AsksForDisk(const Command& command) const {
    return present_levels().dw > 0 &&
           (command.HasFlag(kWrite) || command.program != Program::kNone);
  }

  size_t unsent_bytes() const { return replies.unsent_bytes() + socket.in_flight; }
  ClientClass client_class() const {
    if (settings.is_replica) return ClientClass::kReplica;
    return subscribed() || monitoring ? ClientClass::kPubSub : ClientClass::kNormal;
  }
  resp::ReplyWriter writer() { return replies.writer(protocol); }
  // Returns a writer for pushes, such as published messages and MONITOR lines.
  resp::ReplyWriter push_writer() {
    return {replies.PushOutput(protocol == resp::Protocol::kResp2 || monitoring), protocol};
  }
  // Reserves a place for the running command's reply; inside EXEC, as an element of its array.
  ReplyPlace ReserveReply() {
    return {id, exec.is_running ? replies.ReserveElement() : replies.Reserve(silent())};
  }
};

}  // namespace cartwheel::server
