#include "tests/sim/page_world.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <set>

#include "cluster/coordinator/page_catch_up.h"
#include "cluster/record/shown_dots.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/small_collection.h"
#include "cluster/replica/page_answers.h"
#include "cluster/wire/message_fields.h"
#include "server/execute/stored_items.h"
#include "tests/doubles/kept_replica.h"
#include "tests/random.h"
#include "tests/sim/bare_replica.h"
#include "tests/sim/flat_record.h"
#include "tests/sim/trace.h"

namespace cartwheel::sim {
namespace page_world {
namespace {

using cluster::Container;
using cluster::Dot;
using cluster::Type;
using Words = BareReplica::Words;
using Dots = std::set<Dot>;

constexpr size_t kOwners = 3;  // the next node stands in
constexpr cluster::KeyRef kRef{0, "{k}"};
constexpr int64_t kNow = 1'000'000;

cluster::NodeId IdOf(size_t node) {
  return cluster::NodeId{node + 1};
}

struct WorldNode : BareReplica {
  using BareReplica::BareReplica;
  Dots live;  // elements, versions and increments
  Dots gone;  // that were live here
};

struct Write {
  std::string key;
  std::string copy;
  std::string delta;
  cluster::DotList dots;
  std::vector<Dot> removed{};  // but for increments
};

class World {
 public:
  explicit World(const WorldOptions& options) : options_(options), random_(options.seed) {
    for (size_t node = 0; node <= kOwners; ++node) {
      replicas_.emplace_back(partition_, node < kOwners, random_.Next());
      StoreOf(node).pages().SetPageBytes(page_bytes_);
    }
  }

  WorldResult Run() {
    // Most that can go wrong does so while a collection is cut for the first time.
    const uint64_t operations = std::min<uint64_t>(options_.operations, 10 + random_.Below(120));
    while (result_.operations < operations && result_.violations.empty()) Step();
    if (result_.violations.empty()) Heal();
    if (result_.violations.empty()) result_.story.clear();
    result_.trace = trace_.hash();
    return result_;
  }

 private:
  cluster::KeptReplica& StoreOf(size_t node) { return replicas_[node].store; }

  void Step() {
    const size_t owner = random_.Below(kOwners);
    const size_t other = (owner + 1 + random_.Below(kOwners - 1)) % kOwners;
    const uint64_t die = random_.Below(100);
    if (die < write_percent_)
      return Command(random_.Percent(3) ? kOwners : random_.Percent(50) ? 0 : owner);
    if (die < 65)
      return on_their_way_.empty() ? void() : Deliver(random_.Below(on_their_way_.size()));
    if (die < 70) return DeliverHints(random_.Below(kOwners + 1), other, 2);
    if (die < 75) return CatchUp(owner, other);
    if (die < 79)
      return Take(owner, other, /*fetches=*/random_.Percent(50), /*is_whole=*/random_.Percent(50));
    if (die < 94) return TellAndForget(owner, other);
    if (die < 95 && !StoreOf(owner).IsEmpty()) {
      Tell(owner, "starts again");
      StoreOf(owner) = replicas_[owner].Open(random_.Next());
      StoreOf(owner).pages().SetPageBytes(page_bytes_);
    }
    StoreOf(owner).page_work().Work();
    Check(owner);
  }

  template <typename Each>
  static void ForPairs(const Each& each) {
    for (size_t a = 0; a < kOwners; ++a) {
      for (size_t i = 1; i < kOwners; ++i) each(a, (a + i) % kOwners);
    }
  }

  void Heal() {
    while (!on_their_way_.empty()) Deliver(0);
    for (size_t to = 0; to < kOwners; ++to) {
      for (size_t from = 0; from <= kOwners; ++from) DeliverHints(from, to, SIZE_MAX);
      for (const Write& write : writes_)
        RequireEffect(to, write, "P11 hints bring what was missed");
    }
    for (int i = 0; i < 2; ++i) ForPairs([this](size_t a, size_t b) { Take(a, b, false, true); });
    Dots expected;
    std::ranges::set_difference(added_, removed_, std::inserter(expected, expected.end()));
    std::set<uint64_t> roots;
    for (size_t node = 0; node < kOwners; ++node) {
      StoreOf(node).page_work().FinishSweep(kRef);
      Require(replicas_[node].live == expected, "P32, P34 owners hold what no write removed", node);
      for (size_t limit = SIZE_MAX; !StoreOf(node).reader().BuildTree(partition_, limit);) {
      }
      roots.insert(StoreOf(node).reader().TreeOf(partition_)->Root());
    }
    Require(roots.size() == 1, "P34 owners come to the same pages", 0);
  }

  // ---- commands

