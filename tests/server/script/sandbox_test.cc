// What scripts may not do: change what others see, and get at more than Redis gives them.
#include <gtest/gtest.h>

#include "tests/server/script/script_tester.h"

namespace cartwheel::server::sandbox_test {
namespace {

// All names and functions that scripts share, as a text.
constexpr std::string_view kPicture = R"lua(
  local seen, lines = {}, {}
  local function look(path, value)
    if value == KEYS or value == ARGV then return end
    lines[#lines + 1] = path .. ' ' .. tostring(value)
    if type(value) ~= 'table' or seen[value] then return end
    seen[value] = true
    for key, field in pairs(value) do look(path .. '.' .. tostring(key), field) end
    if getmetatable(value) then look(path .. '!', getmetatable(value)) end
  end
  look('_G', _G)
  look('string meta', getmetatable(''))
  lines[#lines + 1] = table.concat({#_G, #string, cjson.encode_max_depth(), cjson.encode(1/3)}, ' ')
  table.sort(lines)
  return redis.sha1hex(table.concat(lines, '\n'))
)lua";

TEST(Sandbox, SharedTablesAreReadOnly) {
  ScriptTester tester;
  for (const std::string_view attempt : {
           "a = 10",
           "_G.a = 10",
           "_G = {}",
           "KEYS = {}",
           "redis = 1",
           "redis.call = 1",
           "string.rep = 1",
           "cjson.encode = 1",
           "cmsgpack.pack = 1",
           "bit.lshift = 1",
           "coroutine.wrap = 1",
           "rawset(_G, 'a', 1)",
           "rawset(string, 'a', 1)",
           "table.insert(_G, 1)",
           "table.insert(string, 1, 1)",
           "setmetatable(_G, {})",
           "setmetatable(string, {})",
           "getmetatable(_G).__index = {}",
           "setmetatable(getmetatable(_G), {})",
           "getmetatable('').__index = {}",
           "getmetatable('').__index.len = 1",
           "rawset(getmetatable(''), '__index', 1)",
           "for name in pairs(string) do string[name] = nil end",
       }) {
    const std::string reply = tester.Run(attempt);
    EXPECT_TRUE(reply.contains("Attempt to modify a readonly table script: ")) << attempt << reply;
  }
}

TEST(Sandbox, NothingThatAScriptDoesIsSeenByTheNext) {
  ScriptTester tester;
  const std::string before = tester.Run(kPicture);
  ASSERT_TRUE(before.starts_with("$40\r\n")) << before;
  for (const std::string_view attempt : {
           "table.remove(string, 1) table.sort(string) table.sort(_G, function() end)",
           "table.foreach(string, function(k) string[k] = nil end)",
           "pcall(rawset, _G, 'x', 1) pcall(table.insert, _G, 1)",
           "for _, name in ipairs({'string', 'table', 'math', 'cjson'}) do "
           "local t = _G[name] pcall(function() t[1] = 1 end) end",
           "local f, t = pairs(string) pcall(function() t.len = 1 end)",
           "local k, v = next(_G) pcall(function() v.x = 1 end)",
           "local m = getmetatable('') pcall(function() m.__index = nil end)",
           "pcall(setmetatable, '', {}) pcall(setmetatable, 1, {})",
           "cjson.encode_max_depth(3) cjson.encode_number_precision(3) "
           "cjson.encode_keep_buffer(false)",
           "cjson.encode_max_depth(3) error('x')",
           "collectgarbage('stop') collectgarbage('setpause', 1)",
           "KEYS[5] = 1 ARGV.x = 1",
           "coroutine.wrap(function() pcall(rawset, _G, 'x', 1) end)()",
           "string.gsub('a', 'a', function() pcall(rawset, string, 'x', 1) end)",
           "load(function() pcall(rawset, string, 'x', 1) end)",
       }) {
    tester.Run(attempt);
    EXPECT_EQ(tester.Run(kPicture), before) << attempt;
  }
}

TEST(Sandbox, ThePictureShowsAChange) {  // or the test above would see nothing
  ScriptTester tester;
  const std::string before = tester.Run(kPicture);
  EXPECT_NE(tester.Run("cjson.encode_max_depth(3) " + std::string(kPicture)), before);
}

TEST(Sandbox, OtherGlobalsDoNotExist) {
  ScriptTester tester;
  for (const std::string_view name :
       {"a", "io", "package", "debug", "print", "dofile", "loadfile", "require", "jit", "ffi",
        "module", "newproxy", "getfenv", "setfenv"}) {
    EXPECT_TRUE(tester.Run("return " + std::string(name))
                    .starts_with("-ERR user_script:1: Script attempted to access nonexistent "
                                 "global variable '" +
                                 std::string(name) + "' script: "))
        << name;
  }
}

TEST(Sandbox, BytecodeIsNotLoaded) {
  ScriptTester tester;
  EXPECT_EQ(tester.Run("return loadstring(string.dump(function() return 1 end))"), "$-1\r\n");
  EXPECT_EQ(tester.Run("local code = string.dump(function() return 1 end) "
                       "return load(function() local c = code code = nil return c end)"),
            "$-1\r\n");
  EXPECT_EQ(tester.Run("return loadstring('return KEYS')() == KEYS"), ":1\r\n");
}

TEST(Sandbox, LoadedCodeIsInTheSandbox) {
  ScriptTester tester;
  EXPECT_TRUE(tester.Run("return loadstring('return io')()").contains("nonexistent global"));
  EXPECT_TRUE(tester.Run("return coroutine.wrap(function() return loadstring('x = 1')() end)()")
                  .contains("readonly table"));
}

// LuaJIT reads 1LL as a number of its own, whose library could reach all memory.
TEST(Sandbox, NumbersOfLuaJitLeadNowhere) {
  ScriptTester tester;
  EXPECT_EQ(tester.Run("return type(getmetatable(1LL))"), "$6\r\nstring\r\n");
  EXPECT_EQ(tester.Run("return {pcall(function() return (1LL).x end)}").substr(0, 9),
            "*2\r\n$-1\r\n");
  EXPECT_EQ(tester.Run("return {pcall(function() return (1LL)[0] end)}").substr(0, 9),
            "*2\r\n$-1\r\n");
  EXPECT_EQ(tester.Run("return {pcall(function() return (1LL)('int') end)}").substr(0, 9),
            "*2\r\n$-1\r\n");
}

TEST(Sandbox, TheLibrariesAreAsUsual) {
  ScriptTester tester;
  for (const std::string_view claim : {
           "rawget(string, 'len') == string.len",
           "getmetatable(string) == nil and type(getmetatable(_G)) == 'table'",
           "next({}) == nil and next(_G) ~= nil",
           "_G._G == _G and _G.redis == redis",
           "('x'):rep(3) == 'xxx'",
           "select('#', unpack({1, 2, nil, 4}, 1, 4)) == 4",
           "getmetatable(setmetatable({}, {__metatable = 5})) == 5",
           "math.mod(5, 3) == 2 and string.gfind('a b', '%a')() == 'a'",
           "coroutine.running() == nil",
           "type(collectgarbage('count')) == 'number'",
           "redis.REDIS_VERSION == '7.4.0' and redis.REDIS_VERSION_NUM == 0x070400",
       }) {
    EXPECT_EQ(tester.Run("return " + std::string(claim)), ":1\r\n") << claim;
  }
}

TEST(Sandbox, SortTakesAComparison) {
  ScriptTester tester;
  for (const int count : {0, 1, 2, 3, 7, 8, 100}) {
    EXPECT_EQ(
        tester.Run("local t = {} for i = 1, " + std::to_string(count) +
                   " do t[i] = i * 37 % 101 end table.sort(t, function(a, b) return a > b end) "
                   "for i = 2, #t do if t[i - 1] < t[i] then return i end end return #t"),
        ":" + std::to_string(count) + "\r\n");
  }
  EXPECT_EQ(tester.Run("local t = {3, 1, 2} table.sort(t) return t"), "*3\r\n:1\r\n:2\r\n:3\r\n");
}

TEST(Sandbox, ASeedGivesRedisNumbersAndIsForgotten) {
  ScriptTester tester;
  constexpr std::string_view kSeeded =
      "math.randomseed(7) return {tostring(math.random()), math.random(100), math.random(5, 9)}";
  EXPECT_EQ(tester.Run(kSeeded), "*3\r\n$16\r\n0.26644419658298\r\n:69\r\n:6\r\n");
  const std::string next = tester.Run("return tostring(math.random())");
  EXPECT_EQ(tester.Run(kSeeded), "*3\r\n$16\r\n0.26644419658298\r\n:69\r\n:6\r\n");
  EXPECT_NE(tester.Run("return tostring(math.random())"), next);
}

}  // namespace
}  // namespace cartwheel::server::sandbox_test
