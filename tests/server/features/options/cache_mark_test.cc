#include "server/features/options/cache_mark.h"

#include <cstdlib>
#include <filesystem>

#include <gtest/gtest.h>

namespace cartwheel::server::cache_mark_test {
namespace {

TEST(CacheMark, DataThatWereNoCacheAreSparedAndACacheStaysOne) {
  std::string pattern = (std::filesystem::temp_directory_path() / "cache_mark.XXXXXX").string();
  const std::filesystem::path directory = mkdtemp(pattern.data());
  Config config;
  config.dir = directory;
  config.maxmemory = 100U << 20;
  config.eviction_policy = EvictionPolicy::kAllKeysLru;
  Config before = config;
  EXPECT_NE(DecideWhetherCache(before, 101U << 20), std::nullopt) << "of an earlier version";
  EXPECT_EQ(before.max_storage(), 0U);
  EXPECT_EQ(DecideWhetherCache(config, 1U << 20), std::nullopt);
  EXPECT_EQ(DecideWhetherCache(config, 110U << 20), std::nullopt)
      << "a cache may be a little above";
  EXPECT_EQ(config.max_storage(), 100U << 20);
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace cartwheel::server::cache_mark_test
