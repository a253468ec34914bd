#include "server/script/function_libraries.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/script/script_tester.h"

namespace cartwheel::server::function_libraries_test {
namespace {

using Policy = FunctionLibraries::Policy;

std::string Library(std::string_view name, std::string_view code) {
  return "#!lua name=" + std::string(name) + "\n" + std::string(code);
}
std::string Returning(std::string_view function, int value) {
  return "redis.register_function('" + std::string(function) + "', function() return " +
         std::to_string(value) + " end) ";
}

TEST(FunctionLibraries, AFunctionGetsKeysAndArguments) {
  ScriptTester tester;
  ASSERT_EQ(tester.LoadLibrary(Library("lib",
                                       "redis.register_function('f', function(keys, args) "
                                       "return {keys[1], args[1], #keys, #args} end)")),
            "");
  tester.keys = {"k"};
  tester.args = {"a"};
  EXPECT_EQ(tester.Call("f"), "*4\r\n$1\r\nk\r\n$1\r\na\r\n:1\r\n:1\r\n");
}

TEST(FunctionLibraries, TellWhatWasRegistered) {
  ScriptTester tester;
  const std::string code =
      Library("lib",
              "redis.register_function{function_name='f', callback=function() end, "
              "description='some words', flags={'no-writes', 'ALLOW-OOM'}}");
  const auto library = tester.engine.functions().Load(code, Policy::kAppend, tester.host);
  ASSERT_TRUE(library);
  EXPECT_EQ((*library)->name, "lib");
  EXPECT_EQ((*library)->code, code);
  ASSERT_EQ((*library)->functions.size(), 1u);
  const ScriptFunction& function = (*library)->functions[0];
  EXPECT_EQ(function.name, "f");
  EXPECT_EQ(function.description, "some words");
  EXPECT_EQ(function.flags.names(), (std::vector<std::string_view>{"no-writes", "allow-oom"}));
  EXPECT_EQ(tester.engine.functions().Find("f"), &function);
}

TEST(FunctionLibraries, SayWhatIsWrongAsRedisDoes) {
  constexpr std::string_view kName =
      "Library names can only contain letters, numbers, or underscores(_) and must be at least one "
      "character long";
  const std::pair<std::string, std::string> kCases[] = {
      {"x", "Missing library metadata"},
      {"#!lua", "Invalid library metadata"},
      {"#!lua name=\"a\n", "Invalid library metadata"},
      {"#!lua\n", "Library name was not given"},
      {"#!lua name=a b\n", "Invalid metadata value given: b"},
      {"#!lua name=a name=b\n", "Invalid metadata value, name argument was given multiple times"},
      {"#! name=a\n", "Engine '' not found"},
      {Library("a-b", ""), std::string(kName)},
      {Library("a", ""), "No functions registered"},
      {Library("a", "x y"), "Error compiling function: user_function:2: '=' expected near 'y'"},
  };
  ScriptTester tester;
  for (const auto& [code, error] : kCases) EXPECT_EQ(tester.LoadLibrary(code), error) << code;

  const std::pair<std::string_view, std::string_view> kRegistrations[] = {
      {"redis.register_function()", "wrong number of arguments to redis.register_function"},
      {"redis.register_function('f')",
       "calling redis.register_function with a single argument is only applicable to Lua table "
       "(representing named arguments)."},
      {"redis.register_function({}, 1)",
       "first argument to redis.register_function must be a string"},
      {"redis.register_function('f', 1)",
       "second argument to redis.register_function must be a function"},
      {"redis.register_function('f-', function() end)", kName},
      {"for i = 1, 2 do redis.register_function('f', function() end) end",
       "Function already exists in the library"},
      {"redis.register_function{}", "redis.register_function must get a function name argument"},
      {"redis.register_function{function_name='f'}",
       "redis.register_function must get a callback argument"},
      {"redis.register_function{[{}]=1}",
       "named argument key given to redis.register_function is not a string"},
      {"redis.register_function{foo=1}", "unknown argument given to redis.register_function"},
      {"redis.register_function{flags={'bad'}}", "unknown flag given"},
      {"return redis.call",
       "user_function:2: Script attempted to access nonexistent global variable 'call'"},
      {"return math",
       "user_function:2: Script attempted to access nonexistent global variable 'math'"},
      {"a = 1", "user_function:2: Attempt to modify a readonly table"},
      {"redis.a = 1", "user_function:2: Attempt to modify a readonly table"},
  };
  for (const auto& [code, error] : kRegistrations) {
    EXPECT_EQ(tester.LoadLibrary(Library("a", code)),
              "Error registering functions: ERR " + std::string(error));
  }
}

TEST(FunctionLibraries, AFailedLoadChangesNothing) {
  ScriptTester tester;
  ASSERT_EQ(tester.LoadLibrary(Library("a", Returning("f", 1))), "");
  ASSERT_EQ(tester.LoadLibrary(Library("b", Returning("g", 2))), "");
  EXPECT_EQ(tester.LoadLibrary(Library("a", Returning("f", 3))), "Library 'a' already exists");
  EXPECT_EQ(tester.LoadLibrary(Library("a", Returning("g", 3)), Policy::kReplace),
            "Function g already exists");
  EXPECT_NE(tester.LoadLibrary(Library("a", Returning("f", 3) + "a = 1"), Policy::kReplace), "");
  EXPECT_EQ(tester.Call("f"), ":1\r\n");
  EXPECT_EQ(tester.Call("g"), ":2\r\n");
  EXPECT_EQ(tester.engine.functions().function_count(), 2u);
}

TEST(FunctionLibraries, AReplacedLibraryLosesItsFunctions) {
  ScriptTester tester;
  ASSERT_EQ(tester.LoadLibrary(Library("a", Returning("f", 1) + Returning("g", 1))), "");
  ASSERT_EQ(tester.LoadLibrary(Library("a", Returning("f", 2)), Policy::kReplace), "");
  EXPECT_EQ(tester.Call("f"), ":2\r\n");
  EXPECT_EQ(tester.Call("g"), "no such function");
}

TEST(FunctionLibraries, DropAndClear) {
  ScriptTester tester;
  FunctionLibraries& libraries = tester.engine.functions();
  ASSERT_EQ(tester.LoadLibrary(Library("a", Returning("f", 1))), "");
  ASSERT_EQ(tester.LoadLibrary(Library("b", Returning("g", 2))), "");
  EXPECT_FALSE(libraries.Drop("c"));
  EXPECT_TRUE(libraries.Drop("a"));
  EXPECT_EQ(tester.Call("f"), "no such function");
  EXPECT_EQ(tester.Call("g"), ":2\r\n");
  libraries.Clear();
  EXPECT_TRUE(libraries.all().empty());
  EXPECT_EQ(tester.Call("g"), "no such function");
  ASSERT_EQ(tester.LoadLibrary(Library("a", Returning("f", 3))), "");
  EXPECT_EQ(tester.Call("f"), ":3\r\n");
}

TEST(FunctionLibraries, RestoreTakesAllOrNothing) {
  ScriptTester tester;
  FunctionLibraries& libraries = tester.engine.functions();
  ASSERT_EQ(tester.LoadLibrary(Library("a", Returning("f", 1))), "");
  const std::string kNew[] = {Library("b", Returning("g", 2)), Library("a", Returning("f", 3))};
  EXPECT_EQ(libraries.Restore(kNew, Policy::kAppend, tester.host).error(),
            "Library a already exists");
  EXPECT_EQ(tester.Call("g"), "no such function");
  ASSERT_TRUE(libraries.Restore(kNew, Policy::kReplace, tester.host));
  EXPECT_EQ(tester.Call("f"), ":3\r\n");
  EXPECT_EQ(tester.Call("g"), ":2\r\n");
  ASSERT_TRUE(libraries.Restore(std::span(kNew).first(1), Policy::kFlush, tester.host));
  EXPECT_EQ(libraries.all().size(), 1u);
  const std::string kClash[] = {Library("b", Returning("g", 2)), Library("c", Returning("g", 3))};
  EXPECT_EQ(libraries.Restore(kClash, Policy::kFlush, tester.host).error(),
            "Function g already exists");
  EXPECT_EQ(tester.Call("g"), ":2\r\n");
}

TEST(FunctionLibraries, ALoadHasHalfASecond) {
  ScriptTester tester;
  ScriptTester::step_us = 1000;
  EXPECT_EQ(tester.LoadLibrary(Library("a", "while true do end")),
            "Error registering functions: ERR FUNCTION LOAD timeout");
  EXPECT_GE(ScriptTester::now_us, FunctionLibraries::kMostLoadingUs);
  EXPECT_EQ(tester.LoadLibrary(Library("a", Returning("f", 1))), "");
}

TEST(FunctionLibraries, FunctionsHaveTheGlobalsOfScriptsButKeysAndArgv) {
  ScriptTester tester;
  ASSERT_EQ(tester.LoadLibrary(Library("a", R"lua(
      local library = redis
      redis.register_function('call', function() return redis.call('x') end)
      redis.register_function('keys', function() return KEYS end)
      redis.register_function('breakpoint', function() return redis.breakpoint end)
      redis.register_function('write', function() x = 1 end)
      redis.register_function('late', function() library.register_function('y', function() end) end)
    )lua")),
            "");
  EXPECT_EQ(tester.Call("call"), "+OK\r\n");
  EXPECT_EQ(tester.Call("keys"),
            "-ERR user_function:5: Script attempted to access nonexistent global variable 'KEYS' "
            "script: keys, on @user_function:5.\r\n");
  EXPECT_EQ(tester.Call("breakpoint"), "$-1\r\n");
  EXPECT_TRUE(tester.Call("write").contains("Attempt to modify a readonly table script: write"));
  EXPECT_EQ(
      tester.Call("late"),
      "-ERR redis.register_function can only be called on FUNCTION LOAD command script: late, "
      "on @user_function:8.\r\n");
}

TEST(FunctionLibraries, ALibraryKeepsItsOwnState) {
  ScriptTester tester;
  ASSERT_EQ(tester.LoadLibrary(Library("a",
                                       "local n = 0 redis.register_function('next', function() "
                                       "n = n + 1 return n end)")),
            "");
  EXPECT_EQ(tester.Call("next"), ":1\r\n");
  EXPECT_EQ(tester.Call("next"), ":2\r\n");
}

TEST(FunctionLibraries, AFunctionMayBeOneOfTheApi) {
  ScriptTester tester;
  EXPECT_EQ(tester.LoadLibrary("#!lua name=lib\nredis.register_function('f', redis.log)"), "");
  EXPECT_THAT(tester.Call("f"), testing::HasSubstr("must be a number (log level)"));
}

TEST(FunctionLibraries, AFunctionCanBeKilled) {
  ScriptTester tester;
  ASSERT_EQ(tester.LoadLibrary(
                Library("a", "redis.register_function('f', function() while true do end end)")),
            "");
  ScriptTester::step_us = ScriptTester::kSliceUs;
  ASSERT_EQ(tester.engine.Begin(*tester.engine.functions().Find("f"), tester.run(), tester.host,
                                ScriptTester::kSliceUs),
            ScriptEngine::State::kPaused);
  tester.engine.Kill();
  ASSERT_EQ(tester.engine.Resume(ScriptTester::kSliceUs), ScriptEngine::State::kEnded);
  EXPECT_EQ(tester.engine.TakeReply(),
            "-ERR Script killed by user with SCRIPT KILL... script: f, on @user_function:2.\r\n");
}

}  // namespace
}  // namespace cartwheel::server::function_libraries_test
