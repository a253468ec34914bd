// DEBUG SLEEP is in admin_test.cc, with the other commands that make clients wait.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/server_tester.h"

namespace cartwheel::server::debug_test {
namespace {

TEST(DebugCommand, DigestsAreEqualForEqualValuesAlone) {
  ServerTester redis;
  const auto digest_after = [&redis](std::string_view command) {
    redis.Run("a", "DEL k");
    redis.Run("a", command);
    return redis.Send("a", "DEBUG DIGEST-VALUE k").elements.at(0).text;
  };
  EXPECT_EQ(digest_after("SADD k a b"), digest_after("SADD k b a"));
  EXPECT_NE(digest_after("RPUSH k a b"), digest_after("RPUSH k b a"));
  EXPECT_NE(digest_after("HSET k a bc"), digest_after("HSET k ab c"));
  EXPECT_NE(digest_after("ZADD k 1 a"), digest_after("ZADD k 2 a"));
  EXPECT_NE(digest_after("SET k a"), digest_after("SET k b"));
  EXPECT_EQ(digest_after("PING"), std::string(40, '0'));
}

TEST(DebugCommand, ObjectNamesTheEncoding) {
  ServerTester redis;
  EXPECT_EQ(redis.Run("a", "DEBUG OBJECT k"), "(error) ERR no such key");
  redis.Run("a", "SADD k 1 2");
  EXPECT_EQ(redis.Run("a", "DEBUG RELOAD"), "OK");
  EXPECT_THAT(redis.Run("a", "DEBUG OBJECT k"), testing::HasSubstr(" encoding:intset "));
}

TEST(DebugCommand, ExpiredKeysStayWithoutActiveExpiry) {
  ServerTester redis;
  redis.Run("a", "SET k v PX 10");
  for (const int active : {0, 1}) {
    redis.Run("a", "DEBUG SET-ACTIVE-EXPIRE " + std::to_string(active));
    redis.Advance(1'000'000);
    EXPECT_EQ(redis.Send("a", "DBSIZE").integer, 1 - active);
  }
}

}  // namespace
}  // namespace cartwheel::server::debug_test
