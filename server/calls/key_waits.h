// Clients of this node that wait for something to take from keys (BLPOP and its kind), wherever
// those keys are.
//
// The command is tried on all its keys, one after the other unless they are of one team. If all are
// empty, the client waits, and the keys' coordinators are told. A coordinator says when a key has
// an item (awaited_keys.h), and the command is tried on that key. If the item is gone by then, the
// client keeps its place in the queue. A new coordinator does not know the waiting clients, so the
// gateway tells the present coordinator again now and then.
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

  // Outputs, which the caller carries out in order: run this command, and pass its reply to Tried;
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
  // ... or give the client its reply.
  struct Ended {
    ReplyPlace place;
    Reply reply;
  };
  using Output = std::variant<Try, Tell, Ended>;

  void Begin(ReplyPlace place, const Command& command, Args args, const CallOptions& options,
             const cluster::Routing& routing, cluster::Time now);
  // Takes the reply to the wait's last Try.
  void Tried(WaitId wait, Reply reply);
  // The key's coordinator says that the key has something for this wait.
  void Ready(WaitId wait, std::string_view key);
  // A coordinator is going away, or has come and may lack items that other owners have. So all
  // clients look at their keys again.
  void LookAgain(cluster::Time now);
  void OnTime(cluster::Time now);
  int64_t NextDeadline() const;
  // Ends the session's wait with `error`, or with a null reply if `error` is empty. An attempt that
  // is under way may still bring an item instead. Returns false if the session does not wait.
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
    size_t key;  // an index into Wait::keys, or one of the two constants above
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
    bool is_told = false;          // the keys' coordinators were told that the client waits
    bool must_look = false;        // a look was refused, and is repeated when the wait is due
    // Set if the wait was ended during an attempt: the reply, unless the attempt takes an item.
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
