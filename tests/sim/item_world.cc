#include "tests/sim/item_world.h"

#include <algorithm>
#include <array>
#include <deque>
#include <memory>
#include <utility>

#include "cluster/record/floor_tracker.h"
#include "cluster/record/owned_container.h"
#include "cluster/record/shown_dots.h"
#include "server/execute/executor.h"
#include "server/ops/encodings.h"
#include "storage/memory_engine.h"
#include "tests/doubles/kept_replica.h"
#include "tests/doubles/reply_reader.h"
#include "tests/random.h"
#include "tests/sim/bare_replica.h"
#include "tests/sim/item_oracle.h"
#include "tests/sim/trace.h"

namespace cartwheel::sim::item_world {
namespace {

using cluster::Dot;
using cluster::Type;
using Words = std::vector<std::string>;

constexpr size_t kOwners = 3;  // the next node stands in
// Of one partition, so that the numbers of one key's writes have gaps.
const std::array<std::string, 2> kKeys = {"{k}0", "{k}1"};

struct Knowledge {
  ItemOracle oracle;
  std::set<Dot> writes;
};

struct WorldNode : BareReplica {
  using BareReplica::BareReplica;
  std::array<Knowledge, 2> knows;  // by key
};

struct Copy {
  size_t key;
  cluster::OwnedContainer container;
  cluster::DotList dots;
  Knowledge knowledge;
};

class World {
 public:
  explicit World(const WorldOptions& options) : options_(options), random_(options.seed) {
    for (size_t node = 0; node <= kOwners; ++node) {
      replicas_.emplace_back(partition_, node < kOwners, random_.Next());
      replicas_.back().store.pages().SetPageBytes(1 << 20);  // the oracle knows whole keys
    }
  }

  WorldResult Run() {
    while (result_.operations < options_.operations && result_.violations.empty()) Step();
    if (result_.violations.empty()) Heal();
    if (result_.violations.empty()) result_.story.clear();
    result_.trace = trace_.hash();
    return result_;
  }

 private:
  void Step() {
    ++now_ms_;
    const uint64_t die = random_.Below(100);
    const size_t owner = random_.Below(kOwners);
    const size_t other = (owner + 1 + random_.Below(kOwners - 1)) % kOwners;
    if (die < write_percent_) {
      Write(!expires_ && random_.Percent(5) ? kOwners : owner, random_.Percent(80) ? 0 : 1);
    } else if (die < 65) {
      if (!on_their_way_.empty()) Deliver(random_.Below(on_their_way_.size()));
    } else if (die < 68) {
      Compare(owner, other);
    } else {
      TellAndForget(owner, other);
    }
  }

  void Heal() {
    while (!on_their_way_.empty()) Deliver(0);
    for (const auto step : {&World::Compare, &World::Compare, &World::TellAndForget}) {
      for (size_t a = 0; a < kOwners; ++a) {
        for (size_t i = 1; i < kOwners; ++i) (this->*step)(a, (a + i) % kOwners);
      }
    }
    const cluster::ActorId stands_in = replicas_[kOwners].store.vnodes().ActorOf(partition_);
    for (size_t key = 0; key < kKeys.size(); ++key) {
      for (const Dot entry : ResetEntries(0, key)) {
        Require(entry.actor == stands_in, "R10 a count that is reset is forgotten", 0, key);
      }
    }
  }

  // ---- commands

  void Write(size_t node, size_t key) {
    WorldNode& replica = replicas_[node];
    ItemOracle& oracle = replica.knows[key].oracle;
    const ItemOracle::Shown shown = oracle.Show(now_ms_);
    const Type type = shown.type.value_or(random_.Percent(80) ? favourite_ : AnyCollection());
    if (!shown.type) oracle.RemoveAll();
    std::optional<Words> list;
    Words words;
    if (type == Type::kString || (shown.type && random_.Percent(whole_percent_))) {
      words = ChangeKey(shown, oracle);
    } else if (type == Type::kList) {
      words = ChangeList(list.emplace(Read(node, {"LRANGE", kKeys[key], "0", "-1"})), oracle);
    } else {
      words = ChangeNamed(type, shown, oracle);
    }
    if (type != oracle.Show(now_ms_).type && words[0] != "SET") oracle.RemoveAll();
    words.insert(words.begin() + 1, kKeys[key]);
    const std::set<Dot> reset = ResetEntries(node, key);
    const std::string reply = resp::ToString(Call(node, words));
    std::string line = "node " + std::to_string(node) + ":";
    for (const std::string& word : words) line += " " + word;
    Tell(line + " -> " + reply);
    result_.acknowledged = ++result_.operations;
    SendCopies(node, key);
    Require(std::ranges::includes(ResetEntries(node, key), reset),
            "R10 a count that is reset is not continued", node, key);
    Require(!list || Read(node, {"LRANGE", kKeys[key], "0", "-1"}) == *list,
            "P36 an item stands where it was put", node, key);
    Check(node, key);
  }

