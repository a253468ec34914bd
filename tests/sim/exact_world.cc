#include "tests/sim/exact_world.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/cluster.h"
#include "tests/sim/exact_history.h"

namespace cartwheel::sim {
namespace exact_world {
namespace {

using cluster::kSecondUs;
using Hosts = std::set<Host>;

constexpr int64_t kLookEveryUs = 500;
constexpr int64_t kLongestPauseUs = 500'000;
// A gateway that is cut off for less than this cannot take itself for one without a majority.
constexpr int64_t kLongestShortCutUs = 450'000;
// A gateway that has served nothing for so long waits for no take-over any more.
constexpr int64_t kHopelessUs = 5 * kSecondUs;

std::string TextOf(const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kError) return '-' + reply.text;
  if (reply.type == resp::Reply::Type::kInteger) return std::to_string(reply.integer);
  std::string text = reply.text;
  for (const resp::Reply& element : reply.elements) text += element.text + ',';
  return text;
}

class World {
 public:
  explicit World(const WorldOptions& options) : options_(options), random_(options.seed) {}

  WorldResult Run() {
    cluster_.network().SetResentAfter(1000);
    cluster_.Tell("there are " + std::to_string(copies_) + " copies");
    AwaitHealth();
    for (int i = 0; i < 3 && result_.violations.empty(); ++i) Episode();
    for (const Violation& each : cluster_.violations()) Note(each);
    result_.trace = cluster_.trace().hash();
    result_.virtual_us = cluster_.now_us();
    if (result_.violations.empty()) return std::move(result_);
    for (const auto& [at_us, line] : cluster_.told())
      result_.story += std::to_string(at_us / 1000) + " ms: " + line + '\n';
    return std::move(result_);
  }

 private:
  struct Place {
    std::string key;
    size_t call;
  };
  struct Gateway {
    std::unique_ptr<Caller> caller;
    std::optional<Place> under_way;
    bool sends = false;
    bool is_timed = false;  // it has a majority throughout, so its pauses count
    // When the first call was sent that has not succeeded yet, for reads and for writes.
    std::array<std::optional<int64_t>, 2> waits_since_us{};
    int64_t next_us = 0;
  };

  ClusterSetup DrawSetup() {
    ClusterSetup setup;
    setup.seed = random_.Next();
    setup.nodes = options_.nodes;
    setup.clients = 0;
    setup.skews_us.resize(setup.nodes);
    setup.levels.n = copies_;
    setup.levels.r = setup.levels.w = static_cast<uint8_t>(cluster::MajorityOf(copies_));
    setup.config.protected_mode = false;
    setup.config.cluster_move_bandwidth = 0;
    setup.config.checkpoint_interval = 0;
    if (random_.Percent(30)) setup.config.cluster_absence_budget = 1000;
    setup.moves = options_.moves;
    setup.moves_at_once = cluster::kPartitions;
    return setup;
  }

  uint8_t DrawCopies() {
    const size_t most = std::min<size_t>(options_.nodes - (options_.moves ? 1 : 0), 5);
    const size_t wanted = random_.Percent(60) ? 3 : 1 + random_.Below(5);
    return static_cast<uint8_t>(std::max<size_t>(std::min(wanted, most), 1));
  }

  int64_t Upto(int64_t most) {
    return static_cast<int64_t>(random_.Below(static_cast<uint64_t>(most)));
  }

  // Keeps the first breach of each rule.
  void Note(const Violation& found) {
    if (std::ranges::count(result_.violations, found.rule, &Violation::rule) == 0)
      result_.violations.push_back(found);
  }

  // ---- clients

  void Pass(int64_t microseconds) {
    for (const int64_t end_us = cluster_.now_us() + microseconds; cluster_.now_us() < end_us;) {
      cluster_.RunUntil(cluster_.now_us() + kLookEveryUs);
      for (Host host = 0; host < gateways_.size(); ++host) TakeReply(host);
      for (Host host = 0; host < gateways_.size(); ++host) SendIfDue(host);
    }
  }

  void SendIfDue(Host host) {
    Gateway& gateway = gateways_[host];
    if (!gateway.sends || gateway.under_way || cluster_.now_us() < gateway.next_us) return;
    std::string& key = keys_[random_.Below(keys_.size())];
    if (key.empty() || IsFull(histories_[key]))
      key = "tnhl"[random_.Below(4)] + tag_ + std::to_string(++numbers_);
    ExactCall call = ExactCall::Draw(key, ++numbers_, has_expiries_, random_);
    call.invoked = cluster_.now_us() + 1;  // behind the replies that were taken at this time
    std::optional<int64_t>& since_us = gateway.waits_since_us[call.kind != ExactCall::Kind::kRead];
    if (!since_us) since_us = call.invoked;
    if (gateway.caller == nullptr) gateway.caller = std::make_unique<Caller>(cluster_, host);
    gateway.caller->Send(call.Command(key));
    gateway.under_way = {key, histories_[key].size()};
    histories_[key].push_back(std::move(call));
  }

