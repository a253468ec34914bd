// Packed arrays of numbers in whole servers. Clients must not be able to tell them from others.
#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/replica/counts.h"
#include "tests/random.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::json_packed_test {
namespace {

using testing::HasSubstr;
using Texts = std::vector<std::string>;

Texts Numbers(size_t count) {
  Texts numbers;
  for (size_t i = 0; i < count; ++i) numbers.push_back(fmt::format("{}.50", i));
  return numbers;
}

std::string ArrayOf(const auto& texts) {
  return fmt::format("[{}]", fmt::join(texts, ","));
}

class JsonPacked : public testing::Test {
 protected:
  std::string Say(size_t node, const std::string& line) {
    return InOneLine(cluster_.Ask(node, "client", line));
  }
  std::string Text(const std::string& line) { return cluster_.Ask(1, "client", line).text; }
  int64_t Room(const std::string& key) { return std::stoll(Say(0, "MEMORY USAGE " + key)); }
  int FormatOfCounts(size_t node) {
    return cluster_.at(node).engine().Get(storage::Keyspace::kMeta, cluster::kCountsKey)->front();
  }

  ClusterTester cluster_{3};
};

// Changes `values`, and returns the command that does the same to the member `v` of the key `j`.
std::string ChangeAtRandom(Random& random, Texts& values) {
  const auto size = std::ssize(values);
  const auto draw = [&random](ptrdiff_t below) {
    return static_cast<ptrdiff_t>(random.Below(static_cast<uint64_t>(below)));
  };
  const std::string fresh = random.Percent(20) ? "[7]" : std::to_string(10'000 + draw(10'000));
  const ptrdiff_t at =
      size == 0 ? 0 : std::array{ptrdiff_t{0}, size - 1, draw(size)}[random.Below(3)];
  const ptrdiff_t end = std::min(size, at + 1 + draw(300));
  switch (size == 0 ? 0 : draw(12)) {
    case 0:
    case 1:
      values.insert(values.begin() + at, {fresh, "1"});
      return fmt::format("JSON.ARRINSERT j $.v {} {} 1", at, fresh);
    case 2: values.push_back(fresh); return "JSON.ARRAPPEND j $.v " + fresh;
    case 3:
    case 4:
    case 5: values.erase(values.begin() + at); return fmt::format("JSON.ARRPOP j $.v {}", at);
    case 6:
      values.erase(values.begin() + at, values.begin() + end);
      return fmt::format("JSON.DEL j $.v[{}:{}]", at, end);
    case 7:
      std::fill(values.begin() + at, values.begin() + end, fresh);
      return fmt::format("JSON.SET j $.v[{}:{}] {}", at, end, fresh);
    case 8: {
      const ptrdiff_t first = draw(size) / 4;
      const ptrdiff_t last = size - 1 - draw(size) / 4;
      values = Texts(values.begin() + first, values.begin() + last + 1);
      return fmt::format("JSON.ARRTRIM j $.v {} {}", first, last);
    }
    default:
      values[static_cast<size_t>(at)] = fresh;
      return fmt::format("JSON.SET j $.v[{}] {}", at - (random.Percent(50) ? size : 0), fresh);
  }
}

TEST(JsonPackedModel, AnArrayChangesAsAPlainOneDoes) {
  for (const uint64_t page_bytes : {128, 1024}) {
    ClusterTester cluster(3, {}, WithPagesOf(page_bytes));
    const auto read = [&cluster](const std::string& line) {
      return cluster.Ask(1, "reader", line);
    };
    for (uint64_t seed = page_bytes; seed < page_bytes + 25; ++seed) {
      Random random(seed);
      Texts values = Numbers(std::array<size_t, 5>{64, 128, 129, 640, 900}[seed % 5]);
      cluster.Ask(0, "writer", R"(JSON.SET j $ '{"w":0,"v":)" + ArrayOf(values) + "}'");
      for (int step = 0; step < 25; ++step) {
        const std::string change = ChangeAtRandom(random, values);
        SCOPED_TRACE(fmt::format("seed {}, step {}: {}", seed, step, change));
        cluster.Ask(0, "writer", change);
        ASSERT_EQ(read("JSON.GET j .v").text, ArrayOf(values));
        ASSERT_EQ(read("JSON.ARRLEN j .v").integer, std::ssize(values));
        for (const uint64_t most : {1, 1, 1, 200}) {
          const size_t first = random.Below(values.size() + 1);
          const size_t count = std::min(1 + random.Below(most), values.size() - first);
          const std::string end = most == 1 ? "" : fmt::format(":{}", first + count);
          ASSERT_EQ(read(fmt::format("JSON.GET j $.v[{}{}]", first, end)).text,
                    ArrayOf(std::span(values).subspan(first, count)));
        }
      }
    }
  }
}

