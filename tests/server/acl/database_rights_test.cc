#include "server/acl/database_rights.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/acl/cluster_users.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::database_rights_test {
namespace {

using testing::HasSubstr;
using testing::Not;

class UserOfDatabases : public testing::TestWithParam<size_t> {
 protected:
  void SetUp() override {
    SetRules("on nopass ~* &* +@all db=2,1");
    ASSERT_EQ(Say("AUTH u x"), "OK");
  }
  void SetRules(const std::string& rules) {
    cluster_.Run(0, "admin", "ACL SETUSER u " + rules);
    cluster_.Advance(20'000);
  }
  std::string Say(std::string_view line) {
    return InOneLine(cluster_.Ask(GetParam() - 1, "user", line));
  }

  ClusterTester cluster_{GetParam()};
};

TEST_P(UserOfDatabases, NeedsEachDatabaseThatACommandUses) {
  EXPECT_EQ(Say("PING"), "PONG");
  for (const char* line : {"GET a", "DBSIZE", "WATCH a", "MOVE a 1", "COPY a b DB 1", "DYN.GET a"})
    EXPECT_EQ(Say(line), "-NOPERM") << line;
  EXPECT_EQ(Say("SELECT 1"), "OK");
  for (const char* line : {"SELECT 0", "MOVE a 3", "COPY a b DB 2 DB 3", "SWAPDB 1 3", "FLUSHALL"})
    EXPECT_EQ(Say(line), "-NOPERM") << line;
  for (const char* line : {"MOVE a 2", "COPY db db DB 2"}) EXPECT_EQ(Say(line), "0") << line;
  EXPECT_THAT(Say("ACL LOG 1"), HasSubstr(R"("reason" "database")"));
  EXPECT_THAT(Say("ACL DRYRUN u SELECT 3"), HasSubstr("'3' database"));
}

TEST_P(UserOfDatabases, KeepsItsLimitsInAScript) {
  SetRules("(db=3 ~other +@all)");
  Say("SELECT 1");
  const auto set_in = [this](const std::string& database) {
    return Say("EVAL \"redis.call('select'," + database + ") return redis.call('set','a',1)\" 1 a");
  };
  EXPECT_EQ(set_in("2"), "OK");
  EXPECT_EQ(set_in("3"), "-ERR");
  EXPECT_EQ(set_in("0"), "-ERR");
}

TEST_P(UserOfDatabases, IsCheckedInTheDatabaseThatATransactionSelects) {
  for (const char* line : {"MULTI", "SELECT 1", "DISCARD"}) Say(line);
  EXPECT_EQ(Say("GET a"), "-NOPERM");
  for (const char* line : {"MULTI", "SELECT 1", "INCR a"}) Say(line);
  EXPECT_EQ(Say("EXEC"), "[OK 1]");
  for (const char* line : {"MULTI", "INCR a", "SELECT 2", "INCR a"}) Say(line);
  SetRules("db=2");
  EXPECT_EQ(Say("EXEC"), "[-NOPERM OK 1]");
}

TEST_P(UserOfDatabases, ShowsThemOnlyWhileItIsLimited) {
  EXPECT_THAT(Say("ACL LIST"), HasSubstr("&* db=1,2 +@all"));
  EXPECT_THAT(Say("ACL GETUSER u"), HasSubstr(R"("databases" "db=1,2")"));
  SetRules("alldbs");
  EXPECT_THAT(Say("ACL LIST"), Not(HasSubstr("db")));
  EXPECT_THAT(Say("ACL GETUSER u"), Not(HasSubstr("databases")));
}

INSTANTIATE_TEST_SUITE_P(Nodes, UserOfDatabases, testing::Values(1, 3, 5),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace cartwheel::server::database_rights_test
