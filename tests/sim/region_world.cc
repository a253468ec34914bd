#include "tests/sim/region_world.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/node_name.h"
#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/cluster.h"
#include "tests/sim/region_ledger.h"

namespace cartwheel::sim {
namespace {

using cluster::kSecondUs;

class RegionWorld {
 public:
  explicit RegionWorld(const WorldOptions& options)
      : random_(options.seed), tells_(options.tells_messages), ledger_(random_.Next()) {}

  WorldResult Run() {
    cluster_.network().SetResentAfter(kLongestResendUs);
    cluster_.network().SetRegions(region_of_, round_trip_us_ / 2);
    AwaitSettled("the cluster forms");
    Operate(0, RegionLedger::First());
    if (grows_) AddRegion();
    for (int i = 0; i < 2 && is_sound(); ++i) (this->*AnyEpisode())();
    if (is_sound() && random_.Percent(15)) random_.Percent(75) ? DestroyRegion() : RemoveRegion();
    if (is_sound()) AwaitVerified();
    Note(ledger_.CheckDecisions());
    Note(cluster_.violations());
    result_.trace = cluster_.trace().hash();
    result_.virtual_us = cluster_.now_us();
    if (tells_ || !is_sound()) {
      for (const auto& [at_us, line] : cluster_.told())
        result_.story += std::to_string(at_us / 1000) + " ms: " + line + '\n';
    }
    return std::move(result_);
  }

 private:
  static constexpr uint64_t kLongestResendUs = 1000;
  // Shorter than the ten seconds after which a gap in the received dots starts a comparison.
  static constexpr int64_t kWithoutComparisonUs = 6 * kSecondUs;
  static constexpr int64_t kLongestRepairUs = 120 * kSecondUs;

  // Which commands have to succeed now.
  enum class Promise : uint8_t { kNothing, kLocalCommands, kAllCommands };
  struct Worker {
    std::unique_ptr<Caller> caller;
    std::optional<RegionLedger::Command> command;
    int64_t sent_us = 0;
    int64_t next_us = 0;
    int64_t popped_us = INT64_MIN;   // when it last got an item from the home
    bool may_miss_pop = false;       // a fault may have held up the copy of such a pop
    int64_t awaited_us = INT64_MIN;  // when it last waited for that copy
  };

  // ---- the cluster

  std::vector<size_t> DrawRegions() {
    std::vector<size_t> region_of;
    for (size_t region = 0, regions = random_.Percent(70) ? 2 : 3; region < regions; ++region)
      region_of.insert(region_of.end(), std::array<size_t, 5>{1, 3, 3, 3, 4}[random_.Below(5)],
                       region);
    return region_of;
  }
  static std::string NameOf(size_t region) { return "r" + std::to_string(region); }
  size_t regions() const { return region_of_.back() + 1; }

  ClusterSetup DrawSetup() {
    ClusterSetup setup;
    setup.seed = random_.Next();
    setup.nodes = region_of_.size();
    setup.clients = 0;
    setup.skews_us.resize(setup.nodes);
    setup.config.protected_mode = false;
    setup.config.cluster_move_bandwidth = 0;
    setup.config.checkpoint_interval = 0;
    if (random_.Percent(50)) setup.config.collection_page_bytes = 256;
    setup.moves = true;
    setup.moves_at_once = cluster::kPartitions;
    std::vector<cluster::TopologyMember> members;
    for (Host host = 0; host < setup.nodes; ++host) {
      const bool waits = grows_ && region_of_[host] == regions() - 1;
      members.push_back({.node = NodeIdOf(host),
                         .address = Cluster::AddressOf(host),
                         .weight = waits ? 0U : 1U,
                         .planned_weight = waits ? std::optional(1U) : std::nullopt,
                         .region = NameOf(region_of_[host])});
    }
    setup.topology =
        With({.cluster_id = 1, .n = setup.levels.n, .members = {}, .owners = {}}, members);
    return setup;
  }

  Host AnyNode() { return random_.Below(region_of_.size()); }
  size_t OtherRegionThan(size_t region) {
    return (region + 1 + random_.Below(regions() - 1)) % regions();
  }
  Host FirstIn(size_t region) const {
    return static_cast<Host>(std::ranges::find(region_of_, region) - region_of_.begin());
  }
  std::vector<Host> Living() const {
    std::vector<Host> living;
    for (Host host = 0; host < region_of_.size(); ++host) {
      if (region_of_[host] != lost_) living.push_back(host);
    }
    return living;
  }
  int64_t Upto(int64_t most) {
    return static_cast<int64_t>(random_.Below(static_cast<uint64_t>(most)));
  }

  bool is_sound() const { return result_.violations.empty(); }
  void Note(const Violations& found) {
    const size_t count = std::min<size_t>(found.size(), 3);
    std::copy_n(found.begin(), count, std::back_inserter(result_.violations));
  }
  void Fail(const std::string& rule, const std::string& text) {
    if (is_sound()) result_.violations.push_back({rule, "", text});
  }