TEST_F(JsonPacked, AQueuePassesThroughItsRunsAndOnToItsElements) {
  Texts values = Numbers(300);
  Say(0, "JSON.SET j $ " + ArrayOf(values));
  for (int step = 0; step < 320; ++step) {
    SCOPED_TRACE(step);
    ASSERT_EQ(Text("JSON.ARRPOP j . 0"), values.front());
    values.erase(values.begin());
    values.push_back(std::to_string(step));
    ASSERT_EQ(Say(2, "JSON.ARRAPPEND j . " + values.back()), "300");
    ASSERT_EQ(Text("JSON.GET j $[0:3]"), ArrayOf(std::span(values).first(3)));
    ASSERT_EQ(Text("JSON.GET j $[-3:]"), ArrayOf(std::span(values).last(3)));
  }
  EXPECT_EQ(Text("JSON.GET j"), ArrayOf(values));
}

TEST_F(JsonPacked, AVectorTakesLittleMoreThanItsTextAlsoAfterARestore) {
  Random random(1);
  for (const int digits : {3, 6, 17}) {
    Texts numbers;
    while (numbers.size() < 1536)
      numbers.push_back(fmt::format("{:.{}f}", static_cast<double>(random.Next()) / 2e19, digits));
    const std::string json = R"({"embedding":)" + ArrayOf(numbers) + "}";
    Say(0, "JSON.SET j $ '" + json + "'");
    EXPECT_LE(Room("j"), json.size() * 6 / 5) << digits;
    ServerTester alone;
    alone.SendArgs("client", {"RESTORE", "j", "0", Text("DUMP j")});
    EXPECT_LE(alone.Send("client", "MEMORY USAGE j").integer, json.size() * 6 / 5) << digits;
    EXPECT_EQ(alone.Send("client", "JSON.GET j").text, json);
  }
}

TEST_F(JsonPacked, ReadsAnswerAsForAnyArray) {
  const std::string numbers =
      fmt::format("{},-1E+2,18446744073709551615", fmt::join(Numbers(200), ","));
  Say(0, "JSON.SET packed $ [[" + numbers + "],[" + numbers + "]]");
  Say(0, "JSON.SET plain $ [[" + numbers + ",null],[null," + numbers + "]]");
  Say(0, "JSON.DEL plain $[*][?(@==null)]");
  ASSERT_LT(2 * Room("packed"), Room("plain"));
  const std::string other = "[" + numbers + "]";
  for (const std::string& line : Texts{
           "JSON.GET {} INDENT _ NEWLINE /", "JSON.GET {} $..[?(@>198)]", "JSON.GET {} $..[0]",
           "JSON.GET {} $[0][-3::2]", "JSON.GET {} $[?(@==$[1])][0]", "JSON.RESP {}",
           "JSON.TYPE {} $[1][199:]", "JSON.ARRINDEX {} $[0] 130.5", "JSON.ARRINDEX {} $ " + other,
           "JSON.DEBUG FIELDS {}", "JSON.DEBUG DEPTH {}", "JSON.NUMINCRBY {} $[0][127:129] 1",
           "JSON.CLEAR {} $[1][5]", "JSON.MERGE {} $..[1] " + other, "JSON.GET {}",
           "JSON.CLEAR {} $[0]", "JSON.GET {}", "JSON.ARRAPPEND {} $[0] 1", "JSON.GET {}"}) {
    EXPECT_EQ(Say(1, fmt::format(fmt::runtime(line), "packed")),
              Say(1, fmt::format(fmt::runtime(line), "plain")))
        << line;
  }
}

TEST_F(JsonPacked, LimitsAndRoundingApplyToItsNumbers) {
  const std::string array = ArrayOf(Texts(100, "0.12345678"));
  Say(0, "JSON.SET j $ " + array + " FPHA FP16");
  EXPECT_EQ(Text("JSON.GET j"), ArrayOf(Texts(100, "0.1235")));
  EXPECT_THAT(Text("JSON.SET j $ " + ArrayOf(Texts(100, "1e9")) + " FPHA FP16"),
              HasSubstr("range"));
  EXPECT_THAT(Text("JSON.GET j $[?(@==" + array + ")]"), HasSubstr("syntax error"));
  ServerTester alone;
  alone.Run("client", "CONFIG SET json.max-path-limit 1 json.max-document-size 1500");
  const auto set = [&alone](const std::string& json) {
    return alone.Send("client", "JSON.SET j $ " + json).text;
  };
  EXPECT_THAT(set("[" + array + "]"), HasSubstr("json.max-path-limit"));
  EXPECT_THAT(set(ArrayOf(Numbers(400))), HasSubstr("json.max-document-size"));
  EXPECT_EQ(set(array), "OK");
  EXPECT_EQ(alone.Send("client", "JSON.DEL j $[1:]").integer, 99);
}

