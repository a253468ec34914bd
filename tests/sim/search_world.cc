#include "tests/sim/search_world.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/search_clients.h"

namespace cartwheel::sim {
namespace search_world {
namespace {

using cluster::kSecondUs;

constexpr int64_t kShortSliceNs = 40'000;

class World {
 public:
  explicit World(const WorldOptions& options) : options_(options), random_(options.seed) {}

  WorldResult Run() {
    WorldResult& result = clients_.result();
    std::vector<size_t> regions(options_.nodes, 1);
    std::fill_n(regions.begin(), in_home_, 0);
    cluster_.network().SetResentAfter(1000);
    cluster_.network().SetRegions(regions, 20'000);
    cluster_.Tell("slices pause for " + std::to_string(pause_us_) + " us, and " +
                  std::to_string(in_home_) + " nodes are in the home");
    AwaitHealth();
    clients_.WriteAll(AnyNode());
    Operate(SearchClients::Definition());
    if (const std::string error = clients_.SearchAll(AnyNode()); !error.empty())
      clients_.Note({"F13 each node knows a new index", "", error});
    for (int i = 0; i < 3 && result.violations.empty(); ++i) Episode();
    for (const Violation& each : cluster_.violations()) clients_.Note(each);
    result.trace = cluster_.trace().hash();
    result.virtual_us = cluster_.now_us();
    if (result.violations.empty()) return std::move(result);
    for (const auto& [at_us, line] : cluster_.told())
      result.story += std::to_string(at_us / 1000) + " ms: " + line + '\n';
    return std::move(result);
  }

 private:
  ClusterSetup DrawSetup() {
    ClusterSetup setup;
    setup.seed = random_.Next();
    setup.nodes = options_.nodes;
    setup.clients = 0;
    setup.skews_us.resize(setup.nodes);
    setup.levels = setup.levels.Over(std::min<size_t>(in_home_, 3));
    setup.config.protected_mode = false;
    setup.config.cluster_move_bandwidth = 0;
    setup.config.checkpoint_interval = 0;
    setup.config.dyn_lone_reads = random_.Percent(80);
    setup.search_slices = usual_slices();
    setup.moves = setup.nodes > 1;
    setup.moves_at_once = cluster::kPartitions;
    if (!setup.moves) return setup;
    std::vector<cluster::TopologyMember> members;
    members.reserve(setup.nodes);
    for (Host host = 0; host < setup.nodes; ++host) {
      members.push_back({.node = NodeIdOf(host),
                         .address = Cluster::AddressOf(host),
                         .weight = 100,
                         .region = host < in_home_ ? "home" : "other"});
    }
    setup.topology =
        With({.cluster_id = 1, .n = setup.levels.n, .members = {}, .owners = {}}, members);
    return setup;
  }

  int64_t Upto(int64_t most) {
    return static_cast<int64_t>(random_.Below(static_cast<uint64_t>(most)));
  }
  Host AnyNode() { return random_.Below(in_home_); }
  bool is_slow() const { return pause_us_ > 1000; }

  void Operate(const Caller::Words& words) {
    const std::string reply = Caller(cluster_, AnyNode()).Call(words).text;
    cluster_.Tell(words[0] + ' ' + words[1] + ": " + reply);
  }

  // ---- episodes; each begins and ends with a healthy cluster

  void Episode() {
    const bool has_change = random_.Percent(50);
    const bool is_wide = in_home_ >= 5 && random_.Percent(20);
    std::set<Host> side = {
        random_.Percent(50) && in_home_ > 1 ? cluster_.node(0).CoordinatorOf("doc:0") : AnyNode()};
    if (is_wide) side.insert(AnyNode());
    for (Host host = 0; host < options_.nodes; ++host) {
      const bool is_hit = side.contains(host) || is_wide;
      clients_.lot(host) = {
          .writes = host < in_home_,
          .only_decides = is_hit || has_change,
          .must_be_served = !is_hit && !has_change && !is_slow() && host < in_home_,
          .may_be_old = host >= in_home_};
    }
    clients_.Pass(Upto(kSecondUs / 2));
    if (has_change) Change();
    if (options_.faults && (!has_change || random_.Percent(50))) Strike(side, has_change);
    Heal();
    clients_.Pass(has_change ? 4 * kSecondUs : 2 * kSecondUs);
    clients_.Drain();
    AwaitHealth();
    for (Host host = 0; host < options_.nodes && clients_.result().violations.empty(); ++host) {
      if (const std::string error = clients_.SearchAll(host); !error.empty())
        clients_.Note(
            {"F8 a healthy cluster answers", "", "node " + std::to_string(host) + ": " + error});
    }
  }

  void Change() {
    const uint64_t kind = options_.nodes == 1 ? 0 : random_.Below(in_home_ > 3 ? 5 : 3);
    if (kind == 0) {
      Operate({"FT.ALTER", "index", "SCHEMA", "ADD", "field" + std::to_string(cluster_.now_us()),
               "TAG"});
    } else {
      kind < 3 ? ChangeTags() : ChangeOwners();
    }
    clients_.Pass(Upto(kSecondUs));
  }

  // Searches follow each other without a rest while the first keys move.
  void ChangeTags() {
    has_rule_ = !has_rule_;
    Operate(has_rule_ ? Caller::Words{"CLUSTER", "TAG", "ADD", "doc:1*", "one"}
                      : Caller::Words{"CLUSTER", "TAG", "DEL", "doc:1*"});
    clients_.Pass(kSecondUs / 2);
    Operate({"CLUSTER", "COMMIT"});
    const auto has_pause = [this] { return cluster_.node(0).topology()->tagging.has_pause(); };
    for (int i = 0; i < 3000 && !has_pause(); ++i) clients_.Pass(1000);
    for (int i = 0; i < 200 && has_pause(); ++i) clients_.Hurry(), clients_.Pass(1000);
  }

  // Half of the time, the searches that have begun stand still until the partitions have moved.
  void ChangeOwners() {
    cluster_.Tell("the owners change");
    cluster_.Operate(0, {.what = Node::Operate::What::kReweight,
                         .node = NodeIdOf(AnyNode()),
                         .weight = random_.Percent(50) ? 1U : 1000U});
    clients_.Pass(kSecondUs / 2);
    const bool stand_still = random_.Percent(50);
    if (stand_still) {
      SetSlices({kShortSliceNs, 2000});
      clients_.Hurry();
      clients_.Pass(2000 + Upto(10'000));
      cluster_.Tell("slices pause for seconds");
      SetSlices({kShortSliceNs, 2 * kSecondUs + Upto(2 * kSecondUs)});
    }
    cluster_.Operate(0, {.what = Node::Operate::What::kCommit});
    clients_.Pass(stand_still ? kSecondUs : 0);
    SetSlices(usual_slices());
  }

  NodeOptions::SearchSlices usual_slices() const {
    return {pause_us_ == 0 ? 1'000'000 : kShortSliceNs, pause_us_};
  }
  void SetSlices(NodeOptions::SearchSlices slices) {
    for (Host host = 0; host < options_.nodes; ++host) cluster_.node(host).SetSearchSlices(slices);
  }

  // ---- faults

  void Strike(const std::set<Host>& side, bool has_change) {
    constexpr std::array kNames = {"is killed",  "has a full disk", "is paused", "is cut off",
                                   "is cut off", "loses a link",    "is slow"};
    const uint64_t kind = random_.Below(options_.nodes == 1 ? 3 : kNames.size());
    ++clients_.result().faults;
    // A fault is aimed at a write that is not chosen yet, or at one that spans teams.
    if (random_.Percent(50) && in_home_ > 3) {
      AimAtSpanningWrite(*side.begin());
    } else {
      for (int i = 0; i < 200 && kind >= 3 && !HasOpenKeys(*side.begin()); ++i) clients_.Pass(250);
    }
    for (const Host host : side) {
      cluster_.Tell("node " + std::to_string(host) + ' ' + kNames[kind]);
      if (kind == 0) clients_.Leave(host), cluster_.Kill(host);
      if (kind == 1) cluster_.node(host).machine().FillDisk(random_.Below(20'000));
      if (kind == 2) cluster_.Pause(host);
      if (kind == 6) cluster_.network().SetSlowness(host, 30);
      for (Host other = 0; other < options_.nodes; ++other) {
        const bool is_cut = kind == 5 ? other == (host + 1) % in_home_ : kind == 3 || kind == 4;
        if (!is_cut || side.contains(other)) continue;
        cluster_.network().Block(host, other);
        cluster_.network().Block(other, host);
      }
    }
    const bool is_short = random_.Percent(30);
    clients_.Pass(is_short ? Upto(kSecondUs / 2) : 2 * kSecondUs + Upto(kSecondUs));
    cluster_.network().SetSlowness(*side.begin(), 1);
    cluster_.network().SetSlowness(*side.rbegin(), 1);
    if (kind == 3 && !is_short && !has_change && !is_slow()) AskSideThatIsCutOff(*side.begin());
  }

  // Ends when one team has applied a write, and the node still has its intent.
  void AimAtSpanningWrite(Host host) {
    const auto has_intent = [this](Host each) {
      return cluster_.node(each).running() &&
             cluster_.node(each).store().block_records().has_intents();
    };
    for (std::ptrdiff_t i = 0, before = 0; i < 4000; ++i) {
      clients_.Pass(250);
      const auto now = std::ranges::count_if(std::views::iota(Host{0}, in_home_), has_intent);
      if (now < std::exchange(before, now) && has_intent(host)) return;
    }
  }

  bool HasOpenKeys(Host host) { return !cluster_.node(host).store().open_keys().empty(); }

  void AskSideThatIsCutOff(Host host) {
    if (const std::string error = clients_.SearchAll(host); !error.starts_with("CLUSTERDOWN"))
      clients_.Note({"F4 a side without majorities says CLUSTERDOWN", "", error});
    const std::string error = clients_.SearchAll(host, /*asks_any_owner=*/true);
    if (in_home_ == 3 && !error.empty())
      clients_.Note({"F4 with R 1 one owner is enough", "", error});
  }

  void Heal() {
    cluster_.Tell("all nodes, links and disks are well");
    cluster_.network().Heal();
    for (Host host = 0; host < options_.nodes; ++host) {
      cluster_.node(host).machine().EmptyDisk();
      cluster_.Resume(host);
      cluster_.Start(host);
    }
  }

  // Another region has all writes once no hints are left.
  void AwaitHealth() {
    const auto is_well = [this](Host host) {
      Node& node = cluster_.node(host);
      return !Caller(cluster_, host).Call({"INFO", "dynamo"}).text.contains(":down") &&
             !node.rebuilds() && node.has_all_votes() && node.hints() == 0 &&
             node.topology() != nullptr && !node.topology()->tagging.change;
    };
    for (const int64_t end_us = cluster_.now_us() + 120 * kSecondUs; cluster_.now_us() < end_us;) {
      cluster_.RunUntil(cluster_.now_us() + 2 * kSecondUs);
      if (options_.nodes == 1 ||
          (cluster_.IsSettled() &&
           std::ranges::all_of(std::views::iota(Host{0}, options_.nodes), is_well)))
        return cluster_.Tell("all is well");
    }
    clients_.Note({"the cluster heals", "", cluster_.WhyUnsettled()});
  }

  const WorldOptions options_;
  Random random_;
  // The first nodes are the home, and the others a second region.
  const size_t in_home_ = options_.nodes - (options_.nodes >= 5 && random_.Percent(15) ? 2 : 0);
  const int64_t pause_us_ = std::array<int64_t, 4>{0, 300, 300, 20'000}[random_.Below(4)];
  bool has_rule_ = false;
  Cluster cluster_{DrawSetup()};
  SearchClients clients_{cluster_, random_};
};

}  // namespace
}  // namespace search_world

WorldResult RunSearchWorld(const WorldOptions& options) {
  return search_world::World(options).Run();
}

}  // namespace cartwheel::sim
