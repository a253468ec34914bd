#include "server/stats/kept_args.h"

#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>

namespace cartwheel::server::kept_args_test {
namespace {

TEST(KeptArgs, ShowsEachCommandAsTheSlowLogDoes) {
  const std::string text(70'000, 'x');
  const std::string_view bytes = text;
  const std::vector<std::vector<std::string_view>> commands = {
      {"PING"},
      {"SET", "", bytes.substr(0, 127), bytes.substr(0, 128), bytes.substr(0, 129), bytes},
      std::vector<std::string_view>(32, "a"),
      std::vector<std::string_view>(300, "b")};
  KeptArgs kept;
  std::vector<SlowLog::ShownArgs> expected;
  for (const auto& args : commands) {
    kept.Add(args);
    expected.push_back(SlowLog::Shorten(args));
  }
  size_t at = 0;
  SlowLog::ShownArgs shown = {"of", "an", "earlier", "entry"};
  for (const SlowLog::ShownArgs& command : expected) {
    at = kept.Show(at, shown);
    EXPECT_EQ(shown, command);
  }
  EXPECT_EQ(at, kept.end());
}

}  // namespace
}  // namespace cartwheel::server::kept_args_test
