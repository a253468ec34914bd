// One client's connection, without the socket: what it sent that is not yet executed, what it is
// owed, and what it told us about itself. The server changes it; the shell moves bytes in and out.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/record/session_context.h"
#include "cluster/record/value.h"
#include "resp/reply_writer.h"
#include "resp/request_parser.h"
#include "server/config/config.h"
#include "server/session/pending_input.h"
#include "server/session/survey.h"
#include "server/session/transaction_reply.h"
#include "server/stats/kept_args.h"
#include "server/table/command.h"
#include "server/text/now.h"

namespace cartwheel::server {

class KeyView;
class User;

using SessionId = uint64_t;

// The place of a reply among those of a session.
struct ReplyPlace {
  SessionId session = 0;
  uint64_t slot = 0;
};

struct Peer {
  std::string address;        // "127.0.0.1:50000", "[::1]:50000" or "/path:0"
  std::string local_address;  // the same of our end
  bool loopback = false;
  bool unix_socket = false;
  int fd = -1;  // shown by CLIENT LIST, nothing else
  bool tls = false;
};

// A key that EXEC depends on.
struct WatchedKey {
  cluster::Database database = 0;
  std::string key;
  cluster::ExpireAt expire_at = cluster::kNoExpiry;  // when it was watched; absent keys have none
  std::string state;                                 // the same, in a cluster: cluster::StateOf
};

class Session {
 public:
  Session(SessionId client_id, Peer client_peer, Now now);
  ~Session();

  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  const SessionId id;
  const Peer peer;
  const Now connected_at;
  int64_t last_active_us;  // monotonic; of the last bytes or reply

  // What the client said about itself.
  std::string name;
  std::string library_name;
  std::string library_version;
  resp::Protocol protocol = resp::Protocol::kResp2;
  cluster::Database database = 0;
  const User* user = nullptr;  // nullptr only in a step whose client may do everything
  bool authenticated = false;
  bool is_stranger = true;      // it has never been authenticated
  bool shakes_hands = false;    // of TLS; the shell says so
  bool is_own = false;          // of the server itself: it has no socket
  bool takes_end_mark = false;  // REPLCONF, for SYNC
  bool syncs_only_functions = false;
  bool no_evict = false;
  bool no_touch = false;
  bool monitoring = false;
  bool reads_anywhere = false;  // READONLY: what it reads is not redirected
  bool asking = false;          // nor anything in its next command or transaction: ASKING
  // How often in a row it asked the same in vain and was answered with MOVED: redirect.cc.
  struct SentAway {
    size_t request = 0;  // its hash
    int times = 0;
    uint64_t turn = 0;  // the last of those
  };
  SentAway sent_away;
  // CLIENT REPLY SKIP makes kSkipNext, which becomes kSkip for the one command after it.
  enum class ReplyMode : uint8_t { kOn, kOff, kSkipNext, kSkip };
  ReplyMode reply_mode = ReplyMode::kOn;
  const Command* last_command = nullptr;  // null too after an unknown one
  Survey survey = Survey::kBegins;

  // Input.
  resp::RequestParser parser;
  PendingInput input;
  bool input_ended = false;  // the peer sends no more

  // Output: replies and pushes in order; the shell takes them after the turn's commit.
  std::string output;
  size_t in_flight = 0;  // bytes that the shell took and the socket has not
  // Ranges of `output`, each a whole reply (or a whole element of EXEC's) that a command on data
  // gave this turn: if the commit fails, each becomes an error.
  struct DataReply {
    size_t begin;
    size_t end;
    bool uncommitted;  // it saw or made uncommitted changes
  };
  std::vector<DataReply> data_replies;
  // While a reply of its own is being made, pushes gather here and follow behind it.
  std::string pushes;
  bool replying = false;
  int64_t over_soft_limit_since_us = 0;  // 0: not over it

  struct QueuedCommand {
    const Command* command;
    std::vector<std::string> args;
    std::optional<cluster::Levels> levels;  // its own, by DYN.QUORUM
  };
  // Replies that other nodes are waited for, and what belongs behind them, in order. Empty on a
  // node without peers. EXEC's reply is its head, which is known once all elements are, and them.
  struct LateReply {
    uint64_t slot = 0;
    bool known = false;
    bool silent = false;       // CLIENT REPLY OFF or SKIP: it is not sent
    bool on_data = true;       // a commit that fails may make it an error
    bool uncommitted = false;  // it saw or made changes that were not committed in `turn`
    uint64_t turn = 0;         // when it became known
    uint64_t head = 0;         // the slot of its transaction's head; 0: it is no element
    size_t missing = 0;        // of a head: elements that are not known
    std::string bytes;
    std::vector<uint64_t> updates{};  // hashes of the keys that its request changes after reading
    std::vector<size_t> places{};     // of an MGET that repeats keys: core/repeated_keys.h
    // Of a command whose time is what its client waits; nullptr: it has been accounted for.
    const Command* command = nullptr;
    KeptArgs args{};
    int64_t began_us = 0;  // by the stopwatch
  };
  std::deque<LateReply> late;
  size_t awaited = 0;  // of them: those that other nodes are waited for
  uint64_t next_slot = 1;
  uint64_t blocked_slot = 0;  // of the BLPOP or WAIT among them that may wait for ever; 0: none
  std::unordered_multiset<uint64_t> updating;  // of all in `late`: who names one of them waits
  bool waits_for_late = false;   // its next request has to see what those before it do
  bool waits_for_copy = false;   // its command is a SlicedCopy
  cluster::SessionContext seen;  // in a cluster: of the keys it used last
  // EXEC: commands of the transaction that have not begun.
  std::deque<QueuedCommand> exec_rest;
  uint64_t exec_head = 0;                      // the slot of its reply's head
  bool exec_silent = false;                    // CLIENT REPLY OFF or SKIP held when it began
  std::optional<cluster::Levels> exec_levels;  // of EXEC itself, by DYN.QUORUM: for all

