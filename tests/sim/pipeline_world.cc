#include "tests/sim/pipeline_world.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/flush_clients.h"
#include "tests/sim/pipeline_clients.h"

namespace cartwheel::sim {
namespace pipeline_world {
namespace {

using cluster::kSecondUs;

class World {
 public:
  explicit World(const WorldOptions& options) : options_(options), random_(options.seed) {}

  WorldResult Run() {
    cluster_.network().SetResentAfter(1000);
    AwaitHealth();
    for (int i = 0; i < 3 && result_.violations.empty(); ++i) Episode();
    for (const Violation& each : cluster_.violations()) result_.violations.push_back(each);
    result_.trace = cluster_.trace().hash();
    result_.virtual_us = cluster_.now_us();
    if (result_.violations.empty()) return std::move(result_);
    for (const auto& [at_us, line] : cluster_.told())
      result_.story += std::to_string(at_us / 1000) + " ms: " + line + '\n';
    return std::move(result_);
  }

 private:
  ClusterSetup DrawSetup() {
    ClusterSetup setup;
    setup.seed = random_.Next();
    setup.nodes = options_.nodes;
    setup.clients = 0;
    setup.skews_us.resize(setup.nodes);
    setup.config.protected_mode = false;
    setup.config.cluster_move_bandwidth = 0;
    setup.config.checkpoint_interval = 0;
    // Among members that have joined, one node coordinates several teams.
    setup.moves = true;
    setup.moves_at_once = cluster::kPartitions;
    std::vector<cluster::TopologyMember> members;
    members.reserve(setup.nodes);
    for (Host host = 0; host < setup.nodes; ++host)
      members.push_back(
          {.node = NodeIdOf(host), .address = Cluster::AddressOf(host), .weight = 100});
    setup.topology =
        With({.cluster_id = 1, .n = setup.levels.n, .members = {}, .owners = {}}, members);
    return setup;
  }

  int64_t Upto(int64_t most) {
    return static_cast<int64_t>(random_.Below(static_cast<uint64_t>(most)));
  }
  Host AnyHost() { return random_.Below(options_.nodes); }

  void ForAllClients(const auto& visit) {
    for (PipelineClients& each : clients_) visit(each);
    if (flushers_) visit(*flushers_);
  }

  // ---- episodes; each begins and ends with a healthy cluster

