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
  nodes_.at(2).Exchange("listener", "SUBSCRIBE +switch-master +sdown +odown\r\n");
  nodes_.Advance(200'000);
  nodes_.CutOff(0);  // no time passes, so a client hears of it before it connects again
  EXPECT_EQ(Ask(2, "SENTINEL get-master-addr-by-name any"), "*2\r\n$1\r\nb\r\n$1\r\n2\r\n");
  EXPECT_THAT(nodes_.at(2).Take("listener"),
              AllOf(HasSubstr("\nany a 1 b 2\r"), HasSubstr("\nmymaster a 1 b 2\r"),
                    HasSubstr("\nmaster any a 1\r"), HasSubstr("\nmaster any a 1 #quorum 2/2\r")));
  EXPECT_EQ(Ask(2, "SENTINEL replicas any"), "*0\r\n");
}

TEST_F(AsSentinels, TheSuccessorOfAKilledNodeNeverNamesThatNode) {
  nodes_.Advance(200'000);
  nodes_.CutOff(0);
  for (int i = 0; i < 10; ++i, nodes_.Advance(50'000))
    EXPECT_THAT(Ask(1, "SENTINEL get-master-addr-by-name any"), testing::Not(HasSubstr("\na\r")));
  EXPECT_EQ(Ask(1, "SENTINEL get-master-addr-by-name any"), "*2\r\n$1\r\nb\r\n$1\r\n2\r\n");
}

TEST_F(AsSentinels, ANodeThatIsCutOffNamesNoPrimary) {
  nodes_.at(1).Exchange("listener", "PSUBSCRIBE *\r\n");
  nodes_.Advance(200'000);
  nodes_.CutOff(1);  // the coordinator's successor
  nodes_.Advance(3'000'000);
  EXPECT_EQ(Ask(1, "SENTINEL get-master-addr-by-name any"), "*-1\r\n");
  EXPECT_THAT(Ask(1, "SENTINEL masters"), HasSubstr("s_down,master"));
  EXPECT_THAT(nodes_.at(1).Take("listener"), testing::Not(HasSubstr(" b 2\r")));
  nodes_.HealAll();
  nodes_.Advance(3'000'000);
  nodes_.CutOff(0);
  EXPECT_EQ(Ask(0, "SENTINEL get-master-addr-by-name any"), "*-1\r\n");
}

TEST_F(AsSentinels, NoClientCanPublishAFailover) {
  nodes_.at(1).Exchange("listener", "PSUBSCRIBE *\r\n");
  EXPECT_THAT(nodes_.Run(0, "PUBLISH +switch-master 'any a 1 evil 2'"), HasSubstr("ERR"));
  nodes_.Run(0, "EVAL \"redis.pcall('publish', '+switch-master', 'any a 1 evil 2')\" 0");
  nodes_.Advance(200'000);
  EXPECT_THAT(nodes_.at(1).Take("listener"), testing::Not(HasSubstr("evil")));
}

TEST_F(AsSentinels, TheListedNamesAreSetOnceForAllNodes) {
  nodes_.Run(0, "CONFIG SET sentinel-master-names 'cache jobs'");
  EXPECT_THAT(Ask(1, "SENTINEL masters"), AllOf(HasSubstr("cache"), HasSubstr("jobs")));
}

TEST(AsSentinel, ItsOwnPortNeedsNoPasswordAndDoesNothingElse) {
  Config config = ServerTester::InMemory();
  config.port = 7000;
  config.sentinel_port = 26379;
  config.requirepass = "secret";
  ServerTester node(config);
  node.Connect("asker", {.address = "[::1]:5", .local_address = "[::1]:26379", .loopback = true});
  EXPECT_EQ(node.Run("asker", "SENTINEL get-master-addr-by-name any"), "1) \"::1\"\n2) \"7000\"");
  EXPECT_THAT(node.Run("asker", "INFO"), HasSubstr("redis_mode:sentinel"));
  EXPECT_THAT(node.Run("asker", "ROLE"), AllOf(HasSubstr("sentinel"), HasSubstr("mymaster")));
  EXPECT_EQ(node.Run("asker", "AUTH secret"), "OK");
  for (const Command& command : CommandTable()) {
    std::string line(command.name);
    std::ranges::replace(line, '|', ' ');
    const bool reaches_more = command.HasFlag(kWrite | kReadOnly | kAdmin | kMayReplicate);
    if (!reaches_more || command.name == "role" || command.name == "client|no-evict") continue;
    EXPECT_THAT(node.Run("asker", line), HasSubstr("ERR unknown ")) << line;
  }
  node.Exchange("asker", "PSUBSCRIBE *\r\n");
  node.Run("client", "AUTH secret");
  EXPECT_EQ(node.Run("client", "PUBLISH news hello"), "(integer) 0");
  EXPECT_EQ(node.Take("asker"), "");
}

TEST(AsSentinel, ANodeAloneNamesTheAddressAtWhichItWasReached) {
  ServerTester node;
  node.Connect("client", {.address = "[::1]:5", .local_address = "[::1]:7000", .loopback = true});
  EXPECT_EQ(node.Run("client", "SENTINEL get-master-addr-by-name any"), "1) \"::1\"\n2) \"7000\"");
  EXPECT_EQ(node.Exchange("client", "SENTINEL sentinels any\r\n"), "*0\r\n");
}

}  // namespace
}  // namespace cartwheel::server::sentinel_test
