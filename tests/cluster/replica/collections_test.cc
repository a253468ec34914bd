// A collection in a store, as it is decoded and as its record has it packed, one in the view of a
// step, and one that is a plain vector: random commands change them, and they answer alike (P42).
#include <algorithm>
#include <array>
#include <deque>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/record/owned_container.h"
#include "cluster/record/small_collection.h"
#include "storage/memory_engine.h"
#include "tests/cluster/plain_collection.h"
#include "tests/doubles/kept_replica.h"
#include "tests/random.h"

namespace cartwheel::cluster::collections_test {
namespace {

constexpr int64_t kNow = 1'700'000'000'000;
constexpr KeyRef kKey{.database = 0, .key = "k"};

// Scores that are equal, whole, broken, negative and infinite.
constexpr std::array<double, 7> kScores = {
    0, 1, 1, -2.5, 1e17, -1e-9, std::numeric_limits<double>::infinity()};

class World {
 public:
  World(uint64_t seed, Type type, bool alone)
      : random_(seed),
        type_(type),
        engine_(storage::NewMemoryEngine()),
        store_(*KeptReplica::Open(*engine_,
                                  {.actor_seed = seed + 1, .ownership = OwnershipOf(alone)})),
        plain_(type) {
    store_.pages().SetPageBytes(1 << 20);  // tests/server/core/slices_test.cc has pages
  }

  // A step of several commands. Its view gathers what they change; the store gets it at the end,
  // or, at other times, each command by itself.
  void Run(int commands) {
    const bool is_step = random_.Percent(50);
    Begin();
    for (int i = 0; i < commands; ++i) {
      SmallCollection collection(live_ ? &view_ : nullptr, type_,
                                 {.counts = !store_.is_alone(), .next_number = next_number_});
      const int changes = 1 + static_cast<int>(random_.Below(4));
      for (int j = 0; j < changes; ++j) {
        ChangeBoth(collection);
        ASSERT_NO_FATAL_FAILURE(Compare(collection));
      }
      End(collection);
      if (!is_step) Commit();
    }
    Commit();
    Begin();
    SmallCollection stored(live_ ? &view_ : nullptr, type_, {});
    Compare(stored);
  }

  // One command that finds the items packed, as a command on one key does. Returns false if they
  // are not.
  bool RunPacked() {
    const auto value = store_.Load(kKey, kNow, store_.loaded, Items::kMayStayPacked);
    if (!value || !*value || store_.loaded.packed() == nullptr) return false;
    SmallCollection collection(*store_.loaded.packed(), &store_.loaded.container(),
                               {.counts = !store_.is_alone()});
    if (random_.Percent(30)) Compare(collection);
    ChangeBoth(collection);
    if (random_.Percent(30)) Compare(collection);
    EXPECT_FALSE(collection.is_damaged());
    EXPECT_EQ(collection.size(), plain_.size());
    if (!collection.has_changes()) return true;
    const Change change =
        collection.size() == 0 ? Change::Delete() : Change::Elements(collection.TakeChange());
    store_.Replica::Write(kKey, {&change, 1}, {.now_ms = kNow, .is_loaded = true}, store_.loaded,
                          store_.effect);
    if (random_.Percent(50)) store_.Commit().value();
    return true;
  }

 private:
  static Ownership OwnershipOf(bool alone) {
    Ownership ownership;
    ownership.alone = alone;
    if (!alone) ownership.owned.set();
    return ownership;
  }

  void Begin() {
    const auto value = store_.Read(kKey, kNow);
    live_ = value && value->has_value();
    base_ = OwnedContainer(store_.loaded.container());
    view_ = base_.get();
    next_number_ = 1;
    change_.reset();
  }

  // As the server does after a command.
  void End(SmallCollection& collection) {
    if (!collection.has_changes()) return;
    const bool is_empty = collection.size() == 0;
    ElementsChange change = collection.TakeChange();
    change.replaces = !live_;
    change.OwnAll();
    for (const auto& put : change.puts) next_number_ = std::max(next_number_, put.number + 1);
    live_ = !is_empty;
    if (is_empty) {
      deletes_ = true;
      change_.reset();
      view_.clear();
      return;
    }
    MakeInView(change, view_);
    if (!change_ || change.replaces) {
      change_ = std::move(change);
    } else {
      change_->Follow(std::move(change));
    }
  }

  void Commit() {
    if (std::exchange(deletes_, false)) store_.Write(kKey, Change::Delete(), kNow);
    if (change_) store_.Write(kKey, Change::Elements(*std::exchange(change_, {})), kNow);
    ASSERT_TRUE(store_.Commit());
    Begin();
  }

  std::string_view Name() { return Keep("member " + std::to_string(random_.Below(12))); }
  std::string_view Keep(std::string text) { return kept_.emplace_back(std::move(text)); }

