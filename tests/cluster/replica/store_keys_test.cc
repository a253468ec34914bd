#include "cluster/replica/store_keys.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/random.h"

namespace cartwheel::cluster::store_keys_test {
namespace {

TEST(StoreKeys, AreRightWhateverWasExpected) {
  const std::vector<std::string> names = {"", "a", "b", "aa", "{a}b", std::string(2 << 20, 'a')};
  Random random(1);
  const auto any = [&] {
    const size_t name = random.Below(random.Below(50) == 0 ? names.size() : names.size() - 1);
    return KeyRef{static_cast<Database>(random.Below(2)), names[name]};
  };
  const auto encoded = [](const KeyRef& ref) {
    std::string store_key;
    EncodeStoreKey(ref, store_key);
    return store_key;
  };
  StoreKeys keys;
  for (int round = 0; round < 500; ++round) {
    std::vector<KeyRef> expected(random.Below(8));
    for (KeyRef& ref : expected) ref = any();
    for (size_t i = 0; const std::string_view store_key : keys.Expect(expected))
      ASSERT_TRUE(store_key == encoded(expected[i++]));
    for (const KeyRef& next : expected) {
      if (random.Below(4) == 0) keys.Trim();
      const KeyRef ref = random.Below(3) == 0 ? any() : next;
      ASSERT_TRUE(keys.Of(ref) == encoded(ref));
    }
  }
}

}  // namespace
}  // namespace cartwheel::cluster::store_keys_test
