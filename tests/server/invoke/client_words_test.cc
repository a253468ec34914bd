#include "server/invoke/client_words.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/config/config_reader.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::client_words_test {
namespace {

using testing::HasSubstr;

std::string Read(std::string_view lines, Config& config) {
  std::vector<std::string> ignored;
  const auto result = ApplyConfigText(lines, "c.conf", config, ignored);
  return result ? WhyNotRename(config.renamed_commands) : result.error();
}

Config With(std::string_view lines) {
  Config config = ServerTester::InMemory();
  EXPECT_EQ(Read(lines, config), "");
  return config;
}

class Renamed : public testing::TestWithParam<size_t> {
 protected:
  ClusterTester cluster_{GetParam(),
                         {},
                         With("rename-command FLUSHALL \"\"\nrename-command CONFIG Hidden\n"
                              "rename-command INCR count\nrename-command REPLICAOF \"\"")};
};

TEST_P(Renamed, AnOldNameMeansNothingOnAnyWay) {
  for (const std::string_view line : {"flushall", "CONFIG GET port", "DYN.QUORUM W 1 INCR n",
                                      "DYN.CONFIG GET port", "DYN.IMPORT STOP"})
    EXPECT_THAT(cluster_.Run(0, line), HasSubstr("unknown command")) << line;
  EXPECT_THAT(cluster_.Run(0, "EVAL \"return redis.call('incr', KEYS[1])\" 1 n"),
              HasSubstr("Unknown Redis command"));
}

TEST_P(Renamed, ANewNameWorksAtEveryNodeInScriptsAndInTransactions) {
  EXPECT_THAT(cluster_.Run(0, "HIDDEN GET databases"), HasSubstr("16"));
  for (size_t node = 0; node < GetParam(); ++node) {
    cluster_.Run(node, "COUNT n");
    cluster_.Run(node, "EVAL \"return redis.call('count', KEYS[1])\" 1 n");
    for (const std::string_view line : {"MULTI", "count n", "EXEC"}) cluster_.Run(node, line);
  }
  EXPECT_EQ(cluster_.Run(0, "GET n"), '"' + std::to_string(3 * GetParam()) + '"');
}

INSTANTIATE_TEST_SUITE_P(Nodes, Renamed, testing::Values(1, 3, 5),
                         testing::PrintToStringParamName());

TEST(RenameCommand, AMistakeIsNamed) {
  const auto read = [](std::string_view lines) {
    Config config;
    return Read(lines, config);
  };
  EXPECT_THAT(read("rename-command NOSUCH x"), HasSubstr("no such command"));
  EXPECT_THAT(read("rename-command GET set"), HasSubstr("another command"));
  EXPECT_THAT(read("rename-command GET"), HasSubstr("wrong number"));
  EXPECT_THAT(read("rename-command GET a\nrename-command GET b"), HasSubstr("c.conf:2"));
}

}  // namespace
}  // namespace cartwheel::server::client_words_test