  void Command(size_t node) {
    WorldNode& replica = replicas_[node];
    Words words = Choose(replica.Call({"TYPE", std::string(kRef.key)}, kNow).text);
    // So that the numbers of the key's writes have gaps.
    if (random_.Percent(5)) words = {"SET", "{k} beside", "v"};
    replica.store.effect = {};
    const resp::Reply reply = replica.Call(words, kNow);
    std::string line;
    for (const std::string& word : words) line += word + " ";
    Tell(node, line + "-> " + resp::ToString(reply));
    result_.acknowledged = ++result_.operations;
    if (replica.store.effect.dots.empty()) return Check(node);
    Write& write =
        writes_.emplace_back(Write{words[1], replica.store.effect.copy, replica.store.effect.delta,
                                   replica.store.effect.dots});
    if (words[0].ends_with("INCRBY")) NoteIncrement(node);
    const Dots live = LiveAt(node);
    Require(words[0] != "DEL" || live.empty(), "R11 a deletion removes all that it sees", node);
    added_.insert(live.begin(), live.end());
    for (const Dot dot : replica.live) {
      if (live.contains(dot)) continue;
      removed_.insert(dot);
      if (!increments_.contains(dot)) write.removed.push_back(dot);
    }
    for (size_t to = 0; to < kOwners; ++to) {
      if (to == node) continue;
      if (node < kOwners && !random_.Percent(loss_percent_)) {
        on_their_way_.emplace_back(to, writes_.size() - 1);
        continue;
      }
      ++result_.faults;
      Container copy;
      cluster::MessageReader(write.copy).Value(copy);
      replica.store.foreign().AddHint(IdOf(to), {0, write.key}, write.dots, kNow, &copy);
    }
    Check(node);
  }

  Words Choose(std::string type) {
    const std::string key(kRef.key);
    if (type == "string" || (type != "none" && random_.Percent(whole_percent_))) {
      return random_.Percent(80) ? Words{"DEL", key} : Words{"SET", key, "v"};
    }
    if (type == "none")
      type = std::array{"list", "set", "zset",
                        "hash"}[random_.Percent(85) ? options_.seed % 4 : random_.Below(4)];
    const auto name = [this] { return "m" + std::to_string(random_.Below(name_count_)); };
    const std::string number = std::to_string(1 + random_.Below(9));
    std::vector<Words> all;
    if (type == "list") {
      all = {{"RPUSH", key, name(), name(), name()},
             {"LPUSH", key, name()},
             {"LPOP", key, "2"},
             {"LREM", key, "0", name()},
             {"LSET", key, number, name()},
             {"LINSERT", key, "AFTER", name(), name()},
             {"RPOPLPUSH", key, key},
             {"RPUSH", key, name(), name(), name(), name(), name(), name(), name(), name()},
             random_.Percent(50) ? Words{"LTRIM", key, "-" + number, "-1"}
                                 : Words{"LTRIM", key, "0", number}};
    } else if (type == "set") {
      all = {{"SADD", key, name(), name(), name()},
             {"SADD", key, name()},
             {"SREM", key, name(), name()},
             {"SPOP", key}};
    } else if (type == "zset") {
      all = {{"ZADD", key, number, name(), "5", name()},
             {"ZINCRBY", key, number, name()},
             {"ZREM", key, name(), name()},
             {"ZPOPMIN", key}};
    } else {
      all = {{"HSET", key, name(), number, name(), "5"},
             {"HINCRBY", key, name(), number},
             {"HDEL", key, name(), name()}};
    }
    return all[random_.Below(all.size())];
  }

  void NoteIncrement(size_t node) {
    const Container flat = FlatRecord(StoreOf(node), kRef.key).value();
    for (const cluster::ElementCounter& each : flat.element_counters) {
      for (const auto& entry : each.counter.entries())
        increments_.emplace(entry.last(), entry.first);
    }
  }

  // ---- between nodes

  void Deliver(size_t index) {
    const auto [to, number] = on_their_way_[index];
    on_their_way_.erase(on_their_way_.begin() + static_cast<ptrdiff_t>(index));
    if (random_.Percent(10)) on_their_way_.emplace_back(to, random_.Below(writes_.size()));
    Tell(to, "gets copy " + std::to_string(number));
    const Write& write = writes_[number];
    Container copy;
    cluster::MessageReader(write.copy).Value(copy);
    if (cluster::MessageReader in(write.delta); !in.empty()) {
      Container changed;
      cluster::Delta delta;
      in.Value(changed).DeltaFields(delta, /*is_in_place=*/false);
      const auto whole = StoreOf(to).merger().WholeCopyOf(kRef, changed, delta);
      Require(!whole || whole->get() == copy, "P33 a delta gives the whole copy", to);
    }
    StoreOf(to).merger().MergeCopy({0, write.key}, copy, write.dots, kNow).value();
    Check(to);
  }

