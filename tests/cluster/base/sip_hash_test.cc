#include "cluster/base/sip_hash.h"

#include <gtest/gtest.h>

namespace cartwheel::cluster::sip_hash_test {
namespace {

// Places are stored, so the hash must never change. Python has the same with PYTHONHASHSEED=0.
TEST(SipHash13, GivesTheNumbersOfAnotherImplementation) {
  EXPECT_EQ(SipHash13("a"), 0x407448d2b89b1813U);
  EXPECT_EQ(SipHash13("12345678"), 0x3489982430560a87U);
  EXPECT_EQ(SipHash13("field:123456789012"), 0x617e8f1385407f2aU);
}

}  // namespace
}  // namespace cartwheel::cluster::sip_hash_test
