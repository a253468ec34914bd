#include "server/features/transfer/dirty_keys.h"

#include <gtest/gtest.h>

namespace cartwheel::server::dirty_keys_test {
namespace {

using Keys = std::vector<StoredKey>;
const StoredKey kSmall(0, "small");
const StoredKey kLarge(0, "large");

TEST(DirtyKeys, AKeyWaitsOnceAndIsDirtyAgainAfterItWasTaken) {
  DirtyKeys dirty;
  for (const StoredKey& key : {kSmall, kLarge, kSmall}) dirty.Add(key);
  EXPECT_EQ(dirty.Take(0, false), (Keys{kSmall, kLarge}));
  dirty.Add(kSmall);
  EXPECT_EQ(dirty.Take(0, false), Keys{kSmall});
  EXPECT_EQ(dirty.size(), 0U);
}

TEST(DirtyKeys, ALargeKeyRestsUnlessItIsUrgent) {
  DirtyKeys dirty;
  const DumpedKey copied[] = {{kSmall, "value"}, {kLarge, std::string(100'000, 'x')}};
  dirty.NoteCopied(copied, 0);
  dirty.Add(kLarge);
  dirty.Add(kSmall);
  EXPECT_EQ(dirty.Take(99'999, false), Keys{kSmall});
  EXPECT_EQ(dirty.size(), 1U);
  EXPECT_EQ(dirty.Take(100'000, false), Keys{kLarge});
  dirty.Add(kLarge);
  EXPECT_EQ(dirty.Take(1, false), Keys{});
  EXPECT_EQ(dirty.Take(1, true), Keys{kLarge});
}

TEST(DirtyKeys, LargeKeysShortenTheNextRound) {
  DirtyKeys dirty;
  const DumpedKey copied[] = {{kLarge, std::string(3 << 20, 'x')}};
  dirty.NoteCopied(copied, 0);
  dirty.Add(kSmall);
  dirty.Add({1, "other"});
  EXPECT_EQ(dirty.Take(0, false).size(), 1U);
}

}  // namespace
}  // namespace cartwheel::server::dirty_keys_test
