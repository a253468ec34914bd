#include "tests/sim/absence_world.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/cluster.h"

namespace cartwheel::sim {
namespace absence_world {
namespace {

using cluster::kSecondUs;
using Words = Caller::Words;
using Items = std::set<std::string>;

bool HasFailed(const resp::Reply& reply) {
  return reply.type == resp::Reply::Type::kError;
}

// The first letter of a key says what it is: a string, a counter, a hash, or a set in pages.
Words ReadOf(const std::string& key) {
  return {key[0] == 'h' ? "HKEYS" : key[0] == 'p' ? "SMEMBERS" : "GET", key};
}

Items ItemsIn(const resp::Reply& reply) {
  Items items;
  for (const resp::Reply& each : reply.elements) items.insert(each.text);
  if (!reply.text.empty()) items.insert(reply.text);
  return items;
}

class World {
 public:
  explicit World(const WorldOptions& options) : random_(options.seed) {}

  WorldResult Run() {
    cluster_.network().SetResentAfter(1000);
    if (has_regions_) cluster_.network().SetRegions(region_of_, 20'000);
    AwaitEqual();
    for (int i = 0; i < 60 && is_sound(); ++i) Write(AnyOf(everyone()), NewKey());
    if (has_regions_) ReadDecisions();
    for (int i = 0; i < 2 && is_sound(); ++i) Absence();
    for (const Violation& each : cluster_.violations()) result_.violations.push_back(each);
    result_.trace = cluster_.trace().hash();
    result_.virtual_us = cluster_.now_us();
    if (is_sound()) return std::move(result_);
    for (const auto& [at_us, line] : cluster_.told())
      result_.story += std::to_string(at_us / 1000) + " ms: " + line + '\n';
    return std::move(result_);
  }

 private:
  enum class Away : uint8_t { kKilled, kPaused, kCutOff, kRegionCutOff };
  using Hosts = std::vector<Host>;

  std::vector<size_t> DrawRegions() {
    if (!has_regions_) return std::vector<size_t>(random_.Percent(60) ? 3 : 5);
    return random_.Percent(70) ? std::vector<size_t>{0, 0, 0, 1, 1, 1}
                               : std::vector<size_t>{0, 0, 0, 1};
  }

  ClusterSetup DrawSetup() {
    ClusterSetup setup;
    setup.seed = random_.Next();
    setup.nodes = region_of_.size();
    setup.clients = 0;
    setup.skews_us.resize(setup.nodes);
    server::Config& config = setup.config;
    config.protected_mode = false;
    config.cluster_move_bandwidth = 0;
    config.checkpoint_interval = 0;
    config.collection_page_bytes = 64;
    config.notify_keyspace_events = server::kKeyeventChannels | server::kExpiredEvents;
    config.cluster_absence_budget = gives_up_ ? kSmallBudget : 1U << 30;
    if (evicts_) {
      config.save = "";
      config.maxmemory = kCacheBytes;
      config.eviction_policy = cluster::EvictionPolicy::kAllKeysLru;
    }
    setup.moves = true;
    std::vector<cluster::TopologyMember> members;
    for (Host host = 0; host < setup.nodes; ++host) {
      members.push_back({.node = NodeIdOf(host),
                         .address = Cluster::AddressOf(host),
                         .weight = 1,
                         .region = "r" + std::to_string(region_of_[host])});
    }
    setup.topology =
        With({.cluster_id = 1, .n = setup.levels.n, .members = {}, .owners = {}}, members);
    return setup;
  }

  Hosts everyone() const {
    Hosts hosts(region_of_.size());
    std::ranges::generate(hosts, [next = Host{0}]() mutable { return next++; });
    return hosts;
  }
  Host AnyOf(const Hosts& hosts) { return hosts[random_.Below(hosts.size())]; }
  void Wait(int64_t microseconds) { cluster_.RunUntil(cluster_.now_us() + microseconds); }
  bool is_sound() const { return result_.violations.empty(); }
  void Fail(const std::string& rule, const std::string& key, const std::string& text) {
    if (!is_sound()) return;
    cluster_.Tell("BROKEN");
    result_.violations.push_back({rule, key, text});
  }

  // ---- clients

  resp::Reply Call(Host host, const Words& words) {
    resp::Reply reply = Caller(cluster_, host).Call(words);
    ++result_.operations;
    ++(!HasFailed(reply)                     ? result_.acknowledged
       : reply.text.starts_with("UNCERTAIN") ? result_.uncertain
                                             : result_.failed);
    if (words[0] == "GET" || words[0] == "HKEYS" || words[0] == "SMEMBERS") return reply;
    std::string line = "node " + std::to_string(host) + ":";
    for (const std::string& word : words) line += ' ' + word.substr(0, 16);
    cluster_.Tell(line.substr(0, 100) + " -> " + ToString(reply));
    return reply;
  }

  std::string NewKey() { return "schp"[random_.Below(4)] + std::to_string(++numbers_); }

  // A key whose write has failed is judged no more.
  void Change(Host host, const Words& words) {
    if (HasFailed(Call(host, words))) keys_.erase(words[1]);
  }

  void Write(Host host, const std::string& key) {
    Items& items = keys_[key];
    const std::string value = std::to_string(++numbers_);
    if (key[0] == 's') {
      items = {value};
      return Change(host, {"SET", key, value});
    }
    if (key[0] == 'c') {
      items = {std::to_string(items.empty() ? 1 : std::stoi(*items.begin()) + 1)};
      return Change(host, {"INCR", key});
    }
    Words words = {key[0] == 'h' ? "HSET" : "SADD", key};
    for (int i = 0; i < (key[0] == 'h' ? 2 : 20); ++i) {
      words.push_back(*items.insert(value + "." + std::to_string(i)).first);
      if (key[0] == 'h') words.emplace_back("v");
    }
    Change(host, words);
  }

  void Remove(Host host, const std::string& key) {
    Items& items = keys_[key];
    if (items.size() < 2 || random_.Percent(50)) {
      items.clear();
      return Change(host, {"DEL", key});
    }
    Words words = {key[0] == 'h' ? "HDEL" : "SREM", key};
    for (size_t left = 1 + random_.Below(items.size() - 1); left > 0; --left)
      words.push_back(items.extract(items.begin()).value());
    Change(host, words);
  }

  // Makes a full cache evict.
  void Fill(const Hosts& side, int keys) {
    const std::string filling(kCacheBytes / 200, 'x');
    for (int i = 0; evicts_ && i < keys; ++i)
      Call(AnyOf(side), {"SET", "filling" + std::to_string(++numbers_), filling});
  }

  // The side removes and writes its share of the keys, and makes new ones.
  void Work(const Hosts& side, const std::vector<std::string>& share) {
    for (const std::string& key : share) {
      if (keys_.contains(key) && random_.Percent(70))
        random_.Percent(70) ? Remove(AnyOf(side), key) : Write(AnyOf(side), key);
      if (random_.Percent(30)) Write(AnyOf(side), NewKey());
      Fill(side, 3);
      Wait(20'000);
    }
  }

  // An eviction may have taken any part of a key, and a counter begins anew then.
  bool IsRight(const std::string& key, const Items& shown) const {
    const Items& items = keys_.at(key);
    if (!evicts_) return shown == items;
    return key[0] == 'c' && !items.empty() ? true : std::ranges::includes(items, shown);
  }

  void Judge(const std::string& rule, Host host, const std::string& key, const resp::Reply& reply) {
    if (IsRight(key, ItemsIn(reply))) return;
    Fail(rule, key, "node " + std::to_string(host) + " shows " + ToString(reply).substr(0, 200));
  }

  // ---- episodes

  void ReadDecisions() {
    Caller caller(cluster_, region_of_.size() - 1);
    const resp::Reply reply =
        caller.Call({"EVAL", "for _, key in ipairs(KEYS) do redis.call('set', key, 'new') end", "2",
                     "{d}1", "{d}2"});
    if (!HasFailed(reply) && caller.Call({"GET", "{d}2"}).text != "new")
      Fail("A6 a connection reads what the home has decided for it", "{d}2", "");
  }

  void Absence() {
    ++result_.faults;
    const auto how = has_regions_ && random_.Percent(75) ? Away::kRegionCutOff
                                                         : static_cast<Away>(random_.Below(3));
    const Host victim = random_.Below(has_regions_ ? 3 : region_of_.size());
    Hosts present;
    Hosts absent;
    for (const Host host : everyone()) {
      const bool is_absent = how == Away::kRegionCutOff ? region_of_[host] == 1 : host == victim;
      if (is_absent || region_of_[host] == 0) (is_absent ? absent : present).push_back(host);
    }
    std::array<std::vector<std::string>, 2> shares;
    for (const auto& [key, items] : keys_)
      shares.at(how == Away::kRegionCutOff && random_.Percent(40) ? 1 : 0).push_back(key);
    const bool lifts = how == Away::kRegionCutOff && !gives_up_ && !evicts_;
    if (lifts) SetExpiries(present);
    Leave(how, absent);
    Fill(present, 40);  // before the absence is noticed
    const bool home_lifts = random_.Percent(50);
    if (lifts) LiftExpiries(home_lifts ? present : absent);
    Wait(3 * kSecondUs);
    Work(present, shares[0]);
    Work(absent, shares[1]);
    if (!evicts_) Expire(present);
    if (lifts) WriteExpired(home_lifts ? absent : present, home_lifts ? present : absent);
    if (random_.Percent(25) && !evicts_) Restart(AnyOf(present));
    Wait(kForgottenUs);
    if (gives_up_) CheckBudget(present);
    const bool loses_another = !has_regions_ && !evicts_ && random_.Percent(40);
    loses_another ? ReturnInPlaceOf(AnyOf(present), how, absent, present)
                  : Return(how, absent, present);
    AwaitEqual();
    for (const auto& [key, items] : keys_) {
      const Host host = AnyOf(everyone());
      Judge("A3 the owners have what was written last", host, key, Call(host, ReadOf(key)));
    }
    if (lifts) CheckLifted();
  }

  void Leave(Away how, const Hosts& absent) {
    cluster_.Tell("node " + std::to_string(absent[0]) + " goes away in the way " +
                  std::to_string(static_cast<int>(how)));
    if (how == Away::kPaused) return cluster_.Pause(absent[0]);
    if (how == Away::kKilled) {
      cluster_.Kill(absent[0]);
      return evicts_ ? cluster_.dots().LoseStore(absent[0]) : void();
    }
    for (const Host away : absent) {
      for (const Host host : everyone()) {
        if (std::ranges::count(absent, host) > 0) continue;
        cluster_.network().Block(away, host);
        cluster_.network().Block(host, away);
      }
    }
  }

  // It forgets whom it has given up, but not its horizons.
  void Restart(Host host) {
    Wait(kForgottenUs);
    cluster_.Kill(host);
    cluster_.Start(host);
  }

  void Expire(const Hosts& side) {
    Caller listener(cluster_, AnyOf(side));
    listener.Call({"SUBSCRIBE", "__keyevent@0__:expired"});
    std::multiset<std::string> expiring;
    const Items told_before = expired_;  // a node that was away then does not know that
    for (int i = 0; i < 8; ++i) {
      const std::string key = NewKey();
      Write(AnyOf(side), key);
      Change(AnyOf(side), {"PEXPIRE", key, "500"});
      if (!keys_.contains(key)) return;
      keys_[key].clear();
      expiring.insert(key);
      expired_.insert(key);
    }
    for (const int64_t wait_us : {4 * kSecondUs, kForgottenUs}) {
      Wait(wait_us);
      while (const auto message = listener.TakeReply()) {
        const std::string& key = message->elements.at(2).text;
        if (expiring.erase(key) == 0 && !key.contains("lifted") && !told_before.contains(key))
          Fail("A4 only a key that expires is told, and once", key, "");
      }
      if (!expiring.empty()) Fail("A4 a key that expires is told", *expiring.begin(), "");
    }
  }

  // ---- expiries in a cut. Of each type one key's expiry is lifted by the other side.

  static std::vector<std::string> KeysThatLapse() {
    return {"h lifted", "c lifted", "p lifted", "h not lifted", "c not lifted", "p not lifted"};
  }

  // Returns the items that it has added; of a counter, as many as it has counted.
  Items Add(Host host, const std::string& key) {
    Items added;
    Words words = {key[0] == 'c' ? "INCRBY" : key[0] == 'h' ? "HSET" : "SADD", key};
    for (size_t left = key[0] == 'p' ? 1 + random_.Below(120) : 2; left > 0; --left) {
      const std::string item = *added.insert(std::to_string(++numbers_)).first;
      if (key[0] != 'c') words.push_back(item);
      if (key[0] == 'h') words.emplace_back("v");
    }
    if (key[0] == 'c') words.push_back(std::to_string(added.size()));
    if (HasFailed(Call(host, words))) Fail("A5 both sides of a cut take plain writes", key, "");
    return added;
  }

  void Expect(Host host, const std::string& key, const Items& items) {
    const resp::Reply reply = Call(host, ReadOf(key));
    const bool is_counted = key[0] == 'c' && !items.empty();
    if (ItemsIn(reply) != (is_counted ? Items{std::to_string(items.size())} : items)) {
      Fail("A5 only an expiry that no side has lifted deletes, and all that has expired", key,
           "node " + std::to_string(host) + " shows " + ToString(reply).substr(0, 200) + " for " +
               std::to_string(items.size()) + " items");
    }
  }

  void SetExpiries(const Hosts& side) {
    for (const std::string& key : KeysThatLapse()) {
      Call(side[0], {"DEL", key});
      lapsing_[key] = Add(side[0], key);
      if (key.contains("not")) lapsing_[key].clear();
      Call(side[0], {"EXPIRE", key, "5"});
    }
    Call(side[0], {"DEL", "lifted fields"});
    Call(side[0], {"HINCRBY", "lifted fields", "counted", "7"});
    Call(side[0], {"HEXPIRE", "lifted fields", "5", "FIELDS", "1", "counted"});
    Call(side[0], {"HSET", "lifted fields", "deleted", "v"});
    Call(side[0], {"SET", "s deleted", "v", "EX", "1000"});
    Call(side[0], {"SET", "s replaced", "v"});
    Wait(kSecondUs / 2);
  }

  void LiftExpiries(const Hosts& side) {
    Call(AnyOf(side), {"EXPIRE", "h lifted", "100000"});
    Call(AnyOf(side), {"PERSIST", "c lifted"});
    Call(AnyOf(side), {"PERSIST", "p lifted"});
    Call(AnyOf(side), {"HPERSIST", "lifted fields", "FIELDS", "1", "counted"});
    Call(AnyOf(side), {"HEXPIRE", "lifted fields", "100000", "FIELDS", "1", "deleted"});
    Call(AnyOf(side), {"PERSIST", "s deleted"});
    Call(AnyOf(side), {"EXPIRE", "s replaced", "100000"});
  }

  // `side` has not heard of what `other` has lifted.
  void WriteExpired(const Hosts& side, const Hosts& other) {
    Call(AnyOf(side), {"HDEL", "lifted fields", "deleted"});
    Call(AnyOf(side), {"SET", "s replaced", "w"});
    Call(AnyOf(side), {"DEL", "s deleted", "s replaced"});
    for (const std::string& key : KeysThatLapse()) {
      Expect(AnyOf(side), key, {});
      size_t writes = random_.Below(4);
      if (writes > 0 && random_.Percent(40)) {
        Add(AnyOf(side), key);
        Wait(50'000);
        Call(AnyOf(side), {"PEXPIRE", key, "100"});
        Wait(300'000);
      }
      Items shown;
      for (; writes > 0; --writes) {
        shown.merge(Add(AnyOf(side), key));
        Wait(50'000);
        Expect(AnyOf(side), key, shown);
      }
      lapsing_[key].merge(shown);
      if (random_.Percent(40)) lapsing_[key].merge(Add(AnyOf(other), key));
    }
  }

  void CheckLifted() {
    for (auto& [key, items] : lapsing_) {
      Expect(AnyOf(everyone()), key, items);
      if (items.empty()) continue;
      const Host host = AnyOf(everyone());
      items.merge(Add(host, key));
      Call(host, {"EXPIRE", key, "200000"});
      Expect(host, key, items);
    }
    const Host host = AnyOf(everyone());
    if (const resp::Reply reply = Call(host, {"HGET", "lifted fields", "counted"});
        reply.text != "7")
      Fail("A5 an expiry that was lifted in time deletes nothing", "counted", ToString(reply));
    for (const Words& read : {Words{"GET", "s deleted"}, Words{"GET", "s replaced"},
                              Words{"HGET", "lifted fields", "deleted"}}) {
      if (const resp::Reply reply = Call(host, read); !reply.text.empty())
        Fail("A7 a change of the expiry brings nothing back", read[1], ToString(reply));
    }
    Wait(kSecondUs);
  }

  void CheckBudget(const Hosts& side) {
    for (const Host host : side) {
      const uint64_t bytes = cluster_.node(host).store().hints().bytes();
      if (bytes > kSmallBudget) {
        Fail("A1 what is kept for an absent owner stays within the budget", "",
             "node " + std::to_string(host) + " has hints of " + std::to_string(bytes) + " bytes");
      }
    }
  }

  // A read waits in the socket of a paused node.
  void Return(Away how, const Hosts& absent, const Hosts& present) {
    std::vector<std::string> removed;
    for (const auto& [key, items] : keys_) {
      if (items.empty() || key[0] == 'h' || key[0] == 'p') removed.push_back(key);
    }
    const auto any_key = [&] { return removed[random_.Below(removed.size())]; };
    const auto judge = [&](Host host, const std::string& key, const resp::Reply& reply) {
      if (HasFailed(reply) || std::ranges::includes(keys_.at(key), ItemsIn(reply))) return;
      Judge("A2 no read shows what was deleted", host, key, reply);
    };
    cluster_.Tell("all come back");
    const Host back = absent[0];
    if (how == Away::kPaused) {
      Caller early(cluster_, back);
      const std::string key = any_key();
      early.Send(ReadOf(key));
      cluster_.Resume(back);
      judge(back, key, early.AwaitReply());
    }
    cluster_.network().Heal();
    cluster_.Start(back);
    if (how == Away::kRegionCutOff) return;
    for (int i = 0; i < 40 && is_sound(); ++i) {
      const Host host = random_.Percent(60) ? back : AnyOf(present);
      const std::string key = any_key();
      judge(host, key, Call(host, ReadOf(key)));
      Wait(static_cast<int64_t>(random_.Below(i < 20 ? 30'000 : 300'000)));
    }
  }

  void ReturnInPlaceOf(Host lost, Away how, const Hosts& absent, Hosts present) {
    cluster_.Kill(lost);
    std::erase(present, lost);
    Return(how, absent, present);
    Wait(5 * kSecondUs);  // for the links
    for (const auto& [key, items] : keys_) {
      if (key[0] != 's') continue;
      const resp::Reply reply =
          Call(AnyOf(present), {"EVAL", "return redis.call('get', KEYS[1])", "1", key});
      if (HasFailed(reply)) Fail("A8 an owner that is back makes a majority", key, reply.text);
      Judge("A8 a decision sees what was written last", absent[0], key, reply);
    }
    for (int left = 60; cluster_.node(absent[0]).rebuilds() && left > 0; --left) Wait(kSecondUs);
    if (cluster_.node(absent[0]).rebuilds()) Fail("A8 one complete owner ends a rebuild", "", "");
    cluster_.Start(lost);
  }

  std::string WhyUnequal() {
    for (const Host host : everyone()) {
      const std::string info = Caller(cluster_, host).Call({"INFO", "dynamo"}).text;
      if (info.contains(":down") || !info.contains("rebuilding_partitions:0") ||
          cluster_.node(host).hints() > 0)
        return "node " + std::to_string(host) + " misses a peer, rebuilds or has hints";
    }
    // Owners that evict without each other differ until they compare.
    if (evicts_) Caller(cluster_, 0).Call({"CLUSTER", "REPAIR"});
    const std::string report = Caller(cluster_, 0).Call({"CLUSTER", "VERIFY", "KEYS"}).text;
    return report.starts_with("all owners of each") ? "" : report;
  }

  void AwaitEqual() {
    const int64_t end_us = cluster_.now_us() + 240 * kSecondUs;
    for (int64_t pause_us = 2 * kSecondUs; is_sound(); pause_us += kSecondUs) {
      Wait(pause_us);
      const std::string why = WhyUnequal();
      if (why.empty()) return cluster_.Tell("all owners are equal");
      if (cluster_.now_us() >= end_us) Fail("A3 all owners become equal", "", why);
    }
  }

  static constexpr uint64_t kSmallBudget = 1000;
  static constexpr uint64_t kCacheBytes = 600'000;
  static constexpr int64_t kForgottenUs = 12 * kSecondUs;

  Random random_;
  const bool has_regions_ = random_.Percent(35);
  const bool gives_up_ = random_.Percent(has_regions_ ? 50 : 80);
  const bool evicts_ = random_.Percent(25);
  const std::vector<size_t> region_of_ = DrawRegions();  // by node
  Cluster cluster_{DrawSetup()};
  std::map<std::string, Items> keys_;     // what each has to show; none: it is deleted
  std::map<std::string, Items> lapsing_;  // the same after the cut
  Items expired_;
  uint64_t numbers_ = 0;
  WorldResult result_;
};

}  // namespace
}  // namespace absence_world

WorldResult RunAbsenceWorld(const WorldOptions& options) {
  return absence_world::World(options).Run();
}

}  // namespace cartwheel::sim
