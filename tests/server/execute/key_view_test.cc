#include "server/execute/key_view.h"

#include <limits>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/record/string_bytes.h"
#include "storage/memory_engine.h"
#include "tests/doubles/kept_replica.h"

namespace cartwheel::server::key_view_test {
namespace {

using cluster::Change;
using testing::ElementsAre;
using testing::IsEmpty;
using Kind = Change::Kind;

constexpr int64_t kNow = 1'700'000'000'000;
constexpr cluster::KeyRef kKey{0, "k"};

class KeyViewTest : public testing::Test {
 protected:
  cluster::Replica::Shown Load(const cluster::KeyRef& ref, int64_t now_ms) {
    KeyView::Found found;
    return view_.Load(ref, now_ms, store_.loaded, cluster::Items::kUnpacked, found);
  }
  std::string Read(const cluster::KeyRef& ref = kKey, int64_t now_ms = kNow) {
    const auto value = Load(ref, now_ms);
    return value && *value ? std::string((*value)->bytes) : "(none)";
  }
  std::string Stored(const cluster::KeyRef& ref = kKey) {
    const auto value = store_.Read(ref, kNow);
    return value && *value ? std::string((*value)->bytes) : "(none)";
  }
  std::vector<Kind> Kinds() const {
    std::vector<Kind> kinds;
    for (const auto& changed : view_.changes()) {
      for (const Change& change : changed.changes) kinds.push_back(change.kind());
    }
    return kinds;
  }
  void Make() {
    for (const auto& changed : view_.changes()) {
      for (const Change& change : changed.changes) store_.Write(changed.ref, change, kNow);
    }
  }

