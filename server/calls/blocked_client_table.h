// Keeps the clients of this node that are blocked in BLPOP or a similar command, whichever nodes
// own their keys.
//
// The command is first tried on all its keys: at once if they are of one team, and otherwise one
// after the other. If all keys are empty, the client waits, and this node tells the keys'
// coordinators so. A coordinator reports when a key has an item (awaited_keys.h), and the command
// is then tried on that key. If the item is gone by then, the client keeps its place in the
// coordinator's queue. A new coordinator does not know the waiting clients, so this node repeats
// its message every kTellsEveryUs.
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
#include "cluster/ring/tag_rules.h"
#include "server/calls/call_options.h"
#include "server/client/reply.h"
#include "server/client/session.h"
#include "server/client/supply.h"

namespace cartwheel::server {

using WaitId = uint64_t;

class BlockedClientTable {
 public:
  static constexpr int64_t kTellsEveryUs = 5'000'000;

  // Try, Tell and Ended are the outputs of this class, which the caller carries out in order. A Try
  // asks the caller to run this command, and to pass its reply to Tried.
  struct Try {
    WaitId wait;
    const Command* command;
    std::vector<std::string> args;
    CallOptions options;
  };
  // A Tell asks the caller to tell the key's coordinator that a client waits for the key. If
  // `is_over` is set, the message is that the client waits no longer.
  struct Tell {
    WaitId wait;
    cluster::Database database;
    std::string key;
    int64_t since_ms;
    bool is_over;
    Wanted wanted;
    cluster::Levels levels{};
  };
  // An Ended asks the caller to give the client its reply. The client's wait is over.
  struct Ended {
    ReplyPlace place;
    Reply reply;
  };
  using Output = std::variant<Try, Tell, Ended>;

  void Begin(ReplyPlace place, const Command& command, Args args, const CallOptions& options,
             const cluster::Routing& routing, cluster::Time now);
  // Takes the reply to the wait's last Try.
  void Tried(WaitId wait, Reply reply);
  // Call when the key's coordinator reports that the key has an item for this wait. The command is
  // then tried on that key.
  void Ready(WaitId wait, std::string_view key);
  // Tries the commands of all waiting clients again, on all their keys. Call it when a coordinator
  // is about to stop, or when a node has come that may now coordinate keys. That node may lack
  // items that other owners have, and would then wake no client for them.
  void LookAgain(cluster::Time now);
  // Takes the waits along whose keys have other stored names now.
  void Follow(const cluster::Tagging& tagging);
  void OnTime(cluster::Time now);
  int64_t NextDeadline() const;
  // Ends the session's wait with `error`, or with a null reply if `error` is empty. An attempt that
  // is under way may still bring an item instead. Returns false if the session does not wait.
  bool End(SessionId session, std::string_view error);
  // Call before the session is destroyed. Its wait ends without a reply.
  void Forget(const cluster::SessionContext& session);

  std::vector<Output> TakeOutputs() { return std::exchange(outputs_, {}); }
  size_t size() const { return waits_.size(); }
  // The numbers of waiting clients and of their keys that INFO needs.
  struct Counts {
    size_t beginning = 0;  // clients that are still in the first tries of their command
    size_t keys = 0;
    size_t keys_of_group_readers = 0;
  };
  Counts Count() const;

 private:
  static constexpr size_t kAllKeys = SIZE_MAX;
  // An attempt with this `key` reads the last id of each stream, which "$" in XREAD stands for.
  static constexpr size_t kLastIdsOfAll = SIZE_MAX - 1;
  struct Attempt {
    size_t key;  // an index into Wait::keys, or kAllKeys, or kLastIdsOfAll
    bool was_woken;
  };
  struct Wait {
    ReplyPlace place;
    const Command* command;
    std::vector<std::string> args;
    std::vector<std::string> keys;
    CallOptions options;
    std::vector<Wanted> wanted{};  // what the client waits for in each of `keys`
    int64_t since_ms = 0;
    int64_t until_us = INT64_MAX;
    int64_t due_us = 0;            // when the wait times out, or the coordinators are told again
    std::deque<Attempt> to_try{};  // the attempts to make; the first one is under way
    bool is_told = false;          // the keys' coordinators were told that the client waits
    bool must_look = false;  // an attempt was refused, so all keys are tried again at `due_us`
    // This is set if the wait timed out or was ended while an attempt was under way. The client
    // gets this reply after the attempt, unless the attempt takes an item.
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