  // ---- clients

  // Clients send a command now and then if `with_load`, and otherwise only take their replies.
  void Pass(int64_t microseconds, bool with_load = true) {
    constexpr int64_t kLookEveryUs = 500;
    for (const int64_t end_us = cluster_.now_us() + microseconds; cluster_.now_us() < end_us;) {
      cluster_.RunUntil(cluster_.now_us() + kLookEveryUs);
      for (Host host = 0; host < workers_.size(); ++host) Work(host, with_load);
    }
  }

  void Work(Host host, bool with_load) {
    Worker& worker = workers_[host];
    if (worker.command) {
      if (const auto reply = worker.caller->TakeReply()) Finish(host, *reply);
      return;
    }
    if (!with_load || cluster_.now_us() < worker.next_us || !cluster_.node(host).running() ||
        region_of_[host] == lost_)
      return;
    if (worker.caller == nullptr) worker.caller = std::make_unique<Caller>(cluster_, host);
    worker.command = ledger_.Next(region_of_[host]);
    worker.sent_us = cluster_.now_us();
    worker.caller->Send(worker.command->words);
    ++result_.operations;
  }

  void Finish(Host host, const resp::Reply& reply) {
    Worker& worker = workers_[host];
    const RegionLedger::Command command = *std::exchange(worker.command, std::nullopt);
    worker.next_us = cluster_.now_us() + Upto(pause_us_);
    const bool has_failed = reply.type == resp::Reply::Type::kError;
    ++(!has_failed                           ? result_.acknowledged
       : reply.text.starts_with("UNCERTAIN") ? result_.uncertain
                                             : result_.failed);
    command.on_reply(reply);
    const int64_t took_us = cluster_.now_us() - worker.sent_us;
    std::string line = "node " + std::to_string(host) + ":";
    for (const std::string& word : command.words) line += ' ' + word;
    line += " -> " + ToString(reply) + " after " + std::to_string(took_us) + " us";
    if (tells_) cluster_.Tell(line);
    const bool is_local = command.needs == RegionLedger::Command::Needs::kOwnRegion;
    if (has_failed && promise_ >= (is_local ? Promise::kLocalCommands : Promise::kAllCommands))
      Fail("G1 a command fails only for want of the regions that it needs", line);
    if (is_local && promise_ != Promise::kNothing && round_trip_us_ > 100'000 &&
        took_us >= round_trip_us_ && !AwaitsOwnPop(worker, command))
      Fail("G1 a plain write waits for no other region", line);
    if (command.words[0] != "LPOP" || reply.type != resp::Reply::Type::kBulk) return;
    worker.popped_us = cluster_.now_us();
    worker.may_miss_pop = worker.may_miss_pop || copies_may_lag_;
  }

  // The one wait that G1 allows. It must not come with each command.
  bool AwaitsOwnPop(Worker& worker, const RegionLedger::Command& command) {
    const int64_t now_us = cluster_.now_us();
    return worker.may_miss_pop && command.words[1] == "list" &&
           std::exchange(worker.awaited_us, now_us) < now_us - 5 * kSecondUs;
  }

  void NoteFault() {
    ++result_.faults;
    copies_may_lag_ = true;
    const int64_t arrived_until_us = cluster_.now_us() - round_trip_us_;
    for (Worker& worker : workers_)
      worker.may_miss_pop = worker.may_miss_pop || worker.popped_us > arrived_until_us;
  }