  std::unique_ptr<storage::Engine> engine_ = storage::NewMemoryEngine();
  cluster::KeptReplica store_ = std::move(*cluster::KeptReplica::Open(*engine_, {}));
  KeyView view_{store_};
};

TEST_F(KeyViewTest, ShowsWhatTheStoreHasUntilAKeyChangesHere) {
  store_.Write(kKey, Change::Put("old", 0), kNow);
  EXPECT_EQ(Read(), "old");
  view_.Change(kKey, Change::Put("new", 0), kNow);
  EXPECT_EQ(Read(), "new");
  EXPECT_EQ(Stored(), "old");
  Make();
  EXPECT_EQ(Stored(), "new");
}

TEST_F(KeyViewTest, WhatIsPutReplacesAllThatWasDoneBefore) {
  view_.Change(kKey, Change::Add(1), kNow);
  view_.Change(kKey, Change::Expire(kNow + 5), kNow);
  view_.Change(kKey, Change::Put("v", 0), kNow);
  EXPECT_THAT(Kinds(), ElementsAre(Kind::kPut));
  view_.Change(kKey, Change::Expire(kNow + 5), kNow);
  EXPECT_THAT(Kinds(), ElementsAre(Kind::kPut)) << "the value is written with its expiry";
  EXPECT_EQ(view_.changes()[0].changes[0].expire_at(), kNow + 5);
  EXPECT_EQ(Read(kKey, kNow + 6), "(none)");
}

TEST_F(KeyViewTest, IncrementsAreAddedUpAndStayIncrements) {
  store_.Write(kKey, Change::Put("40", 0), kNow);
  view_.Change(kKey, Change::Add(1), kNow);
  view_.Change(kKey, Change::Expire(kNow + 5), kNow);
  view_.Change(kKey, Change::Add(1), kNow);
  EXPECT_THAT(Kinds(), ElementsAre(Kind::kAdd, Kind::kExpire));
  EXPECT_EQ(Read(), "42");
  // What others have counted meanwhile is not lost.
  store_.Write(kKey, Change::Add(100), kNow);
  Make();
  EXPECT_EQ(Stored(), "142");
}

TEST_F(KeyViewTest, IncrementsThatTogetherAreNoIntegerAreAllMade) {
  constexpr int64_t kMost = std::numeric_limits<int64_t>::max();
  store_.Write(kKey, Change::Put(std::to_string(kMost), 0), kNow);
  for (const int64_t delta : {-kMost, int64_t{-7}, int64_t{-1}}) {
    view_.Change(kKey, Change::Add(delta), kNow);
  }
  EXPECT_EQ(Read(), "-8");
  Make();
  EXPECT_EQ(Stored(), "-8");
}

TEST_F(KeyViewTest, APausedBlockKeepsAStringSparse) {
  const auto splice_at = [](uint64_t offset) {
    cluster::Splices splices;
    splices.Write(offset, "x");
    return Change::Splice(std::move(splices), 0);
  };
  store_.Write(kKey, splice_at(100'000), kNow);
  view_.Keep(kKey, kNow);
  EXPECT_LT(Read().size(), 1000U);
  for (uint64_t offset = 0; offset < 200; ++offset) view_.Change(kKey, splice_at(offset), kNow);
  Make();
  const cluster::Value stored = **store_.Read(kKey, kNow);
  EXPECT_TRUE(stored.is_sparse);
  EXPECT_TRUE(WholeBytesOf(stored) == std::string(200, 'x') + std::string(99'800, '\0') + "x");
}

TEST_F(KeyViewTest, AValueMayBeMadeOfWhatAnotherKeyHas) {
  view_.Change(kKey, Change::Put("moves", 0), kNow);
  const cluster::KeyRef other{0, "other"};
  const auto value = Load(kKey, kNow);
  view_.Change(other, Change::Put((*value)->bytes, 0), kNow);
  view_.Change(kKey, Change::Delete(), kNow);
  EXPECT_EQ(Read(other), "moves");
  EXPECT_EQ(Read(), "(none)");
}

TEST_F(KeyViewTest, AFirstChangeShowsWhenTheBlockComesBackToItsKey) {
  store_.Write(kKey, Change::Put("v", 0), kNow);
  view_.Change(kKey, Change::Expire(kNow + 5), kNow);
  EXPECT_THAT(Kinds(), ElementsAre(Kind::kExpire));
  EXPECT_EQ(Read(), "v");
  EXPECT_EQ(Read(kKey, kNow + 6), "(none)");
  EXPECT_THAT(Kinds(), ElementsAre(Kind::kExpire));
}

TEST_F(KeyViewTest, AChangedKeyStaysAsItWasDuringAPause) {
  store_.Write(kKey, Change::Put("then", 0), kNow);
  view_.Change(kKey, Change::Expire(kNow + 5), kNow);
  view_.Pause(kNow);
  store_.Write(kKey, Change::Put("now", 0), kNow);
  EXPECT_EQ(Read(), "then");
}

TEST_F(KeyViewTest, APausedBlockWritesTheItemsBeforeTheirExpiry) {
  auto members = cluster::ElementsChange::Replacing(cluster::Type::kSet);
  for (int i = 0; i < 20; ++i) members.Append({.name = std::to_string(i)});
  store_.Write(kKey, Change::Elements(std::move(members)), kNow);
  const auto value = store_.Load(kKey, kNow, store_.loaded, cluster::Items::kMayStayPacked);
  view_.Packed(kKey, **value, store_.loaded)->Put({.name = "new"});
  view_.Change(kKey, Change::Expire(kNow + 5), kNow);
  view_.Pause(kNow);
  EXPECT_THAT(Kinds(), ElementsAre(Kind::kElements, Kind::kExpire));
}

TEST_F(KeyViewTest, AKeptKeyStaysAsItWas) {
  store_.Write(kKey, Change::Put("then", 0), kNow);
  view_.Keep(kKey, kNow);
  store_.Write(kKey, Change::Put("now", 0), kNow);
  EXPECT_EQ(Read(), "then");
  EXPECT_THAT(view_.changes(), IsEmpty());
  view_.Change(kKey, Change::Put("mine", 0), kNow);
  ASSERT_EQ(view_.changes().size(), 1U);
  EXPECT_NE(view_.changes()[0].seen, nullptr) << "what others wrote since is not to be replaced";
}

}  // namespace
}  // namespace cartwheel::server::key_view_test
