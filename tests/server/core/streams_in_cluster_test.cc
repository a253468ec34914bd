// Streams and their consumer groups, with clients at different nodes and through faults.
#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::streams_in_cluster_test {
namespace {

using testing::HasSubstr;

constexpr int64_t kTakeOverUs = 3'000'000;
constexpr int64_t kRepairUs = 15'000'000;

class Streams : public testing::TestWithParam<size_t> {
 protected:
  // `node` counts around the cluster.
  std::string Say(size_t node, std::string_view line) {
    return InOneLine(cluster_.Ask(node % GetParam(), "client", line));
  }
  void Begin(size_t node, std::string_view client, std::string_view line) {
    cluster_.at(node % GetParam()).Receive(client, std::string(line) + "\r\n");
    cluster_.Advance(20'000);
  }
  std::string Received(size_t node, std::string_view client) {
    cluster_.Advance(20'000);
    std::string lines;
    for (const resp::Reply& reply : cluster_.at(node % GetParam()).TakeReplies(client))
      lines += InOneLine(reply);
    return lines;
  }
  void Fill(size_t count) {
    for (size_t i = 1; i <= count; ++i)
      ASSERT_EQ(Say(i, fmt::format("XADD s {} f {:0>200}", i, i)), fmt::format("\"{}-0\"", i));
  }

  ClusterTester cluster_{GetParam()};
};

TEST_P(Streams, AnEmptyStreamIsAKeyThatKnowsItsLastId) {
  Say(0, "XADD s 5-1 f v");
  EXPECT_EQ(Say(1, "XDEL s 5-1"), "1");
  EXPECT_EQ(Say(2, "TYPE s"), "stream");
  EXPECT_EQ(Say(3, "XLEN s"), "0");
  EXPECT_EQ(Say(4, "XADD s 5-1 f v"), "-ERR");
  EXPECT_EQ(Say(0, "XADD s 5-* f v"), "\"5-2\"");
}

TEST_P(Streams, AGroupCountsWhatItHasReadAlsoBehindATrim) {
  Fill(30);
  Say(0, "XGROUP CREATE s g 0");
  Say(1, "XREADGROUP GROUP g c COUNT 10 STREAMS s >");
  Say(2, "XREADGROUP GROUP g c COUNT 2 STREAMS s >");
  EXPECT_THAT(Say(3, "XINFO GROUPS s"), HasSubstr(R"("entries-read" 12 "lag" 18)"));
  Say(4, "XTRIM s MINID 21");
  Say(0, "XREADGROUP GROUP g c COUNT 2 STREAMS s >");
  EXPECT_THAT(Say(1, "XINFO GROUPS s"), HasSubstr(R"("entries-read" 22 "lag" 8)"));
}

TEST_P(Streams, AShortRequestCannotRepeatAStream) {
  Fill(1000);
  std::string keys;
  std::string ids;
  for (int i = 0; i < 2000; ++i) {
    keys += " s";
    ids += " 0";
  }
  EXPECT_THAT(cluster_.Run(GetParam() - 1, "XREAD STREAMS" + keys + ids),
              HasSubstr("repeats values"));
}

TEST_P(Streams, AnEntryWakesEveryReader) {
  Begin(1, "first", "XREAD BLOCK 0 STREAMS s $");
  Begin(2, "second", "XREAD BLOCK 0 STREAMS other s 0 $");
  EXPECT_EQ(Received(1, "first"), "");
  Say(0, "XADD s 1 f v");
  EXPECT_EQ(Received(1, "first"), R"([["s" [["1-0" ["f" "v"]]]]])");
  EXPECT_EQ(Received(2, "second"), R"([["s" [["1-0" ["f" "v"]]]]])");
}

TEST_P(Streams, AnEntryWakesOneConsumerOfEachGroup) {
  Say(0, "XGROUP CREATE s g $ MKSTREAM");
  Say(0, "XGROUP CREATE s h $");
  Begin(1, "a", "XREADGROUP GROUP g a BLOCK 0 STREAMS s >");
  Begin(2, "b", "XREADGROUP GROUP g b BLOCK 0 STREAMS s >");
  Begin(3, "c", "XREADGROUP GROUP h c BLOCK 0 STREAMS s >");
  Say(0, "XADD s 1 f v");
  EXPECT_THAT(Received(1, "a"), HasSubstr("1-0"));
  EXPECT_EQ(Received(2, "b"), "");
  EXPECT_THAT(Received(3, "c"), HasSubstr("1-0"));
  Say(4, "XADD s 2 f v");
  EXPECT_THAT(Received(2, "b"), HasSubstr("2-0"));
  EXPECT_EQ(Say(0, "XPENDING s g"), R"([2 "1-0" "2-0" [["a" "1"] ["b" "1"]]])");
}

TEST_P(Streams, AConsumerThatWaitsHearsThatItsGroupIsGone) {
  Say(0, "XGROUP CREATE s g $ MKSTREAM");
  Begin(1, "a", "XREADGROUP GROUP g a BLOCK 0 STREAMS s >");
  Say(2, "XGROUP DESTROY s g");
  EXPECT_EQ(Received(1, "a"), "-NOGROUP");
}

TEST_P(Streams, AReaderGivesUpAtItsTime) {
  Begin(1, "a", "XREAD BLOCK 100 STREAMS s $");
  EXPECT_EQ(Received(1, "a"), "");
  cluster_.Advance(200'000);
  EXPECT_EQ(Received(1, "a"), "nil");
}

TEST_P(Streams, AStreamInPagesIsReadTrimmedAndCopied) {
  Fill(600);
  Say(0, "XGROUP CREATE s g 0");
  EXPECT_THAT(Say(1, "XREADGROUP GROUP g a COUNT 400 STREAMS s >"), HasSubstr("\"400-0\""));
  EXPECT_THAT(Say(2, "XREVRANGE s (300 - COUNT 1"), HasSubstr("\"300-0\""));
  EXPECT_EQ(Say(3, "XTRIM s MINID 251"), "250");
  EXPECT_EQ(Say(4, "COPY s {s}t"), "1");
  EXPECT_EQ(Say(0, "DEL s"), "1");
  EXPECT_EQ(Say(1, "XLEN {s}t"), "350");
  EXPECT_THAT(Say(2, "XRANGE {s}t - + COUNT 1"), HasSubstr("\"251-0\""));
  EXPECT_EQ(Say(3, "XPENDING {s}t g"), R"([400 "1-0" "400-0" [["a" "400"]]])");
  EXPECT_EQ(Say(4, "XADD s 1 f v"), "\"1-0\"");
  EXPECT_EQ(Say(0, "XINFO GROUPS s"), "[]");
}

INSTANTIATE_TEST_SUITE_P(Nodes, Streams, testing::Values(1, 3, 5),
                         testing::PrintToStringParamName());

using StreamsInAFault = Streams;

TEST_P(StreamsInAFault, OnlyTheMajorityAddsAndHandsOutEntries) {
  Fill(2);
  Say(0, "XGROUP CREATE s g 0");
  EXPECT_THAT(Say(0, "XREADGROUP GROUP g a COUNT 1 STREAMS s >"), HasSubstr("\"1-0\""));
  const std::vector<size_t> nodes = cluster_.NodesFor("s");
  cluster_.CutOff(nodes[0]);
  cluster_.Advance(kTakeOverUs);
  EXPECT_EQ(Say(nodes[0], "XADD s 3 f lost"), "-NOREPLICAS");
  EXPECT_EQ(Say(nodes[0], "XREADGROUP GROUP g a STREAMS s >"), "-NOREPLICAS");
  EXPECT_EQ(Say(nodes[1], "XADD s 3 f v"), "\"3-0\"");
  EXPECT_THAT(Say(nodes[2], "XREADGROUP GROUP g b COUNT 1 STREAMS s >"), HasSubstr("\"2-0\""));
  cluster_.HealAll();
  cluster_.Advance(kRepairUs);
  EXPECT_EQ(Say(nodes[0], "XADD s 3 f again"), "-ERR");
  EXPECT_EQ(Say(nodes[0], "XREADGROUP GROUP g a STREAMS s >"), R"([["s" [["3-0" ["f" "v"]]]]])");
}

TEST_P(StreamsInAFault, ANodeThatLostItsDiskGetsEntriesAndGroupsBack) {
  Fill(300);
  Say(0, "XGROUP CREATE s g 0");
  Say(0, "XREADGROUP GROUP g a COUNT 100 STREAMS s >");
  const std::string before = Say(0, "XINFO STREAM s FULL COUNT 0");
  const std::vector<size_t> nodes = cluster_.NodesFor("s");
  for (size_t owner = 0; owner < 3; ++owner) {
    cluster_.LoseData(nodes[owner]);
    cluster_.HealAll();
    cluster_.Advance(kRepairUs);
  }
  EXPECT_EQ(Say(nodes[0], "XINFO STREAM s FULL COUNT 0"), before);
}

INSTANTIATE_TEST_SUITE_P(Nodes, StreamsInAFault, testing::Values(3, 5),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace cartwheel::server::streams_in_cluster_test
