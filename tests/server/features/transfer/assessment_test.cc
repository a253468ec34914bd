#include "server/features/transfer/assessment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::server::assessment_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

std::string Assessed(const std::string& info, bool is_one_team = true) {
  SourceFacts facts;
  facts.AddInfo("redis_version:8.8.0\r\n" + info);
  return Assess(facts, {}, is_one_team);
}

TEST(Assessment, CommandsOfModulesAndMissingTypesAreObstacles) {
  EXPECT_THAT(Assessed("module:name=timeseries,ver=1\r\ncmdstat_TS.ADD:calls=3,usec=1\r\n"
                       "cmdstat_vadd:calls=1,usec=1\r\n"),
              AllOf(StartsWith("NO"), HasSubstr("ts.add (3 calls) does not exist here."),
                    HasSubstr("use an index with a VECTOR field"), HasSubstr("module timeseries")));
}

TEST(Assessment, CommandsOfOperatorsAndRefusedOnesAreNone) {
  EXPECT_THAT(Assessed("cmdstat_cluster|setslot:calls=3\r\ncmdstat_lolwut:calls=1\r\n"
                       "cmdstat_vadd:calls=0,rejected_calls=1\r\n"),
              AllOf(StartsWith("YES"), HasSubstr("lolwut"), Not(HasSubstr("setslot"))));
}

TEST(Assessment, CommandsThatACheckSendsAreNotBlamedOnTheApplication) {
  EXPECT_THAT(Assessed("cmdstat_scan:calls=3\r\ncmdstat_memory|usage:calls=1000\r\n"),
              AllOf(HasSubstr("scan (perhaps sent only by a check"), Not(HasSubstr("calls)"))));
}

TEST(Assessment, ScriptsNeedHashTagsOnlyWithoutOneCoordinator) {
  EXPECT_THAT(Assessed("cmdstat_evalsha:calls=1\r\n", false), HasSubstr("hash tag"));
  EXPECT_THAT(Assessed("cmdstat_evalsha:calls=1\r\n"), Not(HasSubstr("one hash tag")));
}

TEST(Assessment, AKeyOfAnotherTypeIsNamedAsText) {
  SourceFacts facts;
  facts.AddKey({1, "a\x1b[2J"}, "TSDB-TYPE", 10);
  EXPECT_THAT(Assess(facts, {}, true),
              AllOf(StartsWith("NO"), HasSubstr(R"("a\x1b[2J" of database 1)")));
}

}  // namespace
}  // namespace cartwheel::server::assessment_test
