// One list of commands gets Redis's replies on a lone node and in clusters, at any node.
#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "server/table/command.h"
#include "server/text/text.h"
#include "tests/paths.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::command_suite_test {
namespace {

struct Case {
  std::string command;
  std::string reply;
};

std::vector<Case> ReadCases() {
  constexpr std::string_view kArrow = " => ";
  std::vector<Case> cases;
  std::ifstream file(std::string(kTestsDirectory) + "/server/command_suite.txt");
  for (std::string line; std::getline(file, line);) {
    const size_t arrow = line.find(kArrow);
    if (arrow != std::string::npos)
      cases.push_back({line.substr(0, arrow), line.substr(arrow + kArrow.size())});
  }
  return cases;
}

struct Place {
  size_t nodes = 0;
  size_t rank = 0;  // of the client's node in the preference list of {k}: 0 to 2 own the keys
};

void PrintTo(const Place& place, std::ostream* out) {
  *out << "Node" << place.rank << "Of" << place.nodes;
}

class CommandSuite : public testing::TestWithParam<Place> {};

TEST_P(CommandSuite, GetsTheRepliesOfRedis) {
  ClusterTester cluster(GetParam().nodes);
  const size_t node = cluster.NodesFor("{k}").at(GetParam().rank);
  for (const auto& [command, reply] : ReadCases())
    EXPECT_EQ(InOneLine(cluster.Ask(node, "client", command)), reply) << command;
}

INSTANTIATE_TEST_SUITE_P(Clusters, CommandSuite,
                         testing::Values(Place{1, 0}, Place{3, 0}, Place{3, 2}, Place{7, 0},
                                         Place{7, 2}, Place{7, 6}),
                         testing::PrintToStringParamName());

TEST(CommandSuiteOnALoneNode, GetsTheRepliesOfRedis) {
  ServerTester redis;
  for (const auto& [command, reply] : ReadCases()) {
    redis.Receive("client", command + "\r\n");
    redis.EndTurn();
    redis.Advance(20'000);  // past the timeout of a blocked command
    const auto replies = resp::ReadReplies(redis.Take("client"));
    ASSERT_TRUE(replies && replies->size() == 1) << command;
    EXPECT_EQ(InOneLine(replies->front()), reply) << command;
  }
}

TEST(CommandSuiteFile, HasEveryOperationOfRedisInTheTable) {
  const std::vector<Case> cases = ReadCases();
  for (const Command& row : CommandTable()) {
    if (row.parse == nullptr || row.name.starts_with("dyn.")) continue;
    const auto is_of_row = [&](const Case& each) {
      return EqualsIgnoreCase(each.command.substr(0, each.command.find(' ')),
                              row.name.substr(0, row.name.find('|')));
    };
    EXPECT_TRUE(std::ranges::any_of(cases, is_of_row)) << row.name;
  }
}

}  // namespace
}  // namespace cartwheel::server::command_suite_test
