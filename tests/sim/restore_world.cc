#include "tests/sim/restore_world.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/cluster.h"
#include "tests/storage/storage_testing.h"

namespace cartwheel::sim {
namespace restore_world {
namespace {

using cluster::kSecondUs;
using Kind = cluster::BlockRecordName::Kind;

constexpr int kStrings = 30;
constexpr const char* kRestored = "restored";
constexpr const char* kOld = "old";

class World {
 public:
  explicit World(const WorldOptions& options) : options_(options), random_(options.seed) {}

  WorldResult Run() {
    cluster_.network().SetResentAfter(1000);
    std::vector<size_t> regions(options_.nodes, 1);
    std::fill_n(regions.begin(), in_home_, 0);
    cluster_.network().SetRegions(regions, 20'000);
    cluster_.Tell(std::to_string(in_home_) + " nodes are in the home");
    AwaitCalm();
    if (const std::string plan = Prepare(); result_.violations.empty()) Restore(plan);
    result_.violations.append_range(cluster_.violations());
    result_.trace = cluster_.trace().hash();
    result_.virtual_us = cluster_.now_us();
    if (result_.violations.empty()) return std::move(result_);
    for (const auto& [at_us, line] : cluster_.told())
      result_.story += std::to_string(at_us / 1000) + " ms: " + line + '\n';
    return std::move(result_);
  }

 private:
  enum class Step : uint8_t { kReads, kLoads, kPrepares, kHasCommitted, kSweeps };
  enum class Fault : uint8_t { kKill, kPause, kCut, kFillDisk, kFillAllDisks, kCancel };

  ClusterSetup DrawSetup() {
    ClusterSetup setup;
    setup.seed = random_.Next();
    setup.nodes = options_.nodes;
    setup.clients = 0;
    setup.skews_us.resize(setup.nodes);
    setup.config.protected_mode = false;
    setup.config.checkpoint_interval = 0;
    setup.config.dir = directory_.path();
    setup.config.backup = directory_ / "backups";
    if (in_home_ == setup.nodes) return setup;
    setup.moves = true;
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

  void Note(const std::string& rule, const std::string& text) {
    result_.violations.push_back({rule, "", text});
  }
  Host AnyInHome() { return random_.Below(in_home_); }

  // ---- the keys. Each string has the name of the state, and each state has a key of its own.

  resp::Reply Call(Host host, const Caller::Words& command) {
    resp::Reply reply = Caller(cluster_, host).Call(command);
    if (reply.type == resp::Reply::Type::kError)
      Note("a healthy cluster serves", command[0] + ": " + reply.text);
    return reply;
  }

  void Write(const std::string& state, const std::string& other) {
    Caller::Words words = {"MSET", state, state};
    for (int i = 0; i < kStrings; ++i)
      words.insert(words.end(), {"key" + std::to_string(i), state});
    Call(0, words);
    Call(0, {"DEL", other, "list"});
    words = {"RPUSH", "list"};
    words.resize(2 + items_, state + std::string(200, '.'));
    Call(0, words);
  }

  static Caller::Words ReadOfStrings() {
    Caller::Words words = {"MGET", kRestored, kOld};
    for (int i = 0; i < kStrings; ++i) words.push_back("key" + std::to_string(i));
    return words;
  }

  // Returns the state that the values are of, or "".
  static std::string StateOf(const resp::Reply& values) {
    const std::string state = values.elements.back().text;
    const auto count = [&](const std::string& text) {
      return std::ranges::count(values.elements, text, &resp::Reply::text);
    };
    return count(state) == kStrings + 1 && count("") == 1 ? state : "";
  }

  // Returns the id of the plan.
  std::string Prepare() {
    Write(kRestored, kOld);
    Call(0, {"DYN.BACKUP", "NOW"});
    const resp::Reply plan = Call(AnyInHome(), {"DYN.BACKUP", "RESTORE", "LATEST"});
    if (plan.elements.empty()) return "";
    Write(kOld, kRestored);
    AwaitCalm();
    return plan.elements.back().text.substr(plan.elements.back().text.rfind(' ') + 1);
  }

  // ---- the restore

  void Restore(const std::string& plan) {
    const auto fault = static_cast<Fault>(random_.Below(6));
    const Host runner = random_.Below(options_.nodes);
    const Host hit = random_.Percent(50) ? runner : random_.Below(options_.nodes);
    const Host watcher = AnyInHome();
    if (const Host absent = AnyInHome();
        in_home_ >= 3 && absent != runner && absent != watcher && random_.Percent(20)) {
      cluster_.Tell("node " + std::to_string(absent) + " is absent");
      cluster_.Kill(absent);
      cluster_.RunUntil(cluster_.now_us() + 2 * kSecondUs);
      has_absent_ = true;
    }
    std::optional<Caller> client(std::in_place, cluster_, runner);
    reader_.emplace(cluster_, watcher).Send(ReadOfStrings());
    client->Send({"DYN.BACKUP", "COMMIT", plan, "FORCE"});
    const auto step = static_cast<Step>(random_.Below(5));
    std::optional<resp::Reply> reply;
    for (const int64_t until_us = cluster_.now_us() + 30 * kSecondUs;
         !HasReached(step) && !(reply = client->TakeReply()) && cluster_.now_us() < until_us;)
      Pass(100);
    Pass(static_cast<int64_t>(random_.Below(random_.Percent(50) ? 1'000 : 20'000)));
    if (!reply) reply = client->TakeReply();

    cluster_.Tell("at step " + std::to_string(std::to_underlying(step)) + " of node " +
                  std::to_string(runner) + ", fault " + std::to_string(std::to_underlying(fault)) +
                  " hits node " + std::to_string(hit));
    if (fault == Fault::kKill && hit == runner) client.reset();
    if (fault <= Fault::kCut && hit == watcher) reader_.reset();
    const bool is_cancelled = options_.faults && Strike(fault, hit);
    Pass(static_cast<int64_t>(random_.Below(12 * kSecondUs)));
    Heal();
    for (int i = 0; client && !reply && i < 600; ++i) {
      Pass(kSecondUs / 10);
      reply = client->TakeReply();
    }
    if (client && !reply) Note("B2 the reply says what has happened", "none has come");
    reader_.reset();
    AwaitCalm();
    const bool must_go_on = fault == Fault::kKill && step >= Step::kLoads && !has_absent_;
    Judge(reply, is_cancelled, must_go_on);
  }

  bool HasReached(Step step) {
    size_t most_intents = 0;
    std::set<Kind> kinds;
    for (Host host = 0; host < in_home_; ++host) {
      if (!cluster_.node(host).running()) continue;
      size_t intents = 0;
      for (const auto& [name, record] : cluster_.node(host).store().block_records().all()) {
        kinds.insert(record.name.kind);
        intents += record.name.kind == Kind::kIntent ? 1 : 0;
      }
      most_intents = std::max(most_intents, intents);
    }
    const bool has_fewer = std::exchange(intents_, most_intents) > most_intents;
    switch (step) {
      case Step::kReads: return kinds.contains(Kind::kJob);
      case Step::kLoads: return kinds.contains(Kind::kParcel);
      case Step::kPrepares: return most_intents > 0;
      case Step::kHasCommitted: return kinds.contains(Kind::kOutcome);
      case Step::kSweeps: return has_fewer;
    }
    std::unreachable();
  }

  // Returns whether it has cancelled the restore.
  bool Strike(Fault fault, Host hit) {
    ++result_.faults;
    if (fault == Fault::kKill) cluster_.Kill(hit);
    if (fault == Fault::kPause) cluster_.Pause(hit);
    for (Host host = 0; host < options_.nodes; ++host) {
      if (fault == Fault::kFillAllDisks || (fault == Fault::kFillDisk && host == hit))
        cluster_.node(host).machine().FillDisk(random_.Below(50'000));
      if (fault != Fault::kCut || host == hit) continue;
      cluster_.network().Block(host, hit);
      cluster_.network().Block(hit, host);
    }
    return fault == Fault::kCancel && cluster_.node(hit).running() &&
           Caller(cluster_, hit).Call({"DYN.BACKUP", "CANCEL"}).text == "OK";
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

  // A client reads meanwhile. Beside an absent node, a second fault may make its reads sloppy.
  void Pass(int64_t microseconds) {
    for (const int64_t end_us = cluster_.now_us() + microseconds; cluster_.now_us() < end_us;) {
      cluster_.RunUntil(std::min(end_us, cluster_.now_us() + 50'000));
      const std::optional<resp::Reply> values = reader_ ? reader_->TakeReply() : std::nullopt;
      if (!values) continue;
      ++result_.operations;
      const bool is_exact =
          options_.nodes == 1 || cluster_.node(reader_->node()).sloppy_commands() == 0;
      if (!values->elements.empty() && is_exact) {
        ++result_.acknowledged;
        const std::string state = StateOf(*values);
        if (state.empty() || (state == kOld && has_read_restored_))
          Note("B1 a read shows all keys old or all restored", resp::ToString(*values));
        has_read_restored_ |= state == kRestored;
      }
      reader_->Send(ReadOfStrings());
    }
  }

  void AwaitCalm() {
    const auto is_calm = [this](Host host) {
      Node& node = cluster_.node(host);
      return node.running() && node.store().block_records().all().empty() &&
             (options_.nodes == 1 ||
              (!node.rebuilds() && node.has_all_votes() && node.hints() == 0));
    };
    const int64_t end_us = cluster_.now_us() + 120 * kSecondUs;
    do {
      cluster_.RunUntil(cluster_.now_us() + 2 * kSecondUs);
      if (cluster_.now_us() >= end_us)
        return Note("B4 no job, parcel or intent stays", cluster_.WhyUnsettled());
    } while (!cluster_.IsSettled() ||
             !std::ranges::all_of(std::views::iota(Host{0}, options_.nodes), is_calm));
  }

  void Judge(const std::optional<resp::Reply>& reply, bool is_cancelled, bool must_go_on) {
    std::set<std::string> states;
    for (Host host = 0; host < options_.nodes && result_.violations.empty(); ++host) {
      const resp::Reply values = Call(host, ReadOfStrings());
      const resp::Reply list = Call(host, {"LRANGE", "list", "0", "-1"});
      if (!result_.violations.empty()) return;
      states.insert(list.elements.size() == items_ ? StateOf(values) : "");
      cluster_.Tell("node " + std::to_string(host) + " has strings that are '" + StateOf(values) +
                    "', and " + std::to_string(list.elements.size()) + " of " +
                    std::to_string(items_) + " items");
      for (const resp::Reply& item : list.elements)
        states.insert(item.text.substr(0, item.text.find('.')));
    }
    if (!result_.violations.empty()) return;
    const std::string state = states.size() == 1 ? *states.begin() : "";
    const std::string said = reply ? resp::ToString(*reply) : "no reply";
    cluster_.Tell("the keys are " + state + ", after " + said);
    if (state.empty()) return Note("B1 the keys are all old or all restored", said);
    const bool says_old = is_cancelled || (reply && reply->text.starts_with("ERR"));
    const bool says_restored = has_read_restored_ || (reply && !reply->elements.empty());
    if (state == kOld ? says_restored : says_old)
      Note("B2 the reply says what has happened", state + ": " + said);
    if (state == kOld && (must_go_on || !options_.faults))
      Note("B3 a restore goes on after the loss of a node", said);
  }

  const WorldOptions options_;
  Random random_;
  // The first nodes are the home, and the others a second region.
  const size_t in_home_ = options_.nodes - (options_.nodes >= 5 && random_.Percent(30) ? 2 : 0);
  const size_t items_ = random_.Percent(50) ? 3 : 2000;  // those take several parcels
  storage::TempDirectory directory_;
  Cluster cluster_{DrawSetup()};
  WorldResult result_;
  std::optional<Caller> reader_;
  size_t intents_ = 0;  // the most at one node, at the last look
  bool has_absent_ = false;
  bool has_read_restored_ = false;
};

}  // namespace
}  // namespace restore_world

WorldResult RunRestoreWorld(const WorldOptions& options) {
  return restore_world::World(options).Run();
}

}  // namespace cartwheel::sim
