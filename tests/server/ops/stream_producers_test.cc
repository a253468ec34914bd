#include "server/ops/stream_producers.h"

#include <array>
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/record/small_collection.h"
#include "server/ops/streams.h"
#include "tests/server/one_line.h"
#include "tests/server/ops/hex.h"

namespace cartwheel::server::stream_producers_test {
namespace {

using testing::HasSubstr;

TEST(StreamProducers, AMessageIsForgottenAfterItsTime) {
  cluster::SmallCollection items(nullptr, cluster::Type::kStream, {});
  StreamProducers(items, 1000).Remember({"p", "ab"}, {1000, 0});
  EXPECT_TRUE(StreamProducers(items, 100'999).Find({"p", "ab"}));
  EXPECT_FALSE(StreamProducers(items, 100'999).Find({"pa", "b"}));
  EXPECT_FALSE(StreamProducers(items, 101'000).Find({"p", "ab"}));
}

TEST(StreamProducers, ForgottenMessagesAndProducersGiveUpTheirRoom) {
  cluster::SmallCollection of_one(nullptr, cluster::Type::kStream, {});
  cluster::SmallCollection of_many(nullptr, cluster::Type::kStream, {});
  for (uint64_t i = 1; i <= 1000; ++i) {
    const std::string name = std::to_string(i);
    StreamProducers(of_one, 1).Remember({"p", name}, {1, i});
    StreamProducers(of_many, static_cast<int64_t>(i * 1000)).Remember({name, "m"}, {i * 1000, 0});
  }
  EXPECT_EQ(StreamProducers(of_one, 1).Count().messages, 100U);
  EXPECT_LT(of_one.size(), 200U);
  EXPECT_EQ(StreamProducers(of_many, 1'000'000).Count().producers, 100U);
  EXPECT_LT(of_many.size(), 400U);
}

TEST(StreamProducers, AutomaticIdsAreThoseOfRedis) {
  EXPECT_EQ(ToHex(MessageIdOf(WordsOfRules("name ann city berlin a 123 bb 7 ccc 88 dddd 9"))),
            "96c6db9d4a9b790515df99ffc50a0307");
}

TEST(StreamProducers, RestoreTakesThemFromRedisAndOnlyThenXInfoHasTheirFields) {
  ServerTester redis;
  redis.Run("client", "XADD plain * a 1");
  EXPECT_EQ(redis.Send("client", "XINFO STREAM plain").elements.size(), 20U);
  const std::string of_redis_88 = FromHex(
      "1b01100000082f79cd90000000000000000000c3202610260000000f000201000101018161020001400a400c0004"
      "60094000020401ff02810000082f79cd900001810000082f79cd9000000000020040640701017001016981000008"
      "2f79cd90000101000e0033e318ba49bda3a0");
  ASSERT_EQ(InOneLine(redis.SendArgs("client", {"RESTORE", "s", "0", of_redis_88})), "OK");
  EXPECT_EQ(redis.Send("client", "XADD s IDMP p i * a 1").text, "9000000000000-1");
  EXPECT_THAT(InOneLine(redis.Send("client", "XINFO STREAM s")),
              HasSubstr(R"("idmp-maxsize" 7 "pids-tracked" 1 "iids-tracked" 1 )"
                        R"("iids-added" 1 "iids-duplicates" 1)"));
}

TEST(StreamProducers, ADumpWithoutThemHasTheTimesOfConsumersUnlessItIsForRedis70) {
  for (const std::string format : {"redis-7.0", "redis-8.8", "valkey-9.1"}) {
    ServerTester redis;
    redis.Run("client", "CONFIG SET rdb-format " + format);
    redis.Run("client", "XGROUP CREATE s g 0 MKSTREAM");
    redis.Run("client", "XGROUP CREATECONSUMER s g c");
    const std::string payload = redis.Send("client", "DUMP s").text;
    ASSERT_EQ(redis.SendArgs("client", {"RESTORE", "copy", "0", payload}).text, "OK");
    EXPECT_EQ(
        redis.Run("client", "XINFO CONSUMERS copy g") == redis.Run("client", "XINFO CONSUMERS s g"),
        format != "redis-7.0")
        << format;
  }
}

TEST(StreamProducers, ADumpHasThemInTheirOrderIfItIsForRedis88) {
  ServerTester redis;
  redis.Run("client", "XGROUP CREATE s g 0 MKSTREAM");
  redis.Run("client", "XGROUP CREATECONSUMER s g c");
  redis.Run("client", "XCFGSET s IDMP-MAXSIZE 3");
  const auto add = [&redis](const std::string& key, const std::string& message) {
    return redis.Send("client", "XADD " + key + " IDMP p " + message + " * f v").text;
  };
  std::map<std::string, std::string> ids;
  for (const std::string message : {"d", "c", "b", "a"}) ids[message] = add("s", message);
  const auto copy = [&redis](const std::string& key) {
    const std::string payload = redis.Send("client", "DUMP s").text;
    return redis.SendArgs("client", {"RESTORE", key, "0", payload}).text;
  };
  ASSERT_EQ(copy("old"), "OK");
  EXPECT_NE(add("old", "a"), ids["a"]);

  redis.Run("client", "CONFIG SET rdb-format redis-8.8");
  ASSERT_EQ(copy("new"), "OK");
  EXPECT_EQ(redis.Run("client", "XINFO STREAM new FULL"),
            redis.Run("client", "XINFO STREAM s FULL"));
  EXPECT_NE(add("new", "d"), ids["d"]);
  EXPECT_EQ(add("new", "b"), ids["b"]);
  EXPECT_NE(add("new", "c"), ids["c"]);
}

}  // namespace
}  // namespace cartwheel::server::stream_producers_test
