// Clients of this node that wait for something to take from keys (BLPOP and its kind), wherever
// those keys are.
//
// The command is tried on all its keys, one after the other unless they are of one team. If
// all are empty, the client waits, and the keys' coordinators are told. A coordinator says when
// there is something (awaited_keys.h), and the command is tried on that key. What it finds gone it
// leaves to others, and keeps its place. A coordinator may be lost with all that it was told, so
// the gateway tells the present one again now and then.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/routing.h"
#include "cluster/record/session_context.h"
#include "server/calls/call_options.h"
#include "server/client/reply.h"
#include "server/client/session.h"
#include "server/client/supply.h"

namespace cartwheel::server {

using WaitId = uint64_t;

class KeyWaits {
 public:
  static constexpr int64_t kTellsEveryUs = 5'000'000;

  // To be done, in this order: run the command with these arguments, whose reply is for Tried; ...
  struct Try {
    WaitId wait;
    const Command* command;
    std::vector<std::string> args;
    CallOptions options;
  };
  // ... tell the coordinator of the key that a client waits for it, or no longer; ...
  struct Tell {
    WaitId wait;
    cluster::Database database;
    std::string key;
    int64_t since_ms;
    bool is_over;
    Wanted wanted;
    cluster::Levels levels{};
  };
  // ... and the reply to the client.
  struct Ended {
    ReplyPlace place;
    Reply reply;
  };
  using Output = std::variant<Try, Tell, Ended>;

  void Begin(ReplyPlace place, const Command& command, Args args, const CallOptions& options,
             const cluster::Routing& routing, cluster::Time now);
  // `reply`: of the last Try of the wait.
  void Tried(WaitId wait, Reply reply);
  // The key has something.
  void Ready(WaitId wait, std::string_view key);
  // A coordinator is going away, or has come and may lack items that other owners have. So all
  // clients look at their keys again.
  void LookAgain(cluster::Time now);
  void OnTime(cluster::Time now);
  int64_t NextDeadline() const;
  // Returns false if the session does not wait. Else it is told that there was nothing, or the
  // error.
  bool End(SessionId session, std::string_view error);
  // The session is gone.
  void Forget(const cluster::SessionContext& session);

  std::vector<Output> TakeOutputs() { return std::exchange(outputs_, {}); }
  size_t size() const { return waits_.size(); }
  // For INFO.
  struct Counts {
    size_t beginning = 0;  // clients that have yet to find their keys empty
    size_t keys = 0;
    size_t keys_of_group_readers = 0;
  };
  Counts Count() const;

 private:
  static constexpr size_t kAllKeys = SIZE_MAX;
  static constexpr size_t kLastIdsOfAll = SIZE_MAX - 1;  // what "$" of XREAD stands for
  struct Attempt {
    size_t key;  // or one of the two above
    bool was_woken;
  };
  struct Wait {
    ReplyPlace place;
    const Command* command;
    std::vector<std::string> args;
    std::vector<std::string> keys;
    CallOptions options;
    std::vector<Wanted> wanted{};  // for each key
    int64_t since_ms = 0;
    int64_t until_us = INT64_MAX;
    int64_t due_us = 0;            // it ends then, or the coordinators are told again
    std::deque<Attempt> to_try{};  // the first one is under way
    bool is_told = false;          // coordinators know of it
    bool must_look = false;        // a look was refused, and is repeated when the wait is due
    // It was ended while it tried: the reply, unless it takes something.
    std::optional<Reply> last_reply{};
  };
  using Waits = std::map<WaitId, Wait>;

  static std::expected<OperationRequest, std::string> Parse(Wait& wait, Args args);
  void TakeLastIds(Waits::iterator wait, Reply reply);
  void Schedule(WaitId id, Wait& wait, int64_t now_us);
  void LookAtAll(WaitId id, Wait& wait, int64_t now_us);
  void GiveUp(Waits::iterator wait, Reply reply);
  void Erase(Waits::iterator wait);
  void TryNext(WaitId id, Wait& wait);
  static Tell TellOf(WaitId id, const Wait& wait, size_t key, bool is_over);
  void TellAll(WaitId id, const Wait& wait, bool is_over);
  void Finish(Waits::iterator wait, Reply reply);

  Waits waits_;
  std::set<std::pair<int64_t, WaitId>> due_;
  std::vector<Output> outputs_;
  WaitId next_id_ = 1;
};

}  // namespace cartwheel::server
