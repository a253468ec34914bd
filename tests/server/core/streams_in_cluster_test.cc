// Streams and their consumer groups, with clients at different nodes and through faults.
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/random.h"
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

TEST_P(Streams, ClaimTakesTheLongestIdleEntriesBeforeNewOnes) {
  Fill(4);
  Say(0, "XGROUP CREATE s g 0");
  Say(1, "XREADGROUP GROUP g a COUNT 3 STREAMS s >");
  Say(2, "XCLAIM s g a 0 2 IDLE 50000");
  Say(3, "XCLAIM s g a 0 3 IDLE 90000");
  EXPECT_THAT(Say(4, "XREADGROUP GROUP g b COUNT 1 CLAIM 10000 STREAMS s >"), HasSubstr("3-0"));
  EXPECT_THAT(Say(0, "XREADGROUP GROUP g b NOACK CLAIM 10000 STREAMS s >"),
              testing::ContainsRegex("2-0.* 5.... 2.*4-0.* 0 0"));
  EXPECT_EQ(Say(1, "XPENDING s g"), R"([3 "1-0" "3-0" [["a" "1"] ["b" "2"]]])");
}

TEST_P(Streams, AnEntryThatBecomesIdleWakesOneClaimerAtATime) {
  Fill(2);
  Say(0, "XGROUP CREATE s g 0");
  Say(0, "XREADGROUP GROUP g a STREAMS s >");
  Say(0, "XDEL s 1");
  Begin(1, "b", "XREADGROUP GROUP g b BLOCK 0 CLAIM 500 STREAMS s >");
  Begin(2, "c", "XREADGROUP GROUP g c BLOCK 0 CLAIM 500 STREAMS s >");
  EXPECT_EQ(Received(1, "b"), "");
  cluster_.Advance(500'000);
  EXPECT_THAT(Received(1, "b"), HasSubstr("2-0"));
  EXPECT_EQ(Received(2, "c"), "");
  cluster_.Advance(500'000);
  EXPECT_THAT(Received(2, "c"), HasSubstr("2-0"));
}

// The transaction has changed a pending entry, so its CLAIM cannot use the index.
TEST_P(Streams, ClaimFindsTheLongestIdleOfManyPendingEntries) {
  const std::string claim = "XREADGROUP GROUP g b COUNT 2 CLAIM 100000 STREAMS s >";
  Say(0, "EVAL \"for i = 1, 600 do redis.call('xadd', KEYS[1], i, 'f', i) end\" 1 s");
  Say(0, "XGROUP CREATE s g 0");
  Say(0, "XREADGROUP GROUP g a STREAMS s >");
  Begin(1, "b", "XREADGROUP GROUP g b BLOCK 0 CLAIM 100000 STREAMS s >");
  Say(2, "XCLAIM s g a 0 300 IDLE 99500");
  EXPECT_EQ(Received(1, "b"), "");
  cluster_.Advance(500'000);
  EXPECT_THAT(Received(1, "b"), HasSubstr("300-0"));

  Say(3, "XCLAIM s g a 0 590 120 110 400 410 IDLE 200000");
  Say(4, "XCLAIM s g a 0 500 IDLE 300000");
  Say(0, "XDEL s 110");
  Say(1, "XACK s g 400");
  EXPECT_THAT(Say(2, claim), testing::ContainsRegex("500-0.*120-0"));
  for (const char* line : {"MULTI", "XCLAIM s g a 0 555 IDLE 300000", claim.c_str()}) Say(3, line);
  EXPECT_THAT(Say(3, "EXEC"), testing::ContainsRegex("555-0.*555-0.*410-0"));
  EXPECT_THAT(Say(4, claim), HasSubstr("590-0"));
  EXPECT_EQ(Say(0, claim), "nil");
  const cluster::LargeCollection* const large =
      cluster_.at(cluster_.NodesFor("s")[0]).server().parts().replica.pages().Find({0, "s"});
  ASSERT_NE(large, nullptr);
  EXPECT_EQ(large->pending_survey.state, cluster::Survey::State::kDone);
}

TEST_P(Streams, EachNodeKnowsTheLastMessagesOfAProducer) {
  const auto add = [this](size_t node, size_t message) {
    return Say(node, fmt::format("XADD s IDMP p {:0>200} * f v", message));
  };
  Say(0, "XGROUP CREATE s g 0 MKSTREAM");
  std::vector<std::string> ids(300);
  for (size_t i = 0; i < ids.size(); ++i) ids[i] = add(i, i);
  Say(0, "XREADGROUP GROUP g c COUNT 5 STREAMS s >");
  for (size_t i = 200; i < ids.size(); ++i) ASSERT_EQ(add(i + 1, i), ids[i]);
  EXPECT_NE(add(0, 199), ids[199]);
  EXPECT_EQ(Say(1, "XCFGSET s IDMP-MAXSIZE 5"), "OK");
  EXPECT_NE(add(2, 299), ids[299]);
  EXPECT_EQ(Say(3, "XLEN s"), "302");
  EXPECT_THAT(Say(4, "XINFO GROUPS s"), HasSubstr(R"("consumers" 1 "pending" 5)"));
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

// The model is a map from each pending id to its consumer.
TEST_P(Streams, ManyPendingEntriesAreFoundByTheirConsumers) {
  constexpr int kEntries = 600;
  std::map<int, std::string> pending;
  const auto fill = fmt::format(
      "EVAL \"for i = 1, {} do redis.call('xadd', KEYS[1], i, 'f', i) end\" 1 s", kEntries);
  Say(0, fill);
  Say(0, "XGROUP CREATE s g 0");
  Say(0, "XREADGROUP GROUP g c0 STREAMS s >");
  for (int id = 1; id <= kEntries; ++id) pending[id] = "c0";
  const auto ids_in = [](const resp::Reply& reply) {
    std::vector<std::string> ids;
    for (const resp::Reply& entry : reply.elements) ids.push_back(entry.elements[0].text);
    return ids;
  };
  Random random(7);
  for (size_t step = 0; step < 150; ++step) {
    const int id = 1 + static_cast<int>(random.Below(kEntries));
    const std::string consumer = fmt::format("c{}", random.Below(3));
    const std::string ask = fmt::format("XPENDING s g {} + 20 {}", id, consumer);
    const bool acknowledges = random.Below(3) == 0;
    std::string change = acknowledges ? "XACK s g" : fmt::format("XCLAIM s g {} 0", consumer);
    const int count = random.Below(4) == 0 ? 12 : 1;  // many are changed in unpacked pages
    for (int each = id; each < id + count; ++each) {
      change += fmt::format(" {}", each);
      if (acknowledges) pending.erase(each);
      if (pending.contains(each)) pending[each] = consumer;
    }
    std::vector<std::string> expected;
    std::map<std::string, int> counts;
    for (const auto& [each, owner] : pending) {
      ++counts[owner];
      if (each >= id && owner == consumer && expected.size() < 20)
        expected.push_back(fmt::format("{}-0", each));
    }
    for (const std::string& line : {std::string("MULTI"), change, ask}) Say(step, line);
    const resp::Reply in_block = cluster_.Ask(step % GetParam(), "client", "EXEC");
    ASSERT_EQ(ids_in(in_block.elements.at(1)), expected) << step;
    ASSERT_EQ(ids_in(cluster_.Ask((step + 1) % GetParam(), "client", ask)), expected) << step;
    const resp::Reply summary = cluster_.Ask(step % GetParam(), "client", "XPENDING s g");
    std::map<std::string, int> told;
    for (const resp::Reply& each : summary.elements.at(3).elements)
      told[each.elements[0].text] = std::stoi(each.elements[1].text);
    ASSERT_EQ(told, counts) << step;
    ASSERT_EQ(summary.elements[1].text, fmt::format("{}-0", pending.begin()->first));
    ASSERT_EQ(summary.elements[2].text, fmt::format("{}-0", pending.rbegin()->first));
  }
  const cluster::LargeCollection* const large =
      cluster_.at(cluster_.NodesFor("s")[0]).server().parts().replica.pages().Find({0, "s"});
  ASSERT_NE(large, nullptr);
  EXPECT_EQ(large->pending_survey.state, cluster::Survey::State::kDone);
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
