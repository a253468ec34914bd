#include "tests/sim/exact_world.h"

#include <algorithm>
#include <array>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/cluster.h"
#include "tests/sim/exact_clients.h"

namespace cartwheel::sim {
namespace exact_world {
namespace {

using cluster::kSecondUs;

// A gateway that is cut off for less than this cannot take itself for one without a majority.
constexpr int64_t kLongestShortCutUs = 450'000;
// After a long cut the owners look cut off until their links are back.
constexpr int64_t kLinksAreBackUs = 2 * kSecondUs;

class World {
 public:
  explicit World(const WorldOptions& options) : options_(options), random_(options.seed) {}

  WorldResult Run() {
    WorldResult& result = clients_.result();
    cluster_.network().SetResentAfter(1000);
    std::vector<size_t> regions(options_.nodes, 1);
    std::fill_n(regions.begin(), in_home_, 0);
    cluster_.network().SetRegions(regions, 20'000);
    cluster_.Tell("there are " + std::to_string(copies_) + " copies, and " +
                  std::to_string(in_home_) + " nodes in the home");
    AwaitHealth();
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
    for (Host host = 0; host < setup.nodes; ++host) setup.skews_us.push_back(Upto(skew_us_ + 1));
    setup.levels.n = copies_;
    setup.levels.r = setup.levels.w = static_cast<uint8_t>(cluster::MajorityOf(copies_));
    setup.config.protected_mode = false;
    setup.config.cluster_move_bandwidth = 0;
    setup.config.checkpoint_interval = 0;
    if (random_.Percent(30)) setup.config.cluster_absence_budget = 1000;
    setup.moves = options_.moves || in_home_ < setup.nodes;
    setup.moves_at_once = cluster::kPartitions;
    if (in_home_ == setup.nodes) return setup;
    std::vector<cluster::TopologyMember> members;
    members.reserve(setup.nodes);
    for (Host host = 0; host < setup.nodes; ++host) {
      members.push_back({.node = NodeIdOf(host),
                         .address = Cluster::AddressOf(host),
                         .weight = 100,
                         .region = host < in_home_ ? "home" : "other"});
    }
    setup.topology = With({.cluster_id = 1, .n = copies_, .members = {}, .owners = {}}, members);
    return setup;
  }

  uint8_t DrawCopies() {
    const size_t most = std::min<size_t>(in_home_ - (options_.moves ? 1 : 0), 5);
    const size_t wanted = random_.Percent(60) ? 3 : 1 + random_.Below(5);
    return static_cast<uint8_t>(std::max<size_t>(std::min(wanted, most), 1));
  }

  int64_t Upto(int64_t most) {
    return static_cast<int64_t>(random_.Below(static_cast<uint64_t>(most)));
  }

  // ---- episodes; each begins and ends with a healthy cluster

  void Episode() {
    const bool has_faults = options_.faults && in_home_ > 1;
    if (has_faults && random_.Percent(10)) return TrackExpiry();
    const bool is_sloppy = has_faults && random_.Percent(25);
    const Hosts side = is_sloppy ? DrawSide() : Hosts();
    Hosts may_be_sloppy = side;
    for (Host host = in_home_; is_sloppy && host < options_.nodes; ++host) {
      may_be_sloppy.insert(host);
      clients_.lot(host) = {.is_timed = false, .is_outside_home = true};
    }
    clients_.Begin(is_sloppy ? Everyone() : Home(), may_be_sloppy);
    clients_.Pass(Upto(kSecondUs / 2));
    if (options_.moves && !is_sloppy) ChangeOwners();
    if (has_faults) {
      ++clients_.result().faults;
      using Fault = void (World::*)();
      constexpr std::array<Fault, 10> kFaults = {
          &World::CutShortly, &World::RestartBesideCut,    &World::SlowDown, &World::CutShortly,
          &World::BreakLink,  &World::LoseMinority,        &World::Restart,  &World::LoseMinority,
          &World::FillDisks,  &World::LoseOwnerThatIsAhead};
      is_sloppy ? LoseSideWithClients(side) : (this->*kFaults[random_.Below(kFaults.size())])();
    }
    Heal();
    clients_.Pass(is_sloppy ? kLinksAreBackUs + kSecondUs : kSecondUs);
    clients_.Drain(Everyone());
    AwaitHealth();
    clients_.CheckAllKeys(AnyOf(Home()));
  }

  void ChangeOwners() {
    const Host at = AnyOf(Home());
    cluster_.Tell("the owners change");
    cluster_.Operate(at, {.what = Node::Operate::What::kReweight,
                          .node = NodeIdOf(AnyOf(Owners())),
                          .weight = random_.Percent(50) ? 1U : 1000U});
    clients_.Pass(kSecondUs / 2);
    cluster_.Operate(at, {.what = Node::Operate::What::kCommit});
    if (random_.Percent(50)) return clients_.Pass(Upto(2 * kSecondUs));
    // The switch is short, so the fault is aimed at it.
    const auto has_switched = [this](Host host) {
      return cluster_.node(host).ring().IsSwitched(cluster::PartitionOfKey(tag_));
    };
    for (int i = 0; i < 2000 && std::ranges::none_of(Home(), has_switched); ++i)
      clients_.Pass(1000);
    clients_.Pass(Upto(5000));
  }

  // A node has just restarted, and a minority is paused. Each client that tracks a key is told when
  // that expires: at once if some client finds it gone, and otherwise when all clocks have passed
  // it.
  void TrackExpiry() {
    const Host restarted = AnyOf(Home());
    cluster_.Kill(restarted);
    cluster_.Start(restarted);
    clients_.Pass(kLinksAreBackUs);
    const Hosts paused = DrawMinority();
    for (const Host host : paused) Pause(host);
    clients_.Pass(Upto(kSecondUs));
    const std::string key = "tracked" + tag_ + std::to_string(cluster_.now_us());
    std::deque<Caller> trackers;
    for (const Host host : Home()) {
      if (paused.contains(host)) continue;
      trackers.emplace_back(cluster_, host).Call({"HELLO", "3"});
      trackers.back().Call({"CLIENT", "TRACKING", "ON"});
    }
    const auto set = [&] { return trackers[0].Call({"SET", key, "v", "PX", "1500"}).text; };
    if (const std::string reply = set() == "OK" ? "OK" : set(); reply != "OK")
      clients_.Note({"E8 any majority of the owners serves", key, reply});
    const int64_t expired_us = cluster_.now_us() + 1'502'000 + skew_us_;
    for (Caller& tracker : trackers) {
      resp::Reply reply = tracker.Call({"GET", key});
      while (!reply.elements.empty()) reply = tracker.AwaitReply();  // an earlier invalidation
      if (reply.text != "v")
        clients_.Note({"E1 exact commands are linearizable", key, "GET gives " + reply.text});
    }
    clients_.Pass(expired_us - cluster_.now_us());
    const bool is_read = random_.Percent(50);
    if (is_read && Caller(cluster_, trackers.back().node()).Call({"EXISTS", key}).integer != 0)
      clients_.Note({"E5 a key expires when its last expiry says", key, "it is still there"});
    clients_.Pass(is_read ? kSecondUs / 10 : 3 * kSecondUs / 2);
    for (Caller& tracker : trackers) {
      if (!tracker.TakeReply())
        clients_.Note({"E5 a tracking client hears of an expiry", key,
                       "node " + std::to_string(tracker.node())});
    }
    Heal();
    AwaitHealth();
  }

  void AwaitHealth() {
    const int64_t end_us = cluster_.now_us() + 120 * kSecondUs;
    const auto is_well = [this](Host host) {
      return !Caller(cluster_, host).Call({"INFO", "dynamo"}).text.contains(":down") &&
             !cluster_.node(host).rebuilds() && cluster_.node(host).has_all_votes() &&
             cluster_.node(host).hints() == 0;
    };
    do {
      cluster_.RunUntil(cluster_.now_us() + 2 * kSecondUs);
      if (cluster_.now_us() >= end_us)
        return clients_.Note({"the cluster heals", "", cluster_.WhyUnsettled()});
    } while (!cluster_.IsSettled() || !std::ranges::all_of(Everyone(), is_well));
    cluster_.Tell("all is well");
  }

  // ---- who is hit

  static Hosts First(size_t count) {
    Hosts hosts;
    for (Host host = 0; host < count; ++host) hosts.insert(host);
    return hosts;
  }
  Hosts Everyone() const { return First(options_.nodes); }
  Hosts Home() const { return First(in_home_); }

  Hosts Owners() {
    Hosts hosts;
    for (const cluster::NodeId owner :
         cluster_.node(0).ring().OwnersOf(cluster::PartitionOfKey(tag_)))
      hosts.insert(HostOf(owner));
    return hosts;
  }

  Host AnyOf(const Hosts& hosts) {
    return *std::next(hosts.begin(), static_cast<std::ptrdiff_t>(random_.Below(hosts.size())));
  }
  Host AnyBut(Host host, Hosts hosts) {
    hosts.erase(host);
    return hosts.empty() ? AnyBut(host, Home()) : AnyOf(hosts);
  }

  // Mostly owners. During a move it is one node, which leaves a majority of both teams.
  Hosts DrawMinority() {
    const size_t spare = copies_ - cluster::MajorityOf(copies_);
    Hosts minority;
    for (size_t left = options_.moves ? std::min<size_t>(spare, 1) : spare; left > 0; --left)
      minority.insert(AnyOf(random_.Percent(85) ? Owners() : Home()));
    return minority;
  }

  // A minority of the owners, and some other nodes.
  Hosts DrawSide() {
    Hosts side = DrawMinority();
    const Hosts owners = Owners();
    for (const Host host : Home()) {
      if (!owners.contains(host) && random_.Percent(60)) side.insert(host);
    }
    return side;
  }

  // ---- faults

  void Cut(Host one, Host other, bool is_one_way = false) {
    cluster_.Tell("node " + std::to_string(one) + (is_one_way ? " is not heard by " : " loses ") +
                  std::to_string(other));
    cluster_.network().Block(one, other);
    if (!is_one_way) cluster_.network().Block(other, one);
  }

  void CutOff(const Hosts& side) {
    for (const Host in : side) {
      for (const Host out : Everyone()) {
        if (!side.contains(out)) Cut(in, out);
      }
    }
  }

  void Pause(Host host) {
    cluster_.Tell("node " + std::to_string(host) + " is paused");
    cluster_.Pause(host);
  }

  void CutShortly() {
    const Hosts side = DrawMinority();
    for (const Host host : side) clients_.lot(host).is_timed = false;
    CutOff(side);
    clients_.Pass(Upto(kLongestShortCutUs));
  }

  // Its two nodes reach each other through a third one. Two owners are no majority without a link.
  void BreakLink() {
    if (in_home_ < 3 || copies_ == 2) return;
    const Host one = AnyOf(Owners());
    Cut(one, AnyBut(one, Home()), /*is_one_way=*/random_.Percent(30));
    Outlast();
  }

  void LoseMinority() {
    const Hosts side = DrawMinority();
    const uint64_t way = random_.Below(5);
    if (way >= 2) clients_.Drain(side);
    for (const Host host : side) {
      clients_.Leave(host);
      if (way == 0) cluster_.Kill(host);
      if (way == 1) LosePower(host);
      if (way == 2) cluster_.Stop(host);
      if (way == 3) Pause(host);
    }
    if (way == 4) CutOff(side);
    Outlast();
  }

  void LosePower(Host host) {
    cluster_.LosePower(host);
    cluster_.dots().LoseStore(host);
    cluster_.owed().LoseStore(host);
    cluster_.node(host).machine().Reboot();
  }

  // The nodes are back before the leases are over that they had and have granted.
  void Restart() {
    for (const Host host : DrawMinority()) {
      clients_.Leave(host);
      cluster_.Kill(host);
    }
    clients_.Pass(Upto(kSecondUs / 4));
  }

  // The next holder has to learn of the lease of an owner that it cannot ask, and may not have
  // granted itself.
  void RestartBesideCut() {
    if (copies_ < 3 || options_.moves) return;
    for (const Host host : Home()) clients_.lot(host).is_timed = false;
    const Host reader = AnyOf(Owners());
    const Host restarted = AnyBut(reader, Owners());
    clients_.Drain({restarted});
    for (const Host owner : Owners()) {
      if (owner != reader && owner != restarted && copies_ == 3) Cut(reader, owner);
    }
    clients_.Pass(kSecondUs);
    CutOff({reader});
    // The cut is short, but both links are closed. They may be dialled again too late.
    clients_.lot(reader).sloppy_from_us = cluster_.now_us() + kLongestShortCutUs;
    clients_.lot(reader).sloppy_until_us = cluster_.now_us() + kLinksAreBackUs;
    random_.Percent(50) ? cluster_.Kill(restarted) : cluster_.Stop(restarted);
    clients_.Pass(20'000);
    cluster_.Start(restarted);
    clients_.Pass(250'000);
  }

  // Grants and revocations are late, and pass each other.
  void SlowDown() {
    const Hosts side = DrawMinority();
    for (const Host host : Home()) clients_.lot(host).is_timed = false;
    for (int i = 0; i < 10; ++i) {
      for (const Host host : side) cluster_.network().SetSlowness(host, i % 2 == 0 ? 100 : 1);
      clients_.Pass(Upto(kSecondUs / 4));
    }
  }

  void FillDisks() {
    for (const Host host : DrawMinority()) {
      cluster_.Tell("the disk of node " + std::to_string(host) + " is full");
      cluster_.node(host).machine().FillDisk(random_.Below(20'000));
    }
    Outlast();
  }

  // One owner misses the writes of another, which then dies.
  void LoseOwnerThatIsAhead() {
    if (copies_ < 3) return;
    const Host ahead = AnyOf(Owners());
    Cut(ahead, AnyBut(ahead, Owners()));
    clients_.Pass(Upto(kSecondUs));
    for (const Host host : Home()) clients_.lot(host).is_timed = false;  // two faults, two pauses
    clients_.Leave(ahead);
    cluster_.Kill(ahead);
    Outlast();
  }

  // The side is cut off, or stands still. A gateway's own pause makes nothing sloppy.
  void LoseSideWithClients(const Hosts& side) {
    const bool is_paused = random_.Percent(25);
    const bool has_w_nodes = !is_paused && side.size() >= cluster::MajorityOf(copies_);
    const int64_t began_us = cluster_.now_us();
    for (const Host host : side) {
      clients_.lot(host) = {.is_timed = false,
                            .sloppy_from_us = began_us + kLongestShortCutUs,
                            .writable_from_us = has_w_nodes ? began_us + kSecondUs : INT64_MAX};
      if (is_paused) Pause(host);
    }
    if (!is_paused) CutOff(side);
    Outlast();
    for (const Host host : side) {
      ExactClients::Lot& lot = clients_.lot(host);
      if (is_paused) lot.sloppy_from_us = cluster_.now_us() + kLongestShortCutUs;
      lot.sloppy_until_us = cluster_.now_us() + kLinksAreBackUs;
      lot.writable_until_us = cluster_.now_us();
    }
  }

  void Outlast() {
    clients_.Pass(kSecondUs + Upto(2 * kSecondUs));
    clients_.AwaitService();
  }

  void Heal() {
    cluster_.Tell("all nodes, links and disks are well");
    cluster_.network().Heal();
    for (const Host host : Everyone()) {
      cluster_.node(host).machine().EmptyDisk();
      cluster_.Resume(host);
      cluster_.Start(host);
    }
  }

  const WorldOptions options_;
  Random random_;
  // The first nodes are the home, and the others a second region.
  const size_t in_home_ = options_.nodes - (options_.nodes >= 5 && random_.Percent(25) ? 2 : 0);
  const uint8_t copies_ = DrawCopies();
  const int64_t skew_us_ = random_.Percent(50) ? 0 : 100'000;
  const std::string tag_ = '{' + std::to_string(options_.seed) + '}';
  Cluster cluster_{DrawSetup()};
  ExactClients clients_{cluster_, random_, {tag_, skew_us_, options_.faults}};
};

}  // namespace
}  // namespace exact_world

WorldResult RunExactWorld(const WorldOptions& options) {
  return exact_world::World(options).Run();
}

}  // namespace cartwheel::sim
