// Whole runs: a seed is a run, everything promised holds in some of them, and a run does things.
#include "tests/sim/world.h"

#include <array>

#include <gtest/gtest.h>

#include "cluster/base/rendezvous.h"
#include "server/text/log.h"
#include "storage/keyed_hash.h"
#include "tests/sim/item_world.h"
#include "tests/sim/model_world.h"
#include "tests/sim/page_world.h"

namespace cartwheel::sim::world_test {
namespace {

constexpr uint64_t kSeeds = 20;

WorldResult RunQuietly(const WorldOptions& options) {
  // What a server says about its broken disk is of no interest here.
  EXPECT_TRUE(server::OpenLog("/dev/null", server::LogLevel::kWarning).has_value());
  return RunWorld(options);
}

std::string Text(const WorldResult& result) {
  std::string text;
  for (const Violation& violation : result.violations) {
    text += violation.rule + ", " + violation.key + ": " + violation.text + "\n";
  }
  return text + result.story;
}

TEST(World, TheSameSeedIsTheSameRun) {
  const WorldResult first = RunQuietly({.seed = 7});
  const WorldResult second = RunQuietly({.seed = 7});
  EXPECT_EQ(first.trace, second.trace);
  EXPECT_NE(first.trace, RunQuietly({.seed = 8}).trace);
}

// Peers tell each other how much memory they use, and the size of a table depends on the key. So
// the traces of five nodes differ in those figures. Any other order would shift the times.
TEST(World, NoOrderOfATableReachesAnOutput) {
  const auto run_with_key = [](uint64_t random) {
    storage::HashKey key;
    for (uint8_t& byte : key) byte = static_cast<uint8_t>(cluster::NextRandom(random));
    storage::UseHashKey(key);
    const WorldResult five = RunQuietly({.seed = 7, .nodes = 5});
    return std::array{RunQuietly({.seed = 7, .nodes = 1}).trace,
                      RunItemWorld({.seed = 7}).trace,
                      RunPageWorld({.seed = 7}).trace,
                      five.acknowledged,
                      five.failed,
                      static_cast<uint64_t>(five.virtual_us)};
  };
  EXPECT_EQ(run_with_key(1), run_with_key(2));
}

TEST(World, EveryPropertyHoldsOnOneNode) {
  WorldResult sum;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const WorldResult result = RunQuietly({.seed = seed});
    ASSERT_TRUE(result.violations.empty()) << "seed " << seed << "\n" << Text(result);
    sum.acknowledged += result.acknowledged;
    sum.uncertain += result.uncertain;
    sum.faults += result.faults;
  }
  EXPECT_GT(sum.acknowledged, kSeeds * 150);
  EXPECT_GT(sum.uncertain, kSeeds);
  EXPECT_GT(sum.faults, kSeeds * 2);
}

TEST(World, EveryPropertyHoldsInMemory) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const WorldResult result = RunQuietly({.seed = seed, .in_memory = true});
    ASSERT_TRUE(result.violations.empty()) << "seed " << seed << "\n" << Text(result);
  }
}

TEST(World, ReplicasOfCollectionsShowWhatTheOracleSays) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const WorldResult result = RunItemWorld({.seed = seed, .operations = 100});
    ASSERT_TRUE(result.violations.empty()) << "seed " << seed << "\n" << Text(result);
  }
}

TEST(World, PagesHoldWhatNoWriteRemoved) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const WorldResult result = RunPageWorld({.seed = seed});
    ASSERT_TRUE(result.violations.empty()) << "seed " << seed << "\n" << Text(result);
  }
}

TEST(World, AClusterAnswersAsALoneNodeThroughEveryEpisode) {
  ASSERT_TRUE(server::OpenLog("/dev/null", server::LogLevel::kWarning).has_value());
  const WorldResult result = RunModelWorld({.seed = 1});
  EXPECT_TRUE(result.violations.empty()) << Text(result);
  EXPECT_GT(result.acknowledged, 100U);
  EXPECT_GT(result.faults, 1U);
}

TEST(World, WithoutFaultsNothingIsUncertain) {
  const WorldResult result = RunQuietly({.seed = 1, .faults = false});
  EXPECT_EQ(result.uncertain, 0u);
  EXPECT_EQ(result.failed, 0u);
  EXPECT_TRUE(result.violations.empty()) << Text(result);
}

}  // namespace
}  // namespace cartwheel::sim::world_test
