// A store under an Executor, without a node around them: a replica in the small worlds of
// collections.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cluster/record/floor_tracker.h"
#include "server/execute/executor.h"
#include "server/table/command.h"
#include "storage/memory_engine.h"
#include "tests/doubles/kept_replica.h"
#include "tests/doubles/reply_reader.h"

namespace cartwheel::sim {

struct BareReplica {
  using Words = std::vector<std::string>;

  BareReplica(cluster::Partition of, bool is_owner, uint64_t seed)
      : partition(of), owns(is_owner), store(Open(seed)) {}

  cluster::KeptReplica Open(uint64_t seed) {
    const cluster::Ownership ownership{.alone = false,
                                       .owned = cluster::PartitionSet().set(partition, owns)};
    cluster::KeptReplica opened =
        *cluster::KeptReplica::Open(*engine, {.actor_seed = seed, .ownership = ownership});
    opened.vnodes().ActorOf(partition);
    opened.vnodes().MarkComplete(partition);
    return opened;
  }

  // Does not commit. The store keeps the effect of the command's last write.
  resp::Reply Call(const Words& words, int64_t now_ms) {
    const std::vector<std::string_view> args(words.begin(), words.end());
    server::OperationRequest request;
    executor.Parse(*server::FindCommand(args[0]), args, 0, request).value();
    std::string bytes;
    resp::ReplyWriter reply(bytes, resp::Protocol::kResp2);
    const bool is_one_read_key =
        request.keys.size() == 1 && server::AccessOf(request.operation) == server::Access::kUpdate;
    const auto outcome =
        executor.Run(request, {}, {.now = {.unix_ms = now_ms}, .only_plans = true}, reply);
    for (size_t key = 0; key < outcome.changes.size(); ++key) {
      if (outcome.changes[key].kind() != cluster::Change::Kind::kNone)
        executor.WritePlanned(request, key, {.now_ms = now_ms, .is_loaded = is_one_read_key},
                              store.effect, reply);
    }
    return resp::ReadReplies(bytes)->front();
  }

  const cluster::Vnode& vnode() { return store.vnodes().Of(partition); }

  const cluster::Partition partition;
  const bool owns;
  std::unique_ptr<storage::Engine> engine = storage::NewMemoryEngine();
  cluster::KeptReplica store;
  server::Statistics statistics;
  server::ConflictLog conflicts;
  server::Config config;
  cluster::Identities identities;
  server::Executor executor{store, statistics, conflicts, config, identities, 1};
  cluster::FloorTracker bases;
};

}  // namespace cartwheel::sim
