// Tag rules and their changes, as clients and operators see them.
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/random.h"
#include "tests/server/membership_tester.h"

namespace cartwheel::server::tag_work_test {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
using Step = cluster::Retagging::Step;

constexpr int64_t kTick = 5'000;
constexpr int64_t kSecond = 1'000'000;
constexpr const char* kAddJob =
    R"~(EVAL "local id = redis.call('incr', KEYS[1]) redis.call('set', 'q:' .. id, id) )~"
    R"~(return redis.call('rpush', KEYS[2], id)" 2 q:id q:wait)~";

Config WithSmallPages() {
  Config config = ServerTester::InMemory();
  config.collection_page_bytes = 256;
  return config;
}

class Tags : public testing::Test {
 protected:
  explicit Tags(size_t running = 5, size_t all = 5,
                cluster::AutoCommit auto_commit = cluster::AutoCommit::kWhenEmpty)
      : nodes_(all, WithSmallPages(), auto_commit), count_(running) {
    for (size_t node = 0; node < running; ++node) nodes_.Begin(node);
    nodes_.Advance(4 * kSecond);
  }

  std::string Run(const std::string& line, size_t node = 0) { return nodes_.Run(node, line); }
  void Send(size_t node, const std::string& line) {
    nodes_.at(node).Receive("other", line + "\r\n");
  }
  std::string Take(size_t node) {
    nodes_.Advance(10 * kTick);
    return nodes_.at(node).Take("other");
  }
  const Parts& PartsOf(size_t node) { return nodes_.at(node).server().parts(); }
  const cluster::Tagging& tagging(size_t node = 0) { return PartsOf(node).member.tagging(); }
  void Until(const auto& condition) {
    for (int i = 0; i < 6000 && !condition(); ++i) nodes_.Advance(kTick);
    ASSERT_TRUE(condition()) << Run("CLUSTER PLAN");
  }
  void Commit(const std::string& change) {
    ASSERT_EQ(Run("CLUSTER TAG " + change), "OK");
    ASSERT_EQ(Run("CLUSTER COMMIT"), "OK");
    Until([this] { return tagging().change.has_value(); });
  }
  void AwaitEnd() {
    for (size_t node = 0; node < count_; ++node) Until([&] { return !tagging(node).change; });
  }
  void Change(const std::string& change) {
    Commit(change);
    AwaitEnd();
  }
  void Fill(size_t keys) {
    std::string line = "MSET";
    for (size_t i = 0; i < keys; ++i) line += fmt::format(" q:{0} {0}", i);
    ASSERT_EQ(Run(line), "OK");
  }
  // Adds the keys of a page, and returns the next cursor.
  std::string Scan(size_t node, const std::string& cursor, std::map<std::string, int>& found) {
    Send(node, "SCAN " + cursor + " COUNT 100 MATCH q:*");
    const resp::Reply page = resp::ReadReplies(Take(node)).value().at(0);
    for (const resp::Reply& key : page.elements.at(1).elements) ++found[key.text];
    return page.elements[0].text;
  }

  MembershipTester nodes_;
  size_t count_;
};

