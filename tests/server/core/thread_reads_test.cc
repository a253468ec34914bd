// What an I/O thread answers, beside what the main thread answers to the same bytes.
#include "server/core/thread_reads.h"

#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::thread_reads_test {
namespace {

using testing::HasSubstr;

constexpr int64_t kMillisecond = 1000;

std::string Request(const std::vector<std::string>& args) {
  std::string request = fmt::format("*{}\r\n", args.size());
  for (const std::string& arg : args) request += fmt::format("${}\r\n{}\r\n", arg.size(), arg);
  return request;
}

class Thread {
 public:
  explicit Thread(ServerTester& node) : node_(node), reads_(node.server().NewThreadReads()) {}

  // Returns the replies, and leaves in `input` what is for the main thread.
  std::string Answer(std::string& input, std::string_view client = "reader") {
    std::string replies;
    if (requests_.Parse(input, parser_))
      input.erase(0, reads_->Answer(node_.session(client), requests_, node_.now(), replies));
    return replies;
  }
  std::string Get(const std::string& key, std::string_view client = "reader") {
    std::string input = Request({"GET", key});
    return Answer(input, client);
  }
  ThreadReads& reads() { return *reads_; }

 private:
  ServerTester& node_;
  std::unique_ptr<ThreadReads> reads_;
  ReadRequests requests_;
  resp::RequestParser parser_;
};

class ThreadReadsAlone : public testing::Test {
 protected:
  ThreadReadsAlone() {
    Say("SET k v");
    node_.Send("reader", "PING");
  }
  std::string Say(std::string_view line) { return node_.Send("other", line).text; }

