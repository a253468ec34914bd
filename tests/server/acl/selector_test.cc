#include "server/acl/selector.h"

#include <gtest/gtest.h>

namespace cartwheel::server::selector_test {
namespace {

TEST(RulesOfLaterServers, AreTakenUnlessTheyWouldLimitDatabases) {
  Selector selector(/*all_channels=*/true);
  for (const char* rule : {"alldbs", "+@all", "-waitaof", "-hexpire", "-VADD", "-commandlog|reset",
                           "-json.set", "-@search", "-@array"})
    EXPECT_TRUE(selector.Apply(rule)) << rule;
  for (const char* rule : {"resetdbs", "db=0,1", "-nosuch", "-no.such", "-@nosuch"})
    EXPECT_FALSE(selector.Apply(rule)) << rule;
}

}  // namespace
}  // namespace cartwheel::server::selector_test
