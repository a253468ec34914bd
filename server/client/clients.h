// The sessions of this node: which of them wait, which have output, and how they end.
//
// Sessions that wait go on in the order in which they began to wait. This class runs no request:
// the Dispatcher asks it which sessions may go on.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/replica/change_feed.h"
#include "server/client/changed_keys.h"
#include "server/client/pub_sub.h"
#include "server/client/reply.h"
#include "server/client/session.h"
#include "server/client/telemetry.h"
#include "server/client/waiting_clients.h"
#include "server/client/watch_table.h"
#include "server/config/config.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Clients {
 public:
  using Sessions = std::map<SessionId, std::unique_ptr<Session>>;

  // All arguments outlive it.
  Clients(const Config& config, Statistics& statistics, const cluster::ChangeFeed& feed)
      : config_(config), statistics_(statistics), watches_(feed), changed_keys_(feed) {}

  // ---- connections

  Session& Add(Endpoint endpoint, Now now);
  void Remove(Session& session);
  const Sessions& all() const { return sessions_; }
  // Returns nullptr if the session is gone.
  Session* Find(SessionId id) const;
  // The session runs no further request, and watches and waits for nothing. Without `after_reply`
  // its unsent replies are dropped.
  void Close(Session& session, std::string_view reason, bool after_reply);
  // Returns the sessions that were closed while a command of theirs was blocked at other nodes.
  std::vector<SessionId> TakeAbandoned() { return std::exchange(abandoned_, {}); }
  // Closes the sessions that are idle, or have had too many unsent replies, for too long.
  void Inspect(Now now);

  // ---- waits

  void Hold(Session& session, ClientWait wait);
  // Reserves the reply of the running command. It is `at_timeout` unless Answer comes first.
  void Block(Session& session, int64_t until_us, std::string at_timeout);
  // Gives the reply that a Blocked, AwaitsWork or AwaitsSave session waits for. The requests behind
  // it run in the next turn.
  void Answer(Session& session, std::string bytes, Position::RestsOn rests_on, Now now);
  // Ends the session's wait if it is over or has to be looked at again. Returns whether the caller
  // is to go on with the session's requests.
  bool Wake(Session& session, Now now);
  // Returns the sessions that wait, the longest first.
  std::vector<Session*> Held() const;
  // Asks for a wake-up at this monotonic time, or before.
  void WakeAt(int64_t at_us) { next_wake_us_ = std::min(next_wake_us_, at_us); }
  // Returns whether a wake-up is due. The caller then calls Wake for all that are held.
  bool TakeWakeUp(Now now);
  int64_t NextDeadline() const { return behind_commit_.empty() ? next_wake_us_ : 0; }

  // Whether the client has to read before its next request runs.
  bool HasTooManyUnsent(const Session& session) const {
    return session.unsent_bytes() > MostUnsent();
  }
  bool WantsInput(const Session& session, bool is_paused, Now now) const;
  void NoteSent(Session& session, size_t bytes, Now now);

  // ---- output

  // Marks that the session has output or a new state for the driver.
  void Touch(Session& session) {
    if (!std::exchange(session.touched, true)) touched_.push_back(&session);
  }
  // Moves the session's filled replies to its output.
  void Send(Session& session) {
    if (session.replies.has_pending()) SendPending(session);
    Touch(session);
  }
  Position PositionOf(Position::RestsOn rests_on) const {
    return {rests_on, rests_on == Position::RestsOn::kNothing ? 0 : turn_};
  }
  // Returns how many subscribers on this node got the message.
  size_t Publish(PubSub::Kind kind, std::string_view channel, std::string_view message);
  void SetMonitoring(Session& session, bool on);
  void FeedMonitors(const Session& from, const Command& command, Args args, Now now) {
    if (monitors_ > 0) WriteToMonitors(from, command, args, now);
  }

  // ---- the end of a turn, in this order

  uint64_t turn() const { return turn_; }
  void BeforeCommit();
  // Each reply that rests on the failed commit becomes this error.
  void FailReplies(std::string_view error, bool of_read);
  void AfterCommit();
  // Returns whether a session of the server itself has output.
  bool EndTurn(Now now);
  std::span<Session* const> touched() const { return touched_; }
  void ClearTouched();

  // ---- what sessions follow

  PubSub& pub_sub() { return pub_sub_; }
  WatchTable& watches() { return watches_; }
  ChangedKeys& changed_keys() { return changed_keys_; }
  WaitingClients& waiting() { return waiting_; }
  // Drops the queue and the watched keys.
  void ResetTransaction(Session& session);

 private:
  void Release(Session& session);
  void Detach(Session& session);
  void SendPending(Session& session);
  void CheckOutputLimit(Session& session, Now now);
  size_t MostUnsent() const;
  void WriteToMonitors(const Session& from, const Command& command, Args args, Now now);

  const Config& config_;
  Statistics& statistics_;
  PubSub pub_sub_;
  WatchTable watches_;
  ChangedKeys changed_keys_;
  WaitingClients waiting_{changed_keys_};
  Sessions sessions_;
  SessionId next_id_ = 1;
  std::map<uint64_t, Session*> held_;  // by ticket
  uint64_t next_ticket_ = 1;
  int64_t next_wake_us_ = INT64_MAX;
  std::vector<SessionId> abandoned_;
  std::vector<Session*> touched_;
  std::vector<SessionId> behind_commit_;  // their next reply waits for the next turn's commit
  uint64_t turn_ = 1;                     // the one whose commit comes next
  uint64_t output_turn_ = 1;              // the one after whose commit the output leaves
  size_t total_unsent_ = 0;               // as of the last inspection
  size_t monitors_ = 0;
};

}  // namespace cartwheel::server