  void DeliverHints(size_t from, size_t to, size_t count) {
    for (const cluster::Hint& hint : StoreOf(from).hints().Next(IdOf(to), {}, count)) {
      Tell(to, "gets a hint of node " + std::to_string(from));
      if (const Container* const owed =
              StoreOf(from).foreign().LoadHinted(hint, StoreOf(from).loaded)) {
        const cluster::KeyRef ref{0, cluster::DecodeStoreKey(hint.store_key)->key};
        StoreOf(to)
            .merger()
            .MergeCopy(ref, *owed, owed->paging ? cluster::DotList() : hint.dots, kNow)
            .value();
      }
      StoreOf(from).foreign().HintDelivered(hint);
    }
    Check(from);
    Check(to);
  }

  void CatchUp(size_t to, size_t from) {
    Tell(to, "reads from node " + std::to_string(from));
    cluster::PageCatchUp catch_up(StoreOf(to));
    cluster::PageCatchUp::Wanted wanted{.is_paged = true, .places = {}};
    for (bool is_all = false; !is_all;) {
      cluster::ReadReply reply{.container = **StoreOf(from).ReadContainer(kRef)};
      if (!reply.container->paging || random_.Percent(5)) return;
      reply.pages =
          cluster::TellPages(StoreOf(from).pages(), *StoreOf(from).LargeOf(StoreOf(from).loaded),
                             *catch_up.Question(IdOf(from), kRef, wanted))
              .value();
      is_all = catch_up.Take(IdOf(from), kRef, wanted, reply, kNow).next ==
               cluster::PageCatchUp::Next::kCounts;
      Check(to);
    }
    const Dots& live = replicas_[to].live;
    const auto is_known = [&](Dot dot) { return live.contains(dot) || removed_.contains(dot); };
    const auto is_shown = [&](Dot dot) { return live.contains(dot) && !increments_.contains(dot); };
    Require(std::ranges::all_of(replicas_[from].live, is_known) &&
                std::ranges::none_of(replicas_[from].gone, is_shown),
            "P35 a coordinator knows what the replica that answered knows", to);
  }

  // As a new owner fetches, or as two compare.
  void Take(size_t to, size_t from, bool fetches, bool is_whole) {
    Tell(to, std::string(fetches ? "fetches" : "compares") + (is_whole ? " all" : " a part") +
                 " of node " + std::to_string(from));
    const auto known = fetches ? replicas_[to].vnode().received : cluster::ReceivedDots();
    const auto part = StoreOf(from).reader().ReadPart(partition_, {}, known, SIZE_MAX, SIZE_MAX);
    for (cluster::MessageReader in(part.records); !in.empty();) {
      cluster::KeyRef ref;
      Container theirs;
      in.Value(ref).Value(theirs);
      if (!is_whole && random_.Percent(50)) continue;
      const cluster::DotList dots = cluster::DotsShownBy(theirs);
      fetches ? void(StoreOf(to).merger().MergeCopy(ref, theirs, dots, kNow).value())
              : void(StoreOf(to)
                         .merger()
                         .Reconcile(ref, theirs, dots, cluster::CopyMerger::Gone::kIsRestored, kNow)
                         .value());
    }
    if (is_whole) StoreOf(to).vnodes().JoinReceived(partition_, replicas_[from].vnode().received);
    Check(to);
  }

  void TellAndForget(size_t to, size_t from) {
    Tell(to, "hears node " + std::to_string(from) + ", and forgets");
    WorldNode& replica = replicas_[to];
    replica.bases.Heard(IdOf(from), cluster::WordOf(replicas_[from].vnode()),
                        replica.vnode().received);
    const std::array others = {IdOf((to + 1) % kOwners), IdOf((to + 2) % kOwners)};
    std::string after;
    replica.store.sweeper().Forget(partition_, replica.bases.FloorOf(others, replica.vnode()),
                                   SIZE_MAX, after);
    Check(to);
  }

  // ---- checks

  Dots LiveAt(size_t node) {
    const Container flat = FlatRecord(StoreOf(node), kRef.key).value();
    const cluster::DotList versions = cluster::DotsOfVersions(flat);
    Dots live(versions.begin(), versions.end());
    for (const cluster::ElementCounter& each : flat.element_counters) {
      for (const auto& entry : each.counter.entries()) {
        for (const auto& [dot, first] : increments_) {
          if (first == entry.first && entry.reset.number < dot.number &&
              dot.number <= entry.total.number)
            live.insert(dot);
        }
      }
    }
    return live;
  }