  Type AnyCollection() { return static_cast<Type>(1 + random_.Below(4)); }

  // Values are far enough apart that increments make none of one another.
  std::string Put(Type type, const std::string& name, ItemOracle& oracle) {
    const auto value = static_cast<int64_t>(++effects_ * 100'000);
    oracle.Remove(type, name);
    oracle.Add(effects_, {.type = type, .name = name, .number = type == Type::kSet ? 0 : value});
    names_[std::to_string(value)] = name;
    return std::to_string(value);
  }

  Words ChangeKey(const ItemOracle::Shown& shown, ItemOracle& oracle) {
    if (shown.type == Type::kString || !expires_ || random_.Percent(40)) {
      oracle.RemoveAll();
      return random_.Percent(80) ? Words{"DEL"} : Words{"SET", Put(Type::kString, "", oracle)};
    }
    const bool persists = shown.expire_at != INT64_MAX && random_.Percent(30);
    const int64_t at = persists ? INT64_MAX : now_ms_ + 1 + static_cast<int64_t>(random_.Below(60));
    oracle.Remove(Type::kExpiry, "");
    oracle.Add(++effects_, {.type = Type::kExpiry, .number = at});
    return persists ? Words{"PERSIST"} : Words{"PEXPIREAT", std::to_string(at)};
  }

  Words ChangeNamed(Type type, const ItemOracle::Shown& shown, ItemOracle& oracle) {
    const bool is_hash = type == Type::kHash;
    const std::string name(1, static_cast<char>('a' + random_.Below(name_count_)));
    if (shown.items.contains(name) && (type == Type::kSet || random_.Percent(35))) {
      oracle.Remove(type, name);
      return {is_hash ? "HDEL" : type == Type::kSet ? "SREM" : "ZREM", name};
    }
    if (type != Type::kSet && random_.Percent(65)) {
      const auto delta = static_cast<int64_t>(1 + random_.Below(9));
      oracle.Add(++effects_, {.type = type, .name = name, .number = delta, .is_increment = true});
      const std::string by = std::to_string(delta);
      return is_hash ? Words{"HINCRBY", name, by} : Words{"ZINCRBY", by, name};
    }
    const std::string value = Put(type, name, oracle);
    if (type == Type::kSet) return {"SADD", name};
    if (!is_hash) return {"ZADD", value, name};
    return name == "a" ? Words{"HSET", name, value}
                       : Words{"HSET", name, value, "a", Put(type, "a", oracle)};
  }

  // Changes `list` as the command has to.
  Words ChangeList(Words& list, ItemOracle& oracle) {
    const auto fresh = [&] { return Put(Type::kList, std::to_string(effects_), oracle); };
    const uint64_t die = list.empty() ? 0 : random_.Below(100);
    if (die < 20) {
      const bool left = random_.Percent(50);
      Words words = {left ? "LPUSH" : "RPUSH"};
      for (uint64_t count = 1 + random_.Below(2); count > 0; --count) {
        list.insert(left ? list.begin() : list.end(), words.emplace_back(fresh()));
      }
      return words;
    }
    const auto at = list.begin() + static_cast<ptrdiff_t>(random_.Below(list.size()));
    const std::string value = *at;
    const std::string name = names_[value];
    if (die < 45) {
      const bool after = random_.Percent(50);
      return {"LINSERT", after ? "AFTER" : "BEFORE", value, *list.insert(at + after, fresh())};
    }
    if (die < 60) {
      *at = Put(Type::kList, name, oracle);
      return {"LSET", std::to_string(at - list.begin()), *at};
    }
    oracle.Remove(Type::kList, name);
    const bool is_first = at == list.begin();
    list.erase(at);
    return is_first ? Words{"LPOP"} : Words{"LREM", "0", value};
  }

  resp::Reply Call(size_t node, const Words& words) {
    resp::Reply reply = replicas_[node].Call(words, now_ms_);
    replicas_[node].store.Commit().value();
    return reply;
  }

  Words Read(size_t node, const Words& words) {
    const resp::Reply reply = Call(node, words);
    Words texts;
    for (const resp::Reply& each : reply.elements) texts.push_back(each.text);
    return texts;
  }

  // ---- between nodes

  const cluster::Container& Stored(size_t node, size_t key) {
    return *replicas_[node].store.ReadContainer({0, kKeys[key]}).value();
  }

  // What a node that stands in has written is never lost: it keeps hints.
  void SendCopies(size_t node, size_t key) {
    const cluster::DotList dots = replicas_[node].store.effect.dots;
    Knowledge& knows = replicas_[node].knows[key];
    knows.writes.insert(dots.begin(), dots.end());
    writes_[key].insert(dots.begin(), dots.end());
    copies_.push_back({key, cluster::OwnedContainer(Stored(node, key)), dots, knows});
    for (size_t to = 0; to < kOwners; ++to) {
      if (to == node) continue;
      const bool is_lost = node < kOwners && random_.Percent(loss_percent_);
      is_lost ? void(++result_.faults) : on_their_way_.push_back({to, copies_.size() - 1});
    }
  }

  void Deliver(size_t index) {
    const auto [to, number] = on_their_way_[index];
    on_their_way_.erase(on_their_way_.begin() + static_cast<ptrdiff_t>(index));
    if (random_.Percent(10)) on_their_way_.push_back({to, random_.Below(copies_.size())});
    const Copy& copy = copies_[number];
    Tell("node " + std::to_string(to) + " gets copy " + std::to_string(number));
    replicas_[to]
        .store.merger()
        .MergeCopy({0, kKeys[copy.key]}, copy.container.get(), copy.dots, now_ms_,
                   cluster::Cause::kCopy, FloorAt(to))
        .value();
    Learn(to, copy.key, copy.knowledge);
  }

  void Compare(size_t to, size_t from) {
    Tell("node " + std::to_string(to) + " compares with node " + std::to_string(from));
    cluster::KeptReplica& store = replicas_[to].store;
    for (size_t key = 0; key < kKeys.size(); ++key) {
      const cluster::Container& theirs = Stored(from, key);
      store.merger()
          .Reconcile({0, kKeys[key]}, theirs, cluster::DotsShownBy(theirs),
                     cluster::CopyMerger::Gone::kIsRestored, now_ms_)
          .value();
      Learn(to, key, replicas_[from].knows[key]);
    }
    store.vnodes().JoinReceived(partition_, replicas_[from].store.vnodes().Of(partition_).received);
  }

  void TellAndForget(size_t to, size_t from) {
    WorldNode& replica = replicas_[to];
    Tell("node " + std::to_string(to) + " hears node " + std::to_string(from) + ", and forgets");
    replica.bases.Heard(cluster::NodeId{from + 1},
                        cluster::WordOf(replicas_[from].store.vnodes().Of(partition_)),
                        replica.store.vnodes().Of(partition_).received);
    std::string after;
    replica.store.sweeper().Forget(partition_, FloorAt(to), kKeys.size(), after);
    Check(to, random_.Below(kKeys.size()));
  }

  cluster::Floor FloorAt(size_t node) {
    const std::array others = {cluster::NodeId{(node + 1) % kOwners + 1},
                               cluster::NodeId{(node + 2) % kOwners + 1}};
    return replicas_[node].bases.FloorOf(others, replicas_[node].store.vnodes().Of(partition_));
  }

  void Learn(size_t node, size_t key, const Knowledge& knowledge) {
    Knowledge& knows = replicas_[node].knows[key];
    knows.oracle.Join(knowledge.oracle);
    knows.writes.insert(knowledge.writes.begin(), knowledge.writes.end());
    Check(node, key);
  }

  // ---- checks

  void Check(size_t node, size_t key) {
    const Knowledge& knows = replicas_[node].knows[key];
    const cluster::Container& stored = Stored(node, key);
    std::set<Dot> dots;
    for (const cluster::Element& element : stored.elements) dots.insert(element.dot);
    Require(dots.size() == stored.elements.size(), "R8 each element has its own dot", node, key);
    for (const Dot dot : writes_[key]) {
      Require(!stored.context.Covers(dot) || knows.writes.contains(dot),
              "P31 a context covers only writes whose effect is here", node, key);
    }
    const ItemOracle::Shown shown = knows.oracle.Show(now_ms_);
    const std::string type = Call(node, {"TYPE", kKeys[key]}).text;
    const int64_t expire_at = Call(node, {"PEXPIRETIME", kKeys[key]}).integer;
    Require(type == (shown.type ? server::NameOf(*shown.type) : "none") &&
                (expire_at < 0 ? INT64_MAX : expire_at) == shown.expire_at,
            "R12 what a key is", node, key, type + " until " + std::to_string(expire_at));
    if (!shown.type) return;
    Words expected;
    for (const auto& [name, number] : shown.items) {
      expected.push_back(name + "=" + std::to_string(number));
    }
    const std::string is = Sorted(ItemsShown(node, key, *shown.type));
    Require(is == Sorted(expected), "P32, P34 items and counts are those that no write removed",
            node, key, is + "instead of " + Sorted(expected));
  }

  static std::string Sorted(Words words) {
    std::ranges::sort(words);
    std::string text;
    for (const std::string& word : words) text += word + " ";
    return text;
  }

  // Each as name=number.
  Words ItemsShown(size_t node, size_t key, Type type) {
    const std::string& name = kKeys[key];
    if (type == Type::kString) return {"=" + Call(node, {"GET", name}).text};
    Words items;
    if (type == Type::kSet) {
      for (const std::string& each : Read(node, {"SMEMBERS", name})) items.push_back(each + "=0");
    } else if (type == Type::kList) {
      const Words values = Read(node, {"LRANGE", name, "0", "-1"});
      for (const std::string& value : values) items.push_back(names_[value] + "=" + value);
      CheckOrder(node, key, values);
    } else {
      const Words pairs =
          Read(node, type == Type::kHash ? Words{"HGETALL", name}
                                         : Words{"ZRANGE", name, "0", "-1", "WITHSCORES"});
      for (size_t i = 0; i < pairs.size(); i += 2) items.push_back(pairs[i] + "=" + pairs[i + 1]);
    }
    return items;
  }

  void CheckOrder(size_t node, size_t key, const Words& values) {
    std::vector<int> before;
    for (const std::string& value : values) {
      const int item = std::stoi(names_[value]);
      for (const int other : before) {
        if (!in_order_.emplace(other, item).second) continue;
        Require(!in_order_.contains({item, other}), "P36 items have one order", node, key, value);
      }
      before.push_back(item);
    }
  }

  std::set<Dot> ResetEntries(size_t node, size_t key) {
    std::set<Dot> entries;
    for (const cluster::ElementCounter& each : Stored(node, key).element_counters) {
      for (const cluster::Counter::Entry& entry : each.counter.entries()) {
        if (!entry.IsLive()) entries.insert(entry.first);
      }
    }
    return entries;
  }

  void Require(bool holds, const char* rule, size_t node, size_t key, const std::string& is = {}) {
    if (holds || !result_.violations.empty()) return;
    result_.violations.push_back({rule, kKeys[key], "at node " + std::to_string(node) + " " + is});
  }

  void Tell(const std::string& line) {
    trace_.Add(line);
    if (!result_.violations.empty()) return;
    result_.story += "  " + std::to_string(copies_.size()) + "\t" + line + "\n";
  }

  const WorldOptions options_;
  const cluster::Partition partition_ = cluster::PartitionOfKey(kKeys[0]);
  Random random_;
  const Type favourite_ = AnyCollection();
  // No node stands in then. If its late item meets an expiry that only some owners have forgotten,
  // the collection may expire or not.
  const bool expires_ = random_.Percent(50);
  const uint64_t write_percent_ = 10 + random_.Below(20);
  const uint64_t whole_percent_ = 2 + random_.Below(25);
  const uint64_t loss_percent_ = random_.Below(20);
  const uint64_t name_count_ = 1 + random_.Below(4);
  std::deque<WorldNode> replicas_;
  std::deque<Copy> copies_;                              // of every command
  std::vector<std::pair<size_t, size_t>> on_their_way_;  // to a node, a copy
  std::array<std::set<Dot>, 2> writes_;                  // by key
  std::map<std::string, std::string> names_;             // of items, by their values
  std::set<std::pair<int, int>> in_order_;               // items of lists that were seen so
  uint64_t effects_ = 0;
  int64_t now_ms_ = 1'000'000;
  Trace trace_;
  WorldResult result_;
};

}  // namespace
}  // namespace cartwheel::sim::item_world

namespace cartwheel::sim {

WorldResult RunItemWorld(const WorldOptions& options) {
  return item_world::World(options).Run();
}

}  // namespace cartwheel::sim
