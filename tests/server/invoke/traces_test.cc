// MONITOR and SLOWLOG at any node of a cluster show what a node without peers shows.
#include "server/invoke/traces.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::traces_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Lines = std::vector<std::string>;

// The script declares no key, so its coordinator has to run it twice.
constexpr const char* kScript =
    "EVAL \"redis.call('set', 'n', 1) return redis.call('incr', 'n')\" 0";

Lines Requests() {
  return {"MSET a 1 b 2 c 3 d " + std::string(200, 'v'),
          kScript,
          "SCRIPT LOAD \"return 1\"",
          "MULTI",
          "INCR a",
          "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0",
          "EXEC"};
}

// The lines without their times and the clients' ports.
Lines Monitored(ServerTester& node, std::string_view client = "monitor") {
  Lines lines;
  for (const resp::Reply& reply : node.TakeReplies(client)) {
    const bool is_call = reply.text.contains(" lua] ");
    lines.push_back((is_call ? "lua" : "client") + reply.text.substr(reply.text.find(']') + 1));
  }
  return lines;
}

// The arguments of each entry, and whether a script has called it.
Lines SlowCommands(const resp::Reply& log) {
  Lines lines;
  for (const resp::Reply& entry : log.elements) {
    const bool is_call = entry.elements[4].text == kScriptAddress;
    lines.push_back((is_call ? "lua " : "") + resp::ToString(entry.elements[3]));
  }
  return lines;
}

TEST(Traces, AMonitorAtAnyNodeSeesEachCommandAndCallOnce) {
  Lines requests = Requests();
  requests.emplace_back("EVAL \"redis.call('publish', 'news', 'm')\" 0");
  ServerTester alone;
  alone.Run("monitor", "MONITOR");
  for (const std::string& line : requests) alone.Run("client", line);
  const Lines expected = Monitored(alone);
  ASSERT_THAT(expected, testing::Contains(R"(lua "incr" "n")"));

  ClusterTester cluster(3);
  for (size_t node = 0; node < 3; ++node) cluster.Run(node, "monitor", "MONITOR");
  for (const std::string& line : requests) cluster.Run(1, line);
  EXPECT_THAT(cluster.Run(0, "INFO commandstats"), HasSubstr("cmdstat_set:calls=2,"));
  for (size_t node = 0; node < 3; ++node) {
    Lines lines = Monitored(cluster.at(node));
    lines.pop_back();  // INFO
    EXPECT_EQ(lines, expected) << node;
  }
}

TEST(Traces, NoLineTravelsWithoutAMonitorThatWantsIt) {
  Config config = ServerTester::InMemory();
  config.cluster_client_port = 91;
  ClusterTester cluster(3, {}, config);
  cluster.at(0).Connect(
      "port", {.address = "127.0.0.1:1", .local_address = "127.0.0.1:91", .loopback = true});
  cluster.Run(0, "port", "MONITOR");
  cluster.Run(0, "monitor", "MONITOR");
  cluster.Run(1, "AUTH secret");
  cluster.Run(0, "PING");
  EXPECT_THAT(Monitored(cluster.at(0)),
              ElementsAre(R"x(client "AUTH" "(redacted)")x", R"(client "PING")"));
  EXPECT_THAT(Monitored(cluster.at(0), "port"), ElementsAre(R"(client "PING")"));
  cluster.at(0).Disconnect("monitor");
  cluster.Settle();
  const size_t bytes = cluster.bytes_between_nodes;
  cluster.Run(1, "PING");
  EXPECT_EQ(cluster.bytes_between_nodes, bytes);
}

TEST(Traces, AMonitorSeesATransactionOnlyIfWatchLetsItRun) {
  const auto lines_of = [](size_t nodes, size_t node) {
    ClusterTester cluster(nodes);
    cluster.Run(node, "monitor", "MONITOR");
    cluster.Run(node, "WATCH k");
    cluster.Run((node + 1) % nodes, "other", "SET k 1");
    for (const char* const line :
         {"MULTI", "SET k stopped", "EXEC", "WATCH k", "MULTI", "SET k run", "EXEC", "PING"})
      cluster.Run(node, line);
    return Monitored(cluster.at(node));
  };
  const Lines expected = lines_of(1, 0);
  ASSERT_THAT(expected, testing::Contains(HasSubstr("run")));
  ASSERT_THAT(expected, testing::Not(testing::Contains(HasSubstr("stopped"))));
  // Two of five nodes are no owners of the key, and do not notice its change.
  for (size_t node = 0; node < 5; ++node) EXPECT_EQ(lines_of(5, node), expected) << node;
}

TEST(Traces, AMonitorIsClosedIfItsLinesWouldOverloadTheLink) {
  ClusterTester cluster(2);
  cluster.Run(0, "monitor", "MONITOR");
  cluster.Run(1, "near", "MONITOR");
  cluster.at(1).server().PeerBacklog(ClusterTester::IdOf(0), Traces::kMostUnsentBytes);
  cluster.Run(1, "PING");
  EXPECT_FALSE(cluster.at(0).connected("monitor"));
  EXPECT_THAT(Monitored(cluster.at(1), "near"), ElementsAre(R"(client "PING")"));
  cluster.Cut(0, 1);
  cluster.HealAll();
  cluster.Run(0, "next", "MONITOR");
  cluster.Run(1, "PING");
  EXPECT_THAT(Monitored(cluster.at(0), "next"), ElementsAre(R"(client "PING")"));
}

TEST(Traces, TheSlowLogOfTheClientsNodeHasWholeCommandsAndTheCallsOfScripts) {
  ServerTester alone;
  alone.Run("client", "CONFIG SET slowlog-log-slower-than 0");
  for (const std::string& line : Requests()) alone.Run("client", line);
  const Lines expected = SlowCommands(alone.Send("client", "SLOWLOG GET -1"));
  ASSERT_THAT(expected, testing::Contains(HasSubstr("lua 1) \"incr\"")));

  for (const size_t node : {size_t{0}, size_t{1}}) {
    ClusterTester cluster(3);
    cluster.Run(node, "CONFIG SET slowlog-log-slower-than 0");
    for (const std::string& line : Requests()) cluster.Run(node, line);
    EXPECT_EQ(SlowCommands(cluster.Ask(node, "client", "SLOWLOG GET -1")), expected) << node;
    EXPECT_EQ(cluster.Run(1 - node, "SLOWLOG LEN"), "(integer) 0");
  }
}

TEST(Traces, OnlyTheLatestSlowCallsOfAScriptAreLogged) {
  ClusterTester cluster(2);
  cluster.Run(1, "CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 1000");
  cluster.Run(1, "EVAL \"for i = 1, 200 do redis.call('echo', i) end\" 0");
  const Lines log = SlowCommands(cluster.Ask(1, "client", "SLOWLOG GET -1"));
  ASSERT_EQ(log.size(), 130U) << "with CONFIG and EVAL";
  EXPECT_THAT(log[1], HasSubstr("\"200\""));
}

}  // namespace
}  // namespace cartwheel::server::traces_test
