// A node: the production server on a simulated machine, built as server/main.cc builds it, and
// driven turn by turn as the libuv shell does: inputs, EndTurn, outputs.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/wire/protocol.h"
#include "server/core/server.h"
#include "server/peers/node_driver.h"
#include "tests/sim/check_replicas.h"
#include "tests/sim/feed_checker.h"
#include "tests/sim/machine.h"

namespace cartwheel::sim {

struct NodeOptions {
  Host host = 0;  // its NodeId is one more
  std::vector<cluster::Member> members;
  // Instead of a fixed list: whom the cluster begins with, where members and owners change.
  std::optional<cluster::Topology> topology;
  size_t moves_at_once = 0;
  cluster::Levels levels;
  server::Config config;
  uint64_t seed = 0;
  int64_t skew_us = 0;
  bool checks_feed = false;
  struct SearchSlices {
    int64_t slice_ns = 1'000'000;
    int64_t pause_us = 0;
  };
  SearchSlices search_slices{};
};

constexpr cluster::NodeId NodeIdOf(Host host) {
  return cluster::NodeId{host + 1};
}
constexpr Host HostOf(cluster::NodeId node) {
  return static_cast<Host>(node) - 1;
}

class Node {
 public:
  struct Accepted {
    ConnectionId connection = 0;
  };
  struct Received {
    ConnectionId connection = 0;
    std::string bytes;
  };
  struct Closed {
    ConnectionId connection = 0;
  };
  struct PeerIsUp {
    Host peer = 0;
    cluster::Run run{};                                     // of the peer
    cluster::Run known{};                                   // of this node, as the peer knows it
    cluster::Protocol protocol = cluster::kNewestProtocol;  // the newest that both speak
  };
  struct PeerIsDown {
    Host peer = 0;
  };
  struct FromPeer {
    Host peer = 0;
    std::string frame;
  };
  struct Datagram {
    std::string bytes;
  };
  // Somebody has asked it for its cluster.
  struct Asked {};
  // What an operator wants of it.
  struct Operate {
    enum class What : uint8_t { kReweight, kLeave, kForget, kCancel, kCommit, kRepair };
    What what = What::kCommit;
    cluster::NodeId node{};
    uint32_t weight = 0;
    cluster::Partition partition = 0;  // of kRepair
  };
  using Input = std::variant<Accepted, Received, Closed, PeerIsUp, PeerIsDown, FromPeer, Datagram,
                             Operate, Asked>;

  struct ToClient {
    ConnectionId connection = 0;
    std::string bytes;
    bool closes = false;  // behind them
  };
  struct ToPeer {
    Host peer = 0;
    std::string bytes;  // whole frames
  };
  struct Output {
    std::vector<ToClient> to_clients;
    std::vector<ToPeer> to_peers;
    std::vector<ToPeer> datagrams;
    std::optional<std::string> missing_in_feed;  // a change of the turn
  };

  explicit Node(NodeOptions options);
  ~Node();

  Machine& machine() { return machine_; }
  const NodeOptions& options() const { return options_; }

  // Starts a process. An error: why it does not start.
  std::optional<std::string> Boot(int64_t now_us);
  bool running() const { return server_ != nullptr; }
  // Counts processes.
  uint64_t life() const { return life_; }

  void Give(Input input) { inputs_.push_back(std::move(input)); }
  bool has_inputs() const { return !inputs_.empty(); }
  Output RunTurn(int64_t now_us);
  // True time of the server's next deadline.
  int64_t NextDeadline();

  // SIGTERM. The node goes on until it may stop.
  void RequestStop() { server_->parts().lifecycle.RequestShutdown("SIGTERM"); }
  bool may_stop() const { return server_->parts().lifecycle.may_stop(); }
  // The process ends: with what it had answered, by kill -9, or because the machine's power went.
  Output Stop(int64_t now_us);
  void Kill();
  void LosePower(int64_t now_us);

  // While it runs.
  bool HasUnappliedEntries() const {
    return server_->parts().member.node().teams().WithUnappliedWrites().any();
  }
  void SetSearchSlices(NodeOptions::SearchSlices slices);  // until its next start
  cluster::Replica& store() { return server_->parts().replica; }
  const cluster::Ring& ring() const { return server_->parts().member.node().ring(); }
  // nullptr: its members are fixed, or it is not one any more.
  const cluster::Topology* topology() const;
  uint64_t epoch() const;
  // Whom it wants to ask for their cluster; what it answers who does; what it was answered, or not.
  std::vector<cluster::Membership::Ask> TakeAsks() { return std::exchange(asks_, {}); }
  cluster::JoinReply Answer(const cluster::JoinRequest& request, int64_t now_us);
  void Take(const cluster::NodeAddress& from, const cluster::JoinReply* reply, int64_t now_us);
  // What is on its way to it, and from it.
  std::string Report() const;
  Host CoordinatorOf(const std::string& key) const {
    return HostOf(server_->parts().member.node().routing().CoordinatorOf({0, key}));
  }
  // Whether some of what an operator has repaired is still to be done.
  bool compares() const {
    return server_->parts().member.node().repair().anti_entropy().schedule().asked_for() > 0;
  }
  bool rebuilds() const {
    return server_->parts().member.node().repair().RebuildingPartitions() > 0;
  }
  bool has_all_votes() const {
    return server_->parts().member.node().standings().HasVote(NodeIdOf(options_.host),
                                                              cluster::PartitionSet().set());
  }
  bool HasReportOf(cluster::NodeId owner, cluster::Partition partition) const {
    return server_->parts().member.node().repair().collector().LastWordOf(partition, owner) !=
           nullptr;
  }
  // The commands of its clients that this process has counted as sloppy.
  uint64_t sloppy_commands() const;
  // Hints that wait for somebody, and each of their writes.
  uint64_t hints();
  std::vector<OwedRegister::Debt> Owed();
  // Whether a write has come, in the record too unless that may have been forgotten.
  bool Has(const std::string& key, cluster::Dot dot, bool may_be_forgotten);

 private:
  struct Client {
    ConnectionId connection;
    server::Session* session;
  };

  cluster::RunStart BeginRun();
  void Handle(const Accepted& input, server::Now now);
  void Handle(const Received& input, server::Now now);
  void Handle(const Closed& input, server::Now now);
  void Handle(const PeerIsUp& input, server::Now now);
  void Handle(const PeerIsDown& input, server::Now now);
  void Handle(const FromPeer& input, server::Now now);
  void Handle(const Datagram& input, server::Now now);
  void Handle(const Operate& input, server::Now now);
  void Handle(const Asked& /*input*/, server::Now /*now*/) {}
  Output TakeOutput(server::Now now);
  void EndProcess();

  const NodeOptions options_;
  Random random_;
  Machine machine_;
  std::unique_ptr<storage::Engine> engine_;
  std::unique_ptr<server::Server> server_;
  std::optional<FeedChecker> feed_checker_;
  uint64_t life_ = 0;
  // As if it were on a disk of its own that nothing happens to: who loses what it has promised as a
  // voter is another node, with another id.
  std::optional<cluster::PaxosRegister::State> register_;
  std::vector<cluster::Membership::Ask> asks_;
  std::vector<Input> inputs_;
  std::map<ConnectionId, Client> clients_;
};

}  // namespace cartwheel::sim
