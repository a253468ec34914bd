// Commands that become several calls, and whose reply is made of theirs: one on keys with several
// coordinators (MGET, MSET, DEL), and a walk over the keyspace (SCAN, KEYS, FLUSHDB).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "server/calls/keyspace_walk.h"
#include "server/calls/router.h"

namespace cartwheel::server {

class FanOut {
 public:
  // All outlive it.
  FanOut(cluster::Node& node, const Executor& executor, Router& router, CallResults& results)
      : node_(node), executor_(executor), router_(router), results_(results) {}

  // Begins the command once for each of its keys.
  void Scatter(ReplyPlace place, const Command& command, Args args, const CallOptions& options,
               cluster::Time now);
  // `random` decides where RANDOMKEY looks.
  void BeginWalk(ReplyPlace place, const KeyspaceRequest& request, const CallOptions& options,
                 uint64_t random, cluster::Time now);
  void Forget(const cluster::SessionContext& session);

  void On(const ForGatherer& part, Reply reply);
  void On(const ForWalk& key, Reply reply, cluster::Time now);
  void On(const cluster::ListDone& done, cluster::Time now);

 private:
  // The replies about keys, as they come in.
  struct Parts {
    std::vector<Reply> replies;
    size_t missing = 0;
    bool uncommitted = false;

    // Stores the reply. Returns whether all replies are here now.
    bool Take(size_t part, Reply reply);
  };
  struct Gatherer {
    ReplyPlace place;
    resp::Protocol protocol;
    const Command* command;
    Parts parts;
  };
  struct Walk {
    ReplyPlace place;
    CallOptions options;
    KeyspaceWalk walk;
    Parts parts{};
  };

  void Go(uint64_t id, KeyspaceWalk::Step step, cluster::Time now);
  void Ask(uint64_t id, const KeyspaceWalk::Ask& ask, cluster::Time now);

  cluster::Node& node_;
  const Executor& executor_;
  Router& router_;
  CallResults& results_;
  std::map<uint64_t, Gatherer> gatherers_;
  std::map<uint64_t, Walk> walks_;
  std::map<cluster::RequestId, uint64_t> listings_;  // the walk that waits for each listing
  uint64_t next_id_ = 1;
};

}  // namespace cartwheel::server