  // An EXEC that waits for the owners of its watched keys.
  struct WatchedExec {
    // kAsOneStep: the whole transaction is under way. kChecking: the watched keys are compared, and
    // its commands follow one by one.
    enum class Stage : uint8_t { kAsOneStep, kUnchecked, kChecking };
    Stage stage = Stage::kUnchecked;
    uint64_t first_slot = 0;  // of the replies that it waits for
    std::vector<QueuedCommand> queue;
    std::vector<WatchedKey> watched;
    std::string refusal{};  // the reply of a check that has failed
  };
  std::unique_ptr<WatchedExec> watched_exec;

  // How the connection ends.
  bool close_after_reply = false;  // no more input; closed once the output is sent
  bool close_now = false;          // closed at the end of this turn, output dropped
  bool close_behind_late = false;  // no more input; close_after_reply once all replies are known
  std::string close_reason;        // for the log

  // What holds its next request back, if anything does.
  uint64_t hold_ticket = 0;  // its place among the sessions held back; 0: none
  bool postponed = false;    // CLIENT PAUSE, DEBUG SLEEP, a slow disk: the request is in `input`
  int64_t waiting_until_us = 0;         // monotonic; 0: not waiting; INT64_MAX: for ever
  std::string waiting_reply;            // given then
  std::vector<std::string> blocked_in;  // its last blocking command
  // SAVE and SHUTDOWN SAVE wait for the end of the turn, and what they do then.
  enum class AfterSave : uint8_t { kNothing, kReply, kShutDown, kShutDownAnyway };
  AfterSave after_save = AfterSave::kNothing;

  // MULTI.
  bool in_transaction = false;
  bool in_exec = false;             // its queued commands are running: nothing may wait
  size_t exec_length = 0;           // how many they are
  bool transaction_failed = false;  // a command could not be queued: EXEC answers EXECABORT
  bool watched_key_changed = false;
  std::vector<QueuedCommand> queue;
  size_t queued_bytes = 0;  // arguments in `queue`
  std::vector<WatchedKey> watched;
  TransactionReply exec_reply;

  KeyView* view = nullptr;  // of a step, whose commands run as this session's
  SessionId caller = 0;     // of that step, if it is known

  // Subscriptions, sorted so that replies do not depend on hashing.
  std::set<std::string, std::less<>> channels;
  std::set<std::string, std::less<>> patterns;
  std::set<std::string, std::less<>> shard_channels;

  // DYN.QUORUM: how many replicas its requests wait for, ...
  cluster::Levels levels;
  // ... and the one that runs or is queued now, if it has levels of its own.
  std::optional<cluster::Levels> command_levels;

  bool touched = false;       // has something for the driver this turn
  void* transport = nullptr;  // the driver's own handle of this connection; never looked at here

  size_t subscription_count() const { return channels.size() + patterns.size(); }
  bool subscribed() const { return subscription_count() + shard_channels.size() > 0; }
  bool closing() const { return close_after_reply || close_now || close_behind_late; }
  bool held_back() const { return hold_ticket != 0; }
  bool is_script() const { return id == 0; }  // its commands are those of a step
  bool waiting() const { return waiting_until_us != 0; }
  // Nothing but the replies that its client has not read holds it back.
  bool held_by_owing() const { return held_back() && !postponed && !waiting(); }
  // Whether it waits where a client of Redis would wait too: for a key, for WAIT, for the end of a
  // pause. Any other wait is a delay by this node, and ends by itself.
  bool IsBlocked(bool is_paused, Now now) const;
  bool silent() const { return reply_mode == ReplyMode::kOff || reply_mode == ReplyMode::kSkip; }
  // Whether a command of the transaction has one of the CommandFlags.
  bool HasQueued(uint32_t flags) const {
    return std::ranges::any_of(queue, [flags](const QueuedCommand& queued) {
      return (queued.command->flags & flags) != 0;
    });
  }
  size_t unsent_bytes() const { return output.size() + pushes.size() + in_flight; }
  ClientClass client_class() const {
    return subscribed() || monitoring ? ClientClass::kPubSub : ClientClass::kNormal;
  }
  resp::ReplyWriter writer() { return {output, protocol}; }
  // For what is no reply to a request. It never stands inside a reply, nor before one that is owed
  // where it looks like one: in RESP2, and to a monitor.
  resp::ReplyWriter push_writer() { return {PushOutput(), protocol}; }
  // Behind all that is owed: whole replies or pushes, which a failed commit leaves as they are.
  void Append(std::string_view bytes);

 private:
  std::string& PushOutput();
  std::string& AddKnown();
};

}  // namespace cartwheel::server
