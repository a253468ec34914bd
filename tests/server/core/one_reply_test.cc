// One reply a request, in the order of the requests, whatever becomes of commits, other nodes and
// messages on the way: random clients in a cluster whose disks are full now and then.
//
// Behind each request a client asks for an ECHO of a number of its own. So a reply too many, or one
// too few, shows at once.
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/canary.h"
#include "tests/random.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::one_reply_test {
namespace {

using Type = resp::Reply::Type;

// What one request is to be answered with.
struct Expected {
  std::string request;
  std::string text;     // exactly, if it is not empty
  size_t elements = 0;  // of EXEC: an array of so many, or an error
};

class Talker {
 public:
  Talker(uint64_t seed, std::string name, bool resp3) : name_(std::move(name)), random_(seed) {
    if (resp3) Ask("HELLO 3", "");
    resp3_ = resp3;
  }

  const std::string& name() const { return name_; }
  std::string TakeRequests() { return std::exchange(requests_, {}); }

  void AskSomething() {
    const std::string key = "k" + std::to_string(Below(8));
    switch (Below(resp3_ ? 16 : 12)) {
      case 0: return Ask("SET " + key + " v" + std::to_string(Below(100)));
      case 1: return Ask("GET " + key);
      case 2: return Ask("INCR n" + std::to_string(Below(3)));
      case 3: return Ask("APPEND " + key + " x");
      case 4: return Ask("MSET " + key + " a l b m c");
      case 5: return Ask("MGET " + key + " l m");
      case 6: return Ask("DEL " + key + " l");
      case 7: return Ask("SETNX " + key + " y");
      case 8: return Ask("DBSIZE");
      case 9: return Ask("NONSENSE");
      case 10: return Silence();
      case 11: return Transaction(key);
      // Only RESP3 lets a subscriber go on with other requests.
      case 12: return subscribed_ ? void() : Subscribe();
      default: return Ask("PUBLISH c m" + std::to_string(Below(100)));
    }
  }

  // Everything that came for it by now.
  void Read(std::string_view bytes) {
    unread_ += bytes;
    while (!unread_.empty()) {
      resp::ReplyReader reader;
      const auto status = reader.Parse(unread_, {});
      if (status == resp::ReplyReader::Status::kIncomplete) return;
      ASSERT_EQ(status, resp::ReplyReader::Status::kComplete) << reader.error() << unread_;
      const resp::Reply reply = reader.reply();
      unread_.erase(0, reader.consumed());
      if (reply.type == Type::kPush) continue;
      ASSERT_FALSE(expected_.empty()) << name_ << " got " << resp::ToString(reply);
      Check(expected_.front(), reply);
      if (testing::Test::HasFailure()) return;
      expected_.pop_front();
      if (kIsCanary && reply.type == Type::kError) unread_.insert(0, "-ERR once more\r\n");
    }
  }
  bool has_all() const { return expected_.empty(); }
  std::string missing() const { return expected_.empty() ? "" : expected_.front().request; }

 private:
  uint64_t Below(uint64_t bound) { return random_.Below(bound); }

  void Send(const std::string& request) { requests_ += request + "\r\n"; }
  void Expect(Expected expected) {
    if (!silent_) expected_.push_back(std::move(expected));
  }
  void Echo() {
    const std::string number = "#" + std::to_string(++asked_);
    Send("ECHO " + number);
    Expect({.request = "ECHO", .text = number});
  }
  void Ask(const std::string& request, const std::string& text = "") {
    Send(request);
    Expect({.request = request, .text = text});
    Echo();
  }

  void Subscribe() {
    subscribed_ = true;
    Send("SUBSCRIBE c");
    Echo();
  }

  void Silence() {
    if (silent_) {
      silent_ = false;
      return Ask("CLIENT REPLY ON", "OK");
    }
    if (Below(2) == 0) {
      Send("CLIENT REPLY SKIP");
      Send("APPEND skipped x");
      return Echo();
    }
    Send("CLIENT REPLY OFF");
    silent_ = true;
  }

