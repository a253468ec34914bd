#include "tests/sim/lock_world.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/decision/team_talk.h"
#include "tests/random.h"
#include "tests/sim/lock_history.h"
#include "tests/sim/messages_story.h"
#include "tests/sim/small_cluster.h"

namespace cartwheel::sim {
namespace {

std::optional<cluster::TeamMessage> SaidIn(const cluster::Message& message) {
  const auto* const talk = std::get_if<cluster::TeamTalk>(&message);
  return talk == nullptr ? std::nullopt : cluster::DecodeTeamMessage(talk->bytes);
}

bool IsOfLease(const cluster::Message& message) {
  const auto said = SaidIn(message);
  return said && (std::holds_alternative<cluster::LeaseGrant>(said->word) ||
                  std::holds_alternative<cluster::RevokeLease>(said->word));
}

bool HasWritesOfLog(const cluster::Message& message) {
  const auto said = SaidIn(message);
  const auto* const append = said ? std::get_if<cluster::LogAppend>(&said->word) : nullptr;
  return append != nullptr && !std::ranges::all_of(append->entries, &std::string_view::empty);
}

std::string CommandLine(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : " ") + word;
  return text;
}

class LockWorld {
 public:
  explicit LockWorld(const WorldOptions& options)
      : random_(options.seed),
        cluster_(random_.Next()),
        reads_(options.seed % 2 == 0),
        tells_(options.tells_messages),
        told_key_(options.key) {}

  WorldResult Run() {
    for (int step = 0; step < kRounds; ++step) {
      if (random_.Percent(faults_)) Break();
      if (random_.Percent(heals_)) Heal(AnyNode());
      if (moves_ && random_.Percent(30)) Move();
      for (uint64_t i = random_.Below(3); i > 0; --i) reads_ ? WriteOrRead() : Decide();
      Deliver();
      cluster_.PassTime(Upto(random_.Percent(80) ? 8'000 : 60'000));
      TakeAnswers();
    }
    for (size_t i = 0; i < locks_.size(); ++i) {
      if (!IsLinearizable(locks_[i]))
        Fail("L5 decisions are linearizable", LockKey(i), Describe(locks_[i]));
      if (!TokensGrow(locks_[i])) Fail("L6 tokens grow", LockKey(i), Describe(locks_[i]));
    }
    result_.virtual_us = cluster_.now_us();
    return std::move(result_);
  }

 private:
  static constexpr int kRounds = 1200;
  static constexpr size_t kAll = SmallCluster::kNodes;
  using OnAnswer = std::function<void(const std::string&)>;

  struct Written {
    std::string key;
    int64_t acknowledged_us;
  };

  size_t AnyNode() { return random_.Below(kAll); }
  int64_t Upto(uint64_t most) { return static_cast<int64_t>(random_.Below(most)); }
  int OneOf(int a, int b, int c) { return std::array{a, b, c}[random_.Below(3)]; }
  static std::string LockKey(size_t number) {
    return SmallCluster::KeyOf("lock" + std::to_string(number));
  }
  void Fail(const std::string& rule, const std::string& key, const std::string& text) {
    result_.violations.push_back({rule, key, text});
  }
  void Tell(size_t at, const std::string& text) {
    if (tells_)
      result_.story += std::to_string(order_) + ", " + std::to_string(cluster_.now_us() / 1000) +
                       " ms, node " + std::to_string(at) + ": " + text + '\n';
  }
  void TellArrival(size_t from, size_t to, const cluster::Message& message) {
    if (!tells_) return;
    messages_.Note(cluster_.now_us(), from, to, message);
    const auto lines = messages_.About(told_key_);
    while (told_messages_ < lines.size()) Tell(to, lines[told_messages_++].second);
  }

  // ---- clients

  void Call(size_t at, const std::vector<std::string>& command, OnAnswer on_answer) {
    Tell(at, "call " + std::to_string(result_.operations + 1) + " is " + CommandLine(command));
    open_[++result_.operations] = std::move(on_answer);
    cluster_.Call(at, result_.operations, command);
    TakeAnswers();
  }

  void TakeAnswers() {
    for (const auto& [call, at, text] : cluster_.TakeAnswers()) {
      Tell(at, "call " + std::to_string(call) + " gets \"" + text + '"');
      ++(!text.starts_with('-')     ? result_.acknowledged
         : text.starts_with("-UNC") ? result_.uncertain
                                    : result_.failed);
      open_.extract(call).mapped()(text);
    }
  }

