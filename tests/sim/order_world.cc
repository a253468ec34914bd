#include "tests/sim/order_world.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/cluster.h"
#include "tests/sim/order_ledger.h"

namespace cartwheel::sim {
namespace order_world {
namespace {

using cluster::kSecondUs;

constexpr uint64_t kLongestResendUs = 1000;
// For links to come back after their pauses between attempts, and for one take-over.
constexpr int64_t kLongestTakeOverUs = 8 * kSecondUs;
constexpr int64_t kLongestRepairUs = 120 * kSecondUs;

struct Shape {
  enum class Kind : uint8_t { kFixed, kGrows, kRegions };
  size_t nodes;
  uint8_t copies;
  Kind kind;
  size_t in_home = copies;  // with kRegions
  bool spans = false;
  bool retags = false;

  // The first `copies` nodes are the home, or own all data at first.
  static Shape Draw(size_t nodes, Random& random) {
    const uint8_t copies = nodes >= 5 && random.Percent(40) ? 5 : 3;
    const auto kind = static_cast<Kind>(nodes > copies ? random.Below(3) : 0);
    return {nodes, copies, kind};
  }
  static Shape DrawSpanning(size_t nodes, Random& random) {
    const uint8_t copies = nodes >= 7 && random.Percent(25) ? 5 : 3;
    const auto kind = static_cast<Kind>(random.Below(nodes > copies + 1U ? 3 : 2));
    return {nodes, copies, kind, /*in_home=*/copies + 1U, /*spans=*/true};
  }
  static Shape DrawWithTags(size_t nodes, Random& random) {
    Shape shape = DrawSpanning(nodes, random);
    if (shape.kind == Kind::kFixed) shape.kind = Kind::kGrows;
    shape.retags = true;
    return shape;
  }
};

ClusterSetup SetupOf(const Shape& shape, const WorldOptions& options, Random& random) {
  ClusterSetup setup;
  setup.upgrades = options.upgrades;
  setup.seed = random.Next();
  setup.nodes = shape.nodes;
  setup.clients = 0;
  setup.skews_us.resize(shape.nodes);
  setup.levels.n = shape.copies;
  setup.levels.r = setup.levels.w = static_cast<uint8_t>(cluster::MajorityOf(shape.copies));
  setup.config.protected_mode = false;
  setup.config.cluster_move_bandwidth = 0;
  setup.config.checkpoint_interval = 0;
  if (random.Percent(70)) setup.config.collection_page_bytes = 256;
  if (shape.kind == Shape::Kind::kFixed) return setup;
  setup.moves = true;
  setup.moves_at_once = cluster::kPartitions;
  const size_t with_data = shape.copies + (shape.spans ? random.Below(2) : 0);
  std::vector<cluster::TopologyMember> members;
  for (Host host = 0; host < shape.nodes; ++host) {
    cluster::TopologyMember& member = members.emplace_back(cluster::TopologyMember{
        .node = NodeIdOf(host), .address = Cluster::AddressOf(host), .weight = 1});
    if (shape.kind == Shape::Kind::kRegions) {
      member.region = host < shape.in_home ? "east" : "west";
    } else if (host >= with_data) {
      member.planned_weight = std::exchange(member.weight, 0);
    }
  }
  setup.topology = With({.cluster_id = 1, .n = shape.copies, .members = {}, .owners = {}}, members);
  return setup;
}

class World {
 public:
  World(const WorldOptions& options, Shape (*draw)(size_t, Random&))
      : options_(options), random_(options.seed), shape_(draw(options.nodes, random_)) {}

  WorldResult Run() {
    cluster_.network().SetResentAfter(kLongestResendUs);
    cluster_.Tell("there are " + std::to_string(shape_.copies) + " copies");
    AwaitHealth();
    if (shape_.retags && random_.Percent(25)) FillSeveralBatches();
    if (shape_.kind != Shape::Kind::kRegions && random_.Percent(30)) Calm();
    for (int i = 0; i < 2 && options_.faults; ++i) Storm();
    Note(cluster_.violations());
    result_.trace = cluster_.trace().hash();
    result_.virtual_us = cluster_.now_us();
    if (options_.tells_messages) {
      for (const auto& [at_us, line] : cluster_.told())
        result_.story += std::to_string(at_us / 1000) + " ms: " + line + '\n';
    }
    return std::move(result_);
  }

 private:
  enum class Load : uint8_t { kNone, kMixed, kOnPair };
  struct Worker {
    std::unique_ptr<Caller> caller;
    std::optional<OrderLedger::Command> command;
    int64_t next_us = 0;
  };