  void Drain() {
    const auto is_idle = [](const Worker& worker) { return !worker.command; };
    for (int i = 0; i < 1000 && !std::ranges::all_of(workers_, is_idle); ++i) Pass(10'000, false);
    if (!std::ranges::all_of(workers_, is_idle)) Fail("every command gets a reply", "");
    promise_ = Promise::kNothing;
  }

  void Kill(Host host) {
    NoteFault();
    if (workers_[host].command)
      Finish(host, {.type = resp::Reply::Type::kError, .text = "UNCERTAIN the node has died"});
    workers_[host].caller.reset();
    cluster_.Kill(host);
  }

  // Tries again while the cluster is not ready for it.
  void Operate(Host host, const Caller::Words& words) {
    resp::Reply reply;
    for (int i = 0; i < 100; ++i) {
      reply = Caller(cluster_, host).Call(words);
      Pass(2 * round_trip_us_ + 200'000);
      if (reply.text.starts_with("OK"))
        return cluster_.Tell("the operator has said " + words[0] + ' ' + words[1]);
    }
    Fail("an operator's command is taken", words[1] + ": " + reply.text);
  }

  // ---- waiting for the cluster

  // Returns what the last look has found.
  Violations LookUntilNothing(int64_t within_us, const auto& look) {
    const int64_t end_us = cluster_.now_us() + within_us;
    for (int64_t pause_us = round_trip_us_ + 50'000;;
         pause_us = std::min(2 * pause_us, 3 * kSecondUs)) {
      Pass(pause_us, false);
      Violations found = look();
      if (found.empty() || cluster_.now_us() >= end_us) return found;
    }
  }

  void AwaitSettled(const std::string& rule, bool with_load = false) {
    std::string why;
    for (int i = 0; i < 480; ++i) {
      Pass(kSecondUs / 4, with_load);
      why = WhyUnsettled();
      if (why.empty()) return;
    }
    Fail(rule, why);
  }

  std::string WhyUnsettled() {
    for (const Host host : Living()) {
      Node& node = cluster_.node(host);
      const cluster::Topology& topology = *node.topology();
      const std::string name = "node " + std::to_string(host);
      if (node.epoch() != cluster_.node(Living()[0]).epoch()) return name + " is at another epoch";
      if (!topology.moves.empty() || !topology.former_home.empty() ||
          topology.members.size() != Living().size())
        return name + " sees moves: " + topology.halt + ", " + node.Report();
      for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
        if (!node.store().IsComplete(partition)) return name + " rebuilds";
      }
      const std::string info = Caller(cluster_, host).Call({"INFO", "dynamo"}).text;
      if (info.contains(":down")) return name + " misses a peer";
    }
    return IsSettled(*cluster_.node(Living()[0]).topology()) ? "" : "moves are to come";
  }

  void AwaitAllWrites(int64_t within_us) {
    Drain();
    Note(LookUntilNothing(within_us, [this] {
      for (const Host host : Living()) {
        Caller caller(cluster_, host);
        if (Violations found = ledger_.CheckKeys(caller); !found.empty()) return found;
      }
      return Violations();
    }));
    copies_may_lag_ = false;
    for (Worker& worker : workers_) worker.may_miss_pop = worker.may_miss_pop && lost_;
  }

  void AwaitVerified() {
    Note(LookUntilNothing(kLongestRepairUs, [this] {
      const std::string report =
          Caller(cluster_, Living()[0]).Call({"CLUSTER", "VERIFY", "KEYS"}).text;
      if (report.starts_with("all owners of each")) return Violations();
      return Violations{{"G5 all owners become equal", "", report}};
    }));
    AwaitAllWrites(0);
  }

  // ---- episodes

  void (RegionWorld::* AnyEpisode())() {
    constexpr std::array kEpisodes = {&RegionWorld::Calm, &RegionWorld::Cut, &RegionWorld::Cut,
                                      &RegionWorld::BreakNodes, &RegionWorld::MoveHome};
    return kEpisodes[random_.Below(kEpisodes.size())];
  }

  void Calm() {
    cluster_.Tell("all is well");
    promise_ = Promise::kAllCommands;
    Pass(2 * kSecondUs);
    AwaitAllWrites(4 * round_trip_us_);
  }

  void CutOff(size_t region, bool is_one_way) {
    NoteFault();
    cluster_.Tell("region " + std::to_string(region) + " is cut off");
    for (Host in = 0; in < region_of_.size(); ++in) {
      for (Host out = 0; out < region_of_.size(); ++out) {
        if (region_of_[in] != region || region_of_[out] == region) continue;
        cluster_.network().Block(in, out);
        if (!is_one_way) cluster_.network().Block(out, in);
      }
    }
  }

  void Heal() {
    cluster_.Tell("the network heals");
    cluster_.network().Heal();
  }

  // Some cuts last until the owners of each region could have forgotten their deletions.
  void Cut() {
    promise_ = Promise::kLocalCommands;
    Pass(kSecondUs);
    CutOff(random_.Below(regions()), random_.Percent(20));
    Pass(Upto(3 * kSecondUs));
    if (random_.Percent(30)) Pass(12 * kSecondUs, false);
    Heal();
    Pass(Upto(kSecondUs));
    AwaitAllWrites(kWithoutComparisonUs);
    AwaitSettled("the links come back");
  }

  // A disk is lost only where the region has other copies, and only one.
  void BreakNodes() {
    bool may_wipe = true;
    for (int i = 0; i < 3; ++i) {
      Pass(Upto(kSecondUs / 2));
      const Host host = AnyNode();
      const Host other = AnyNode();
      const uint64_t dice = random_.Below(5);
      if (dice < 2) {
        Kill(host);
        if (std::exchange(may_wipe, false) && dice == 0 &&
            std::ranges::count(region_of_, region_of_[host]) > 1) {
          cluster_.Tell("its disk is lost");
          cluster_.node(host).machine().Wipe();
          cluster_.dots().LoseStore(host);
        }
      } else if (dice == 2) {
        cluster_.Tell("node " + std::to_string(host) + " is paused");
        cluster_.Pause(host);
      } else if (dice == 3) {
        CutOff(region_of_[host], false);
      } else if (host != other) {
        cluster_.Tell("node " + std::to_string(host) + " loses node " + std::to_string(other));
        cluster_.network().Block(host, other);
      }
      may_wipe = false;
      Pass(Upto(kSecondUs));
      cluster_.Resume(host);
      cluster_.Start(host);
    }
    Heal();
    AwaitAllWrites(kLongestRepairUs);
    AwaitSettled("nodes come back");
    AwaitVerified();
  }

  // The new home may hear of the move before it has the last decisions of the former one.
  void MoveHome() {
    Pass(kSecondUs / 2);
    const size_t former = std::exchange(home_, OtherRegionThan(home_));
    const bool is_slow = random_.Percent(70);
    if (is_slow) {
      for (Host host = FirstIn(home_); host < region_of_.size() && region_of_[host] == home_;
           ++host)
        cluster_.network().Block(FirstIn(former), host);
      Pass(kSecondUs / 2);
    }
    const resp::Reply reply =
        Caller(cluster_, Living().back()).Call({"CLUSTER", "HOME", NameOf(home_)});
    cluster_.Tell("CLUSTER HOME " + NameOf(home_) + ": " + reply.text);
    Pass(Upto(3 * kSecondUs));
    Heal();
    AwaitSettled("the links come back", true);
    Operate(AnyNode(), {"CLUSTER", "HOME", NameOf(home_)});
    AwaitSettled("G6 the home moves", true);
    Pass(kSecondUs / 2);
    AwaitAllWrites(kLongestRepairUs);
  }

  void AddRegion() {
    Pass(kSecondUs);
    Operate(AnyNode(), {"CLUSTER", "COMMIT"});
    AwaitSettled("G7 a region is added", true);
    AwaitAllWrites(kLongestRepairUs);
  }

  void RemoveRegion() {
    const size_t region = OtherRegionThan(home_);
    for (Host host = 0; host < region_of_.size(); ++host) {
      if (region_of_[host] == region) Operate(host, {"CLUSTER", "LEAVE"});
    }
    Operate(FirstIn(home_), {"CLUSTER", "COMMIT"});
    lost_ = region;
    AwaitSettled("G7 a region leaves", true);
    AwaitAllWrites(kLongestRepairUs);
  }

  void DestroyRegion() {
    Pass(kSecondUs);
    const size_t region = random_.Below(regions());
    if (random_.Percent(50)) CutOff(region, false);
    Pass(Upto(kSecondUs));
    for (Host host = 0; host < region_of_.size(); ++host) {
      if (region_of_[host] == region) Kill(host);
    }
    lost_ = region;
    Drain();
    ledger_.LoseRegion(region, region == home_);
    promise_ = Promise::kLocalCommands;
    Pass(kSecondUs);
    Drain();
    // FORCE changes nothing at the present home, until that has noticed the loss of most voters.
    region == home_ ? void(home_ = OtherRegionThan(region)) : Pass(10 * kSecondUs, false);
    // Regions that are left may have got different parts of the last decisions.
    AwaitAllWrites(kLongestRepairUs);
    Operate(FirstIn(home_), {"CLUSTER", "HOME", NameOf(home_), "FORCE"});
    Pass(10 * kSecondUs, false);
    for (Host host = 0; host < region_of_.size(); ++host) {
      const cluster::TopologyMember* const member =
          FindMember(*cluster_.node(FirstIn(home_)).topology(), NodeIdOf(host));
      if (region_of_[host] == region && member != nullptr && !member->gone)
        Operate(FirstIn(home_), {"CLUSTER", "FORGET", cluster::Text(NodeIdOf(host))});
    }
    AwaitSettled("G7 a region is given up");
    AwaitVerified();
    Calm();
  }

  Random random_;
  const bool tells_;
  RegionLedger ledger_;
  const std::vector<size_t> region_of_ = DrawRegions();  // by node, ascending
  const int64_t round_trip_us_ = std::array{10'000, 40'000, 150'000, 400'000}[random_.Below(4)];
  const int64_t pause_us_ = random_.Percent(30) ? 30'000 : 200'000;  // of a client, at most
  const bool grows_ = random_.Percent(8);                            // the last region comes later
  Cluster cluster_{DrawSetup()};
  std::vector<Worker> workers_{region_of_.size()};
  size_t home_ = 0;
  std::optional<size_t> lost_;   // the region that has left, or is destroyed
  bool copies_may_lag_ = false;  // from a fault until all writes have arrived
  Promise promise_ = Promise::kNothing;
  WorldResult result_;
};

}  // namespace

WorldResult RunRegionWorld(const WorldOptions& options) {
  return RegionWorld(options).Run();
}

}  // namespace cartwheel::sim
