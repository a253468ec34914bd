// Large collections on a node without peers.
#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/random.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::slices_test {
namespace {

using storage::Keyspace;
using testing::HasSubstr;

constexpr int64_t kAWhile = 5'000;  // a slice takes a microsecond here

resp::Reply Await(ServerTester& redis, const std::string& line) {
  std::string bytes = redis.Exchange("client", line + "\r\n");
  if (bytes.empty()) redis.Advance(kAWhile);
  return resp::ReadReplies(bytes + redis.Take("client")).value().at(0);
}

// ---- pages answer like one record (P42)

// M: a member. N: a number. I: an index. What begins with ~ replies in any order.
const std::vector<std::vector<std::string>> kCommands = {
    {"RPUSH k M M M M M M", "LPUSH k M M M", "LPOP k", "RPOP k 3", "LINDEX k I", "LSET k I M",
     "LRANGE k I I", "LINSERT k AFTER M M", "LINSERT k BEFORE M M", "LREM k I M",
     "LPOS k M RANK -1 COUNT 2", "LTRIM k 1 -2", "LMOVE k k LEFT RIGHT", "RPOPLPUSH k o",
     "LRANGE o 0 -1", "LLEN k", "SORT k ALPHA"},
    {"SADD k M M M M M M", "SADD o M M M M", "SREM k M M", "SMISMEMBER k M M", "SCARD k",
     "SMOVE k o M", "~SMEMBERS k", "~SINTER k o", "~SDIFF k k", "SUNIONSTORE o k o",
     "SDIFFSTORE o k o", "SORT o ALPHA"},
    {"ZADD k N M N M N M N M N M", "ZADD k GT CH N M N M", "ZADD o 0 M 0 M 0 M", "ZINCRBY k I M",
     "ZREM k M", "ZRANK k M", "ZREVRANK k M", "ZSCORE k M", "ZRANGE k I I WITHSCORES",
     "ZREVRANGE k I I", "ZCOUNT k N N", "ZRANGEBYSCORE k (3 N LIMIT 1 4", "ZPOPMIN k",
     "ZPOPMAX k 2", "ZREMRANGEBYRANK k 5 6", "ZUNION 2 k o WITHSCORES",
     "ZINTERSTORE lex 1 k WEIGHTS 0", "ZRANGEBYLEX lex (m2 [m5", "ZCARD k"},
    {"HSET k M N M N M N M N", "HSETNX k M N", "HDEL k M M", "HINCRBY k M I", "HMGET k M M",
     "HLEN k", "~HGETALL k", "~HGETALL o"},
    {"DEL k", "COPY k o REPLACE", "RENAME o k", "EXPIREAT k 2000000000", "PERSIST k",
     "EXPIRETIME o", "EXPIRETIME k", "TYPE k"}};

std::string AnyCommand(size_t type, Random& random) {
  const auto& patterns = random.Percent(6) ? kCommands.back() : kCommands[type];
  std::istringstream words(patterns[random.Percent(15) ? 0 : random.Below(patterns.size())]);
  std::string line;
  for (std::string word; words >> word; line += word + " ") {
    if (word == "M") word = "m" + std::to_string(random.Below(60));
    if (word == "N") word = std::to_string(random.Below(12));
    if (word == "I") word = std::to_string(static_cast<int>(random.Below(40)) - 20);
  }
  return line;
}

TEST(Pages, AnswerLikeOneRecordAlsoInAScript) {
  const std::string script =
      "EVAL \"local all = {} for _, line in ipairs(ARGV) do local words = {} for word in "
      "line:gmatch('[^~ ]+') do words[#words + 1] = word end local reply = "
      "redis.pcall(unpack(words)) if line:find('~') then table.sort(reply) end all[#all + 1] = "
      "reply end return all\" 1 k";
  for (uint64_t seed = 0; seed < 12; ++seed) {
    Random random(seed);
    ServerTester paged(WithPagesOf(16 + seed * 4));
    ServerTester whole(WithPagesOf(1 << 20));
    for (int i = 0; i < 500; ++i) {
      std::string line = AnyCommand(seed % 4, random);
      if (random.Percent(15)) {
        line = script;
        for (int j = 0; j < 8; ++j) line += " '" + AnyCommand(seed % 4, random) + "'";
      }
      const auto reply_of = [&line](ServerTester& redis) {
        resp::Reply reply = Await(redis, line.substr(line[0] == '~' ? 1 : 0));
        if (line[0] == '~') std::ranges::sort(reply.elements, {}, &resp::Reply::text);
        return resp::ToString(reply);
      };
      ASSERT_EQ(reply_of(paged), reply_of(whole)) << "seed " << seed << ": " << line;
    }
    EXPECT_TRUE(paged.server().parts().replica.pages().has_any());
  }
}

TEST(Pages, LeaveAHashItsOrderAsLongAsRedisKeepsIt) {
  ServerTester redis;
  redis.Run("client", "HSET k" + NumberedItems(0, 512, true));
  const resp::Reply fields = redis.Send("client", "HKEYS k");
  for (size_t i = 0; i < 512; ++i) ASSERT_EQ(fields.elements.at(i).text, std::to_string(i));
  redis.Run("client", "HSET k one more");
  EXPECT_TRUE(redis.server().parts().replica.pages().has_any());
}

// ---- work in slices

class Slices : public testing::Test {
 protected:
  Slices() { Run("ZADD k" + NumberedItems(0, 500, true)); }
  std::string Run(const std::string& line) { return resp::ToString(Await(redis_, line)); }
  std::vector<std::string> Records() { return StoreKeysOf(redis_, Keyspace::kData); }
  void ExpectNothingLeft() {
    redis_.Advance(300'000);
    EXPECT_EQ(Records().size(), 0U);
    EXPECT_EQ(StoreKeysOf(redis_, Keyspace::kMeta, "pages"), std::vector<std::string>{"pages"});
    EXPECT_EQ(StoreKeysOf(redis_, Keyspace::kMeta, "sweep").size(), 0U);
    EXPECT_EQ(Run("DBSIZE"), "(integer) 0");
  }
  void CloseCollections() { redis_.server().parts().replica.pages().OnCommit(false); }

  ServerTester redis_{WithPagesOf(64)};
};

TEST_F(Slices, PagesAreNoKeys) {
  EXPECT_GT(Records().size(), 100U);
  EXPECT_EQ(Run("KEYS *"), "1) \"k\"");
  EXPECT_EQ(Run("DBSIZE"), "(integer) 1");
}

TEST_F(Slices, ADeletionIsAnsweredBeforeItsPagesGo) {
  EXPECT_EQ(redis_.Run("client", "DEL k"), "(integer) 1");
  EXPECT_GT(Records().size(), 100U);
  EXPECT_EQ(redis_.Run("client", "KEYS *"), "(empty array)");
  ExpectNothingLeft();
}

TEST_F(Slices, EachWayOfGoingLeavesNothing) {
  for (const std::string way :
       {"PEXPIRE k 1", "SET k v PX 1", "FLUSHDB", "FLUSHALL", "ZPOPMIN k 500"}) {
    SCOPED_TRACE(way);
    Run("ZADD k" + NumberedItems(0, 500, true));
    Run(way);
    ExpectNothingLeft();
  }
}

TEST_F(Slices, EvictionTakesAllPagesOfAKey) {
  const auto evicted = [&] {
    uint64_t random = 1;
    return redis_.server().parts().replica.evictor().MakeRoom(
        {.policy = cluster::EvictionPolicy::kAllKeysRandom}, 1, 1, random, 0);
  }();
  EXPECT_GT(evicted.at(0).bytes, 5000U);
  ExpectNothingLeft();
}

TEST_F(Slices, AFlushLeavesThePagesOfOtherDatabases) {
  Run("COPY k k DB 1");
  Run("FLUSHDB");
  CloseCollections();
  Run("SELECT 1");
  EXPECT_EQ(Run("ZRANK k m499"), "(integer) 499");
  Run("DEL k");
  ExpectNothingLeft();
}

TEST_F(Slices, TheIndexGrowsWithTheSet) {
  EXPECT_EQ(redis_.Exchange("ranks", "ZRANK k m499\r\n"), ":499\r\n");
}

TEST_F(Slices, OnlyCommandsOnRanksWaitForAnIndexThatIsBuiltAgain) {
  CloseCollections();
  EXPECT_EQ(redis_.Exchange("ranks", "ZRANK k m499\r\n"), "");
  for (int i = 0; i < 30; ++i) {
    redis_.Advance(1);
    EXPECT_EQ(redis_.Run("client", "ZREM k m" + std::to_string(i)), "(integer) 1");
  }
  redis_.Advance(kAWhile);
  EXPECT_EQ(redis_.Take("ranks"), ":469\r\n");
}

TEST_F(Slices, ARenameHoldsItsKeysAndNoOthers) {
  EXPECT_EQ(redis_.Exchange("takes", "BZPOPMIN new 0\r\n"), "");
  EXPECT_EQ(redis_.Exchange("renames", "RENAME k new\r\nPING\r\n"), "");
  redis_.Advance(10);
  EXPECT_EQ(redis_.Exchange("writes", "ZADD k 1 late\r\n"), "");
  EXPECT_EQ(redis_.Run("client", "SET other v"), "OK");
  EXPECT_THAT(redis_.Run("client", "EVAL \"return redis.call('DEL', 'k')\" 0"),
              HasSubstr("TRYAGAIN"));
  redis_.Advance(kAWhile);
  EXPECT_EQ(redis_.Take("renames"), "+OK\r\n+PONG\r\n");
  EXPECT_THAT(redis_.Take("takes"), HasSubstr("\nm0\r"));
  EXPECT_EQ(Run("ZCARD new"), "(integer) 499");
  EXPECT_EQ(Run("ZRANGE k 0 -1"), "1) \"late\"");
}

TEST_F(Slices, ARenameThatCannotBeStoredLeavesBothKeysAndNoOtherPages) {
  Run("ZADD new 1 old 2 m7");
  redis_.Exchange("renames", "RENAME k new\r\n");
  redis_.Advance(10);
  redis_.engine().FailCommits(storage::Error::Kind::kNoSpace);
  redis_.Advance(300'000);
  EXPECT_THAT(redis_.Take("renames"), HasSubstr("given up"));
  EXPECT_EQ(Run("ZCOUNT k -inf +inf"), "(integer) 500");
  EXPECT_EQ(Run("ZRANGE new 0 -1"), "1) \"old\"\n2) \"m7\"");
  Run("DEL k new");
  ExpectNothingLeft();
  EXPECT_EQ(StoreKeysOf(redis_, Keyspace::kMeta, "draft").size(), 0U);
}

TEST_F(Slices, ACopyOutlastsTheExpiryOfWhatItReplaces) {
  for (const std::string make : {"SET new v", "ZADD new 1 old"}) {
    Run(make);
    Run("PEXPIRE new 1");
    redis_.Exchange("copies", "COPY k new REPLACE\r\n");
    redis_.Advance(10);
    redis_.StandStill(300'000);
    redis_.Advance(300'000);
    EXPECT_EQ(redis_.Take("copies"), ":1\r\n");
    EXPECT_EQ(Run("ZCOUNT new -inf +inf"), "(integer) 500");
    EXPECT_EQ(Run("TTL new"), "(integer) -1");
  }
}

TEST_F(Slices, AFailedCommitLeavesSizeAndRanks) {
  for (const std::string& line : {"ZADD k" + NumberedItems(-100, 0, true), std::string("DEL k")}) {
    Run("ZRANK k m7");
    redis_.engine().FailCommits(storage::Error::Kind::kNoSpace);
    EXPECT_THAT(Run(line), HasSubstr("MISCONF"));
    redis_.Advance(300'000);
    EXPECT_EQ(Run("ZRANK k m7"), "(integer) 7");
    EXPECT_EQ(Run("ZCARD k"), "(integer) 500");
  }
}

// ---- damage

TEST_F(Slices, ADamagedDirectoryIsMadeAgain) {
  redis_.engine().Put(Keyspace::kMeta, StoreKeysOf(redis_, Keyspace::kMeta, "pages").back(),
                      "damaged");
  CloseCollections();
  EXPECT_EQ(Run("ZRANK k m499"), "(integer) 499");
  Run("DEL k");
  ExpectNothingLeft();
}

TEST_F(Slices, APageThatOutlivedItsCutFillsOnlyTheGaps) {
  const std::string page = Records().back();
  const std::string bytes(*redis_.engine().Get(Keyspace::kData, page));
  Run("ZADD k" + NumberedItems(500, 3000, true));
  ASSERT_FALSE(redis_.engine().Get(Keyspace::kData, page));
  redis_.engine().Put(Keyspace::kData, page, bytes);
  redis_.engine().Put(Keyspace::kMeta, StoreKeysOf(redis_, Keyspace::kMeta, "pages").back(),
                      "damaged");
  CloseCollections();
  EXPECT_EQ(Run("ZCOUNT k -inf +inf"), "(integer) 3000");
  EXPECT_FALSE(redis_.engine().Get(Keyspace::kData, page));
}

TEST_F(Slices, ADamagedRecordIsAnErrorUntilTheKeyIsReplaced) {
  for (const bool is_root : {false, true}) {
    Run("ZADD k" + NumberedItems(0, 500, true));
    redis_.engine().Put(Keyspace::kData, is_root ? Records().front() : Records().back(),
                        "!damaged");
    CloseCollections();
    EXPECT_THAT(Run("ZRANGE k 0 -1"), HasSubstr("(key k)"));
    EXPECT_THAT(Run("ZUNION 1 k"), HasSubstr("(key k)"));
    EXPECT_EQ(Run("SET k v PX 1"), "OK");
    ExpectNothingLeft();
  }
}

TEST_F(Slices, ADamagedKeyCanBeDeleted) {
  for (const char* const deletion :
       {"DEL k", "UNLINK k other k", "EVAL \"return redis.call('del', 'k')\" 0"}) {
    for (const int items : {2, 500}) {
      for (const bool is_root : {false, true}) {
        Run("ZADD k" + NumberedItems(0, items, true));
        redis_.engine().Put(Keyspace::kData, is_root ? Records().front() : Records().back(),
                            "!damaged");
        CloseCollections();
        EXPECT_EQ(Run(deletion), "(integer) 1") << deletion << items << is_root;
        EXPECT_EQ(Run("DBSIZE"), "(integer) 0");
        ExpectNothingLeft();
      }
    }
  }
}

TEST_F(Slices, AScriptThatFailsHalfwayOnADamagedPageChangesNothing) {
  Run("DEL k");
  Run("SADD k" + NumberedItems(0, 500));
  redis_.Advance(kAWhile);
  for (const std::string& record : Records()) {
    if (cluster::IsPageKey(record)) redis_.engine().Put(Keyspace::kData, record, "!damaged");
  }
  Run("SADD small a b c d e f g h i");
  EXPECT_THAT(Run("EVAL \"redis.call('set', 'first', 1) redis.pcall('smove', 'small', 'k', 'a') "
                  "return 1\" 0"),
              HasSubstr("(key k)"));
  EXPECT_EQ(Run("SCARD small"), "(integer) 9");
  EXPECT_EQ(Run("EXISTS first"), "(integer) 0");
}

}  // namespace

}  // namespace cartwheel::server::slices_test
