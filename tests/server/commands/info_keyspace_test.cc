// What INFO says about keys that only other nodes own.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::info_keyspace_test {
namespace {

using testing::HasSubstr;
using testing::Not;

class InfoOnFive : public testing::Test {
 protected:
  InfoOnFive() {
    EXPECT_EQ(Run("SELECT 3"), "OK");
    EXPECT_EQ(Run("SET k v"), "OK");
  }
  std::string Run(std::string_view line) { return nodes_.Run(gateway_, line); }

  ClusterTester nodes_{5};
  std::vector<size_t> preferred_ = nodes_.NodesFor("k");
  size_t gateway_ = preferred_.back();
};

TEST_F(InfoOnFive, KeyspaceListsTheDatabasesOfTheCluster) {
  EXPECT_THAT(Run("INFO keyspace"), HasSubstr("db3:keys=0,expires=0,avg_ttl=0,in_cluster=1"));
  EXPECT_THAT(Run("INFO keyspace"), Not(HasSubstr("db0:")));
  EXPECT_THAT(nodes_.Run(preferred_[0], "INFO keyspace"),
              HasSubstr("db3:keys=1,expires=0,avg_ttl=0,in_cluster=1"));
  EXPECT_THAT(Run("INFO"), Not(HasSubstr("in_cluster=")));
  EXPECT_THAT(Run(R"~(EVAL "return redis.call('info', 'keyspace')" 1 k)~"), HasSubstr("Keyspace"));
  Run("MULTI");
  Run("SET other v");
  Run("INFO keyspace");
  EXPECT_THAT(Run("EXEC"), HasSubstr("in_cluster=2"));
}

TEST_F(InfoOnFive, KeyspaceIsAnsweredWithoutTheOtherNodes) {
  for (size_t i = 1; i < preferred_.size(); ++i) nodes_.Freeze(preferred_[i]);
  EXPECT_THAT(nodes_.Run(preferred_[0], "INFO keyspace"), HasSubstr("db3:keys=1,"));
}

TEST_F(InfoOnFive, AWriteAtOtherNodesIsAChangeUntilTheNextSave) {
  EXPECT_THAT(Run("INFO persistence"), HasSubstr("rdb_changes_since_last_save:1"));
  Run("GET k");
  Run("SET k w NX");
  Run("APPEND k w");
  EXPECT_THAT(Run("INFO persistence"), HasSubstr("rdb_changes_since_last_save:2"));
  EXPECT_EQ(Run("SAVE"), "OK");
  EXPECT_THAT(Run("INFO persistence"), HasSubstr("rdb_changes_since_last_save:0"));
}

}  // namespace
}  // namespace cartwheel::server::info_keyspace_test
