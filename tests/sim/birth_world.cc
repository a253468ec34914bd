#include "tests/sim/birth_world.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/wire/frame.h"
#include "cluster/wire/message_codec.h"
#include "server/core/server.h"
#include "server/features/build_features.h"
#include "server/peers/cluster_options.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "storage/check.h"
#include "tests/random.h"
#include "tests/sim/machine.h"
#include "tests/sim/scheduler.h"

namespace cartwheel::sim {
namespace {

using cluster::NodeId;

class BirthWorld {
  static constexpr size_t kNodes = 3;
  static constexpr int64_t kStepUs = 20'000;
  static constexpr int64_t kSecondUs = 1'000'000;

 public:
  explicit BirthWorld(uint64_t seed) : random_(seed) {
    for (size_t at = 0; at < kNodes; ++at) {
      places_[at].machine = std::make_unique<Machine>(random_.Next(), 0);
      places_[at].id = NewId(at);
      // They start together, but one may take its time.
      const uint64_t most = random_.Percent(10) ? 90 : 5;
      places_[at].start_us = static_cast<int64_t>(random_.Below(most * kSecondUs));
    }
  }
  ~BirthWorld() {
    for (size_t at = 0; at < kNodes; ++at) Kill(at);
  }

  WorldResult Run() {
    constexpr int kMostFaults = 3;
    const int faults = static_cast<int>(random_.Below(kMostFaults + 1));
    for (int fault = 0; fault < faults; ++fault) {
      Strike();
      ++result_.faults;
    }
    RunUntil([this] { return IsWhole(); }, 400 * kSecondUs);
    writes_ = false;
    // The last writes may still be on their way to one of them.
    const auto is_quiet = [this] { return IsWhole() && !IsAnyAsked(); };
    RunUntil(is_quiet, 30 * kSecondUs);
    Judge();
    result_.virtual_us = now_us_;
    return std::move(result_);
  }

 private:
  struct Place {
    std::unique_ptr<Machine> machine;  // its disk outlives processes
    NodeId id{};
    uint64_t lives = 0;
    std::optional<cluster::PaxosRegister::State> record;
    int64_t start_us = 0;  // when it starts next
    std::unique_ptr<storage::Engine> engine;
    std::unique_ptr<server::Server> server;
    server::Session* client = nullptr;
    std::string received;
    std::optional<std::string> asked;  // a key that the client waits for
  };