  void Episode() {
    for (int i = 0; i < 2; ++i) clients_.emplace_back(cluster_, random_, result_, DrawClients());
    if (random_.Percent(30)) {
      flushers_.emplace(cluster_, random_, result_, databases_++, std::array{AnyHost(), AnyHost()},
                        options_.faults || options_.moves);
    }
    Pass(Upto(kSecondUs / 10));
    if (options_.moves) ChangeOwners();
    if (options_.faults && options_.nodes >= 3) Strike();
    cluster_.Tell("all nodes and links are well");
    cluster_.network().Heal();
    for (Host host = 0; host < options_.nodes; ++host) {
      cluster_.Resume(host);
      cluster_.Start(host);
    }
    Pass(kSecondUs / 5);
    for (int i = 0; i < 6000 && !is_idle(); ++i) Pass(10'000, /*sends=*/false);
    if (!is_idle()) result_.violations.push_back({"every command gets a reply", "", ""});
    AwaitHealth();
    ForAllClients([](auto& each) { each.Check(); });
    clients_.clear();
    flushers_.reset();
  }

  bool is_idle() const {
    return std::ranges::all_of(clients_, &PipelineClients::is_idle) &&
           (!flushers_ || flushers_->is_idle());
  }

  PipelineClients::Options DrawClients() {
    PipelineClients::Options drawn{.database = databases_++,
                                   .gateways = {AnyHost(), AnyHost(), AnyHost()},
                                   .keys = {},
                                   .has_blocks = random_.Percent(50),
                                   .flushes = random_.Percent(25),
                                   .expects_errors = options_.faults || options_.moves};
    const uint64_t placing = random_.Below(4);
    const std::string tag = placing == 0 ? '{' + std::to_string(random_.Below(1000)) + '}' : "";
    const std::string_view letters = drawn.flushes ? "sh" : "sshl";
    for (int number = 0; drawn.keys.size() < 8; ++number) {
      const std::string key = letters[drawn.keys.size() % letters.size()] + tag +
                              std::to_string(drawn.database) + ':' + std::to_string(number);
      const Host coordinator = cluster_.node(0).CoordinatorOf(key);
      if (placing == 1 && number == 0) drawn.gateways[0] = coordinator;
      if (placing != 1 || coordinator == drawn.gateways[0]) drawn.keys.push_back(key);
    }
    std::string line = "database " + std::to_string(drawn.database) + " has clients at";
    for (const Host host : drawn.gateways) line += ' ' + std::to_string(host);
    for (const std::string& key : drawn.keys)
      line += ", " + key + " at " + std::to_string(cluster_.node(0).CoordinatorOf(key));
    cluster_.Tell(line + (drawn.has_blocks ? ", and blocks" : ""));
    return drawn;
  }

  void Pass(int64_t microseconds, bool sends = true) {
    for (const int64_t end_us = cluster_.now_us() + microseconds; cluster_.now_us() < end_us;) {
      cluster_.RunUntil(cluster_.now_us() + 1000);
      ForAllClients([](auto& each) { each.TakeReplies(); });
      if (sends) ForAllClients([](auto& each) { each.SendSome(); });
    }
  }

  void ChangeOwners() {
    cluster_.Tell("the owners change");
    const Host at = AnyHost();
    cluster_.Operate(at, {.what = Node::Operate::What::kReweight,
                          .node = NodeIdOf(AnyHost()),
                          .weight = random_.Percent(50) ? 1U : 1000U});
    Pass(kSecondUs / 4);
    cluster_.Operate(at, {.what = Node::Operate::What::kCommit});
    Pass(Upto(2 * kSecondUs));
  }

  void AwaitHealth() {
    const int64_t end_us = cluster_.now_us() + 120 * kSecondUs;
    for (bool is_well = false; !is_well;) {
      cluster_.RunUntil(cluster_.now_us() + 2 * kSecondUs);
      if (cluster_.now_us() >= end_us)
        return result_.violations.push_back({"the cluster heals", "", cluster_.WhyUnsettled()});
      is_well = cluster_.IsSettled();
      for (Host host = 0; host < options_.nodes; ++host)
        is_well &= !cluster_.node(host).rebuilds() && cluster_.node(host).has_all_votes();
    }
  }

  // ---- faults

  void Strike() {
    ++result_.faults;
    const Host host = AnyHost();
    const Host other = (host + 1 + random_.Below(options_.nodes - 1)) % options_.nodes;
    const auto tell = [&](const std::string& what) {
      cluster_.Tell("node " + std::to_string(host) + ' ' + what);
    };
    const uint64_t fault = random_.Below(8);
    // A gateway that is cut off for long would be sloppy.
    if (fault < 3) ForAllClients([host](auto& each) { each.Leave(host); });
    if (fault == 0) cluster_.Kill(host);
    if (fault == 1) cluster_.Stop(host);
    if (fault == 2 || fault == 3) {
      tell("is cut off");
      for (Host each = 0; each < options_.nodes; ++each) Cut(host, each);
      if (fault == 3) return Pass(Upto(450'000));
    }
    if (fault == 4) {
      tell("is paused");
      cluster_.Pause(host);
    }
    if (fault == 5) {
      tell("loses " + std::to_string(other));
      Cut(host, other);
    }
    if (fault >= 6) {
      tell("is slow");
      cluster_.network().SetSlowness(host, fault == 6 ? 10 : 100);
    }
    Pass(Upto(3 * kSecondUs / 2));
  }

  void Cut(Host one, Host other) {
    if (one == other) return;
    cluster_.network().Block(one, other);
    cluster_.network().Block(other, one);
  }

  const WorldOptions options_;
  Random random_;
  Cluster cluster_{DrawSetup()};
  WorldResult result_;
  std::deque<PipelineClients> clients_;
  std::optional<FlushClients> flushers_;
  int databases_ = 0;
};

}  // namespace
}  // namespace pipeline_world

WorldResult RunPipelineWorld(const WorldOptions& options) {
  return pipeline_world::World(options).Run();
}

}  // namespace cartwheel::sim
