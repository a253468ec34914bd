#include "server/text/replicated_register.h"

#include <gtest/gtest.h>

#include "storage/memory_engine.h"

namespace cartwheel::server::replicated_register_test {
namespace {

using cluster::NodeId;
using Values = ReplicatedRegister<LatestValue>;

TEST(ReplicatedRegister, TheLaterValueHoldsInWhicheverOrderTheyMeet) {
  const LatestValue old{.name = "l", .time_ms = 1000, .node = NodeId{2}, .value = "old"};
  const LatestValue later{.name = "l", .time_ms = 2000, .node = NodeId{1}, .value = "new"};
  Values a;
  Values b;
  EXPECT_TRUE(a.Merge(old));
  EXPECT_TRUE(a.Merge(later));
  EXPECT_TRUE(b.Merge(later));
  EXPECT_FALSE(b.IsNews(old));
  EXPECT_FALSE(b.Merge(old));
  EXPECT_FALSE(b.Merge(later));
  EXPECT_EQ(a.all(), b.all());
  EXPECT_EQ(a.Find("l")->value, "new");
}

TEST(ReplicatedRegister, AChangeWinsAlsoIfTheClockHasGoneBack) {
  Values values;
  values.Merge({.name = "l", .time_ms = 2000, .node = NodeId{9}, .value = "code"});
  EXPECT_TRUE(values.Merge({.name = "l", .time_ms = values.NextTime(500), .is_deleted = true}));
  EXPECT_TRUE(values.Find("l")->is_deleted);
}

TEST(ReplicatedRegister, StoresWhatHasChangedAndLoadsWhatCanBeRead) {
  const auto engine = storage::NewMemoryEngine();
  engine->Put(storage::Keyspace::kMeta, "v:bad", "");
  engine->Put(storage::Keyspace::kMeta, "w:other", "of another register");
  int puts = 0;
  const auto put = [&](const std::string& key, const LatestValue& record) {
    engine->Put(storage::Keyspace::kMeta, key, record.value);
    ++puts;
  };
  Values values;
  values.Merge({.name = "a", .value = "kept"});
  values.Stage("v:", put);
  values.MarkStored();
  values.Stage("v:", put);
  EXPECT_EQ(puts, 1);
  values.Merge({.name = "b", .value = "never stored"});
  values.Load(*engine, "v:", [](const std::string& name, std::string_view bytes) {
    return bytes.empty() ? std::nullopt
                         : std::optional(LatestValue{.name = name, .value = std::string(bytes)});
  });
  ASSERT_EQ(values.all().size(), 1U);
  EXPECT_EQ(values.Find("a")->value, "kept");
}

}  // namespace
}  // namespace cartwheel::server::replicated_register_test