  // Nothing takes time inside a turn.
  static int64_t Standstill() { return 0; }
  static cluster::NodeAddress AddressOf(size_t at) {
    return {.host = "node-" + std::to_string(at), .port = 17'000};
  }
  // A machine without its data is another node.
  NodeId NewId(size_t at) { return NodeId{++generations_ * kNodes + at}; }
  static size_t PlaceOf(NodeId id) { return static_cast<size_t>(id) % kNodes; }
  bool runs(size_t at) const { return places_[at].server != nullptr; }
  server::Now NowOf(size_t at) { return places_[at].machine->clock().At(now_us_); }

  // ---- what happens

  // While a move is under way, or nobody has come yet, as well as later.
  void Strike() {
    const auto wait_us = static_cast<int64_t>(random_.Below(15 * kSecondUs));
    const bool whole = result_.faults > 0 || served_alone_;
    // One disk at a time: what it held is with the others again before the next one goes.
    whole ? RunUntil([this] { return IsWhole(); }, 400 * kSecondUs)
          : RunUntil([this] { return AreAllMembers(); }, 400 * kSecondUs, kStepUs);
    RunUntil([] { return false; }, whole ? wait_us : wait_us / 20);
    const size_t at = random_.Below(kNodes);
    const uint64_t dice = random_.Below(100);
    if (dice < 40) {
      Wipe(at);
      Restart(at, 2 * kSecondUs);
    } else if (dice < 70) {
      // What comes back to the first is interrupted by the other.
      Wipe(at);
      Restart(at, kSecondUs);
      const size_t other = (at + 1 + random_.Below(kNodes - 1)) % kNodes;
      RunUntil([this] { return Moves(); }, 10 * kSecondUs);
      Kill(other);
      Restart(other, 25 * kSecondUs);
    } else {
      for (size_t each = 0; each < kNodes; ++each) Kill(each);
      Wipe(at);
      for (size_t each = 0; each < kNodes; ++each) Restart(each, 40 * kSecondUs);
      if (!random_.Percent(50)) return;
      // It is the first, and is started once more before the others come.
      places_[at].start_us = now_us_;
      RunUntil([] { return false; }, 4 * kSecondUs);
      Kill(at);
      places_[at].start_us = now_us_;
    }
  }
  void Restart(size_t at, int64_t within_us) {
    places_[at].start_us =
        now_us_ + static_cast<int64_t>(random_.Below(static_cast<uint64_t>(within_us)));
  }
  void Wipe(size_t at) {
    Kill(at);
    places_[at].machine->Wipe();
    places_[at].machine->Reboot();
    places_[at].record.reset();
    places_[at].id = NewId(at);
  }

  template <typename Condition>
  bool RunUntil(Condition&& holds, int64_t within_us, int64_t look_every_us = kSecondUs) {
    const int64_t until_us = now_us_ + within_us;
    while (now_us_ < until_us) {
      Step();
      if (now_us_ % look_every_us < kStepUs && holds()) return true;
    }
    return false;
  }

  void Step() {
    now_us_ += kStepUs;
    for (size_t at = 0; at < kNodes; ++at) {
      if (!runs(at) && now_us_ >= places_[at].start_us) Start(at);
      if (!runs(at)) continue;
      // Most when they have just met.
      if (writes_ && random_.Percent(now_us_ < 10 * kSecondUs ? 20 : 2)) Write(at);
      if (places_[at].server->NextDeadline() <= NowOf(at).monotonic_us) {
        places_[at].server->Tick(NowOf(at));
      }
    }
    Settle();
  }

  bool IsAnyAsked() const {
    return std::ranges::any_of(places_, [](const Place& place) { return place.asked.has_value(); });
  }
  void Write(size_t at) {
    if (places_[at].asked) return;
    const std::string key = "k" + std::to_string(result_.operations++);
    places_[at].asked = key;
    Send(at, "SET " + key + " v\r\n");
  }
  void Send(size_t at, const std::string& line) {
    places_[at].received.clear();
    places_[at].server->Receive(*places_[at].client, line, NowOf(at));
  }

  // ---- processes

  void Start(size_t at) {
    Place& place = places_[at];
    place.start_us = kNever;
    server::Config config;
    config.protected_mode = false;
    config.cluster_move_bandwidth = 0;
    auto engine = place.machine->OpenEngine(server::StorageSettings(config), false);
    storage::Check(engine.has_value(), "the store opens");
    place.engine = *std::move(engine);
    server::ClusterOptions members;
    members.self = place.id;
    members.boot_nonce = ++place.lives * kNodes + at;
    members.incarnation = static_cast<uint64_t>(NowOf(at).unix_ms());
    server::MembershipOptions membership_options;
    membership_options.stored = place.record;
    cluster::Membership::Options& membership = membership_options.membership;
    membership.self = place.id;
    membership.boot_nonce = members.boot_nonce;
    for (size_t each = 0; each < kNodes; ++each) membership.seeds.push_back(AddressOf(each));
    membership.address = AddressOf(at);
    const auto topology = place.record
                              ? cluster::DecodeTopology(place.record->chosen.bytes)
                              : std::expected<cluster::Topology, std::string>(std::unexpected(""));
    const bool is_member = topology && FindMember(*topology, place.id) != nullptr;
    TakeTopology(is_member ? &*topology : nullptr, members);
    auto store = cluster::Replica::Open(
        *place.engine, {.actor_seed = random_.Next(),
                        .start = {.boot_id = place.machine->boot_id(), .nonce = members.boot_nonce},
                        .ownership = OwnershipOf(members)});
    storage::Check(store.has_value(), "the node starts");
    server::ServerOptions options{.config = config,
                                  .run_id = std::string(40, 'a'),
                                  .executable = "cartwheel-server",
                                  .pid = 1,
                                  .seed = random_.Next(),
                                  .cluster = std::move(members),
                                  .members = std::move(membership_options),
                                  .stopwatch_us = Standstill,
                                  .identity = cluster::DeriveIdentity("the cluster's secret")};
    place.server = std::make_unique<server::Server>(std::move(options), *std::move(store),
                                                    server::BuildFeatures, NowOf(at));
    place.client = &place.server->Connect(
        {.address = "10.0.0.1:1", .local_address = "10.0.0.2:6379"}, NowOf(at));
    place.asked.reset();
  }

  void Kill(size_t at) {
    if (!runs(at)) return;
    for (size_t other = 0; other < kNodes; ++other) Break(at, other);
    places_[at].machine->Kill();
    places_[at].server.reset();
    places_[at].engine.reset();
  }

  // ---- turns

  void Settle() {
    for (bool busy = true; busy;) {
      busy = false;
      for (size_t at = 0; at < kNodes; ++at) {
        if (runs(at)) busy = Turn(at) || busy;
      }
      busy = UpdateLinks() || busy;
    }
  }

  bool Turn(size_t at) {
    Place& place = places_[at];
    place.server->EndTurn(NowOf(at));
    place.record = place.server->parts().member.driver()->membership().TakeState();
    for (const Helper helper : {Helper::kSyncer, Helper::kFlusher}) {
      if (!place.machine->HasNewJob(helper)) continue;
      place.machine->BeginJob(helper, now_us_);
      place.machine->FinishJob(helper);
    }
    place.received += std::exchange(place.client->replies.output(), {});
    place.server->ClearTouched();
    TakeReply(at);
    bool busy = Ask(at);
    const auto touched = place.server->touched_peers();
    for (const NodeId to : std::vector<NodeId>(touched.begin(), touched.end())) {
      busy = Deliver(at, to, place.server->TakePeerOutput(to)) || busy;
    }
    place.server->TakeDatagrams();
    return busy;
  }

  void TakeReply(size_t at) {
    Place& place = places_[at];
    if (!place.asked || place.received.empty()) return;
    if (place.received.starts_with("+OK")) {
      acknowledged_.push_back(*place.asked);
      ++result_.acknowledged;
      // Who was waited for in vain is no fault of the node that serves alone.
      constexpr int64_t kWaitsUs = 60 * kSecondUs;
      const auto members = place.server->parts().member.node().ring().members().size();
      served_alone_ = served_alone_ || (members < 2 && now_us_ > kWaitsUs);
    } else {
      ++result_.failed;
    }
    place.asked.reset();
  }

  bool Ask(size_t from) {
    bool asked = false;
    server::MembershipDriver& members = *places_[from].server->parts().member.driver();
    for (const auto& ask : members.TakeAsks()) {
      asked = true;
      size_t to = 0;
      while (AddressOf(to) != ask.to) ++to;
      if (!runs(to)) {
        members.NotAnswered(ask.to, NowOf(from));
        continue;
      }
      const auto reply = places_[to].server->parts().member.driver()->OnRequest(
          ask.request, AddressOf(from).host, NowOf(to));
      members.Replied(ask.to, reply, NowOf(from));
    }
    return asked;
  }

  // Between those who take each other for members.
  bool UpdateLinks() {
    bool changed = false;
    for (size_t a = 0; a < kNodes; ++a) {
      for (size_t b = a + 1; b < kNodes; ++b) {
        const bool wanted = runs(a) && runs(b) && Lists(a, b) && Lists(b, a);
        if (wanted == links_.contains({a, b})) continue;
        changed = true;
        if (!wanted) {
          Break(a, b);
          continue;
        }
        links_[{a, b}] = {places_[a].id, places_[b].id};
        places_[a].server->PeerUp(places_[b].id, NowOf(a));
        places_[b].server->PeerUp(places_[a].id, NowOf(b));
      }
    }
    return changed;
  }
  bool Lists(size_t at, size_t other) {
    return places_[at].server->parts().member.options().listed.contains(places_[other].id);
  }
  void Break(size_t a, size_t b) {
    const auto link = links_.find(std::minmax(a, b));
    if (link == links_.end()) return;
    const auto [first, second] = link->second;
    links_.erase(link);
    const size_t low = std::min(a, b);
    const size_t high = std::max(a, b);
    if (runs(low)) places_[low].server->PeerDown(second, NowOf(low));
    if (runs(high)) places_[high].server->PeerDown(first, NowOf(high));
  }
  bool Deliver(size_t from, NodeId id, std::string_view bytes) {
    const size_t to = PlaceOf(id);
    const bool linked = links_.contains(std::minmax(from, to)) && places_[to].id == id;
    if (!linked) return false;
    const bool any = !bytes.empty();
    while (!bytes.empty()) {
      cluster::FrameReader reader;
      storage::Check(reader.Parse(bytes) == cluster::FrameReader::Status::kComplete,
                     "frames between nodes are whole");
      const auto message = cluster::DecodeMessage(reader.frame());
      storage::Check(message.has_value(), "nodes send each other what they can decode");
      places_[to].server->ReceiveFromPeer(places_[from].id, *message, NowOf(to));
      bytes.remove_prefix(reader.consumed());
    }
    return any;
  }

  // ---- what was promised

  const cluster::Topology* TopologyOf(size_t at) const {
    return runs(at) ? places_[at].server->parts().member.driver()->membership().topology()
                    : nullptr;
  }
  bool All(auto&& are) const {
    for (size_t at = 0; at < kNodes; ++at) {
      if (TopologyOf(at) == nullptr || !are(at)) return false;
    }
    return true;
  }
  bool AreAllMembers() const {
    return All([this](size_t at) { return TopologyOf(at)->members.size() == kNodes; });
  }
  bool Moves() const {
    return std::ranges::any_of(std::array{0U, 1U, 2U}, [this](size_t at) {
      return TopologyOf(at) != nullptr && !TopologyOf(at)->moves.empty();
    });
  }
  // As each of them tells, which is put to the test by the next disk that is lost.
  bool IsWhole() const {
    return AreAllMembers() && All([this](size_t at) {
             const cluster::Node& node = places_[at].server->parts().member.node();
             return node.HealthAt(places_[at].server->parts().member.default_levels(), 0)
                            .least_copies == kNodes &&
                    places_[at].server->parts().replica.hints().waiting().empty();
           });
  }

  std::string Call(size_t at, const std::string& line) {
    places_[at].asked.reset();
    Send(at, line);
    for (int turn = 0; turn < 200 && places_[at].received.empty(); ++turn) {
      Settle();
      if (!places_[at].received.empty()) break;
      now_us_ += kStepUs;
      for (size_t each = 0; each < kNodes; ++each) {
        if (runs(each)) places_[each].server->Tick(NowOf(each));
      }
    }
    return places_[at].received;
  }

  void Judge() {
    std::set<uint64_t> clusters;
    for (size_t at = 0; at < kNodes; ++at) {
      const cluster::Topology* const topology = TopologyOf(at);
      clusters.insert(topology == nullptr ? 0 : topology->cluster_id);
    }
    const auto fail = [this](std::string rule, const std::string& key, std::string text) {
      result_.violations.push_back({std::move(rule), key, std::move(text)});
    };
    if (clusters.size() != 1 || clusters.contains(0)) {
      return fail("nodes with the same list are one cluster", "", "they are not");
    }
    if (!IsWhole()) {
      fail("no partition stays below N copies", "", Call(0, "CLUSTER PLAN\r\n"));
    }
    for (const std::string& key : acknowledged_) {
      const size_t at = random_.Below(kNodes);
      const std::string reply = Call(at, "GET " + key + "\r\n");
      if (reply == "$1\r\nv\r\n") continue;
      return fail("no acknowledged write is lost", key,
                  "node " + std::to_string(at) + ": " + reply);
    }
  }

  Random random_;
  uint64_t generations_ = 0;
  int64_t now_us_ = 0;
  std::array<Place, kNodes> places_;
  std::map<std::pair<size_t, size_t>, std::pair<NodeId, NodeId>> links_;
  std::vector<std::string> acknowledged_;
  bool writes_ = true;
  bool served_alone_ = false;
  WorldResult result_;
};

}  // namespace

WorldResult RunBirthWorld(const WorldOptions& options) {
  return BirthWorld(options.seed).Run();
}

}  // namespace cartwheel::sim
