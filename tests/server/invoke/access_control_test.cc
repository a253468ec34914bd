// redis-compat/compare checks the rules themselves against Redis.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class Rights : public testing::Test {
 protected:
  Rights() {
    Change("on >sesame ~mine* &news +@all");
    EXPECT_EQ(node_.Run("anna", "AUTH anna sesame"), "OK");
  }
  void Change(const std::string& rules) {
    EXPECT_EQ(node_.Run("admin", "ACL SETUSER anna " + rules), "OK");
  }

  ServerTester node_;
};

TEST_F(Rights, HoldOnEveryWayToAKey) {
  node_.Run("admin", "SET other precious");
  node_.Run(
      "admin",
      R"(FUNCTION LOAD "#!lua name=l\nredis.register_function('f', function() return redis.call('get', 'other') end) ")");
  for (const char* command :
       {"GET other", "MGET mine other", "COPY other mine", "DYN.GET other",
        "DYN.QUORUM R 1 GET other", "SORT mine GET othe*", "ZUNION 2 mine other", "FCALL f 0",
        "EVAL \"return redis.call('get', 'other')\" 0",
        "EVAL \"return redis.call('sort', 'mine', 'get', '*')\" 0"}) {
    EXPECT_THAT(node_.Run("anna", command), testing::ContainsRegex("permissions|can't access"))
        << command;
  }
  EXPECT_EQ(node_.Run("anna", "DYN.QUORUM W 1 SET mine 1"), "OK");
}

TEST_F(Rights, AreLostBetweenMultiAndExec) {
  node_.Exchange("anna", "MULTI\r\nSET mine 1\r\n");
  Change("-set");
  EXPECT_THAT(node_.Run("anna", "EXEC"), HasSubstr("NOPERM ACLs rules changed"));
  EXPECT_EQ(node_.Run("anna", "GET mine"), "(nil)");
}

TEST_F(Rights, AreLostByClientsThatOnlyListen) {
  for (const auto& [command, loss] : {std::pair{"SUBSCRIBE news", "resetchannels"},
                                      {"MONITOR", "-@admin"},
                                      {"BLPOP mine 0", "resetkeys"}}) {
    node_.Exchange("anna", "AUTH anna sesame\r\n" + std::string(command) + "\r\n");
    Change("-get");
    EXPECT_TRUE(node_.connected("anna")) << command;
    Change(loss);
    EXPECT_FALSE(node_.connected("anna")) << command;
  }
}

TEST_F(Rights, AUserThatDeletesItselfHearsTheReplyAndNoMore) {
  EXPECT_EQ(node_.Exchange("anna", "ACL DELUSER anna\r\nSET mine 1\r\n"), ":1\r\n");
  EXPECT_FALSE(node_.connected("anna"));
}

TEST_F(Rights, PasswordsAreShownNowhere) {
  node_.Run("admin", "CONFIG SET slowlog-log-slower-than 0");
  node_.Run("monitor", "MONITOR");
  std::string shown;
  for (const char* command :
       {"AUTH anna sesame", "AUTH bert sesame", "HELLO 2 AUTH anna sesame",
        "ACL SETUSER bert <sesame", "ACL SETUSER bert \"on >sesame\"",
        "ACL DRYRUN anna AUTH sesame", "DYN.QUORUM R 1 AUTH anna sesame",
        "CONFIG SET tls-key-file-pass sesame", "ACL LIST", "ACL LOG", "SLOWLOG GET 99"})
    shown += node_.Run("anna", command);
  EXPECT_THAT(shown + node_.Take("monitor"),
              testing::AllOf(HasSubstr("(redacted)"), testing::Not(HasSubstr("sesame"))));
}

TEST_F(Rights, StrangersAreBoundedInNumberAndTime) {
  node_.Run("admin", "CONFIG SET requirepass x max-unauthenticated-clients 1 auth-timeout 5");
  node_.session("older");
  node_.session("newer");
  node_.Advance(3'000'000);
  EXPECT_FALSE(node_.connected("older"));
  EXPECT_THAT(node_.Run("newer", "PING"), StartsWith("(error) NOAUTH"));
  node_.Advance(4'000'000);
  EXPECT_FALSE(node_.connected("newer"));
  EXPECT_TRUE(node_.connected("anna") && node_.connected("admin"));
}

class UsersInCluster : public testing::Test {
 protected:
  UsersInCluster() { nodes_.Run(0, "ACL SETUSER anna on >sesame ~{t}mine +@all"); }
  bool LetsIn(size_t node) { return nodes_.Run(node, "anna", "AUTH anna sesame") == "OK"; }

  ClusterTester nodes_{4};
};

TEST_F(UsersInCluster, ADeletionWinsOverWhatTheOtherSideOfACutDid) {
  nodes_.CutOff(1);
  nodes_.Run(0, "ACL DELUSER anna");
  nodes_.Advance(100'000);
  nodes_.Run(1, "ACL DELUSER anna");
  nodes_.Run(1, "ACL SETUSER anna on >sesame");
  EXPECT_TRUE(LetsIn(1));
  nodes_.HealAll();
  EXPECT_FALSE(nodes_.at(1).connected("anna"));
  for (size_t node = 0; node < 4; ++node) EXPECT_FALSE(LetsIn(node));
  nodes_.Run(2, "ACL SETUSER anna on >sesame");
  EXPECT_TRUE(LetsIn(1));
}

TEST_F(UsersInCluster, OffWinsOverWhatTheOtherSideOfACutDidAndTwoOfThemDeleteNothing) {
  for (const std::string other : {"+get", "off"}) {
    nodes_.CutOff(1);
    nodes_.Run(0, "ACL SETUSER anna off");
    nodes_.Advance(100'000);
    nodes_.Run(1, "ACL SETUSER anna " + other);
    nodes_.HealAll();
    for (size_t node = 0; node < 4; ++node) EXPECT_FALSE(LetsIn(node));
    nodes_.Run(2, "ACL SETUSER anna on");
    EXPECT_TRUE(LetsIn(1));
  }
}

TEST_F(UsersInCluster, AChangeIsAnsweredWhenEachNodeThatAnswersHasIt) {
  nodes_.Stall(1);
  nodes_.at(0).Receive("admin", "ACL DELUSER anna\r\n");
  nodes_.Advance(150'000);
  EXPECT_EQ(nodes_.at(0).Take("admin"), "");
  nodes_.Resume(1);
  EXPECT_EQ(nodes_.at(0).Take("admin"), ":1\r\n");
  EXPECT_FALSE(LetsIn(1));
  nodes_.Freeze(2);
  EXPECT_EQ(nodes_.Run(0, "ACL SETUSER anna on"), "OK");
}

TEST_F(UsersInCluster, AWipedNodeServesOnlyProbesUntilItHasTheUsers) {
  nodes_.LoseData(1);
  for (const char* line : {"ACL SETUSER guest on nopass", "CONFIG GET cluster-secret", "GET k",
                           "CONFIG SET dyn-r 1", "FUNCTION FLUSH", "SUBSCRIBE news", "MONITOR"})
    EXPECT_THAT(nodes_.Run(1, line), HasSubstr("CLUSTERDOWN")) << line;
  EXPECT_EQ(nodes_.Run(1, "PING"), "PONG");
  nodes_.HealAll();
  EXPECT_THAT(nodes_.Run(1, "ACL USERS"), HasSubstr("anna"));
}

TEST_F(UsersInCluster, AChangeGoesAroundABrokenLink) {
  nodes_.Cut(0, 1);
  EXPECT_TRUE(LetsIn(1));
  nodes_.Run(0, "ACL SETUSER anna off");
  EXPECT_FALSE(LetsIn(1));
}

TEST_F(UsersInCluster, AWipedNodeShowsNothingToAClientThatCameBeforeTheUsers) {
  nodes_.Run(0, "SET k precious");
  nodes_.Run(0, "ACL SETUSER default off");
  nodes_.LoseData(1);
  nodes_.at(1).Receive("earlier", "GET k\r\n");
  nodes_.Heal(0, 1);
  nodes_.Heal(2, 1);
  nodes_.at(1).Receive("early", "GET k\r\n");
  nodes_.Advance(100'000);
  for (const char* client : {"earlier", "early"}) {
    EXPECT_FALSE(nodes_.at(1).Take(client).contains("precious"));
    EXPECT_FALSE(nodes_.at(1).connected(client));
  }
  EXPECT_TRUE(LetsIn(1));
}

TEST_F(UsersInCluster, AScriptHasTheRightsOfItsClientAtAnyNode) {
  const std::string script = "EVAL \"return redis.call('get', ARGV[1])\" 1 {t}mine ";
  for (size_t node = 0; node < 4; ++node) {
    ASSERT_TRUE(LetsIn(node));
    EXPECT_EQ(nodes_.Run(node, "anna", script + "{t}mine"), "(nil)");
    EXPECT_THAT(nodes_.Run(node, "anna", script + "{t}other"), HasSubstr("can't access"));
    nodes_.Run(node, "anna", "MULTI");
    nodes_.Run(node, "anna", script + "{t}other");
    EXPECT_THAT(nodes_.Run(node, "anna", "EXEC"), HasSubstr("can't access"));
  }
}

}  // namespace

}  // namespace cartwheel::server