class TagsAtAnySize : public Tags, public testing::WithParamInterface<size_t> {
 protected:
  TagsAtAnySize() : Tags(GetParam(), GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(Nodes, TagsAtAnySize, testing::Values(1, 3, 5));

TEST_P(TagsAtAnySize, CommandsAnswerAsALoneNodeDoesWhileTheRulesChange) {
  const std::vector<std::string> lines = {
      "SET ?s 5",
      "MSET ?s 1 ?s 2",
      "INCR ?s",
      "MGET ?s ?s",
      "RENAME ?s ?s",
      "DEL ?s ?z",
      "EXPIREAT ?l 4000000000",
      "EXPIRETIME ?l",
      "RPUSH ?l 1 2 1 2 1 2 1 2 1 2 1 2 1 2 1 2 1 2",
      "LMOVE ?l ?l LEFT RIGHT",
      "LMPOP 2 ?l ?l LEFT",
      "SORT ?l BY nosort GET q:*:s LIMIT 0 2",
      "ZINCRBY ?z 2 x",
      "ZMPOP 2 ?z ?z MIN",
      "XADD ?x 1-* f v",
      "XGROUP CREATE ?x g 0",
      "XREADGROUP GROUP g c STREAMS ?x >",
      "XPENDING ?x g",
      "XINFO CONSUMERS ?x none",
      "COPY ?s ?s DB 1 REPLACE",
      "MOVE ?s 1",
      "KEYS ?s",
      "DBSIZE",
      R"~(EVAL "return {KEYS[1], redis.call('incr', ARGV[1])}" 1 ?s ?s)~",
      R"~(EVAL "redis.call('select', 1) return redis.call('getdel', KEYS[1])" 1 ?s)~",
      R"~(EVAL_RO "return redis.call('llen', ARGV[1])" 1 ?s ?l)~"};
  const std::vector<std::string> changes = {"ADD q:{*}:* DB 0", "ADD * all",        "ADD * other",
                                            "DEL q:{*}:* DB 0", "ADD q:1:* t DB 1", "DEL *",
                                            "DEL q:1:* DB 1"};
  ServerTester model;
  Random random(GetParam());
  for (size_t round = 0; round < 50 * changes.size() && !HasFailure(); ++round) {
    if (round % 50 == 10) {
      AwaitEnd();
      Commit(changes[round / 50]);
    }
    nodes_.Advance(kTick);
    const size_t node = random.Below(count_);
    const auto compare = [&](std::string line) {
      while (line.contains('?'))
        line.replace(line.find('?'), 1, std::array{"q:1:", "q:2:", "r:"}[random.Below(3)]);
      EXPECT_EQ(Run(line, node), model.Run("client", line)) << line << " in " << round;
    };
    const bool is_transaction = random.Percent(30);
    if (is_transaction) compare("MULTI");
    for (int i = 0; i < 3; ++i) compare(lines[random.Below(lines.size())]);
    if (is_transaction) compare("EXEC");
  }
  EXPECT_TRUE(tagging().empty());
}

class TagsOnThree : public Tags {
 protected:
  TagsOnThree() : Tags(3) {}
};

TEST_F(TagsOnThree, CommitAloneKeepsAQueueTogetherWhenTheClusterGrows) {
  for (int i = 0; i < 250; ++i) Run(kAddJob, 1);
  nodes_.Advance(3 * kSecond);
  EXPECT_EQ(Run("CLUSTER PLAN"), "\"nothing is planned\\n\"");
  nodes_.BeginAll();
  nodes_.Advance(3 * kSecond);
  EXPECT_THAT(Run("CLUSTER PLAN", 4), HasSubstr("tag rule is learnt: q:* q DB 0 (100 %"));
  ASSERT_EQ(Run("CLUSTER COMMIT", 4), "OK");
  for (int jobs = 251; jobs < 260 || Run("CLUSTER PLAN") != "\"nothing is planned\\n\""; ++jobs) {
    ASSERT_EQ(Run(kAddJob, 1), fmt::format("(integer) {}", jobs));
    ASSERT_LT(jobs, 600);
    nodes_.Advance(kSecond / 5);
  }
  EXPECT_FALSE(PartsOf(1).cluster_calls->routing().IsOneTeam());
  EXPECT_EQ(PartsOf(1).cluster_calls->hops().spanning, 0U);
}

class TagsWithAutoCommit : public Tags {
 protected:
  TagsWithAutoCommit() : Tags(3, 4, cluster::AutoCommit::kYes) {}
};

TEST_F(TagsWithAutoCommit, TheFourthNodeBringsTheLearntRules) {
  for (int i = 0; i < 250; ++i) Run(kAddJob, 1);
  nodes_.Advance(3 * kSecond);
  EXPECT_TRUE(tagging().empty());
  nodes_.BeginAll();
  Until([&] { return !PartsOf(0).cluster_calls->routing().IsOneTeam(); });
  EXPECT_THAT(Run("CLUSTER TAG LIST"), HasSubstr("q:* q DB 0"));
  EXPECT_EQ(Run(kAddJob, 3), "(integer) 251");
}

TEST_F(TagsOnThree, SwapDbGivesKeysTheTagsOfTheirNewDatabase) {
  Change("ADD * zero DB 0");
  for (const char* line : {"SET a 0", "SELECT 1", "SET b 1", "SWAPDB 0 1"})
    EXPECT_EQ(Run(line), "OK");
  EXPECT_EQ(Run("MGET a b"), "1) \"0\"\n2) (nil)");
  EXPECT_EQ(Run("MGET a b", 1), "1) (nil)\n2) \"1\"");
}

TEST_F(Tags, ClientsMeetOnlyTheirOwnNames) {
  EXPECT_THAT(Run(R"(MSETNX a 1 b 2 "\xffcwtag:{q}q:secret" 3)"), HasSubstr("reserved"));
  Change("ADD q:* q");
  Run("CONFIG SET notify-keyspace-events KA");
  for (size_t node = 0; node < count_; ++node) {
    Send(node, "HELLO 3\r\nCLIENT TRACKING ON\r\nGET q:a\r\nSUBSCRIBE __keyspace@0__:q:a");
    Take(node);
  }
  Run("ACL SETUSER u on nopass +@all ~q:a ~*{*");
  Run("AUTH u x");
  EXPECT_EQ(Run(R"~(EVAL "return redis.call('set', KEYS[1], 1)" 1 q:a)~"), "OK");
  for (size_t node = 0; node < count_; ++node) {
    EXPECT_THAT(Take(node), testing::AllOf(HasSubstr("invalidate\r\n*1\r\n$3\r\nq:a"),
                                           HasSubstr("__keyspace@0__:q:a\r\n$3\r\nset")));
  }
  EXPECT_EQ(Run("RANDOMKEY"), "\"q:a\"");
  EXPECT_THAT(Run(R"(GET "\xffcwtag:{q}q:secret")"), HasSubstr("reserved"));
  EXPECT_THAT(Run(R"~(EVAL "return redis.call('get', ARGV[1])" 0 "\xffcwtag:{q}q:secret")~"),
              HasSubstr("reserved"));
  EXPECT_EQ(Run("FLUSHALL"), "OK");
  EXPECT_EQ(Run("DBSIZE"), "(integer) 0");
}

TEST_F(Tags, BlockedAndWatchingClientsComeAlong) {
  for (const char* change : {"ADD q:* q", "DEL q:*"}) {
    Send(1, "BLPOP q:list 0");
    for (size_t node = 2; node < count_; ++node) Send(node, "WATCH q:watched");
    Change(change);
    Run("RPUSH q:list job");
    EXPECT_EQ(Take(1), "*2\r\n$6\r\nq:list\r\n$3\r\njob\r\n");
    Run("INCR q:watched");
    for (size_t node = 2; node < count_; ++node) {
      Send(node, "MULTI\r\nSET q:watched 0\r\nEXEC");
      EXPECT_THAT(Take(node), testing::EndsWith("*-1\r\n"));
    }
  }
}

TEST_F(Tags, AScanShowsEachKeyOnceAndMissesNoneThatMovesBehindIt) {
  constexpr size_t kKeys = 1200;
  Fill(kKeys);
  for (const std::string change : {"ADD q:* b", "", "DEL q:*"}) {
    std::map<std::string, int> found;
    std::string cursor = "0";
    for (size_t page = 0; page == 0 || cursor != "0"; ++page) {
      if (page == 5 && !change.empty()) Change(change);
      cursor = Scan(page % count_, cursor, found);
    }
    EXPECT_EQ(found.size(), kKeys) << change;
    EXPECT_EQ(Run("DBSIZE"), fmt::format("(integer) {}", kKeys));
    if (!change.empty()) continue;
    EXPECT_THAT(found, testing::Each(testing::Pair(testing::_, 1)));
    EXPECT_GT(tagging().batches, 1U);
  }
}

TEST_F(Tags, FencingTokensGoOnGrowing) {
  std::string last;
  Run("SET lock me NX");
  for (const char* change : {"ADD lock a", "ADD lock b", "DEL lock"}) {
    for (int i = 0; i < 3; ++i) last = Run("DYN.TOKEN lock me");
    Change(change);
    EXPECT_THAT(Run("DYN.TOKEN lock me"),
                testing::AllOf(StartsWith("(integer)"), testing::Gt(last)));
  }
}

TEST_F(Tags, AKeyMovesWithItsSiblings) {
  const auto without_context = [this](const std::string& line) {
    const std::string reply = Run(line);
    return reply.substr(reply.find('\n'));
  };
  for (const std::string value : {"one", "two", "three"}) Run("DYN.SET q:a " + value);
  std::string large = "HSET q:large";
  for (int i = 0; i < 200; ++i) large += fmt::format(" field{0} {0}", i);
  Run(large);
  // Both sides of a cut write the same items.
  for (size_t node = 0; node < count_; ++node) nodes_.CutOff(node);
  nodes_.Advance(kSecond);
  for (size_t node = 0; node < count_; ++node) {
    for (const char* const line : {"HSET q:h f {}", "HSET q:large f {}", "ZADD q:z {} f"})
      Run("DYN.QUORUM R 1 W 1 " + fmt::format(fmt::runtime(line), node), node);
    nodes_.Advance(kTick);
  }
  nodes_.Mend();
  nodes_.Advance(30 * kSecond);
  const std::vector<std::string> reads = {"DYN.GET q:a", "DYN.GET q:h f", "DYN.GET q:large f",
                                          "DYN.GET q:z f"};
  std::vector<std::string> before(reads.size());
  std::ranges::transform(reads, before.begin(), without_context);
  EXPECT_THAT(before, testing::Each(HasSubstr("3) ")));

  Change("ADD q:* q");
  EXPECT_THAT(Run("CLUSTER TAG LIST"), Not(HasSubstr("DB 0")));
  for (size_t i = 0; i < reads.size(); ++i) EXPECT_EQ(without_context(reads[i]), before[i]);
  EXPECT_EQ(Run("GET q:a"), "\"three\"");
  EXPECT_EQ(Run("HLEN q:large"), "(integer) 201");
  EXPECT_EQ(Run("ZRANGE q:z 0 -1 WITHSCORES"), "1) \"f\"\n2) \"4\"");
}

TEST_F(Tags, AVeryLargeKeyKeepsItsPlaceUntilTheNextChange) {
  Run(R"~(EVAL "redis.call('append', KEYS[1], string.rep('x', 9 * 2^20))" 1 q:a)~");
  Change("ADD q:* q");
  EXPECT_THAT(Run("CLUSTER TAG LIST"), HasSubstr("q:a DB 0"));
  Run("SET q:a small");
  Change("ADD q:* q");
  EXPECT_THAT(Run("CLUSTER TAG LIST"), Not(HasSubstr("q:a")));
  EXPECT_EQ(Run("GET q:a"), "\"small\"");
}

TEST_F(Tags, APauseEndsWithoutAMemberThatIsLostInIt) {
  Fill(20);
  int count = 0;
  for (const Step step : {Step::kPauses, Step::kMoves}) {
    for (const bool is_proposer : {true, false}) {
      const cluster::NodeId proposer = PartsOf(0).member.driver()->membership().roster().Proposer();
      size_t lost = 0;
      while ((MembershipTester::IdOf(lost) == proposer) != is_proposer) ++lost;
      Commit(fmt::format("ADD q:* tag{}", count));
      Until([&] { return tagging(lost).change && tagging(lost).change->step == step; });
      nodes_.CutOff(lost);
      EXPECT_EQ(Run("INCR q:0", (lost + 1) % count_), fmt::format("(integer) {}", ++count));
      EXPECT_THAT(Run("GET q:0", lost), StartsWith("(error) TRYAGAIN"));
      nodes_.Mend();
      AwaitEnd();
      nodes_.Advance(kSecond);
      EXPECT_EQ(Run("MGET q:0 q:19", lost), fmt::format("1) \"{}\"\n2) \"19\"", count));
      EXPECT_EQ(Run("DBSIZE"), "(integer) 20");
    }
  }
}

TEST_F(Tags, AChangeThatCannotGoOnSaysWhyAndPausesNothing) {
  Fill(20);
  Run("CONFIG SET dyn-read-only yes");
  Commit("ADD q:* q");
  Until([&] { return tagging().has_pause() || !tagging().change->trouble.empty(); });
  EXPECT_THAT(Run("CLUSTER WAIT 1"), HasSubstr("takes no writes"));
  EXPECT_THAT(Run("CLUSTER TAG DEL q:*"), HasSubstr("CLUSTER WAIT waits for that"));
  Run("CONFIG SET dyn-read-only no");
  EXPECT_EQ(Run("CLUSTER WAIT"), "OK");
}

TEST_F(Tags, ACancelledChangeGivesTheKeysTheirFormerNamesBack) {
  Fill(3000);
  Commit("ADD q:* q");
  Until([&] { return tagging().batches > 0 && tagging().has_pause(); });
  EXPECT_EQ(Run("CLUSTER CANCEL"), "OK");
  AwaitEnd();
  EXPECT_TRUE(tagging().empty());
  EXPECT_EQ(Run("DBSIZE"), "(integer) 3000");
  for (int i = 0; i < 3000; i += 7)
    ASSERT_EQ(Run(fmt::format("GET q:{}", i)), fmt::format("\"{}\"", i));
}

TEST_F(Tags, AChangeThatDoesNotFitMovesNoKey) {
  for (int i = 0; i < 200; ++i) Run(fmt::format("SET q:{} {}", i, std::string(50'000, 'x')));
  for (size_t node = 0; node < count_; ++node) Run("CONFIG SET maxmemory 17mb", node);
  Commit("ADD q:* q");
  Until([&] { return tagging().has_pause() || !tagging().change->trouble.empty(); });
  EXPECT_THAT(Run("CLUSTER WAIT 1"), HasSubstr("lacks room"));
  EXPECT_EQ(tagging().batches, 0U);
  EXPECT_EQ(Run("CLUSTER CANCEL"), "OK");
  AwaitEnd();
}

TEST_F(Tags, WrongRulesAreRefusedAndPlannedOnesCanBeCancelled) {
  for (const std::string words :
       {"ADD", "ADD a*", "ADD a{*} t", "ADD {*}{*}", "ADD a t}", "ADD '' t", "ADD a t DB 16",
        "ADD a t DB", "DEL a", "LIST a", "SET a t"})
    EXPECT_THAT(Run("CLUSTER TAG " + words), StartsWith("(error) ERR")) << words;
  EXPECT_EQ(Run("CLUSTER TAG ADD a* t DB 2"), "OK");
  EXPECT_THAT(Run("CLUSTER PLAN", 3), HasSubstr("tag rule comes: a* t DB 2"));
  EXPECT_EQ(Run("CLUSTER CANCEL"), "OK");
  EXPECT_EQ(Run("CLUSTER COMMIT"), "(error) ERR nothing is planned");
}

}  // namespace
}  // namespace cartwheel::server::tag_work_test