  static constexpr std::string_view kValue = "$1\r\nv\r\n";
  ServerTester node_;
  Thread thread_{node_};
};

TEST_F(ThreadReadsAlone, AnswersAsTheMainThreadDoes) {
  for (const char* const line : {"INCRBY n -7", "INCR m", "SET e 1 EX 100", "INCR e", "SET gone 1",
                                 "DEL gone", "SET empty ''", "SELECT 1", "SET k other"})
    Say(line);
  std::string input;
  for (int i = 0; i < 20; ++i) {
    input += Request({"get", "k"}) + Request({"GET", "none"}) + Request({"GET", ""}) +
             Request({"MGET", "n", "m", "k", "gone", "e", "empty", "n"}) +
             Request({"EXISTS", "k", "k", "gone"});
  }
  for (const char* const line : {"PING", "HELLO 3", "SELECT 1"}) {
    node_.Send("reader", line);
    std::string rest = input;
    EXPECT_EQ(thread_.Answer(rest), node_.Exchange("reader", input)) << line;
    EXPECT_EQ(rest, "");
  }
}

TEST_F(ThreadReadsAlone, AReadWithNoTouchIsNoUse) {
  Say("TOUCH k");
  node_.StandStill(3200 * kMillisecond);
  const auto idle_after_read = [&](std::string_view setting) {
    node_.Send("reader", setting);
    EXPECT_EQ(thread_.Get("k"), kValue);
    thread_.reads().HandOver();
    return node_.Send("other", "OBJECT IDLETIME k").integer;
  };
  EXPECT_GE(idle_after_read("CLIENT NO-TOUCH ON"), 2);
  EXPECT_EQ(idle_after_read("CLIENT NO-TOUCH OFF"), 0);
}

TEST_F(ThreadReadsAlone, EndsBeforeTheFirstKeyThatNeedsMoreThanALook) {
  for (const char* const line :
       {"HSET hash f v", "BF.ADD filter x", "SET expired v PX 1", "SETBIT sparse 80000000 1"})
    Say(line);
  node_.SendArgs("other", {"SET", "long", std::string(ThreadReads::kMostValueBytes, 'x')});
  node_.StandStill(2 * kMillisecond);
  for (const char* const key : {"hash", "filter", "expired", "sparse", "long"}) {
    const std::string rest = Request({"MGET", "k", key}) + Request({"GET", "k"});
    std::string input = Request({"GET", "k"}) + rest;
    EXPECT_EQ(thread_.Answer(input), kValue) << key;
    EXPECT_EQ(input, rest);
  }
}

TEST_F(ThreadReadsAlone, LeavesAnIncompleteRequestAndAllInputWithAnotherCommand) {
  const std::string get = Request({"GET", "k"});
  for (size_t size = 0; size < get.size(); ++size) {
    std::string input = get + get.substr(0, size);
    EXPECT_EQ(thread_.Answer(input), kValue);
    EXPECT_EQ(input, get.substr(0, size));
  }
  for (const std::string& other :
       {Request({"SET", "k", "w"}), Request({"GET"}), Request({}), Request({"NONE"}),
        Request({"GET",
                 "\xff"
                 "cwtag:{a}b"})}) {
    std::string input = get + other;
    EXPECT_EQ(thread_.Answer(input), "");
    EXPECT_EQ(input, get + other);
  }
}

TEST_F(ThreadReadsAlone, ShowsNoWriteBeforeItsCommit) {
  node_.Receive("other", "SET k w\r\n");
  EXPECT_EQ(thread_.Get("k"), "");
  node_.EndTurn();
  EXPECT_EQ(thread_.Get("k"), "$1\r\nw\r\n");
}

TEST_F(ThreadReadsAlone, LeavesAClientWhoseReadWouldDoSomethingElse) {
  Say("ACL SETUSER few on nopass ~a* +@all");
  for (const char* const before :
       {"MULTI\r\n", "SUBSCRIBE c\r\n", "CLIENT REPLY OFF\r\n", "CLIENT REPLY SKIP\r\n",
        "CLIENT TRACKING ON\r\n", "BLPOP list 0\r\n", "AUTH few any\r\n", "MONITOR\r\n",
        "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100\r\n"}) {
    node_.Send(before, "PING");
    EXPECT_EQ(thread_.Get("k", before), kValue) << before;
    node_.Exchange(before, before);
    EXPECT_EQ(thread_.Get("k", before), "") << before;
    node_.Disconnect(before);
  }
  node_.StopReading("reader");
  node_.Exchange("reader", "PING\r\n");
  EXPECT_EQ(thread_.Get("k"), "");
}

TEST_F(ThreadReadsAlone, AnswersNothingWhileAReadWouldWaitOrBeTold) {
  const std::pair<const char*, const char*> kOnAndOff[] = {
      {"MONITOR", "RESET"},
      {"CONFIG SET notify-keyspace-events Km", "CONFIG SET notify-keyspace-events KA"},
      {"CONFIG SET slowlog-log-slower-than 0", "CONFIG SET slowlog-log-slower-than -1"},
      {"CONFIG SET client-output-buffer-limit 'normal 9999 0 0'",
       "CONFIG SET client-output-buffer-limit 'normal 0 0 0'"},
      {"ACL SETUSER default -get", "ACL SETUSER default +get"}};
  node_.Send("listener", "PSUBSCRIBE *");
  for (const auto& [on, off] : kOnAndOff) {
    EXPECT_EQ(Say(on), "OK");
    EXPECT_EQ(thread_.Get("k"), "") << on;
    Say(off);
    EXPECT_EQ(thread_.Get("k"), kValue) << off;
  }
  Say("CLIENT PAUSE 10 ALL");
  EXPECT_EQ(thread_.Get("k"), "");
  node_.Advance(20 * kMillisecond);
  Say("CLIENT PAUSE 10 WRITE");
  EXPECT_EQ(thread_.Get("k"), kValue);
}

TEST_F(ThreadReadsAlone, ItsReadsCountAsAllOthers) {
  Say("OBJECT IDLETIME k");
  Say("GET k");
  Say("CONFIG RESETSTAT");
  node_.Advance(5000 * kMillisecond);
  for (const char* const key : {"k", "k", "none"}) thread_.Get(key);
  thread_.reads().HandOver();
  thread_.reads().HandOver();
  const std::string info = Say("INFO everything");
  for (const char* const line :
       {"keyspace_hits:2\r", "keyspace_misses:1\r", "cmdstat_get:calls=3,",
        "io_threaded_commands_processed:3\r", "latency_percentiles_usec_get"})
    EXPECT_THAT(info, HasSubstr(line));
  EXPECT_THAT(Say("CLIENT LIST"), HasSubstr("cmd=get"));
  EXPECT_THAT(node_.Run("other", "DYN.HOTKEYS"), HasSubstr("none"));
  EXPECT_EQ(node_.Send("other", "OBJECT IDLETIME k").integer, 0);
}

TEST_F(ThreadReadsAlone, ItsTallyIsBounded) {
  const std::string key(1000, 'k');
  int answered = 0;
  while (answered < 10'000 && !thread_.Get(key).empty()) ++answered;
  EXPECT_LT(answered, 10'000);
  EXPECT_TRUE(thread_.reads().wants_hand_over());
  thread_.reads().HandOver();
  EXPECT_EQ(thread_.Get(key), "$-1\r\n");
}

TEST(ThreadReadsInCluster, AnOwnerAnswersForAsLongAsItsReadsKeepItsLease) {
  for (const size_t nodes : {3U, 5U}) {
    ClusterTester cluster(nodes);
    const std::vector<size_t> order = cluster.NodesFor("k");
    cluster.Ask(order[0], "writer", "SET k v");
    for (size_t rank = 0; rank < nodes; ++rank) {
      Thread thread(cluster.at(order[rank]));
      cluster.Ask(order[rank], "reader", "PING");
      cluster.Advance(2000 * kMillisecond);
      EXPECT_EQ(thread.Get("k"), "") << "no lease yet";
      for (int i = 0; i < 2; ++i) {
        cluster.Ask(order[rank], "first", "GET k");
        cluster.Advance(100 * kMillisecond);
      }
      for (int i = 0; i < 30; ++i) {
        ASSERT_EQ(thread.Get("k"), rank < 3 ? "$1\r\nv\r\n" : "") << rank << " of " << nodes;
        thread.reads().HandOver();
        cluster.Advance(100 * kMillisecond);
      }
    }
  }
}

TEST(ThreadReadsInCluster, NoOwnerShowsAnOldValueAfterAWriteOrANewOneBeforeItsRelease) {
  for (size_t node = 0; node < 3; ++node) {
    ClusterTester cluster(3);
    const size_t writer = (node + 1) % 3;
    cluster.Ask(writer, "writer", "SET k old");
    Thread thread(cluster.at(node));
    for (int i = 0; i < 2; ++i) {
      cluster.Ask(node, "reader", "GET k");
      cluster.Advance(100 * kMillisecond);
    }
    ASSERT_EQ(thread.Get("k"), "$3\r\nold\r\n");
    Session& ahead = cluster.at(node).session("ahead");
    cluster::Seen elsewhere;
    elsewhere.context.Append({cluster::ActorId{77}, 1});
    ahead.seen.Learn({0, "k"}, elsewhere);
    EXPECT_EQ(thread.Get("k", "ahead"), "") << "its client has seen a write that is not here";

    cluster.at(node).Receive("local", "SET k mid\r\n");
    cluster.at(node).EndTurn();
    EXPECT_NE(thread.Get("k"), "$3\r\nmid\r\n");
    cluster.Advance(100 * kMillisecond);
    cluster.Ask(node, "reader", "GET k");  // a follower asks for the release
    EXPECT_EQ(thread.Get("k"), "$3\r\nmid\r\n");

    cluster.CutOff(node);
    cluster.at(writer).Receive("writer", "SET k new\r\n");
    std::string reply;
    for (int i = 0; i < 1000 && reply.empty(); ++i) {
      cluster.Advance(10 * kMillisecond);
      reply = cluster.at(writer).Take("writer");
    }
    ASSERT_EQ(reply, "+OK\r\n");
    EXPECT_EQ(thread.Get("k"), "");
  }
}

}  // namespace
}  // namespace cartwheel::server::thread_reads_test
