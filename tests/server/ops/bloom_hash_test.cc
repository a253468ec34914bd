#include "server/ops/bloom_hash.h"

#include <gtest/gtest.h>

#include "tests/random.h"

namespace cartwheel::server::bloom_hash_test {
namespace {

TEST(BloomProbes, AreTheRemaindersOfADivision) {
  Random random(1);
  for (int round = 0; round < 10'000; ++round) {
    const uint64_t power = uint64_t{1} << random.Below(48);
    const cluster::BloomLayer layer{.bits = power + (round % 2 == 0 ? 0 : random.Below(power)),
                                    .at = 8};
    // The small steps pass the largest number, where the quotient is most often too small.
    const BloomHash hash =
        round % 3 == 0 ? BloomHash{UINT64_MAX - 10, 1} : BloomHash{random.Next(), random.Next()};
    BloomProbes probes(hash, layer);
    for (uint64_t i = 0; i < 20; ++i)
      ASSERT_EQ(probes.Next(), 8 * layer.bits_at() + (hash.first + i * hash.step) % layer.bits);
  }
}

}  // namespace
}  // namespace cartwheel::server::bloom_hash_test