  void Decide() {
    const size_t at = AnyNode();
    if (cluster_.IsPaused(at) && random_.Percent(97)) return;
    // Calls at a node that is cut off would fill the history without a reply.
    if (cluster_.calls(at).under_way() > 0 && random_.Percent(97)) return;
    if (random_.Percent(15)) return PushOrPop(at);
    if (locks_.empty() || IsFull(locks_.back())) locks_.emplace_back();
    LockCall& call = locks_.back().emplace_back();
    call.kind = random_.Percent(looks_)
                    ? LockCall::Kind::kLook
                    : static_cast<LockCall::Kind>(random_.Below(LockCall::kKinds));
    call.invoked = ++order_;
    call.value = "v" + std::to_string(order_);
    call.expected = last_value_;
    const size_t lock = locks_.size() - 1;
    Call(at, call.Command(LockKey(lock)),
         [this, lock, i = locks_.back().size() - 1](const std::string& text) {
           locks_[lock][i].Answer(text, ++order_);
           if (text == "OK") last_value_ = locks_[lock][i].value;
           if (text.starts_with('v')) last_value_ = text;
         });
  }

  void PushOrPop(size_t at) {
    const std::string key = SmallCluster::KeyOf("queue");
    if (random_.Percent(40))
      return Call(at, {"RPUSH", key, "i" + std::to_string(++order_)}, [](const std::string&) {});
    Call(at, {"LPOP", key}, [this, key](const std::string& item) {
      if (item.starts_with('i') && !popped_.insert(item).second)
        Fail("L5 an item is popped once", key, item);
    });
  }

