// JSON.SET of a document that is too large for one turn.
#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/json/json_tree.h"
#include "tests/random.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::json_slices_test {
namespace {

using testing::HasSubstr;

// With these pages a text of more than 1 KiB is written in slices.
constexpr uint64_t kPageBytes = 64;

std::string DrawJson(Random& random, int depth) {
  const uint64_t kind = random.Below(depth == 0 ? 3 : 6);
  if (kind == 0) return fmt::format("-{}.0{}e+1", random.Below(1'000'000), random.Below(100));
  if (kind == 1) return R"("é\n)" + std::string(random.Below(40), 'x') + '"';
  if (kind == 2) return "null";
  std::string json;
  for (uint64_t left = random.Below(kind == 5 ? 400 : 12); left > 0; --left) {
    if (kind == 3) json += fmt::format(R"("m{}":)", random.Below(20));
    json += kind == 5 && !random.Percent(left == 1 ? 20 : 0) ? std::to_string(random.Next())
                                                             : DrawJson(random, depth - 1);
    if (left > 1) json += ',';
  }
  return kind == 3 ? '{' + json + '}' : '[' + json + ']';
}

std::string LongJson(uint64_t seed) {
  Random random(seed);
  std::string json;
  while (json.size() < 5000 || json.size() > 30'000) json = DrawJson(random, 3);
  return json;
}

std::string Request(const std::vector<std::string>& words) {
  std::string bytes = fmt::format("*{}\r\n", words.size());
  for (const std::string& word : words) bytes += fmt::format("${}\r\n{}\r\n", word.size(), word);
  return bytes;
}

// Returns the document as a server shows it that has written it at once.
std::string AsWrittenAtOnce(const std::string& json) {
  ServerTester whole;
  const resp::Reply set = whole.SendArgs("client", {"JSON.SET", "j", "$", json});
  return set.text == "OK" ? whole.Send("client", "JSON.GET j").text : set.text;
}

class JsonSlices : public testing::Test {
 protected:
  std::string Await(std::string_view client) {
    redis_.Advance(300'000);
    return redis_.Take(client);
  }

  ServerTester redis_{WithPagesOf(kPageBytes)};
};

TEST_F(JsonSlices, OnlyCommandsOnItsKeyWaitAndItsRequestMayComeInParts) {
  redis_.Run("client", "CONFIG SET notify-keyspace-events Kdn");
  redis_.Run("listener", "PSUBSCRIBE *");
  for (uint64_t seed = 0; seed < 20; ++seed) {
    const std::string json = LongJson(seed);
    const std::string request = Request({"JSON.SET", "j", "$", json}) + "PING\r\nPI";
    const size_t first = seed % 2 == 0 ? 0 : 100;
    EXPECT_EQ(redis_.Exchange("writer", request.substr(0, first)), "");
    EXPECT_EQ(redis_.Exchange("writer", request.substr(first)), "");
    EXPECT_EQ(redis_.Exchange("writer", "NG " + std::string(40'000, 'x') + "\r\n"), "");
    EXPECT_EQ(redis_.Exchange("reader", "JSON.GET j\r\n"), "");
    EXPECT_EQ(redis_.Run("client", "SET other v"), "OK");
    EXPECT_THAT(Await("writer"), testing::StartsWith("+OK\r\n+PONG\r\n$40000\r\n"));
    EXPECT_EQ(resp::ReadReplies(redis_.Take("reader")).value().at(0).text, AsWrittenAtOnce(json));
    EXPECT_THAT(redis_.Take("listener"), HasSubstr("json.set"));
  }
}

TEST_F(JsonSlices, AnErrorIsThatOfAShortTextAndLeavesTheKeyAsItWas) {
  redis_.Run("client", "JSON.SET j $ [1]");
  const std::string json = LongJson(1);
  for (const std::string& bad : {json + " 1", json.substr(0, json.size() - 1), "[" + json + ",01]",
                                 std::string(2000, '['), std::string(2000, ' ')}) {
    redis_.Exchange("client", Request({"JSON.SET", "j", "$", bad}));
    EXPECT_EQ(Await("client"), "-" + AsWrittenAtOnce(bad) + "\r\n");
  }
  // The last items pass the limit.
  redis_.Run("client", "CONFIG SET json.max-document-size 7000");
  std::string nulls = "[null";
  while (nulls.size() < 1600) nulls += ",null";
  redis_.Exchange("client", Request({"JSON.SET", "j", "$", nulls + "]"}));
  EXPECT_THAT(Await("client"), HasSubstr("json.max-document-size"));
  EXPECT_EQ(redis_.Send("client", "JSON.GET j").text, "[1]");
  redis_.Run("client", "DEL j");
  Await("client");
  EXPECT_THAT(StoreKeysOf(redis_, storage::Keyspace::kData), testing::IsEmpty());
}

TEST(JsonTreeParser, APartMayEndAnywhereInALongString) {
  const JsonRules rules;
  for (const std::string special :
       {"é", "€", "😀", R"(\n)", R"(\\u)", R"(\u2019)", R"(\ud83d\ude00)"}) {
    const std::string json = '"' + std::string(20, 'x') + special + std::string(10'000, 'y') + '"';
    for (size_t first = 19; first < 36; ++first) {
      JsonTreeParser parser(rules);
      std::string_view rest = json;
      ASSERT_TRUE(parser.ParseSome(rest, first) && parser.ParseSome(rest, json.size()));
      EXPECT_TRUE(parser.tree() == ParseJsonTree(json, rules).value()) << special << first;
    }
  }
}

TEST_F(JsonSlices, ValuesThatAreFoldedMeanwhileStayAsTheyAre) {
  std::string json = R"({"twice":[1])";
  for (uint64_t seed = 0; seed < 20; ++seed)
    json += fmt::format(R"(,"{}":{})", seed, LongJson(seed));
  json += R"(,"empty":[{},[],""],"twice":{"a":"#"}})";
  redis_.Receive("writer", Request({"JSON.SET", "j", "$", json}));
  std::string reply;
  for (int round = 0; round < 100 && reply.empty(); ++round) reply = Await("writer");
  EXPECT_EQ(reply, "+OK\r\n");
  ServerTester whole;
  whole.Send("client", "JSON.SET j $ {}");
  whole.SendArgs("client", {"JSON.SET", "j", "$.it", json});
  EXPECT_TRUE(redis_.Send("client", "JSON.GET j").text ==
              whole.Send("client", "JSON.GET j .it").text);
}

TEST_F(JsonSlices, AFlushAtAnyStepComesBeforeOrAfterIt) {
  for (const int64_t after_us : {0, 3, 30}) {
    redis_.Run("client", "JSON.SET j $ [1]");
    redis_.Exchange("writer", Request({"JSON.SET", "j", "$", LongJson(1), "XX"}));
    redis_.Advance(after_us);
    redis_.Run("client", "FLUSHALL");
    EXPECT_THAT(Await("writer"), testing::StartsWith("-TRYAGAIN"));
    EXPECT_EQ(redis_.Run("client", "EXISTS j"), "(integer) 0");
  }
}

TEST_F(JsonSlices, ConditionsAndTheExpiryHoldAndAClientMayLeave) {
  const auto set = [this](uint64_t seed, const std::string& condition) {
    const std::string at_once =
        redis_.Exchange("client", Request({"JSON.SET", "j", ".", LongJson(seed), condition}));
    return at_once + Await("client");
  };
  EXPECT_EQ(set(1, "XX"), "$-1\r\n");
  EXPECT_EQ(set(2, "NX"), "+OK\r\n");
  EXPECT_EQ(set(3, "NX"), "$-1\r\n");
  redis_.Run("client", "EXPIREAT j 4000000000");
  EXPECT_EQ(set(4, "XX"), "+OK\r\n");
  const std::string request = Request({"JSON.SET", "j", "$", LongJson(5)});
  redis_.Exchange("leaves", request.substr(0, 100));
  redis_.Exchange("leaves", request.substr(100));
  redis_.Run("client", "CLIENT KILL TYPE normal");
  Await("client");
  EXPECT_EQ(redis_.Send("client", "JSON.GET j").text, AsWrittenAtOnce(LongJson(5)));
  EXPECT_EQ(redis_.Run("client", "EXPIRETIME j"), "(integer) 4000000000");
}

// No two of its pieces are equal, and their borders fall within characters and escapes.
std::string LongString() {
  std::string json = "\"";
  for (size_t i = 0; json.size() < 1'300'000; ++i) json += fmt::format(R"({}é\n{{[)", i);
  return json + '"';
}

class StringInPieces : public testing::TestWithParam<bool> {
 protected:
  StringInPieces() {
    const std::string document = R"({"n":1,"s":)" + json_ + '}';
    if (const bool is_sliced = GetParam(); is_sliced) {
      EXPECT_EQ(Call({"JSON.SET", "j", "$", document}).text, "OK");
    } else {
      Call({"JSON.SET", "j", "$", R"({"n":1})"});
      EXPECT_EQ(Call({"JSON.SET", "j", "$.s", json_}).text, "OK");
    }
  }

  resp::Reply Call(const std::vector<std::string>& words) {
    redis_.Receive("client", Request(words));
    for (int turn = 0; turn < 1000; ++turn) {
      redis_.Advance(100);
      if (auto replies = redis_.TakeReplies("client"); !replies.empty()) return replies.front();
    }
    return {.text = "(no reply)"};
  }
  int64_t StoredBytes() { return Call({"MEMORY", "USAGE", "j"}).integer; }

  ServerTester redis_;
  const std::string json_ = LongString();
  const int64_t size_ = std::ssize(json_) - 2 - std::ranges::count(json_, '\\');
};

TEST_P(StringInPieces, EachCommandSeesAString) {
  EXPECT_TRUE(Call({"JSON.GET", "j"}).text == R"({"n":1,"s":)" + json_ + '}');
  EXPECT_EQ(Call({"JSON.TYPE", "j", ".s"}).text, "string");
  EXPECT_EQ(Call({"JSON.STRLEN", "j", ".s"}).integer, size_);
  EXPECT_EQ(std::ssize(Call({"JSON.RESP", "j", ".s"}).text), size_);
  EXPECT_GT(Call({"JSON.DEBUG", "MEMORY", "j", ".s"}).integer, size_);
  EXPECT_EQ(Call({"JSON.GET", "j", "$.s.*"}).text + Call({"JSON.GET", "j", "$.s[0]"}).text, "[][]");
  EXPECT_EQ(Call({"JSON.STRAPPEND", "j", ".s", R"("end")"}).integer, size_ + 3);
  EXPECT_EQ(
      Call({"JSON.STRLEN", "j", R"($[?(@ =~ "^0.*" && @ > "0" && @ == $.s)])"}).elements.size(),
      1U);
  Call({"JSON.SET", "j", "$.list", "[1," + json_ + ']'});
  EXPECT_EQ(Call({"JSON.ARRINDEX", "j", ".list", json_}).integer, 1);
  EXPECT_TRUE(Call({"JSON.ARRPOP", "j", ".list"}).text == json_);
  Call({"RESTORE", "copy", "0", Call({"DUMP", "j"}).text});
  EXPECT_TRUE(Call({"JSON.GET", "copy"}).text == Call({"JSON.GET", "j"}).text);
}

TEST_P(StringInPieces, NoItemIsLongAndThePiecesGoWithTheString) {
  const cluster::KeyRef ref{0, "j"};
  EXPECT_GT(
      redis_.server().parts().replica.pages().Find(ref)->directory.ItemsOf(cluster::Type::kJson),
      15U);
  ASSERT_GT(StoredBytes(), size_);
  EXPECT_EQ(Call({"JSON.SET", "j", "$.s", "2"}).text, "OK");
  EXPECT_EQ(Call({"JSON.GET", "j"}).text, R"({"n":1,"s":2})");
  EXPECT_LT(StoredBytes(), 10'000);
}

TEST_P(StringInPieces, AnIndexReadsAllOfIt) {
  Call({"JSON.STRAPPEND", "j", ".s", R"(" last")"});
  Call({"FT.CREATE", "i", "ON", "JSON", "SCHEMA", "$.s", "AS", "s", "TEXT"});
  EXPECT_EQ(Call({"FT.SEARCH", "i", "last", "NOCONTENT"}).elements.at(0).integer, 1);
}

INSTANTIATE_TEST_SUITE_P(SlicedOrNot, StringInPieces, testing::Bool());

TEST(JsonSlicesInACluster, EachNodeShowsTheOldDocumentOrTheNewOneAndAPipelineKeepsItsOrder) {
  for (const size_t nodes : {3, 5}) {
    ClusterTester cluster(nodes, {}, WithPagesOf(kPageBytes));
    std::string old = "[0]";
    cluster.Run(0, "JSON.SET {j} $ [0]");
    for (size_t round = 0; round <= nodes; ++round) {
      if (round == nodes) cluster.CutOff(1);
      cluster.Advance(1'000'000);
      const std::string json = LongJson(round);
      const std::string shown = AsWrittenAtOnce(json);
      const size_t writer = round % nodes;
      const size_t reader = (round + 2) % nodes;
      cluster.at(writer).Receive("writer", Request({"JSON.SET", "{j}", "$", json}) +
                                               fmt::format("SET {{j}}done {}\r\n", round));
      std::string replies;
      for (int step = 0; step < 5000 && replies.size() < 10; ++step) {
        cluster.Hop();
        cluster.at(reader).Receive("reader", "GET {j}done\r\nJSON.GET {j}\r\n");
        cluster.Advance(5'000);
        replies += cluster.at(writer).Take("writer");
      }
      EXPECT_EQ(replies, "+OK\r\n+OK\r\n") << nodes << " nodes, round " << round;
      cluster.Advance(1'000'000);
      const auto read = resp::ReadReplies(cluster.at(reader).Take("reader")).value();
      for (size_t i = 0; i < read.size(); i += 2) {
        const bool is_done = read[i].text == std::to_string(round);
        EXPECT_TRUE(read[i + 1].text == shown || (!is_done && read[i + 1].text == old));
      }
      old = shown;
      EXPECT_EQ(cluster.Ask(reader, "reader", "JSON.GET {j}").text, shown);
      EXPECT_THAT(cluster.Run(writer, "JSON.SET {j} $ " + std::string(2000, '1') + "x"),
                  HasSubstr("at byte"));
    }
  }
}

TEST(JsonSlicesInACluster, WritersThatNeverPauseLetAFlushThrough) {
  ClusterTester cluster(3, {}, WithPagesOf(kPageBytes));
  const std::string json = LongJson(1);
  for (const std::string key : {"a", "b", "c"}) {
    for (int i = 0; i < 20; ++i) cluster.at(1).Receive(key, Request({"JSON.SET", key, "$", json}));
    for (int i = 0; i < 7; ++i) cluster.Hop();
  }
  cluster.at(2).Receive("flushes", "FLUSHALL\r\n");
  std::string written;
  std::string flushed;
  for (int step = 0; step < 100'000 && flushed.empty(); ++step) {
    for (size_t node = 0; node < 3; ++node) cluster.at(node).Advance(50);
    cluster.Hop();
    written += cluster.at(1).Take("a");
    flushed = cluster.at(2).Take("flushes");
  }
  EXPECT_EQ(flushed, "+OK\r\n");
  EXPECT_LT(std::ranges::count(written, '\n'), 5);
  for (int step = 0; step < 200 && std::ranges::count(written, '\n') < 20; ++step) {
    cluster.Advance(100'000);
    written += cluster.at(1).Take("a");
  }
  EXPECT_EQ(cluster.Ask(0, "reader", "JSON.GET a").text, AsWrittenAtOnce(json)) << written;
}

}  // namespace
}  // namespace cartwheel::server::json_slices_test
