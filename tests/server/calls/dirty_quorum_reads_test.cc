#include "server/calls/dirty_quorum_reads.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server {
namespace {

struct WriteAndRead {
  std::string write;
  std::string read;  // shows the word "new" after the write
};

// One owner has a lease and stands still, so each write stays under way.
class DirtyRead : public testing::TestWithParam<WriteAndRead> {
 protected:
  DirtyRead() {
    nodes_.Run(at_[0], "MSET k old {k}other old");
    std::string large = "HSET {k}large";
    for (int i = 0; i < 600; ++i) large += " field" + std::to_string(i) + " old";
    nodes_.Run(at_[0], large);
    for (const size_t node : at_) nodes_.Run(node, "GET k");
    nodes_.Advance(100'000);
  }
  void Send(size_t node, std::string_view client, const std::string& line) {
    nodes_.at(node).Receive(client, line + "\r\n");
    nodes_.Settle();
  }

  ClusterTester nodes_{4};
  const std::vector<size_t> at_ = nodes_.NodesFor("k");
};

INSTANTIATE_TEST_SUITE_P(
    Kinds, DirtyRead,
    testing::Values(WriteAndRead{"SET k new", "GET k"},
                    WriteAndRead{"GETSET k new", "MGET {k}other k"},
                    WriteAndRead{"HSET {k}large field7 new", "HGET {k}large field7"},
                    WriteAndRead{"SET k new", "DYN.QUORUM PR 2 GET k"},
                    WriteAndRead{"SET k new", "EVAL_RO \"return redis.call('get', KEYS[1])\" 1 k"}),
    [](const auto& each) { return std::to_string(each.index); });

TEST_P(DirtyRead, ShowsAWriteOnlyWhenEveryOwnerHasIt) {
  for (const size_t slow : {at_[1], at_[2]}) {
    std::vector<size_t> readers = at_;
    std::erase(readers, slow);
    nodes_.Stall(slow);
    Send(at_[0], "writer", GetParam().write + std::to_string(slow));
    for (const size_t node : readers) {
      Send(node, "reader", GetParam().read);
      EXPECT_EQ(nodes_.at(node).Take("reader"), "") << node;
    }
    nodes_.Resume(slow);
    nodes_.Advance(5'000);
    for (const size_t node : readers)
      EXPECT_THAT(nodes_.at(node).Take("reader"), testing::HasSubstr("new" + std::to_string(slow)));
  }
}

TEST_F(DirtyRead, DelaysNoReadOfAnotherPartitionOrWithROfOne) {
  std::string other = "other";
  while (nodes_.NodesFor(other) != at_) other += '+';
  nodes_.Stall(at_[2]);
  Send(at_[0], "writer", "SET k new");
  for (const size_t node : {at_[0], at_[1]}) {
    EXPECT_EQ(nodes_.at(node).Exchange("reader", "GET " + other + "\r\nDYN.QUORUM R 1 GET k\r\n"),
              "$-1\r\n$3\r\nnew\r\n");
  }
}

TEST_F(DirtyRead, KeepsItsPlaceInAPipeline) {
  nodes_.Run(at_[0], "SET k new");
  Send(at_[1], "reader", "GET k\r\nGET {k}other\r\nSET k end\r\nGET k");
  nodes_.Advance(5'000);
  EXPECT_EQ(nodes_.at(at_[1]).Take("reader"), "$3\r\nnew\r\n$3\r\nold\r\n+OK\r\n$3\r\nend\r\n");
}

TEST_F(DirtyRead, OutlastsASilentWriterByATakeOver) {  // E4
  nodes_.Run(at_[0], "SET k new");
  nodes_.Stall(at_[0]);
  Send(at_[1], "reader", "GET k");
  nodes_.Advance(400'000);
  EXPECT_EQ(nodes_.at(at_[1]).Take("reader"), "$3\r\nnew\r\n");
}

}  // namespace
}  // namespace cartwheel::server