  // Half of the time no client writes, so that owners are not told of what they miss.
  void WriteOrRead() {
    const size_t at = AnyNode();
    if (cluster_.IsPaused(at) && random_.Percent(97)) return;
    if (!written_.empty() &&
        (random_.Percent(100 - writes_) || cluster_.now_us() / 400'000 % 2 == 0))
      return Read(at);
    const std::string key = SmallCluster::KeyOf(std::to_string(++order_));
    const uint64_t before = SloppyAt(at);
    Call(at, {"SET", key, "v"}, [this, at, key, before](const std::string& text) {
      if (text == "OK" && SloppyAt(at) == before) written_.push_back({key, cluster_.now_us()});
    });
  }

  uint64_t SloppyAt(size_t at) {
    const server::CallCounts& counts = cluster_.calls(at).coordinator().counts();
    return counts.sloppy_without_majority + counts.sloppy_by_wish + counts.sloppy_in_upgrade;
  }

  void Read(size_t at) {
    const uint64_t back =
        random_.Below(std::min<uint64_t>(written_.size(), random_.Percent(50) ? 1 : 8));
    const Written write = written_[written_.size() - 1 - back];
    const bool is_strict = random_.Percent(10);
    const uint64_t before = SloppyAt(at);
    std::vector<std::string> command = {"DYN.QUORUM", "PR", "2", "GET", write.key};
    if (!is_strict) command.erase(command.begin(), command.end() - 2);
    const int64_t age_us = cluster_.now_us() - write.acknowledged_us;
    Call(at, command, [=, this](const std::string& text) {
      if (!text.empty() || (SloppyAt(at) != before && (!is_strict || wipes_))) return;
      Fail(is_strict ? "L4 a strict read misses nothing"
                     : "E1 an exact read shows what was acknowledged",
           write.key, "node " + std::to_string(at) + " after " + std::to_string(age_us) + " us");
    });
  }

  // ---- the world

  void Deliver() {
    for (uint64_t left = random_.Below(400); left > 0; --left) {
      const size_t from = AnyNode();
      const size_t to = AnyNode();
      const auto message = cluster_.Peek(from, to);
      if (!message) continue;
      if (HasWritesOfLog(*message) && random_.Percent(aims_)) {
        random_.Percent(70) ? CutOff(from) : Restart(random_.Percent(50) ? from : AnyNode());
      } else if (IsOfLease(*message) && random_.Percent(aims_ / 3)) {
        Stall(from, to, Upto(240'000));
      } else {
        TellArrival(from, to, *message);
        cluster_.Deliver(from, to);
      }
      TakeAnswers();
    }
  }

  void Stall(size_t from, size_t to, int64_t microseconds) {
    Tell(from, "is not heard by " + std::to_string(to) + " for " + std::to_string(microseconds));
    cluster_.Stall(from, to, microseconds);
  }

  // Mostly the others find each other then.
  void CutOff(size_t at) {
    ++result_.faults;
    const bool notices = random_.Percent(reads_ ? 30 : 80);
    const int64_t for_us = Upto(700'000);
    Tell(at, notices ? "is cut off" : "falls silent for " + std::to_string(for_us));
    for (size_t other = 0; other < kAll; ++other) {
      if (notices) cluster_.SetLinked(at, other, false);
      cluster_.Stall(at, other, for_us);
      cluster_.Stall(other, at, for_us);
    }
    for (size_t i = 0; i < kAll * kAll; ++i) {
      if (i / kAll != at && i % kAll != at && random_.Percent(60))
        cluster_.SetLinked(i / kAll, i % kAll, true);
    }
  }

  void Heal(size_t at) {
    Tell(at, "is linked with all");
    for (size_t other = 0; other < kAll; ++other) cluster_.SetLinked(at, other, true);
  }

  void Break() {
    ++result_.faults;
    const size_t at = AnyNode();
    const size_t other = AnyNode();
    switch (random_.Below(9)) {
      case 0: CutOff(at); break;
      case 1:
        Tell(at, "loses its link to " + std::to_string(other));
        cluster_.SetLinked(at, other, false);
        break;
      case 2:
        Tell(at, "is paused");
        cluster_.Pause(at, Upto(random_.Percent(20) ? 3'000'000 : 600'000));
        break;
      case 3: Restart(at); break;
      case 4:
        cluster_.clock(at).Correct(cluster_.now_us());
        cluster_.clock(at).JumpWall(cluster_.now_us(), Upto(20'000'000) - 10'000'000);
        cluster_.clock(at).SetDrift(cluster_.now_us(), Upto(100'000) - 50'000);
        break;
      case 5:
        cluster_.driver(at).node().repair().anti_entropy().schedule().CompareNow(
            SmallCluster::partition(), 0);
        break;
      default: Stall(at, other, Upto(900'000));
    }
    TakeAnswers();
  }

  // One disk is lost at a time.
  void Restart(size_t at) {
    const bool loses_disk = wipes_ && !cluster_.IsMoving() && cluster_.AreAllComplete();
    Tell(at, loses_disk ? "loses its disk" : "is killed");
    cluster_.Restart(at, loses_disk);
    for (size_t other = 0; other < kAll; ++other)
      cluster_.SetLinked(at, other, random_.Percent(80));
  }

  // One node hears of the steps much later than the others.
  void Move() {
    if (cluster_.IsMoving() || (cluster_.AreAllComplete() && random_.Percent(10)))
      cluster_.Move(random_.Below(3));
    if (random_.Percent(10)) late_ = AnyNode();
    for (size_t at = 0; at < kAll; ++at) {
      if (at != late_ && random_.Percent(70) && cluster_.Adopt(at))
        Tell(at, "adopts " + cluster_.DescribeOwners());
    }
    TakeAnswers();
  }

  Random random_;
  SmallCluster cluster_;
  const bool reads_;  // or decides
  const bool tells_;
  const std::string told_key_;
  MessagesStory messages_;
  size_t told_messages_ = 0;
  const bool moves_ = random_.Percent(50);
  const bool wipes_ = random_.Percent(30);
  // Per cent.
  const int faults_ = OneOf(1, 4, 12);
  const int heals_ = OneOf(3, 10, 30);
  const int aims_ = OneOf(0, 6, 30);
  const int looks_ = OneOf(0, 20, 50);
  const int writes_ = OneOf(3, 10, 40);
  size_t late_ = 0;
  int64_t order_ = 0;  // of calls and answers
  std::map<uint64_t, OnAnswer> open_;
  std::vector<std::vector<LockCall>> locks_;
  std::string last_value_ = "none";
  std::set<std::string> popped_;
  std::vector<Written> written_;
  WorldResult result_;
};

}  // namespace

WorldResult RunLockWorld(const WorldOptions& options) {
  return LockWorld(options).Run();
}

}  // namespace cartwheel::sim