  Host AnyNode() { return random_.Below(shape_.nodes); }
  int64_t Upto(int64_t most) {
    return static_cast<int64_t>(random_.Below(static_cast<uint64_t>(most)));
  }
  // Keeps the first breach of each rule. The run goes on, since one fault may hide another.
  void Note(const Violations& found) {
    for (const Violation& each : found) {
      if (std::ranges::count(result_.violations, each.rule, &Violation::rule) == 0)
        result_.violations.push_back(each);
    }
  }
  void Fail(const std::string& rule, const std::string& text) { Note({{rule, "", text}}); }

  // Those of the keys, in the home.
  std::vector<Host> Owners() {
    std::vector<Host> owners;
    for (Host host = 0; host < shape_.nodes && owners.empty(); ++host) {
      if (!cluster_.node(host).running() || !cluster_.node(host).ring().is_home()) continue;
      for (const cluster::NodeId owner :
           cluster_.node(host).ring().OwnersOf(cluster::PartitionOfKey(prefix_)))
        owners.push_back(HostOf(owner));
    }
    return owners;
  }
  // Mostly an owner, since they matter more.
  Host AnyVictim() {
    const std::vector<Host> owners = Owners();
    return shape_.spans || owners.empty() || random_.Percent(15)
               ? AnyNode()
               : owners[random_.Below(owners.size())];
  }

  // ---- clients

  void Pass(int64_t microseconds, Load load = Load::kMixed) {
    const int64_t look_every_us = load == Load::kOnPair ? 200 : 1000;
    for (const int64_t end_us = cluster_.now_us() + microseconds; cluster_.now_us() < end_us;) {
      cluster_.RunUntil(cluster_.now_us() + look_every_us);
      for (Host host = 0; host < workers_.size(); ++host) Work(host, load);
      if (exports_ && load != Load::kNone) Export();
    }
    Note(ledger_.violations());
  }

  void Work(Host host, Load load) {
    Worker& worker = workers_[host];
    if (worker.command) {
      if (const auto reply = worker.caller->TakeReply()) Finish(host, *reply);
      return;
    }
    const bool is_due = load == Load::kOnPair || cluster_.now_us() >= worker.next_us;
    if (load == Load::kNone || !is_due || !cluster_.node(host).running()) return;
    if (worker.caller == nullptr) worker.caller = std::make_unique<Caller>(cluster_, host);
    worker.command = load == Load::kOnPair ? ledger_.NextOnPair(pairs_) : ledger_.Next();
    worker.caller->Send(worker.command->words);
  }

  // Each export begins while an entry is on its way. One that takes long is given up.
  void Export() {
    if (auto keys = rdb_ ? rdb_->Take() : std::nullopt) {
      cluster_.Tell("node " + std::to_string(rdb_->node()) + " has written an RDB file");
      // Outside of the home a file lacks the decisions that have not arrived.
      if (shape_.kind != Shape::Kind::kRegions) on_file_(*std::move(keys));
      rdb_.reset();
      export_us_ = cluster_.now_us() + Upto(kSecondUs / 2);
    }
    if (cluster_.now_us() < export_us_ || !AnyHasOpenEntry()) return;
    const Host host = AnyNode();
    if (!cluster_.node(host).running()) return;
    on_file_ = ledger_.NextFile();
    rdb_.emplace(cluster_, host);
    export_us_ = cluster_.now_us() + kSecondUs;
  }

  void Finish(Host host, const resp::Reply& reply) {
    workers_[host].next_us = cluster_.now_us() + Upto(pause_us_);
    Record(host, *std::exchange(workers_[host].command, std::nullopt), reply);
  }

  // Returns whether the command has succeeded.
  bool Record(Host host, const OrderLedger::Command& command, const resp::Reply& reply) {
    const bool has_failed = reply.type == resp::Reply::Type::kError;
    ++result_.operations;
    ++(!has_failed                           ? result_.acknowledged
       : reply.text.starts_with("UNCERTAIN") ? result_.uncertain
                                             : result_.failed);
    command.on_reply(reply);
    if (!options_.tells_messages) return !has_failed;
    std::string line = "node " + std::to_string(host) + ":";
    for (const std::string& word : command.words) line += ' ' + word.substr(0, 24);
    line = line.substr(0, 120) + " -> " + ToString(reply);
    std::ranges::replace(line, '\n', ' ');
    cluster_.Tell(line);
    return !has_failed;
  }