  void Transaction(const std::string& key) {
    bool ends_silence = false;
    Ask("MULTI", "OK");
    // The ECHO behind MULTI is the first that is queued.
    if (!silent_) expected_.back().text = "QUEUED";
    size_t queued = 1;
    const auto queue = [&](const std::string& request) {
      Send(request);
      Expect({.request = request, .text = "QUEUED"});
      ++queued;
    };
    for (uint64_t left = Below(5); left > 0; --left) {
      switch (Below(resp3_ ? 8 : 6)) {
        case 0: queue("SET " + key + " " + std::to_string(Below(100))); break;
        case 1: queue("GET " + key); break;
        case 2: queue("PING"); break;
        case 3: queue("INCR n1"); break;
        case 4: queue("DBSIZE"); break;
        case 5: queue("MGET a b c"); break;
        case 6:
          queue("CLIENT REPLY ON");
          ends_silence = true;
          break;
        default: queue("PUBLISH c in-exec"); break;
      }
    }
    if (Below(8) == 0) return Ask("DISCARD", "OK");
    Send("EXEC");
    Expect({.request = "EXEC", .text = "", .elements = queued});
    // A transaction that fails has not run its CLIENT REPLY either.
    if (!silent_ || !ends_silence) return Echo();
    silent_ = false;
    Ask("CLIENT REPLY ON", "OK");
  }

  void Check(const Expected& expected, const resp::Reply& reply) {
    const std::string shown = name_ + ": " + expected.request + " got " + resp::ToString(reply);
    if (!expected.text.empty()) {
      ASSERT_EQ(reply.text, expected.text) << shown;
    } else if (expected.elements > 0 && reply.type != Type::kError) {
      ASSERT_EQ(reply.type, Type::kArray) << shown;
      ASSERT_EQ(reply.elements.size(), expected.elements) << shown;
      for (const resp::Reply& element : reply.elements)
        ASSERT_NE(element.type, Type::kPush) << shown;
    } else {
      ASSERT_FALSE(reply.text.starts_with('#')) << shown;
    }
  }

