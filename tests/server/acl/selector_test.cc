#include "server/acl/selector.h"

#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "server/table/counterparts.h"

namespace cartwheel::server::selector_test {
namespace {

TEST(RulesOfLaterServers, AreTaken) {
  Selector selector(/*all_channels=*/true);
  for (const char* rule : {"resetdbs", "DB=0,1", "alldbs", "+@all", "-waitaof", "-hexpire", "-VADD",
                           "-commandlog|reset", "-json.set", "-@search", "-@array"})
    EXPECT_TRUE(selector.Apply(rule)) << rule;
  for (const char* rule : {"db=", "db=1,", "db=-1", "db=x", "-nosuch", "-no.such", "-@nosuch"})
    EXPECT_FALSE(selector.Apply(rule)) << rule;
}

Selector Of(std::initializer_list<std::string_view> rules) {
  Selector selector(/*all_channels=*/true);
  for (const std::string_view rule : rules) EXPECT_TRUE(selector.Apply(rule)) << rule;
  return selector;
}

bool Allows(const Selector& selector, const Command& command) {
  return !selector.Check(command, std::vector<std::string_view>(4, "shop:1"), 0);
}

TEST(RightsOfDynCommands, EachNeedsThatOfItsCounterpartOrHasNone) {
  // They show what Redis does not have, or change only the connection.
  const std::set<std::string_view> unlike_any = {"dyn.conflicts", "dyn.hotkeys", "dyn.keyinfo",
                                                 "dyn.quorum", "dyn.version"};
  for (const Command& command : CommandTable()) {
    if (!command.name.starts_with("dyn.") || IsContainer(command) ||
        command.name.ends_with("|help") || unlike_any.contains(FirstWordOf(command.name)))
      continue;
    SCOPED_TRACE(command.name);
    const Counterpart* const counterpart = CounterpartOf(command);
    ASSERT_NE(counterpart, nullptr);
    const std::string taken = "-" + std::string(counterpart->name);
    EXPECT_TRUE(Allows(Of({"+@all", "~*"}), command));
    EXPECT_FALSE(Allows(Of({"+@all", "~*", taken}), command));
    EXPECT_TRUE(Allows(Of({"+@all", "~*", taken, "+" + std::string(command.name)}), command));
  }
}

TEST(RightsOfDynCommands, AnImportNeedsAllKeys) {
  const Command& from = *FindByFullName("dyn.import|from");
  const Command& compare = *FindByFullName("dyn.import|compare");
  EXPECT_FALSE(Allows(Of({"+@all", "~shop:*"}), from));
  EXPECT_FALSE(Allows(Of({"+@all", "~shop:*"}), compare));
  EXPECT_FALSE(Allows(Of({"+@all", "%R~*"}), from));
  EXPECT_TRUE(Allows(Of({"+@all", "%R~*"}), compare));
  EXPECT_FALSE(Allows(Of({"+@all", "~*", "-slaveof"}), from));
}

}  // namespace
}  // namespace cartwheel::server::selector_test