  bool RunsBlock(Host host) {
    const OrderLedger::Command command = ledger_.NextBlock();
    return Record(host, command, Caller(cluster_, host).Call(command.words));
  }

  void Drain() {
    const auto is_idle = [](const Worker& worker) { return !worker.command; };
    for (int i = 0; i < 1000 && !std::ranges::all_of(workers_, is_idle); ++i)
      Pass(10'000, Load::kNone);
    if (!std::ranges::all_of(workers_, is_idle)) Fail("every command gets a reply", "");
  }

  // ---- episodes; each begins and ends with a healthy cluster

  void Calm() {
    const uint64_t errors = result_.uncertain + result_.failed;
    if (shape_.retags) ChangeRules();
    for (int i = 0; i < 10; ++i, ++pairs_) Pass(shape_.spans ? 40'000 : 10'000, Load::kOnPair);
    Drain();
    if (result_.uncertain + result_.failed != errors) Fail("a healthy cluster answers", "");
  }

  void Storm() {
    Pass(kSecondUs);
    if (shape_.kind == Shape::Kind::kRegions && random_.Percent(40)) MoveHomeBesideCut();
    const auto kind =
        std::array{&World::CutInTurn, &World::ChangeLinks, &World::BreakAnything}[random_.Below(3)];
    for (uint64_t left = 3 + random_.Below(6); left > 0; --left) {
      if (shape_.kind != Shape::Kind::kFixed && random_.Percent(25)) ChangeOwners();
      if (shape_.retags && random_.Percent(60)) ChangeRules();
      ++result_.faults;
      for (Worker& worker : workers_) worker.next_us = 0;
      random_.Percent(50) ? Pass(Upto(3000)) : AwaitOpenEntry();
      (this->*kind)();
      Pass(Upto(random_.Percent(60) ? kSecondUs : 4 * kSecondUs));
    }
    if (random_.Percent(50)) CheckMajorityDecides();
    Heal();
    Pass(Upto(kSecondUs));
    CheckAllKeys();
  }

  // Until a moment at which an entry is on its way, or its answer.
  void AwaitOpenEntry() {
    Pass(1);
    for (int i = 0; i < 100 && !AnyHasOpenEntry(); ++i) cluster_.RunUntil(cluster_.now_us() + 30);
    cluster_.RunUntil(cluster_.now_us() + Upto(shape_.spans ? 3000 : 300));
  }

  bool AnyHasOpenEntry() {
    return std::ranges::any_of(std::views::iota(Host{0}, shape_.nodes), [this](Host host) {
      return cluster_.node(host).running() && cluster_.node(host).HasUnappliedEntries();
    });
  }

  void CheckAllKeys() {
    Drain();
    AwaitHealth();
    for (Host host = 0; host < shape_.nodes; ++host) {
      Caller caller(cluster_, host);
      CheckNothingStays(caller);
    }
    for (Host host = 0; host < shape_.nodes; ++host) {
      Caller caller(cluster_, host);
      Note(ledger_.CheckKeys(caller));
      if (shape_.retags && host == 0) Note(ledger_.CheckListing(caller));
    }
    for (Host host = 0; host < shape_.nodes; ++host) {
      if (!RunsBlock(host)) Fail("D5 all keys are served", "at node " + std::to_string(host));
    }
  }

  // ---- faults

  // The owners that were cut off come back, and others are cut off before they have caught up.
  void CutInTurn() {
    Heal();
    const bool takes_two = shape_.copies == 5 && random_.Percent(60);
    CutOff(takes_two ? std::set{AnyVictim(), AnyVictim()} : std::set{AnyVictim()});
  }

  // One link comes back, and one breaks.
  void ChangeLinks() {
    const Host host = AnyVictim();
    const Host other = AnyVictim();
    cluster_.Tell("node " + std::to_string(host) + " reaches " + std::to_string(other));
    cluster_.network().Heal(host, other);
    const Host from = AnyVictim();
    Host to = from;
    while (to == from) to = AnyVictim();
    Cut(from, to, /*is_one_way=*/random_.Percent(30));
  }

  void BreakAnything() {
    const Host host = AnyVictim();
    switch (random_.Below(8)) {
      case 0:
      case 3: return Kill(host);
      case 1:
        cluster_.Tell("node " + std::to_string(host) + " is paused");
        return cluster_.Pause(host);
      case 2: return CutOff({host});
      default: return random_.Percent(50) ? CutInTurn() : ChangeLinks();
    }
  }

  void Cut(Host from, Host to, bool is_one_way) {
    if (from == to) return;
    cluster_.Tell("node " + std::to_string(from) + (is_one_way ? " is not heard by " : " loses ") +
                  std::to_string(to));
    cluster_.network().Block(from, to);
    if (!is_one_way) cluster_.network().Block(to, from);
  }

  void CutOff(const std::set<Host>& side) {
    for (const Host in : side) {
      for (Host out = 0; out < shape_.nodes; ++out) {
        if (!side.contains(out)) Cut(in, out, /*is_one_way=*/false);
      }
    }
  }

  void Kill(Host host) {
    if (workers_[host].command)
      Finish(host, {.type = resp::Reply::Type::kError, .text = "UNCERTAIN the node has died"});
    workers_[host].caller.reset();
    if (rdb_ && rdb_->node() == host) rdb_.reset();
    cluster_.Kill(host);
  }

  void Heal() {
    cluster_.Tell("all nodes and links are up");
    cluster_.network().Heal();
    for (Host host = 0; host < shape_.nodes; ++host) {
      cluster_.Resume(host);
      cluster_.Start(host);
    }
  }

  void ChangeOwners() {
    const Host at = AnyNode();
    if (!cluster_.node(at).running() || cluster_.paused(at)) return;
    const Caller::Words words =
        shape_.kind == Shape::Kind::kGrows
            ? Caller::Words{"CLUSTER", "COMMIT"}
            : Caller::Words{"CLUSTER", "HOME", random_.Percent(50) ? "east" : "west"};
    Operate(at, words);
    Pass(Upto(kSecondUs / 4));
  }

  void Operate(Host at, const Caller::Words& words) {
    cluster_.Tell("CLUSTER " + words[1] + ' ' + words.back() + ": " +
                  Caller(cluster_, at).Call(words).text);
  }

  // An owner in the new home has missed the last decisions of the former one.
  void MoveHomeBesideCut() {
    Operate(0, {"CLUSTER", "HOME", "west"});
    Pass(kSecondUs / 2);
    const Host behind = 1 + random_.Below(shape_.in_home - 1);
    for (Host west = shape_.in_home; west < shape_.nodes; ++west)
      Cut(behind, west, /*is_one_way=*/false);
    for (int i = 0; i < 10; ++i) {
      for (Worker& worker : workers_) worker.next_us = 0;
      Pass(Upto(kSecondUs / 6));
    }
    Operate(0, {"CLUSTER", "HOME", "east"});
    for (int i = 0; i < 10; ++i) RunsBlock(0);
  }

  void FillSeveralBatches() {
    const OrderLedger::Command command = ledger_.NextFilling(1000);
    Record(0, command, Caller(cluster_, 0).Call(command.words));
  }

  // Begins right after the last fault, and ends at some moment of a pause.
  void ChangeRules() {
    Heal();
    const Host at = AnyNode();
    const auto topology = [&] { return cluster_.node(at).topology(); };
    for (int i = 0; i < 10 && !topology()->tagging.change; ++i) {
      const std::string pattern = prefix_ + std::array{"*", "*l*", "*o", "{*}s"}[random_.Below(4)];
      Caller::Words words = {"CLUSTER", "TAG", random_.Percent(60) ? "ADD" : "DEL", pattern};
      if (words[2] == "ADD" && !pattern.contains('{')) words.push_back(std::to_string(Upto(1000)));
      Operate(at, words);
      Pass(kSecondUs / 10);
      if (topology()->planned_rules) Operate(at, {"CLUSTER", "COMMIT"});
      for (int k = 0; k < 100 && !topology()->tagging.change; ++k) Pass(1000);
    }
    for (int i = 0; i < 3000 && topology()->tagging.change && !topology()->tagging.has_pause();
         ++i) {
      if (i < 20) workers_[AnyNode()].next_us = 0;
      Pass(1000);
    }
    Pass(Upto(30'000));
    if (topology()->tagging.change && random_.Percent(25)) {
      Pass(Upto(kSecondUs / 5));
      if (topology()->tagging.change) Operate(at, {"CLUSTER", "CANCEL"});
    }
    if (topology()->tagging.has_pause())
      cluster_.Tell("a batch is at step " +
                    std::to_string(std::to_underlying(topology()->tagging.change->step)));
  }

  // ---- checks

  void CheckNothingStays(Caller& caller) {
    for (const int64_t end_us = cluster_.now_us() + kLongestTakeOverUs; shape_.spans;) {
      if (caller.Call({"INFO", "dynamo"}).text.contains("held_keys:0\r\nblock_records:0\r")) return;
      if (cluster_.now_us() >= end_us)
        return Fail("X3 no hold, intent or outcome stays",
                    "at node " + std::to_string(caller.node()));
      cluster_.RunUntil(cluster_.now_us() + kSecondUs / 2);
    }
  }

  // A move needs a majority of the members too, so this looks only while none is under way.
  void CheckMajorityDecides() {
    Heal();
    if (!OwnersStay()) return;
    std::vector<Host> owners = Owners();
    std::set<Host> minority(owners.begin(), owners.end());
    for (const size_t majority = cluster::MajorityOf(owners.size()); owners.size() > majority;)
      owners.erase(owners.begin() + static_cast<std::ptrdiff_t>(random_.Below(owners.size())));
    for (const Host owner : owners) minority.erase(owner);
    // A spanning block needs a majority of the other teams too.
    CutOff(shape_.spans ? minority : std::set(owners.begin(), owners.end()));
    const Host host = owners[random_.Below(owners.size())];
    if (!DecidesInTime(host) && OwnersStay()) FailToDecide(host);
  }

  bool DecidesInTime(Host host) {
    for (const int64_t end_us = cluster_.now_us() + kLongestTakeOverUs; !RunsBlock(host);) {
      if (cluster_.now_us() >= end_us) return false;
      Pass(kSecondUs / 2);
    }
    return true;
  }

  void FailToDecide(Host host) {
    Fail("D3 any majority decides again", "at node " + std::to_string(host));
  }

  bool OwnersStay() {
    for (Host host = 0; host < shape_.nodes; ++host) {
      const cluster::Topology* const topology = cluster_.node(host).topology();
      if (topology != nullptr && (!topology->former_home.empty() || topology->tagging.change))
        return false;
    }
    return cluster_.IsSettled();
  }

  std::string WhyUnlinked() {
    for (Host host = 0; host < shape_.nodes; ++host) {
      const std::string info = Caller(cluster_, host).Call({"INFO", "dynamo"}).text;
      if (info.contains(":down") || !info.contains("rebuilding_partitions:0"))
        return "node " + std::to_string(host) + " misses a peer, or rebuilds";
    }
    return {};
  }

  std::string WhyUnhealthy() {
    if (!OwnersStay()) return "owners still change: " + cluster_.WhyUnsettled();
    if (std::string why = WhyUnlinked(); !why.empty()) return why;

    const std::string report = Caller(cluster_, 0).Call({"CLUSTER", "VERIFY", "KEYS"}).text;
    return report.starts_with("all owners of each") ? "" : report;
  }

  void AwaitHealth() {
    const int64_t end_us = cluster_.now_us() + kLongestRepairUs;
    for (int64_t pause_us = kSecondUs;; pause_us += kSecondUs) {
      cluster_.RunUntil(cluster_.now_us() + pause_us);
      const std::string why = WhyUnhealthy();
      if (why.empty()) return cluster_.Tell("all is well");
      if (cluster_.now_us() >= end_us)
        return Fail("D5 all owners become equal without an operator", why);
    }
  }

  const WorldOptions options_;
  Random random_;
  const Shape shape_;
  // If all nodes are one team, or blocks are to span, the keys are of different partitions.
  // Otherwise they share a slot.
  const std::string prefix_ = shape_.spans || shape_.nodes <= shape_.copies
                                  ? std::to_string(options_.seed)
                                  : '{' + std::to_string(options_.seed) + '}';
  const int64_t pause_us_ = random_.Percent(30) ? 100'000 : 400'000;  // of a client, at most
  OrderLedger ledger_{random_.Next(), prefix_, shape_.spans, shape_.copies};
  Cluster cluster_{SetupOf(shape_, options_, random_)};
  std::vector<Worker> workers_{shape_.nodes};
  const bool exports_ = options_.seed % 3 == 0;
  std::optional<RdbClient> rdb_;
  std::function<void(RdbClient::Keys)> on_file_;
  int64_t export_us_ = 0;
  size_t pairs_ = 0;
  WorldResult result_;
};

}  // namespace
}  // namespace order_world

WorldResult RunOrderWorld(const WorldOptions& options) {
  return order_world::World(options, order_world::Shape::Draw).Run();
}

WorldResult RunTagWorld(const WorldOptions& options) {
  return order_world::World(options, order_world::Shape::DrawWithTags).Run();
}

WorldResult RunSpanningWorld(const WorldOptions& options) {
  return order_world::World(options, order_world::Shape::DrawSpanning).Run();
}

}  // namespace cartwheel::sim
