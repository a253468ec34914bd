#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::sentinel_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

class AsSentinels : public testing::Test {
 protected:
  AsSentinels() {
    for (size_t at = 0; at < 3; ++at) {
      for (size_t of = 0; of < 3; ++of)
        nodes_.at(at).server().parts().member.LearnClientAddress(ClusterTester::IdOf(of), kAt[of]);
    }
  }
  std::string Ask(size_t node, const std::string& line) {
    return nodes_.at(node).Exchange("client", line + "\r\n");
  }

  const std::vector<ClientAddress> kAt = {{"a", 1}, {"b", 2}, {"c", 3}};
  ClusterTester nodes_{3, {}, ServerTester::InMemory(), kAt};
};

TEST_F(AsSentinels, AllNodesNameTheCoordinatorAndThenItsSuccessor) {
  for (size_t node = 0; node < 3; ++node)
    EXPECT_EQ(Ask(node, "SENTINEL get-master-addr-by-name any"), "*2\r\n$1\r\na\r\n$1\r\n1\r\n");
  nodes_.at(2).Exchange("listener", "SUBSCRIBE +switch-master\r\n");
  nodes_.Advance(200'000);
  nodes_.CutOff(0);  // no time passes, so a client hears of it before it connects again
  EXPECT_EQ(Ask(2, "SENTINEL get-master-addr-by-name any"), "*2\r\n$1\r\nb\r\n$1\r\n2\r\n");
  EXPECT_THAT(nodes_.at(2).Take("listener"),
              AllOf(HasSubstr("\nany a 1 b 2\r"), HasSubstr("\nmymaster a 1 b 2\r")));
  EXPECT_THAT(Ask(2, "SENTINEL replicas any"), HasSubstr("s_down,slave"));
}

TEST_F(AsSentinels, TheListedNamesAreSetOnceForAllNodes) {
  nodes_.Run(0, "CONFIG SET sentinel-master-names 'cache jobs'");
  EXPECT_THAT(Ask(1, "SENTINEL masters"), AllOf(HasSubstr("cache"), HasSubstr("jobs")));
}

TEST(AsSentinel, ANodeAloneNamesTheAddressAtWhichItWasReached) {
  ServerTester node;
  node.Connect("client", {.address = "[::1]:5", .local_address = "[::1]:7000", .loopback = true});
  EXPECT_EQ(node.Run("client", "SENTINEL get-master-addr-by-name any"), "1) \"::1\"\n2) \"7000\"");
  EXPECT_EQ(node.Exchange("client", "SENTINEL sentinels any\r\n"), "*0\r\n");
}

}  // namespace
}  // namespace cartwheel::server::sentinel_test
