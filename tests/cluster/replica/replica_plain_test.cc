// Two pairs of a writer and a follower get the same random writes. One pair may use plain keys, and
// the other has to use containers. Both must store and send the same bytes.
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/record/container_codec.h"
#include "cluster/replica/replica.h"
#include "storage/memory_engine.h"
#include "tests/random.h"

namespace cartwheel::cluster::replica_plain_test {
namespace {

constexpr int64_t kBegin = 1'700'000'000'000;

struct Node {
  Node(uint64_t seed, bool is_alone)
      : store(*Replica::Open(*engine, {.actor_seed = seed, .ownership = OwnershipOf(is_alone)})) {
    store.vnodes().MarkAllComplete();
  }
  static Ownership OwnershipOf(bool is_alone) {
    return is_alone ? Ownership{} : Ownership{.alone = false, .owned = ~PartitionSet()};
  }
  // Commits, and returns all that is stored, and the keys of the feed.
  std::vector<std::string> Everything() {
    std::vector<std::string> all;
    for (const KeyEvent& event : store.Commit().value().feed) all.emplace_back(event.ref().key);
    for (size_t i = 0; i < storage::kKeyspaceCount; ++i) {
      const auto cursor = engine->NewCursor(static_cast<storage::Keyspace>(i));
      for (cursor->Seek({}); cursor->Valid(); cursor->Next())
        all.push_back(std::string(cursor->key()).append(cursor->value()));
    }
    return all;
  }

  std::unique_ptr<storage::Engine> engine = storage::NewMemoryEngine();
  Replica store;
  Loaded loaded;
  Effect effect;
};

Change RandomChange(Random& random, int64_t now_ms) {
  const ExpireAt expire_at =
      random.Percent(50) ? kNoExpiry : now_ms - 2'000 + static_cast<int64_t>(random.Below(9'000));
  switch (random.Below(4)) {
    case 0: return Change::Put(random.Percent(50) ? "12" : "text", expire_at);
    case 1: return Change::Add(static_cast<int64_t>(random.Below(7)) - 3);
    case 2: return Change::Expire(expire_at);
    default: return Change::Delete();
  }
}

void Merge(Node& follower, const KeyRef& ref, const Effect& effect, int64_t now_ms) {
  std::string_view in = effect.copy;
  Container copy;
  ASSERT_TRUE(TakeFromMessage(in, copy));
  ASSERT_TRUE(follower.store.merger().MergeCopy(ref, copy, effect.dots, now_ms));
}

void RunHistory(uint64_t seed, bool is_alone, int& plain_writes, int& plain_copies) {
  Random random(seed);
  Node plain(1, is_alone);
  Node general(1, is_alone);
  Node plain_follower(2, false);
  Node general_follower(2, false);
  int64_t now_ms = kBegin;
  for (uint64_t step = 1; step <= 60; ++step) {
    SCOPED_TRACE(testing::Message() << "seed " << seed << ", step " << step);
    now_ms += static_cast<int64_t>(random.Below(2'000));
    const KeyRef ref{0, random.Percent(50) ? "{a}1" : "{a}2"};
    const Change change = RandomChange(random, now_ms);
    const WriteOptions options{
        .now_ms = now_ms,
        .decision = {PartitionOfKey(ref.key),
                     random.Percent(30) ? (1 + step / 20) << kDecisionBits | step : 0},
        .is_loaded = true};
    for (Node* const node : {&plain, &general}) {
      ASSERT_TRUE(node->store.Load(ref, now_ms, node->loaded));
      if (node == &general) node->loaded.record.Expand();
      node->store.Write(ref, {&change, 1}, options, node->loaded, node->effect);
    }
    plain_writes += plain.loaded.record.plain ? 1 : 0;
    ASSERT_EQ(plain.effect.copy, general.effect.copy);
    ASSERT_TRUE(plain.effect.dots == general.effect.dots &&
                plain.effect.seen == general.effect.seen);
    ASSERT_EQ(plain.Everything(), general.Everything());
    if (plain.effect.copy.empty() || random.Percent(10)) continue;
    for (int times = random.Percent(10) ? 2 : 1; times > 0; --times) {
      PlainKey key;
      const bool is_stored =
          DecodeFromMessage(plain.effect.copy, key) &&
          plain_follower.store.merger().StorePlain(ref, key, plain.effect.dots, now_ms);
      is_stored ? void(++plain_copies) : Merge(plain_follower, ref, plain.effect, now_ms);
      Merge(general_follower, ref, general.effect, now_ms);
    }
    ASSERT_EQ(plain_follower.Everything(), general_follower.Everything());
  }
}

TEST(ReplicaPlain, StoresAndSendsWhatContainersWould) {
  int plain_writes = 0;
  int plain_copies = 0;
  for (uint64_t seed = 1; seed <= 60 && !HasFatalFailure(); ++seed)
    RunHistory(seed, /*is_alone=*/seed % 3 == 0, plain_writes, plain_copies);
  EXPECT_GT(plain_writes, 2'000);
  EXPECT_GT(plain_copies, 1'000);
}

}  // namespace
}  // namespace cartwheel::cluster::replica_plain_test