  ExactCall& CallAt(const Place& place) { return histories_.at(place.key).at(place.call); }

  void TakeReply(Host host) {
    Gateway& gateway = gateways_[host];
    const auto reply = gateway.under_way ? gateway.caller->TakeReply() : std::nullopt;
    if (!reply) return;
    const Place place = *std::exchange(gateway.under_way, std::nullopt);
    ExactCall& call = CallAt(place);
    call.Answer(TextOf(*reply), cluster_.now_us());
    gateway.next_us = cluster_.now_us() + Upto(think_us_);
    ++result_.operations;
    if (call.outcome == ExactCall::Outcome::kAcknowledged) return NoteSuccess(host, call);
    const bool is_uncertain = call.outcome == ExactCall::Outcome::kUncertain;
    ++(is_uncertain ? result_.uncertain : result_.failed);
    if (is_uncertain) uncertain_.push_back(place);
    if (!options_.faults) Note({"a healthy cluster answers", place.key, call.reply});
  }

  // An acknowledged command that has changed nothing need not be a write of its team.
  static bool HasWritten(const ExactCall& call) {
    return call.kind == ExactCall::Kind::kSet ||
           (call.kind != ExactCall::Kind::kRead && !call.reply.empty() && call.reply != "0");
  }

  void NoteSuccess(Host host, const ExactCall& call) {
    ++result_.acknowledged;
    std::erase_if(uncertain_, [&](const Place& place) {
      if (!HasWritten(call) || CallAt(place).returned >= call.invoked) return false;
      CallAt(place).next_write_us = call.returned;
      return true;
    });
    std::optional<int64_t>& since_us =
        gateways_[host].waits_since_us[call.kind != ExactCall::Kind::kRead];
    JudgePause(host, call.returned - std::exchange(since_us, std::nullopt).value());
  }

  // After an error the client thinks, and may send calls of the other kind first.
  void JudgePause(Host host, int64_t pause_us) {
    if (!gateways_[host].is_timed || pause_us < kLongestPauseUs + 10 * think_us_) return;
    Note({pause_us < kHopelessUs ? "E4 a fault pauses a gateway for less than 500 ms"
                                 : "E8 any majority of the owners serves",
          "",
          "node " + std::to_string(host) + " pauses " + std::to_string(pause_us / 1000) + " ms"});
  }

