#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/script/script_tester.h"

namespace cartwheel::server::lua_51_test {
namespace {

std::string TextOf(const std::string& script) {
  const std::string reply = ScriptTester().Run(script);
  if (!reply.starts_with('$')) return reply;
  const size_t begin = reply.find('\n') + 1;
  return reply.substr(begin, reply.size() - begin - 2);
}

TEST(Lua51, AFunctionWithDotsHasTheTableArg) {
  EXPECT_EQ(TextOf("local function f(a, ...) return a..arg.n..arg[1] end return f('a', 'b', nil)"),
            "a2b");
  EXPECT_EQ(TextOf("local function f(...) for i = 1, 2 do if i > 1 then repeat until true end end "
                   "return (function() return arg[1] end)() end return f('inner')"),
            "inner");
  EXPECT_EQ(
      TextOf("local function f(...) local function g(...) return ... end return g(arg[1]) end "
             "return f('outer')"),
      "outer");
  EXPECT_EQ(TextOf("return loadstring('return function(...) return arg[1] end')()('loaded')"),
            "loaded");
}

TEST(Lua51, ArgIsNilWhereTheDotsAreUsed) {
  EXPECT_EQ(TextOf("local function f(...) return tostring(arg)..(...) end return f('x')"), "nilx");
}

TEST(Lua51, ArgIsAnOrdinaryNameElsewhere) {
  EXPECT_EQ(TextOf("local arg = 'mine' local function f(a) return arg end return f(1)"), "mine");
}

TEST(Lua51, ABackslashThatBeginsNoEscapeIsDropped) {
  EXPECT_EQ(TextOf(R"(return 'a\/b\-\x41\\-\65\''..[[\-]] -- '\-)"), R"(a/b-x41\-A'\-)");
}

TEST(Lua51, ErrorsKeepTheirLines) {
  EXPECT_THAT(TextOf("local function f(...)\nreturn arg.x.y end\nf()"),
              testing::HasSubstr("user_script:2"));
}

TEST(Lua51, AHalfIsRoundedToTheEvenDigit) {
  EXPECT_EQ(TextOf("return string.format('%.2f %.0f %.0e %.2g', 1.125, 2.5, 25, '0.125')"),
            "1.12 2 2e+01 0.12");
  EXPECT_EQ(TextOf("return ('%d%% %s|%-6.1f|%+05.0f'):format(3, 'f', 0.25, 0.5)"),
            "3% f|0.2   |+0000");
  EXPECT_THAT(TextOf("return string.format('%f %f', 1, {})"),
              testing::HasSubstr("bad argument #3"));
  EXPECT_THAT(TextOf("return string.format('%f %f', 1)"), testing::HasSubstr("bad argument #3"));
}

TEST(Lua51, ServerIsAnotherNameOfRedis) {
  EXPECT_EQ(ScriptTester().Run("return server.call('ping')"), "+OK\r\n");
}

}  // namespace
}  // namespace cartwheel::server::lua_51_test
