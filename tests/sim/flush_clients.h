// The clients of one database in pipeline_world.h. A writer fills some keys and flushes them, in
// turn. A reader must always find all keys or none, and nothing that an acknowledged write has
// replaced.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/history.h"
#include "tests/sim/world.h"

namespace cartwheel::sim {

class FlushClients {
 public:
  // The references must outlive this object. The writer's gateway comes first.
  FlushClients(Cluster& cluster, Random& random, WorldResult& result, int database,
               std::array<Host, 2> gateways, bool expects_errors);

  void TakeReplies();
  void SendSome();
  // The clients at this node go away, and their calls stay without a reply.
  void Leave(Host host);
  bool is_idle() const { return writer_.awaited == 0 && reader_.awaited == 0; }
  // Call when the cluster is healthy, and all clients are idle.
  void Check();

 private:
  struct Connection {
    std::unique_ptr<Caller> caller;
    size_t awaited = 0;  // replies; the last one matters
    int64_t next_us = 0;
  };

  static void Send(Connection& connection, const std::vector<Caller::Words>& commands);
  std::optional<resp::Reply> TakeLast(Connection& connection, int64_t most_rest_us);
  Caller::Words ReadOfAll() const;
  void CheckRead(const resp::Reply& values, std::optional<int64_t> size);

  Cluster& cluster_;
  Random& random_;
  WorldResult& result_;
  const int database_;
  const bool expects_errors_;
  std::vector<std::string> keys_;
  Connection writer_;
  Connection reader_;
  // A write with an odd number gives it to all keys, and one with an even number flushes them.
  std::vector<Outcome> writes_{Outcome::kOk};
  size_t acknowledged_ = 0;  // the last such write
  size_t due_ = 0;           // the same when the read under way was sent
};

}  // namespace cartwheel::sim
