// Owns the client sessions of this node. Tracks which wait and which have output, and closes them.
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
#include "server/client/awaited_keys.h"
#include "server/client/changed_keys.h"
#include "server/client/monitors.h"
#include "server/client/notifications.h"
#include "server/client/pub_sub.h"
#include "server/client/reply.h"
#include "server/client/session.h"
#include "server/client/telemetry.h"
#include "server/client/tracking.h"
#include "server/client/watch_table.h"
#include "server/config/config.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Clients {
 public:
  using Sessions = std::map<SessionId, std::unique_ptr<Session>>;

  // All arguments must outlive this object.
  Clients(const Config& config, Statistics& statistics, const cluster::ChangeFeed& feed)
      : config_(config),
        statistics_(statistics),
        watches_(feed),
        changed_keys_(feed),
        notifications_(config, pub_sub_, feed),
        tracking_(
            config, feed, [this](SessionId id) { return Find(id); },
            [this](Session& session) { Send(session); }) {}

  // ---- connections

  Session& Add(Endpoint endpoint, Now now);
  void Remove(Session& session);
  const Sessions& all() const { return sessions_; }
  // Returns nullptr if the session is gone.
  Session* Find(SessionId id) const;
  // Begins to close the session: it runs no further request, and its watches and waits end. Its
  // unsent replies are still sent if `after_reply` is true, and dropped otherwise.
  void Close(Session& session, std::string_view reason, bool after_reply);
  // Closes it at once for a reply that passes a limit, which is counted and logged.
  void CloseForOutput(Session& session, std::string_view reason);
  // Returns the sessions that were closed while a command of theirs was blocked at other nodes.
  std::vector<SessionId> TakeAbandoned() { return std::exchange(abandoned_, {}); }
  // Closes the sessions that have exceeded the idle `timeout` or client-output-buffer-limit.
  void Inspect(Now now);

  // ---- waits

  void Hold(Session& session, ClientWait wait);
  // Blocks the session and reserves the reply of its running command. The client gets `at_timeout`
  // at `until_us`, unless Answer is called first.
  void Block(Session& session, int64_t until_us, std::string at_timeout);
  // Puts the session that Block has just blocked into the queues of its keys, until its wait
  // ends.
  void AwaitKeys(Session& session, const OperationRequest& request);
  // Supplies the reply that a session waits for in the state Blocked, AwaitsWork or AwaitsSave. The
  // session's following requests run in the next turn.
  void Answer(Session& session, std::string bytes, Position::RestsOn rests_on, Now now);
  // Releases the session if its wait is over, or if its delayed request should be tried again.
  // Returns true if so; the caller then runs the session's requests.
  bool Wake(Session& session, Now now);
  // Returns the waiting sessions, beginning with the one that has waited longest.
  std::vector<Session*> Held() const;
  // Asks for a wake-up at this monotonic time, or before.
  void WakeAt(int64_t at_us) { next_wake_us_ = std::min(next_wake_us_, at_us); }
  // Returns whether a wake-up is due, and resets it. If so, call Wake for each session of Held().
  bool TakeWakeUp(Now now);
  int64_t NextDeadline() const { return behind_commit_.empty() ? next_wake_us_ : 0; }

  // Whether the client has so many unsent replies that its next request must wait until it reads.
  bool HasTooManyUnsent(const Session& session) const {
    return session.unsent_bytes() > MostUnsent();
  }
  bool WantsInput(const Session& session, bool is_paused, Now now) const;
  void NoteSent(Session& session, size_t bytes, Now now);

  // ---- output

  // Marks the session for the event loop, which sends its output and checks its state at the end of
  // the turn.
  void Touch(Session& session) {
    if (!std::exchange(session.touched, true)) touched_.push_back(&session);
  }
  // Moves the pending replies that are ready to the session's output, and calls Touch.
  void Send(Session& session) {
    if (session.replies.has_pending()) SendPending(session);
    Touch(session);
  }
  Position PositionOf(Position::RestsOn rests_on) const {
    return {rests_on, rests_on == Position::RestsOn::kNothing ? 0 : turn_};
  }
  // Returns how many subscribers on this node got the message.
  size_t Publish(PubSub::Kind kind, std::string_view channel, std::string_view message);

  // ---- the end of a turn: the server calls these in this order

  uint64_t turn() const { return turn_; }
  void BeforeCommit();
  // Replaces each reply that depends on the failed commit with `error`. `of_read` means that a disk
  // read failed, which also fails replies that only read stored data.
  void FailReplies(std::string_view error, bool of_read);
  void AfterCommit();
  // Returns whether one of the server's internal clients (import, export) has output.
  bool EndTurn(Now now);
  std::span<Session* const> touched() const { return touched_; }
  void ClearTouched();

  // ---- subscriptions, monitors, watched keys and keys that blocked clients wait for

  PubSub& pub_sub() { return pub_sub_; }
  Monitors& monitors() { return monitors_; }
  WatchTable& watches() { return watches_; }
  ChangedKeys& changed_keys() { return changed_keys_; }
  AwaitedKeys& awaited_keys() { return awaited_keys_; }
  Notifications& notifications() { return notifications_; }
  Tracking& tracking() { return tracking_; }
  // Ends the session's MULTI: drops its queued commands and unwatches its keys.
  void ResetTransaction(Session& session);

 private:
  void Release(Session& session);
  void LeaveQueues(Session& session);
  void Detach(Session& session);
  void SendPending(Session& session);
  void CheckOutputLimit(Session& session, Now now);
  size_t MostUnsent() const;

  const Config& config_;
  Statistics& statistics_;
  PubSub pub_sub_;
  Monitors monitors_{[this](Session& session) { Touch(session); }};
  WatchTable watches_;
  ChangedKeys changed_keys_;
  AwaitedKeys awaited_keys_{changed_keys_};
  Notifications notifications_;
  Tracking tracking_;
  Sessions sessions_;
  SessionId next_id_ = 1;
  std::map<uint64_t, Session*> held_;  // waiting sessions, by Session::hold_ticket
  uint64_t next_ticket_ = 1;
  int64_t next_wake_us_ = INT64_MAX;
  std::vector<SessionId> abandoned_;
  std::vector<Session*> touched_;
  std::vector<SessionId> behind_commit_;  // sessions whose next reply awaits the next turn's commit
  uint64_t turn_ = 1;                     // the turn that commits next
  uint64_t output_turn_ = 1;              // output written now is sent after this turn's commit
  size_t total_unsent_ = 0;               // bytes of all clients, as of the last Inspect
};

}  // namespace cartwheel::server
