// The limits of streams. tests/server/command_suite.txt has the replies of their commands.
#include "server/ops/stream.h"

#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/record/small_collection.h"
#include "tests/server/server_tester.h"

namespace cartwheel::server::stream_test {
namespace {

using testing::HasSubstr;

constexpr std::array<std::string_view, 2> kField = {"f", "v"};

std::string Request(const std::vector<std::string>& args) {
  std::string request = "*" + std::to_string(args.size()) + "\r\n";
  for (const std::string& arg : args)
    request.append("$").append(std::to_string(arg.size())).append("\r\n").append(arg) += "\r\n";
  return request;
}

TEST(StreamLimits, OnePlaceTakesOnlySoManyEntries) {
  constexpr uint64_t kHuge = uint64_t{1} << 63;
  cluster::SmallCollection items(nullptr, cluster::Type::kStream, {});
  Stream stream(items);
  stream.Add({1, 1}, kField);
  for (uint64_t sequence = 1; sequence < Stream::kMostEntriesInPlace; ++sequence)
    stream.Add({kHuge, kHuge + sequence}, kField);
  EXPECT_TRUE(stream.HasRoomAt({kHuge, kHuge + 70'000}));
  stream.Add({kHuge, kHuge + 70'000}, kField);
  EXPECT_FALSE(stream.HasRoomAt({kHuge, kHuge + 70'001}));
  EXPECT_TRUE(stream.HasRoomAt({kHuge + 1, 0}));

  ServerTester redis;
  auto entries = std::make_unique<cluster::ElementsChange>(items.TakeChange());
  entries->replaces = true;
  const cluster::Change change = cluster::Change::Elements(std::move(entries));
  cluster::Loaded loaded;
  cluster::Effect effect;
  redis.server().parts().replica.Write({0, "s"}, {&change, 1}, {.now_ms = redis.now().unix_ms()},
                                       loaded, effect);
  EXPECT_THAT(redis.Run("client", "XADD s 9223372036854775808-* f v"),
              HasSubstr("too many entries"));
  EXPECT_EQ(redis.Run("client", "XLEN s"), "(integer) 65537");
}

TEST(StreamLimits, AShortRequestCannotRepeatALargeEntry) {
  ServerTester redis;
  redis.Exchange("client", Request({"XADD", "s", "1-1", "f", std::string(1 << 20, 'v')}));
  redis.Run("client", "XGROUP CREATE s g 0");
  std::vector<std::string> read = {"XREAD", "STREAMS"};
  read.insert(read.end(), 300, "s");
  read.insert(read.end(), 300, "0");
  EXPECT_THAT(redis.Exchange("client", Request(read)), HasSubstr("repeats values"));
  std::vector<std::string> claim = {"XCLAIM", "s", "g", "c", "0"};
  claim.insert(claim.end(), 300, "1-1");
  claim.emplace_back("FORCE");
  EXPECT_THAT(redis.Exchange("client", Request(claim)), HasSubstr("repeats values"));
  EXPECT_EQ(redis.Run("client", "XPENDING s g - + 1"), "(empty array)");
}

TEST(StreamLimits, AClaimCannotRepeatALongNameOfAConsumer) {
  ServerTester redis;
  redis.Run("client", "XGROUP CREATE s g 0 MKSTREAM");
  std::vector<std::string> claim = {"XCLAIM", "s", "g", std::string(1 << 20, 'c'), "0"};
  for (int i = 1; i <= 300; ++i) claim.push_back("1-" + std::to_string(i));
  EXPECT_THAT(redis.Exchange("client", Request(claim)), HasSubstr("repeats values"));
}

TEST(StreamLimits, TheCountOfAddedEntriesStopsAtItsEnd) {
  ServerTester redis;
  for (const std::string_view line :
       {"XADD s 1-1 f v", "XSETID s 1-1 ENTRIESADDED 9223372036854775807", "XADD s 2-1 f v"})
    redis.Run("client", line);
  EXPECT_THAT(redis.Run("client", "XINFO STREAM s"), HasSubstr("(integer) 9223372036854775807"));
}

}  // namespace
}  // namespace cartwheel::server::stream_test