TEST(JsonPackedAlone, NumbersThatLeaveAnEndGiveTheirRoomBack) {
  ServerTester alone;
  const auto room = [&alone] { return alone.Send("client", "MEMORY USAGE j").integer; };
  alone.Run("client", "JSON.SET j $ " + ArrayOf(Numbers(1280)));
  const int64_t whole = room();
  for (int i = 0; i < 256; ++i) alone.Run("client", "JSON.ARRPOP j $ 0");
  EXPECT_LT(room(), whole);
  alone.Run("client", "JSON.ARRTRIM j $ 384 511");
  EXPECT_LT(room(), whole / 6);
  EXPECT_EQ(alone.Send("client", "JSON.GET j $[0,-1]").text, "[640.50,767.50]");
}

TEST(JsonPackedAlone, ACommandTakesOnlySoManyNumbersAtOnce) {
  ServerTester alone;
  std::string json = "[[1";
  while (json.size() < 9'000'000) json += ",1";
  json += "]]";
  alone.Run("client", "MULTI");
  alone.SendArgs("client", {"JSON.SET", "j", "$", json});
  alone.Run("client", "JSON.SET j $[0][7] 1");
  alone.Run("client", "EXEC");
  EXPECT_THAT(alone.Send("client", "JSON.GET j $[0][*]").text, HasSubstr("too much work"));
  EXPECT_EQ(alone.Send("client", "JSON.GET j $..x").text, "[]");
  EXPECT_TRUE(alone.Send("client", "JSON.GET j").text == json);
}

TEST_F(JsonPacked, ChangesOnBothSidesOfACutMerge) {
  Texts values = Numbers(400);
  Say(0, "JSON.SET j $ " + ArrayOf(values));
  cluster_.CutOff(2);
  const auto say_at = [this](size_t node, const Texts& lines) {
    cluster_.Advance(2'000'000);
    for (const std::string& line : lines)
      EXPECT_NE(Say(node, "DYN.QUORUM R 1 W 1 " + line)[0], '-') << line;
  };
  say_at(0, {"JSON.SET j $[300] 1", "JSON.SET j $[302] 2", "JSON.DEL j $[310:312]",
             "JSON.DEL j $[0:128]"});
  say_at(2, {"JSON.SET j $[301] 3", "JSON.SET j $[302] 4", "JSON.SET j $[310] 5",
             "JSON.DEL j $[311]", "JSON.SET j $[7] 6", "JSON.ARRAPPEND j $ 7"});
  cluster_.HealAll();
  cluster_.Advance(3'000'000);
  values[300] = "1";
  values[301] = "3";
  values[302] = "4";
  values[310] = "5";
  values.erase(values.begin() + 311);
  values[127] = "6";
  values.erase(values.begin(), values.begin() + 127);
  values.emplace_back("7");
  for (size_t node = 0; node < 3; ++node)
    EXPECT_EQ(cluster_.Ask(node, "other", "JSON.GET j").text, ArrayOf(values));
  EXPECT_EQ(Say(1, "JSON.ARRLEN j"), std::to_string(values.size()));
}

TEST_F(JsonPacked, NothingIsPackedWhileAMemberHasThePreviousRelease) {
  const auto learn = [this](cluster::Protocol protocol) {
    for (size_t node = 0; node < 3; ++node)
      cluster_.at(node).server().parts().member.node().peers().version().Learn(
          ClusterTester::IdOf((node + 1) % 3), protocol);
    cluster_.Advance(1'000'000);
  };
  const std::string array = ArrayOf(Numbers(100));
  learn(cluster::kOldestProtocol);
  Say(0, "JSON.MSET j $ [0] copy $ 0");
  Say(0, "JSON.ARRAPPEND j $ " + array);
  cluster_.at(0).Receive(
      "other",
      fmt::format("*5\r\n$7\r\nRESTORE\r\n$4\r\ncopy\r\n$1\r\n0\r\n${}\r\n{}\r\n$7\r\nREPLACE\r\n",
                  Text("DUMP j").size(), Text("DUMP j")));
  cluster_.Advance(1'000'000);
  EXPECT_EQ(Text("JSON.GET copy [1]"), array);
  for (size_t node = 0; node < 3; ++node) EXPECT_EQ(FormatOfCounts(node), cluster::kCountsFormat);
  learn(cluster::kNewestProtocol);
  Say(0, "JSON.ARRAPPEND j $ " + array);
  cluster_.Advance(1'000'000);
  for (size_t node = 0; node < 3; ++node)
    EXPECT_EQ(FormatOfCounts(node), cluster::kCountsOfNewFormats);
}

}  // namespace
}  // namespace cartwheel::server::json_packed_test
