#include "server/script/script_engine.h"

#include <gtest/gtest.h>

#include "tests/server/script/script_tester.h"

namespace cartwheel::server::script_engine_test {
namespace {

constexpr std::string_view kReturnOneSha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";

TEST(ScriptEngine, FindsAScriptByItsDigestInAnyCase) {
  ScriptTester tester;
  const auto script = tester.engine.Load("return 1");
  ASSERT_TRUE(script);
  EXPECT_EQ((*script)->sha(), kReturnOneSha);
  EXPECT_EQ(tester.engine.Find(kReturnOneSha), *script);
  EXPECT_EQ(tester.engine.Find("E0E1F9FABFC9D4800C877A703B823AC0578FF8DB"), *script);
  EXPECT_EQ(tester.engine.Find("e0e1"), nullptr);
}

TEST(ScriptEngine, CompilesABodyOnce) {
  ScriptTester tester;
  EXPECT_EQ(*tester.engine.Load("return 1"), *tester.engine.Load("return 1"));
  EXPECT_EQ(tester.engine.script_count(), 1u);
}

TEST(ScriptEngine, FlushForgetsAllScripts) {
  ScriptTester tester;
  ASSERT_EQ(tester.Run("return 1"), ":1\r\n");
  tester.engine.Flush();
  EXPECT_EQ(tester.engine.script_count(), 0u);
  EXPECT_EQ(tester.engine.Find(kReturnOneSha), nullptr);
  EXPECT_EQ(tester.Run("return 1"), ":1\r\n");
}

TEST(ScriptEngine, ManyScriptsDoNotFillTheMemory) {
  constexpr size_t kLimit = 4 << 20;
  ScriptTester tester(kLimit);
  size_t most = 0;
  for (int i = 0; i < 2000; ++i) {
    const std::string number = std::to_string(i);
    ASSERT_EQ(tester.Run("return " + number + " -- " + std::string(5000, 'x')),
              ":" + number + "\r\n");
    most = std::max(most, tester.MeasureMemory());
  }
  EXPECT_LT(most, kLimit);
  EXPECT_GT(tester.engine.script_count(), 10u);
}

TEST(ScriptEngine, GivesAScriptItsKeysAndArguments) {
  ScriptTester tester;
  tester.keys = {"k1", "k2"};
  tester.args = {std::string_view("a\0b", 3)};
  EXPECT_EQ(tester.Run("return {#KEYS, KEYS[2], #ARGV, ARGV[1]}"),
            "*4\r\n:2\r\n$2\r\nk2\r\n:1\r\n$3\r\n" + std::string(tester.args[0]) + "\r\n");
  tester.keys = {};
  EXPECT_EQ(tester.Run("return #KEYS"), ":0\r\n");
}

TEST(ScriptEngine, ReadsFlagsFromTheFirstLine) {
  ScriptTester tester;
  const auto script = tester.engine.Load("#!lua flags=no-writes,allow-oom\nreturn 1");
  ASSERT_TRUE(script);
  EXPECT_EQ((*script)->flags(),
            (ScriptFlags{.declared = true, .no_writes = true, .allow_oom = true}));
  EXPECT_FALSE((*tester.engine.Load("return 1"))->flags().declared);
}

TEST(ScriptEngine, SaysWhatIsWrongWithAFirstLineAsRedisDoes) {
  ScriptTester tester;
  const std::pair<std::string_view, std::string_view> kCases[] = {
      {"#!lua", "Invalid script shebang"},
      {"#!lua flags=x\n", "Unexpected flag in script shebang: x"},
      {"#!lua flags=no-writes,,allow-oom\n", "Unexpected flag in script shebang: "},
      {"#!lua a=b\n", "Unknown lua shebang option: a=b"},
      {"#!py\n", "Unexpected engine in script shebang: #!py"},
      {"#!lua \"\n", "Invalid engine in script shebang"},
  };
  for (const auto& [body, error] : kCases) {
    const auto script = tester.engine.Load(body);
    ASSERT_FALSE(script) << body;
    EXPECT_EQ(script.error(), error);
  }
  EXPECT_EQ(tester.Run("#!lua flags=\nreturn 1"), ":1\r\n");
}

TEST(ScriptEngine, SaysWhereCodeDoesNotCompile) {
  ScriptTester tester;
  EXPECT_EQ(tester.Run("x y"),
            "-ERR Error compiling script (new function): user_script:1: '=' expected near 'y'\r\n");
  EXPECT_EQ(tester.engine.script_count(), 0u);
}

TEST(ScriptEngine, RefusesBytecode) {
  ScriptTester tester;
  EXPECT_FALSE(tester.engine.Load("\x1bLJ\x02"));
}

TEST(ScriptEngine, AnErrorNamesTheScriptAndTheLine) {
  ScriptTester tester;
  EXPECT_EQ(tester.Run("error('x')"),
            "-ERR user_script:1: x script: 9851144f39f03a0d597a980c5aa79c80cb696891, on "
            "@user_script:1.\r\n");
  EXPECT_TRUE(tester.Run("\n\nlocal x = nil\nx.y = 1").ends_with(", on @user_script:4.\r\n"));
  EXPECT_TRUE(tester.Run("#!lua\nerror('x')").ends_with(", on @user_script:2.\r\n"));
}

TEST(ScriptEngine, AnErrorKeepsTheCodeThatAScriptGivesIt) {
  ScriptTester tester;
  EXPECT_TRUE(tester.Run("error({err='MY x'})").starts_with("-MY x script: "));
  EXPECT_TRUE(tester.Run("error({})").starts_with("-ERR unknown error script: "));
  EXPECT_TRUE(tester.Run("error()").starts_with("-ERR nil script: "));
}

TEST(ScriptEngine, AFailedCommandBehindReturnHasItsOwnLine) {
  ScriptTester tester;
  tester.host.replies["del k"] = "-READONLY no\r\n";
  const std::string reply =
      tester.Run("if true then\n  return redis.call('del', 'k')\nend\nreturn 1");
  EXPECT_TRUE(reply.starts_with("-READONLY no script: ")) << reply;
  EXPECT_TRUE(reply.ends_with(", on @user_script:2.\r\n")) << reply;
}

TEST(ScriptEngine, TellsWhichErrorsTheServerHasCounted) {
  ScriptTester tester;
  tester.host.replies["get k"] = "-WRONGTYPE no\r\n";
  tester.Run("return redis.call('get', 'k')");
  EXPECT_TRUE(tester.engine.reply_counted());
  tester.Run("return redis.pcall('get', 'k')");
  EXPECT_TRUE(tester.engine.reply_counted());
  tester.Run("return redis.error_reply('x')");
  EXPECT_FALSE(tester.engine.reply_counted());
  tester.Run("error('x')");
  EXPECT_FALSE(tester.engine.reply_counted());
}

TEST(ScriptEngine, AKeptScriptOutlivesAFloodOfOthers) {
  ScriptTester tester(/*max_memory_bytes=*/4 << 20);
  const std::string kept = (*tester.engine.Load("return 7", ScriptEngine::Lifetime::kKept))->sha();
  const std::string other = (*tester.engine.Load("return 8"))->sha();
  for (int i = 0; i < 500; ++i)
    tester.Run("return #'" + std::to_string(i) + std::string(10'000, 'x') + "'");
  EXPECT_EQ(tester.engine.Find(other), nullptr);
  EXPECT_NE(tester.engine.Find(kept), nullptr);
  EXPECT_EQ(tester.Run("return 7"), ":7\r\n");
}

TEST(ScriptEngine, KeptScriptsCannotFillTheMemory) {
  ScriptTester tester(/*max_memory_bytes=*/4 << 20);
  for (int i = 0; i < 500; ++i) {
    ASSERT_TRUE(tester.engine.Load("return #'" + std::to_string(i) + std::string(10'000, 'x') + "'",
                                   ScriptEngine::Lifetime::kKept));
  }
  EXPECT_LT(tester.MeasureMemory(), 3U << 20);
}

TEST(ScriptEngine, GarbageDoesNotCountAgainstTheMemory) {
  ScriptTester tester(/*max_memory_bytes=*/16 << 20);
  EXPECT_EQ(tester.Run("local rows = {} for i = 1, 20000 do rows[i] = {i} end "
                       "local text, n = string.rep('x', 2^20), 0 "
                       "for i = 1, 100 do n = n + #text:sub(i) end return n"),
            ":104852650\r\n");
}

}  // namespace
}  // namespace cartwheel::server::script_engine_test