  void ChangeBoth(SmallCollection& collection) {
    type_ == Type::kList ? ChangeList(collection) : ChangeNamed(collection);
  }

  void ChangeNamed(SmallCollection& collection) {
    Item item{.name = Name()};
    if (type_ == Type::kHash) item.value = Keep(std::to_string(random_.Below(1000)));
    if (type_ == Type::kSortedSet) item.score = kScores[random_.Below(kScores.size())];
    const uint64_t kind = random_.Below(10);
    if (kind < 5) {
      if (type_ == Type::kSet && plain_.Find(item.name)) return;
      collection.Put(item);
      plain_.Put(item);
    } else if (kind < 7) {
      ASSERT_EQ(collection.Remove(item.name), plain_.Remove(item.name));
    } else if (kind == 7 && type_ == Type::kHash) {
      collection.AddInteger(item.name, 7);
      plain_.AddInteger(item.name, 7);
    } else if (kind == 7 && type_ == Type::kSortedSet) {
      collection.AddScore(item.name, 2);
      plain_.AddScore(item.name, 2);
    } else {
      EraseSome(collection);
    }
  }

  void ChangeList(SmallCollection& collection) {
    const uint64_t kind = random_.Below(10);
    const uint64_t size = plain_.size();
    if (kind < 6 || size == 0) {
      // Often at one place, so that there is no room between two items.
      const uint64_t rank =
          random_.Percent(60) ? std::min<uint64_t>(size, 3) : random_.Below(size + 1);
      const std::vector<std::string_view> values(1 + random_.Below(3), Name());
      collection.Insert(rank, values);
      plain_.Insert(rank, values);
    } else if (kind < 8) {
      const uint64_t rank = random_.Below(size);
      const std::string_view value = Name();
      collection.Replace(rank, value);
      plain_.Replace(rank, value);
    } else {
      EraseSome(collection);
    }
  }

  void EraseSome(SmallCollection& collection) {
    const uint64_t size = plain_.size();
    if (size == 0 || !HasOrder()) return;
    const uint64_t first = random_.Below(size);
    const uint64_t count = std::min<uint64_t>(1 + random_.Below(3), size - first);
    collection.Erase(first, count);
    plain_.Erase(first, count);
  }

  // Fields that were counted, and nothing else, stand in the order of their names.
  bool HasOrder() const { return type_ != Type::kHash || store_.is_alone(); }

  void Compare(SmallCollection& collection) {
    ASSERT_EQ(collection.size(), plain_.size());
    std::vector<PlainCollection::Owned> items;
    collection.Range(0, collection.size(), [&](const Item& item) {
      items.push_back({std::string(item.name), std::string(item.value), item.score});
    });
    const bool has_order = HasOrder();
    auto expected = plain_.items();
    if (!has_order) {
      std::ranges::sort(items, {}, &PlainCollection::Owned::name);
      std::ranges::sort(expected, {}, &PlainCollection::Owned::name);
    }
    ASSERT_EQ(items, expected);
    if (type_ == Type::kList) return;
    const std::string_view name = Name();
    ASSERT_EQ(collection.Find(name), plain_.Find(name));
    if (has_order) {
      ASSERT_EQ(collection.RankOf(name), plain_.RankOf(name));
    }
    if (type_ != Type::kSortedSet) return;
    const double score = kScores[random_.Below(kScores.size())];
    for (const bool with_equal : {false, true}) {
      ASSERT_EQ(collection.CountBelow(score, with_equal), plain_.CountBelow(score, with_equal));
    }
  }

  Random random_;
  Type type_;
  std::unique_ptr<storage::Engine> engine_;
  KeptReplica store_;
  PlainCollection plain_;
  std::deque<std::string> kept_;
  OwnedContainer base_;
  Container view_;
  std::optional<ElementsChange> change_;
  uint64_t next_number_ = 1;
  bool live_ = false;
  bool deletes_ = false;
};

class Collections : public testing::TestWithParam<std::tuple<Type, bool>> {};

TEST_P(Collections, InAStoreAndInAStepAnswerLikeAPlainOne) {
  const auto& [type, alone] = GetParam();
  for (uint64_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    World world(seed, type, alone);
    int packed = 0;
    for (int i = 0; i < 30; ++i) {
      ASSERT_NO_FATAL_FAILURE(world.Run(1 + i % 4));
      for (int j = 0; j < 4 && world.RunPacked(); ++j) {
        ASSERT_FALSE(HasFatalFailure());
        ++packed;
      }
    }
    // What is counted apart is never packed.
    const bool counts = !alone && (type == Type::kHash || type == Type::kSortedSet);
    if (!counts) {
      ASSERT_GT(packed, 10);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Types, Collections,
                         testing::Combine(testing::Values(Type::kHash, Type::kSet, Type::kSortedSet,
                                                          Type::kList),
                                          testing::Bool()));

}  // namespace
}  // namespace cartwheel::cluster::collections_test