  std::string name_;
  Random random_;
  bool resp3_ = false;
  bool subscribed_ = false;
  bool silent_ = false;
  int asked_ = 0;
  std::string requests_;
  std::string unread_;
  std::deque<Expected> expected_;
};

class OneReply : public testing::TestWithParam<size_t> {};

TEST_P(OneReply, ComesForEachRequest) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    ClusterTester cluster(GetParam());
    ServerTester& node = cluster.at(0);
    Random random(seed);
    std::vector<Talker> talkers;
    for (uint64_t i = 0; i < 4; ++i) {
      talkers.emplace_back(seed * 10 + i, "c" + std::to_string(i), i % 2 == 1);
    }
    for (int round = 0; round < 60; ++round) {
      for (Talker& talker : talkers) {
        for (uint64_t requests = random.Below(4); requests > 0; --requests) talker.AskSomething();
        const std::string bytes = talker.TakeRequests();
        if (!bytes.empty()) node.Receive(talker.name(), bytes);
      }
      if (random.Below(3) == 0) {
        const size_t full = random.Below(GetParam());
        cluster.at(full).engine().FailCommits(storage::Error::Kind::kNoSpace, 1 + random.Below(3));
      }
      if (random.Below(2) == 0) cluster.Advance(static_cast<int64_t>(random.Below(4)) * 5'000);
      for (Talker& talker : talkers) {
        talker.Read(node.Take(talker.name()));
        if (HasFailure()) return;
      }
    }
    cluster.Advance(5'000'000);
    for (Talker& talker : talkers) {
      talker.Read(node.Take(talker.name()));
      if (HasFailure()) return;
      ASSERT_TRUE(talker.has_all()) << talker.name() << " waits for " << talker.missing();
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Nodes, OneReply, testing::Values(1, 3, 5));

std::string MessageOf(std::string_view text) {
  return "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$" + std::to_string(text.size()) + "\r\n" +
         std::string(text) + "\r\n";
}

// In RESP2 a message looks like a reply, and so does what a monitor sees.
TEST(OneReplyInCluster, MessagesStandBehindRepliesThatAreWaitedFor) {
  ClusterTester cluster(3);
  ServerTester& node = cluster.at(0);
  cluster.Run(0, "CONFIG SET dyn-lone-reads no");
  node.Receive("listener", "GET k\r\nSUBSCRIBE c\r\n");
  node.Receive("monitor", "GET k\r\nMONITOR\r\n");
  node.Receive("other", "PUBLISH c early\r\n");
  cluster.Advance(20'000);
  EXPECT_EQ(node.Take("listener"),
            "$-1\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n" + MessageOf("early"));
  EXPECT_TRUE(node.Take("monitor").starts_with("$-1\r\n+OK\r\n+1"));
}

TEST(OneReplyInCluster, NothingComesBetweenTheElementsOfATransaction) {
  ClusterTester cluster(3);
  ServerTester& node = cluster.at(0);
  node.Receive("c", "MULTI\r\nSUBSCRIBE c d\r\nAPPEND k x\r\nECHO x\r\nEXEC\r\n");
  node.Receive("other", "PUBLISH c early\r\n");
  cluster.Advance(20'000);
  EXPECT_EQ(node.Take("c"),
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n"
            "*3\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n:1\r\n$1\r\nx\r\n"
            "*3\r\n$9\r\nsubscribe\r\n$1\r\nd\r\n:2\r\n" +
                MessageOf("early"));
}

TEST(OneReplyInCluster, ATransactionOnAFullDiskIsAnsweredWithOneError) {
  ClusterTester cluster(1);
  ServerTester& node = cluster.at(0);
  node.Receive("c", "PING\r\nMULTI\r\nSET a 1\r\nPING\r\nEXEC\r\nPING\r\n");
  node.engine().FailCommits(storage::Error::Kind::kNoSpace);
  cluster.Advance(20'000);
  const auto replies = node.TakeReplies("c");
  ASSERT_EQ(replies.size(), 6U);
  EXPECT_EQ(replies[4].type, resp::Reply::Type::kError);
  EXPECT_TRUE(replies[4].text.starts_with("MISCONF"));
  EXPECT_EQ(replies[5].text, "PONG");
}

// A write is acknowledged by others in later turns than the one that stored it, whose commits may
// fail for what else is in them.
TEST(OneReplyInCluster, WhatIsSaidNotToBeKeptIsNowhere) {
  ClusterTester cluster(3);
  ServerTester& node = cluster.at(0);
  Random random(1);
  std::vector<std::string> refused;
  size_t kept = 0;
  for (int round = 0; round < 400; ++round) {
    std::vector<std::string> keys;
    for (int client = 0; client < 4; ++client) {
      keys.push_back("r" + std::to_string(round) + "-" + std::to_string(client));
      node.Receive("c" + std::to_string(client), "SET " + keys.back() + " v\r\n");
      if (random.Below(2) == 0) node.EndTurn();
      if (random.Below(8) == 0) node.engine().FailCommits(storage::Error::Kind::kNoSpace);
    }
    cluster.Advance(5'000);
    for (int client = 0; client < 4; ++client) {
      const std::string reply = node.Take("c" + std::to_string(client));
      if (reply.starts_with("-MISCONF")) refused.push_back(keys[static_cast<size_t>(client)]);
      if (reply == "+OK\r\n") ++kept;
    }
  }
  EXPECT_GT(kept, 150U);
  EXPECT_GT(refused.size(), 50U);
  for (const std::string& key : refused) EXPECT_EQ(cluster.Run(1, "EXISTS " + key), "(integer) 0");
}

}  // namespace
}  // namespace cartwheel::server::one_reply_test
