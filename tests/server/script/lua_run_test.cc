// Scripts that run for long, or need much memory.
#include "server/script/lua_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/script/script_tester.h"

namespace cartwheel::server::lua_run_test {
namespace {

using State = ScriptEngine::State;

constexpr std::string_view kKilled = "-ERR Script killed by user with SCRIPT KILL... script: ";
constexpr std::string_view kTooLong = "-ERR the script ran for too long inside of one function";

TEST(LuaRun, AScriptIsPausedWhenItsSliceIsOver) {
  ScriptTester tester;
  ScriptTester::step_us = ScriptTester::kSliceUs;
  EXPECT_EQ(tester.Run("local n = 0 for i = 1, 1e5 do n = n + 1 end return n"), ":100000\r\n");
  EXPECT_GT(tester.pauses, 5);
}

TEST(LuaRun, AScriptThatIsFastIsNotPaused) {
  ScriptTester tester;
  EXPECT_EQ(tester.Run("local n = 0 for i = 1, 1e5 do n = n + 1 end return n"), ":100000\r\n");
  EXPECT_EQ(tester.pauses, 0);
}

TEST(LuaRun, CommandsCountAsTime) {
  ScriptTester tester;
  ScriptTester::step_us = ScriptTester::kSliceUs;
  EXPECT_EQ(tester.Run("for i = 1, 100 do redis.call('x') end return 1"), ":1\r\n");
  EXPECT_GE(tester.pauses, 4);
  EXPECT_EQ(tester.host.calls.size(), 100u);
}

TEST(LuaRun, APauseGoesThroughCoroutines) {
  ScriptTester tester;
  ScriptTester::step_us = ScriptTester::kSliceUs;
  EXPECT_EQ(tester.Run(R"lua(
      local function numbers(limit)
        return coroutine.wrap(function()
          for i = 1, limit do
            for _ = 1, 60000 do end
            coroutine.yield(i)
          end
        end)
      end
      local outer = coroutine.create(function(first)
        local sum = first
        for i in numbers(5) do sum = sum + i end
        return coroutine.yield(sum), 'end'
      end)
      local ok, sum = coroutine.resume(outer, 100)
      local also, last, word = coroutine.resume(outer, 7)
      return {ok and also, sum, last, word, coroutine.status(outer)}
    )lua"),
            "*5\r\n:1\r\n:115\r\n:7\r\n$3\r\nend\r\n$4\r\ndead\r\n");
  EXPECT_GT(tester.pauses, 5);
}

// Each calls itself through C, whose stack Lua does not measure.
TEST(LuaRun, ADeepRecursionIsAnError) {
  for (const std::string_view script : {
           "local function f() return (string.gsub('a', 'a', function() return f() end)) end f()",
           "local function f() return coroutine.wrap(function() return f() end)() end f()",
           "local function f() return select(2, coroutine.resume(coroutine.create(f))) end "
           "error(f())",
           "local t = setmetatable({}, {__tostring = function(t) return ('%s'):format(t) end})"
           "return ('%s'):format(t)",
           "local meta = {} local function pair()"
           "  return {setmetatable({}, meta), setmetatable({}, meta)} end "
           "function meta.__lt() table.sort(pair()) return true end table.sort(pair())",
       }) {
    ScriptTester tester;
    EXPECT_THAT(tester.Run(script), testing::HasSubstr("stack overflow")) << script;
    EXPECT_EQ(tester.Run("return 1"), ":1\r\n");
  }
}

// Each is an endless loop in a place that could catch an error or stop a pause.
TEST(LuaRun, AnEndlessScriptCanBeKilled) {
  for (const std::string_view loop : {
           "while true do end",
           "while true do pcall(function() while true do end end) end",
           "xpcall(function() while true do end end, function() while true do end end)",
           "coroutine.wrap(function() while true do end end)()",
           "while true do coroutine.wrap(function() for i = 1, 1e5 do end coroutine.yield() end)() "
           "end",
           "table.sort({1, 2, 3}, function() while true do end end)",
           "while true do redis.pcall('x') end",
           "local function f() return f() end f()",
       }) {
    ScriptTester tester;
    ScriptTester::step_us = ScriptTester::kSliceUs;
    ASSERT_EQ(tester.Begin(loop), State::kPaused) << loop;
    ASSERT_EQ(tester.engine.Resume(ScriptTester::kSliceUs), State::kPaused) << loop;
    tester.engine.Kill();
    ASSERT_EQ(tester.engine.Resume(ScriptTester::kSliceUs), State::kEnded) << loop;
    const std::string reply = tester.engine.TakeReply();
    EXPECT_TRUE(reply.starts_with(kKilled)) << reply;
    EXPECT_TRUE(reply.ends_with(", on @user_script:1.\r\n")) << reply;
    EXPECT_EQ(tester.Run("return 1"), ":1\r\n") << loop;
  }
}

TEST(LuaRun, AKilledScriptRunsNoMore) {
  ScriptTester tester;
  ScriptTester::step_us = ScriptTester::kSliceUs;
  ASSERT_EQ(tester.Begin("pcall(function() while true do end end) redis.call('x')"),
            State::kPaused);
  tester.engine.Kill();
  tester.engine.Resume(ScriptTester::kSliceUs);
  tester.Run("return 1");
  EXPECT_TRUE(tester.host.calls.empty());
}

// C calls these, so that they cannot be paused.
TEST(LuaRun, AnEndlessCallbackEndsAfterTenSlices) {
  for (const std::string_view loop : {
           "string.gsub('a', 'a', function() while true do end end)",
           "while true do pcall(string.gsub, 'a', 'a', function() while true do end end) end",
           "string.gsub('a', 'a', function() coroutine.wrap(function() while true do end end)() "
           "end)",
           "xpcall(function() error('x') end, function() while true do end end)",
           "xpcall(function() string.gsub('a', 'a', function() while true do end end) end, "
           "function() while true do end end)",
           "load(function() while true do end end)",
           "while true do load(function() while true do end end) end",
       }) {
    ScriptTester tester;
    ScriptTester::step_us = ScriptTester::kSliceUs / 10;
    const std::string reply = tester.Run(loop);
    EXPECT_TRUE(reply.starts_with(kTooLong)) << loop << reply;
    EXPECT_EQ(tester.pauses, 0);
    EXPECT_GE(ScriptTester::now_us, LuaRun::kSlicesWithoutPause * ScriptTester::kSliceUs);
    EXPECT_EQ(tester.Run("return 1"), ":1\r\n") << loop;
  }
}

TEST(LuaRun, ACallbackMayCallCommands) {
  ScriptTester tester;
  tester.host.replies["get a"] = "$1\r\n1\r\n";
  EXPECT_EQ(
      tester.Run("return (string.gsub('a a', 'a', function(k) return redis.call('get', k) end))"),
      "$3\r\n1 1\r\n");
}

TEST(LuaRun, AScriptThatNeedsTooMuchMemoryEnds) {
  constexpr size_t kLimit = 4 << 20;
  for (const std::string_view script : {
           "local t = {} while true do t[#t + 1] = {} end",
           "local s = 'x' while true do s = s .. s end",
           "while true do pcall(string.rep, 'x', 1e8) end",
           "while true do pcall(function() local t = {} while true do t[#t + 1] = #t .. 'x' end "
           "end) end",
           "xpcall(function() return string.rep('x', 1e8) end, function() end)",
           "coroutine.wrap(function() local s = 'x' while true do s = s .. s end end)()",
           "coroutine.resume(coroutine.create(function() return string.rep('x', 1e8) end)) return "
           "1",
       }) {
    ScriptTester tester(kLimit);
    const std::string reply = tester.Run(script);
    EXPECT_TRUE(
        reply.starts_with("-ERR the script needs more memory than the limit of 4194304 bytes"))
        << script << reply;
    EXPECT_LT(tester.MeasureMemory(), kLimit / 2) << script;
    EXPECT_EQ(tester.Run("return #string.rep('x', 1000)"), ":1000\r\n") << script;
  }
}

TEST(LuaRun, AStringThatStandsForThousandsEndsAtTheLimitInEachLibrary) {
  const std::string shared = "local s, t = ('a'):rep(1e5), {} for i = 1, 7000 do t[i] = s end ";
  for (const char* const call :
       {"cjson.encode(t)", "cmsgpack.pack(t)", "struct.pack(('s'):rep(#t), unpack(t))", "s:rep(#t)",
        "s:gsub('a', s)", "('%s'):rep(#t):format(unpack(t))", "table.concat(t)",
        "redis.log(redis.LOG_DEBUG, unpack(t))", "redis.call('rpush', 'list', unpack(t))"}) {
    ScriptTester tester(4 << 20);
    EXPECT_THAT(tester.Run(shared + "return #" + call),
                testing::AllOf(testing::StartsWith("-ERR "), testing::HasSubstr("the limit of")))
        << call;
    EXPECT_TRUE(tester.host.calls.empty() && tester.host.log.empty()) << call;
  }
}

TEST(LuaRun, GarbageIsNoNeedOfMemory) {
  ScriptTester tester(4 << 20);
  EXPECT_EQ(tester.Run("local n = 0 for i = 1, 1e5 do n = n + #(i .. string.rep('x', 1000)) end "
                       "return n > 0"),
            ":1\r\n");
}

TEST(LuaRun, TablesThatHoldEachOtherArePackedWithinTheLimits) {
  constexpr std::string_view kNested = "local t = {} for i = 1, 15 do t = {t, t, t, t} end ";
  ScriptTester tester(4 << 20);
  EXPECT_TRUE(tester.Run(std::string(kNested) + "return #cmsgpack.pack(t)").starts_with("-ERR "));
  EXPECT_TRUE(tester.Run(std::string(kNested) + "return #cjson.encode(t)").starts_with("-ERR "));
  EXPECT_EQ(tester.Run("return cjson.encode({1})"), "$3\r\n[1]\r\n");
}

TEST(LuaRun, AStackOverflowIsAnErrorOfTheScript) {
  ScriptTester tester;
  EXPECT_TRUE(
      tester.Run("local function f() return 1 + f() end return f()").contains("stack overflow"));
  EXPECT_EQ(tester.Run("return 1"), ":1\r\n");
}

}  // namespace
}  // namespace cartwheel::server::lua_run_test
