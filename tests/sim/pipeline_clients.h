// The clients of one database in pipeline_world.h: a writer and two readers, which send further
// commands without waiting for replies. A key's first letter says whether it is a string, a hash or
// a list.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/pipeline_history.h"
#include "tests/sim/world.h"

namespace cartwheel::sim {

class PipelineClients {
 public:
  struct Options {
    int database = 0;
    std::array<Host, 3> gateways{};  // the writer's first
    std::vector<std::string> keys;   // at least one is a string
    bool has_blocks = false;         // transactions and scripts
    bool flushes = false;            // in transactions. No key may be a list then.
    bool expects_errors = true;
  };

  // The references must outlive this object.
  PipelineClients(Cluster& cluster, Random& random, WorldResult& result, Options options);

  void TakeReplies();
  void SendSome();
  // The clients at this node go away, and their calls stay without a reply.
  void Leave(Host host);
  bool is_idle() const;
  // Call when the cluster is healthy, and all clients are idle.
  void Check();

 private:
  struct Sent {
    size_t queued = 0;  // the replies before its own
    size_t write = 0;   // its number, or 0 for a read
    std::vector<std::string> keys;
    PipelineHistory::Read read{};
  };
  struct Connection {
    std::unique_ptr<Caller> caller;
    std::deque<Sent> sent;
  };

  std::vector<std::string> DrawKeys(size_t count, bool only_strings);
  void SendWrite(Connection& connection);
  void SendRead(size_t number);
  void SendAsBlock(Connection& connection, const std::vector<Caller::Words>& commands, Sent& sent);
  void Take(Sent& sent, const resp::Reply& reply);

  Cluster& cluster_;
  Random& random_;
  WorldResult& result_;
  const Options options_;
  const size_t depth_ = random_.Percent(30) ? 3 : 40;  // of a pipeline, at most
  const unsigned percent_own_reads_ = random_.Percent(50) ? 0 : 30;
  std::array<Connection, 3> connections_;
  PipelineHistory history_;
};

}  // namespace cartwheel::sim
