// An owner has missed writes that another owner has reported. Then copies of them come.
#include "cluster/replica/dots_to_adopt.h"

#include <memory>
#include <string_view>

#include <gtest/gtest.h>

#include "cluster/record/owned_container.h"
#include "cluster/record/pages.h"
#include "cluster/record/small_collection.h"
#include "storage/memory_engine.h"
#include "tests/doubles/kept_replica.h"

namespace cartwheel::cluster::dots_to_adopt_test {
namespace {

constexpr int64_t kNow = 1'700'000'000'000;
constexpr KeyRef kKey{0, "{one}key"};
constexpr KeyRef kOtherKey{0, "{one}other"};

class DotsToAdoptTest : public testing::Test {
 protected:
  struct Owner {
    explicit Owner(uint64_t seed)
        : store(*KeptReplica::Open(
              *engine,
              {.actor_seed = seed, .ownership = {.alone = false, .owned = PartitionSet().set()}})) {
      store.vnodes().MarkComplete(partition());
    }
    const Vnode& vnode() { return store.vnodes().Of(partition()); }

    std::unique_ptr<storage::Engine> engine = storage::NewMemoryEngine();
    KeptReplica store;
  };

  static Partition partition() { return PartitionOfKey(kKey.key); }
  static Change NewSet() {
    SmallCollection set(nullptr, Type::kSet, {.counts = true});
    set.Put({.name = "member"});
    ElementsChange change = set.TakeChange();
    change.OwnAll();
    return Change::Elements(std::move(change));
  }
  OwnedContainer Write(const Change& change, const KeyRef& ref = kKey) {
    writer_.store.Write(ref, change, kNow);
    EXPECT_TRUE(writer_.store.Commit());
    return OwnedContainer(**writer_.store.ReadContainer(ref));
  }
  DotsToAdopt Watch() {
    return late_.store.merger().late_writes().Watch(partition(), WordOf(writer_.vnode()));
  }
  // The copy names no write, as is so for a sibling and for a page that a read brings.
  bool Merge(const Container& copy) {
    return late_.store.merger().MergeCopy(kKey, copy, {}, kNow).has_value();
  }
  void ExpectDroppedBy(const Container& copy) {
    const DotsToAdopt reported = Watch();
    ASSERT_NE(reported.dots(), nullptr);
    ASSERT_TRUE(Merge(copy));
    EXPECT_EQ(reported.dots(), nullptr);
    const DotsToAdopt next = Watch();
    ASSERT_TRUE(Merge(copy));
    EXPECT_NE(next.dots(), nullptr) << "the same copy brings nothing new";
  }

  Owner writer_{1};
  Owner late_{2};
};

TEST_F(DotsToAdoptTest, ALateStringDropsThem) {
  ExpectDroppedBy(Write(Change::Put("v", kNoExpiry)).get());
}

TEST_F(DotsToAdoptTest, ALateIncrementDropsThem) {
  ExpectDroppedBy(Write(Change::Add(1)).get());
}

TEST_F(DotsToAdoptTest, ALateElementDropsThem) {
  ExpectDroppedBy(Write(NewSet()).get());
}

TEST_F(DotsToAdoptTest, ALateRootDropsThem) {
  ExpectDroppedBy(AsPaged(Write(Change::Put("v", kNoExpiry)).get()));
}

TEST_F(DotsToAdoptTest, AStrayDropsThem) {
  late_.store.pages().SetPageBytes(32);  // only the next dot is near the received ones
  Write(Change::Put("v", kNoExpiry), kOtherKey);
  const OwnedContainer set = Write(NewSet());
  ExpectDroppedBy(AsPaged(set.get()));
  ASSERT_TRUE(late_.store.Commit());
  EXPECT_FALSE(late_.vnode().received.Has(set.get().elements.front().dot));
}

TEST_F(DotsToAdoptTest, AWriteAfterTheReportLeavesThem) {
  Write(Change::Put("v", kNoExpiry), kOtherKey);
  const DotsToAdopt reported = Watch();
  ASSERT_TRUE(Merge(Write(Change::Put("v", kNoExpiry)).get()));
  EXPECT_NE(reported.dots(), nullptr);
}

TEST_F(DotsToAdoptTest, ASwapDropsOnlyThoseOfOtherComparisons) {
  const OwnedContainer copy = Write(Change::Put("v", kNoExpiry));
  DotsToAdopt own = Watch();
  const DotsToAdopt other = Watch();
  ASSERT_TRUE(own.KeepDuring([&] { return Merge(copy.get()); }));
  ASSERT_NE(own.dots(), nullptr);
  EXPECT_EQ(*own.dots(), writer_.vnode().received);
  EXPECT_EQ(other.dots(), nullptr);
}

TEST_F(DotsToAdoptTest, TheyCountOnlyUnderTheActorThatReportedThem) {
  Write(Change::Put("v", kNoExpiry));
  DotsToAdopt reported = Watch();
  reported.KeepIfOf(writer_.vnode().actor);
  EXPECT_NE(reported.dots(), nullptr);
  reported.KeepIfOf(ActorId{1});
  EXPECT_EQ(reported.dots(), nullptr);
}

TEST_F(DotsToAdoptTest, TheWatchEndsWithTheReport) {
  DotsToAdopt reported = Watch();
  EXPECT_TRUE(late_.store.merger().late_writes().Watches(partition()));
  reported = {};
  EXPECT_FALSE(late_.store.merger().late_writes().Watches(partition()));
}

}  // namespace
}  // namespace cartwheel::cluster::dots_to_adopt_test
