// Runs the commands that become several calls, and combines the replies of these calls into one.
// There are two kinds: a command that is split without being atomic (WATCH, a sloppy MSET), and a
// walk over the keyspace (SCAN, KEYS, a sloppy FLUSHDB).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "server/calls/keyspace_walk.h"
#include "server/calls/router.h"

namespace cartwheel::server {

// A key that a spanning block has created or deleted. A walk of that block has to show this.
struct UnwrittenKey {
  std::string key;
  bool is_created;
};

class FanOut {
 public:
  // Makes one reply of the replies of all parts.
  using Combiner = std::function<Reply(std::span<const Reply>)>;

  // All references must outlive this object.
  FanOut(cluster::Node& node, const Config& config, const Executor& executor, Router& router,
         CallResults& results)
      : node_(node), config_(config), executor_(executor), router_(router), results_(results) {}

  // Splits the command, and begins each part at the coordinator of its keys. A read has one part
  // for each node, and a write one for each team. The combined reply goes to `origin`. A
  // read with the origin ForRelay has one part for each team instead, and all begin at this node.
  void Scatter(const Origin& origin, const Command& command, Args args, const CallOptions& options,
               cluster::Time now);
  // Begins a command on the whole keyspace. `random` decides where RANDOMKEY looks for a key.
  void BeginWalk(const Origin& origin, const KeyspaceRequest& request, const CallOptions& options,
                 uint64_t random, cluster::Time now, std::vector<UnwrittenKey> unwritten = {});
  // Begins DBSIZE in each of the first `databases`.
  void CountKeys(ReplyPlace place, size_t databases, CallOptions options, Combiner combiner,
                 cluster::Time now);
  void Forget(const cluster::SessionContext& session);
  bool has_walks() const { return !walks_.empty(); }

  void On(const ForGatherer& part, Reply reply);
  void On(const ForWalk& key, Reply reply, cluster::Time now);
  void On(const cluster::ListDone& done, cluster::Time now);
  void OnTime(cluster::Time now);
  int64_t NextDeadline() const { return again_.empty() ? INT64_MAX : again_us_; }

 private:
  // Collects the replies of the calls for single keys, which may arrive in any order.
  struct Parts {
    std::vector<Reply> replies;
    size_t missing = 0;
    bool uncommitted = false;

    // Stores the reply. Returns whether all replies are here now.
    bool Take(size_t part, Reply reply);
  };
  struct Gatherer {
    Origin origin;
    Combiner combiner;
    Parts parts;
  };
  struct Walk {
    Origin origin;
    CallOptions options;
    KeyspaceWalk walk;
    KeyspaceWalk from_start;  // the same before its first step
    int64_t began_us;
    std::vector<UnwrittenKey> unwritten;
    KeyspaceWalk::List list{};  // the last one
    Parts parts{};
  };

  void Go(uint64_t id, KeyspaceWalk::Step step, cluster::Time now);
  cluster::ListedBy ListersOf(const Walk& walk) const;
  bool IsExact(const Walk& walk) const;
  bool BeginAgainSoon(uint64_t id, int64_t patience_ms, cluster::Time now);
  void Ask(uint64_t id, const KeyspaceWalk::Ask& ask, cluster::Time now);

  cluster::Node& node_;
  const Config& config_;
  const Executor& executor_;
  Router& router_;
  CallResults& results_;
  std::map<uint64_t, Gatherer> gatherers_;
  std::map<uint64_t, Walk> walks_;
  std::map<cluster::RequestId, uint64_t> listings_;  // the walk's id, by the id of its listing
  std::vector<uint64_t> again_;                      // the walks that begin anew, and when
  int64_t again_us_ = 0;
  uint64_t next_id_ = 1;
};

}  // namespace cartwheel::server
