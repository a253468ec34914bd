// Four real servers and one partition that matters. The caller decides when each frame arrives,
// when time passes and when the partition moves, so it can aim faults at single messages.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/ring/topology.h"
#include "cluster/wire/message.h"
#include "server/core/server.h"
#include "server/peers/node_driver.h"
#include "storage/engine.h"
#include "tests/sim/clock.h"

namespace cartwheel::sim {

class SmallCluster {
 public:
  static constexpr size_t kNodes = 4;
  static std::string KeyOf(const std::string& name) { return "{small}" + name; }
  static cluster::Partition partition() { return cluster::PartitionOfKey(KeyOf("")); }
  static cluster::NodeId IdOf(size_t at) { return cluster::NodeId{at + 1}; }

  struct Answer {
    uint64_t call;
    size_t at;
    std::string text;  // empty for nil; an error begins with '-'
  };

  // All are linked, and complete.
  explicit SmallCluster(uint64_t seed);

  int64_t now_us() const { return now_us_; }
  server::NodeDriver& driver(size_t at) {
    return members_[at].server->parts().member.node_driver();
  }
  server::ClusterCalls& calls(size_t at) { return *members_[at].server->parts().cluster_calls; }
  MachineClock& clock(size_t at) { return members_[at].clock; }
  bool AreAllComplete();

  // Sends a command on a connection of its own. A paused node goes on with it, before its timers.
  void Call(size_t at, uint64_t call, const std::vector<std::string>& command);
  std::vector<Answer> TakeAnswers() { return std::exchange(answers_, {}); }

  // Returns the next message on a wire, or nullopt if none can arrive now.
  std::optional<cluster::Message> Peek(size_t from, size_t to);
  void Deliver(size_t from, size_t to);
  void PassTime(int64_t microseconds);

  void SetLinked(size_t a, size_t b, bool linked);
  // Frames wait on the wire, and neither end notices.
  void Stall(size_t from, size_t to, int64_t microseconds) {
    wires_[from][to].stalled_until_us = now_us_ + microseconds;
  }
  void Pause(size_t at, int64_t microseconds) {
    members_[at].paused_until_us = now_us_ + microseconds;
  }
  bool IsPaused(size_t at) const { return now_us_ < members_[at].paused_until_us; }
  // The new process has no links.
  void Restart(size_t at, bool loses_disk);

  // The move takes a step if it can. If there is none, the owner in this place begins to leave.
  void Move(size_t place);
  bool IsMoving() const { return !records_.back().moves.empty(); }
  // Gives the node the latest topology. Returns false if it is paused, or has that one already.
  bool Adopt(size_t at);
  // Returns the latest topology's epoch, the partition's owners and its move, for people.
  std::string DescribeOwners() const;

 private:
  struct Member {
    std::unique_ptr<storage::Engine> engine;
    std::unique_ptr<server::Server> server;
    MachineClock clock;
    size_t epoch = 1;  // that it has adopted
    int64_t paused_until_us = 0;
    std::map<server::SessionId, uint64_t> calls;
  };
  struct Wire {
    bool linked = false;
    int64_t stalled_until_us = 0;
    std::deque<std::string> frames;
  };

  server::Now NowAt(size_t at) const { return members_[at].clock.At(now_us_); }
  void EndTurn(size_t at);

  uint64_t random_state_;
  int64_t now_us_ = 0;
  std::vector<cluster::Topology> records_;  // by epoch, from 1 on
  cluster::OwnerTable target_;
  std::array<Member, kNodes> members_;
  std::array<std::array<Wire, kNodes>, kNodes> wires_;
  std::vector<Answer> answers_;
};

}  // namespace cartwheel::sim