  void Check(size_t node) {
    WorldNode& replica = replicas_[node];
    replica.store.Commit().value();
    const Dots before = std::exchange(replica.live, LiveAt(node));
    if (node == kOwners) return;
    for (const Dot dot : before) {
      if (replica.live.contains(dot)) continue;
      Require(removed_.contains(dot), "P34 an item stays until it is removed", node);
      replica.gone.insert(dot);
    }
    Require(std::ranges::none_of(replica.live, [&](Dot dot) { return replica.gone.contains(dot); }),
            "P34 what was removed does not come back", node);
    const cluster::ReceivedDots& received = replica.vnode().received;
    for (const Write& write : writes_) {
      if (!std::ranges::all_of(write.dots, [&](Dot dot) { return received.Has(dot); })) continue;
      RequireEffect(node, write, "R8, P31 a write that was received has its effect");
    }
    if (!replica.store.page_work().IsSwept(kRef) && random_.Percent(20)) CheckItems(node);
  }

  void RequireEffect(size_t node, const Write& write, const char* rule) {
    const Dots& live = replicas_[node].live;
    const auto is_missing = [&](Dot dot) {
      return added_.contains(dot) && !live.contains(dot) && !removed_.contains(dot);
    };
    Require(std::ranges::none_of(write.dots, is_missing) &&
                std::ranges::none_of(write.removed, [&](Dot dot) { return live.contains(dot); }),
            rule, node);
  }

  // Directory, order index and digest against the pages.
  void CheckItems(size_t node) {
    cluster::KeptReplica& store = StoreOf(node);
    const Container flat = FlatRecord(store, kRef.key).value();
    std::string text;
    const auto shown = cluster::ShownValue(flat, kNow, text);
    Require(store.Read(kRef, kNow).value() == shown, "R12 what a key is", node);
    if (!shown || shown->type == Type::kString || !result_.violations.empty()) return;
    cluster::SmallCollection plain(&flat, shown->type, {});
    const auto items = server::OpenItems(store, store.loaded, shown->type);
    std::array<std::vector<cluster::Item>, 3> seen;
    plain.ForEach([&](const cluster::Item& item) { seen[0].push_back(item); });
    items->Range(0, items->size(), [&](const cluster::Item& item) { seen[1].push_back(item); });
    const bool has_order = shown->type == Type::kList || shown->type == Type::kSortedSet;
    Require(items->size() == plain.size() &&
                (has_order ? seen[0] == seen[1] : std::ranges::is_permutation(seen[0], seen[1])),
            "P36, P37 size and order are those of the pages", node);
    if (cluster::LargeCollection* const large = store.pages().Find(kRef)) {
      store.page_work().Finish(*large, cluster::Needs::kDigest);
      Require(large->digest == cluster::DigestOfLive(flat), "WATCH sees each change", node);
    }
    if (shown->type == Type::kList) return;
    cluster::ScanPlace cursor = 0;
    do {
      cursor = items->Scan(cursor, 1, [&](const cluster::Item& item) { seen[2].push_back(item); });
    } while (cursor != 0);
    Require(std::ranges::is_permutation(seen[0], seen[2]), "P38 a scan meets each item", node);
  }

  void Require(bool holds, const char* rule, size_t node) {
    if (holds || !result_.violations.empty()) return;
    result_.violations.push_back({rule, std::string(kRef.key), "at node " + std::to_string(node)});
  }

  void Tell(size_t node, const std::string& what) {
    const std::string line = "  " + std::to_string(writes_.size()) + "\tnode " +
                             std::to_string(node) + ": " + what + "\n";
    trace_.Add(line);
    if (result_.violations.empty()) result_.story += line;
  }

  const WorldOptions options_;
  const cluster::Partition partition_ = cluster::PartitionOfKey(kRef.key);
  Random random_;
  const size_t page_bytes_ =
      8 + random_.Below(random_.Percent(50) ? 32 : 128);  // larger ones get joined
  const uint64_t write_percent_ = 10 + random_.Below(20);
  const uint64_t whole_percent_ = random_.Below(12);
  const uint64_t loss_percent_ = random_.Below(30);
  const uint64_t name_count_ = 4 + random_.Below(25);
  std::deque<WorldNode> replicas_;
  std::deque<Write> writes_;
  std::vector<std::pair<size_t, size_t>> on_their_way_;  // to a node, a write
  Dots added_;
  Dots removed_;
  std::map<Dot, Dot> increments_;  // with the entries that they are in
  Trace trace_;
  WorldResult result_;
};

}  // namespace
}  // namespace page_world

WorldResult RunPageWorld(const WorldOptions& options) {
  return page_world::World(options).Run();
}

}  // namespace cartwheel::sim