  // The clients at these nodes send nothing more, and get their replies.
  void Drain(const Hosts& hosts) {
    for (const Host host : hosts) gateways_[host].sends = false;
    const auto is_busy = [this](Host host) { return gateways_[host].under_way.has_value(); };
    for (int i = 0; i < 1000 && std::ranges::any_of(hosts, is_busy); ++i) Pass(10'000);
    for (const Host host : hosts) {
      if (is_busy(host)) Note({"every command gets a reply", "", std::to_string(host)});
      Leave(host);
    }
  }

  // The client at the node goes away, and its call stays without a reply.
  void Leave(Host host) { gateways_[host] = {}; }

  // ---- episodes; each begins and ends with a healthy cluster

  void Episode() {
    for (Gateway& gateway : gateways_) gateway.sends = gateway.is_timed = true;
    Pass(Upto(kSecondUs / 2));
    if (options_.moves) ChangeOwners();
    if (options_.faults && options_.nodes > 1) {
      ++result_.faults;
      using Fault = void (World::*)();
      constexpr std::array<Fault, 4> kFaults = {&World::CutShortly, &World::BreakLink,
                                                &World::LoseMinority, &World::LoseOwnerThatIsAhead};
      (this->*kFaults[random_.Below(kFaults.size())])();
    }
    Heal();
    Pass(kSecondUs);
    Drain(Everyone());
    AwaitHealth();
    CheckAllKeys();
  }

  void ChangeOwners() {
    const Host at = random_.Below(options_.nodes);
    cluster_.Tell("the owners change");
    cluster_.Operate(at, {.what = Node::Operate::What::kReweight,
                          .node = NodeIdOf(AnyOf(Owners())),
                          .weight = random_.Percent(50) ? 1U : 1000U});
    Pass(kSecondUs / 2);
    cluster_.Operate(at, {.what = Node::Operate::What::kCommit});
    Pass(Upto(2 * kSecondUs));
  }

  void CheckAllKeys() {
    for (auto& [key, calls] : std::exchange(histories_, {})) {
      ExactCall& last = calls.emplace_back(ExactCall{.invoked = cluster_.now_us() + 1});
      const resp::Reply reply = Caller(cluster_, AnyOf(Everyone())).Call(last.Command(key));
      last.Answer(TextOf(reply), cluster_.now_us());
      if (reply.type == resp::Reply::Type::kError)
        Note({"a healthy cluster answers", key, reply.text});
      if (const auto violation = CheckExact(key, calls)) Note(*violation);
    }
    keys_ = {};
    uncertain_.clear();
  }

  void AwaitHealth() {
    const int64_t end_us = cluster_.now_us() + 120 * kSecondUs;
    const auto is_well = [this](Host host) {
      return !Caller(cluster_, host).Call({"INFO", "dynamo"}).text.contains(":down") &&
             !cluster_.node(host).rebuilds() && cluster_.node(host).hints() == 0;
    };
    do {
      cluster_.RunUntil(cluster_.now_us() + 2 * kSecondUs);
      if (cluster_.now_us() >= end_us)
        return Note({"the cluster heals", "", cluster_.WhyUnsettled()});
    } while (!cluster_.IsSettled() || !std::ranges::all_of(Everyone(), is_well));
    cluster_.Tell("all is well");
  }

  // ---- faults

  Hosts Everyone() const {
    Hosts hosts;
    for (Host host = 0; host < options_.nodes; ++host) hosts.insert(host);
    return hosts;
  }
  Hosts Owners() const {
    Hosts hosts;
    for (const cluster::NodeId owner : cluster_.ring().OwnersOf(cluster::PartitionOfKey(tag_)))
      hosts.insert(HostOf(owner));
    return hosts;
  }
  Host AnyOf(const Hosts& hosts) {
    return *std::next(hosts.begin(), static_cast<std::ptrdiff_t>(random_.Below(hosts.size())));
  }
  Host AnyBut(Host host, Hosts hosts) {
    hosts.erase(host);
    return hosts.empty() ? AnyBut(host, Everyone()) : AnyOf(hosts);
  }

  // Mostly owners. During a move it is one node, which leaves a majority of both teams.
  Hosts DrawMinority() {
    const size_t spare = copies_ - cluster::MajorityOf(copies_);
    Hosts minority;
    for (size_t left = options_.moves ? std::min<size_t>(spare, 1) : spare; left > 0; --left)
      minority.insert(AnyOf(random_.Percent(85) ? Owners() : Everyone()));
    return minority;
  }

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

  void CutShortly() {
    const Hosts side = DrawMinority();
    for (const Host host : side) gateways_[host].is_timed = false;
    CutOff(side);
    Pass(Upto(kLongestShortCutUs));
  }

  // Its two nodes reach each other through a third one. Two owners are no majority without a link.
  void BreakLink() {
    if (options_.nodes < 3 || copies_ == 2) return;
    const Host one = AnyOf(Owners());
    Cut(one, AnyBut(one, Everyone()), /*is_one_way=*/random_.Percent(30));
    Outlast();
  }

  void LoseMinority() {
    const Hosts side = DrawMinority();
    const uint64_t way = random_.Below(4);
    if (way != 0) Drain(side);
    for (const Host host : side) {
      Leave(host);
      if (way == 0) cluster_.Kill(host);
      if (way == 1) cluster_.Stop(host);
      if (way == 2) cluster_.Tell("node " + std::to_string(host) + " is paused");
      if (way == 2) cluster_.Pause(host);
    }
    if (way == 3) CutOff(side);
    Outlast();
  }

  // One owner misses the writes of another, which then dies.
  void LoseOwnerThatIsAhead() {
    if (copies_ < 3) return;
    const Host ahead = AnyOf(Owners());
    Cut(ahead, AnyBut(ahead, Owners()));
    Pass(Upto(kSecondUs));
    for (Gateway& gateway : gateways_) gateway.is_timed = false;  // two faults pause it twice
    Leave(ahead);
    cluster_.Kill(ahead);
    Pass(kSecondUs);
  }

  // Lets the fault last, and longer while a gateway is not served.
  void Outlast() {
    Pass(kSecondUs + Upto(2 * kSecondUs));
    for (Host host = 0; host < gateways_.size(); ++host) {
      for (const std::optional<int64_t>& since_us : gateways_[host].waits_since_us) {
        const std::optional<int64_t> before_us = since_us;
        while (since_us && since_us == before_us && cluster_.now_us() < *since_us + kHopelessUs)
          Pass(10'000);
        if (since_us && since_us == before_us) JudgePause(host, cluster_.now_us() - *since_us);
      }
    }
  }

  void Heal() {
    cluster_.Tell("all nodes and links are up");
    cluster_.network().Heal();
    for (const Host host : Everyone()) {
      cluster_.Resume(host);
      cluster_.Start(host);
    }
  }

  const WorldOptions options_;
  Random random_;
  const uint8_t copies_ = DrawCopies();
  const std::string tag_ = '{' + std::to_string(options_.seed) + '}';
  const bool has_expiries_ = random_.Percent(50);
  const int64_t think_us_ = random_.Percent(50) ? 5'000 : 20'000;  // of a client, at most
  Cluster cluster_{DrawSetup()};
  std::vector<Gateway> gateways_{options_.nodes};
  std::array<std::string, 3> keys_;  // in use now
  std::map<std::string, std::vector<ExactCall>> histories_;
  std::vector<Place> uncertain_;  // that no acknowledged write has followed yet
  uint64_t numbers_ = 0;
  WorldResult result_;
};

}  // namespace
}  // namespace exact_world

WorldResult RunExactWorld(const WorldOptions& options) {
  return exact_world::World(options).Run();
}

}  // namespace cartwheel::sim
