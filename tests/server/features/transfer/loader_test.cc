#include "server/features/transfer/loader.h"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "cluster/replica/large_collection_cache.h"

namespace cartwheel::server::loader_test {
namespace {

TEST(Loader, ReplaysASetInAClusterAsACommandThatReadsFirst) {
  Tally tally;
  cluster::LargeCollectionCache large;
  Loader loader(Loader::Source::kLive, 1, tally);
  loader.SetTarget({.is_cluster = true, .owners = 3}, large);
  loader.queue().TakeRequests(0);
  loader.queue().OnReplies(":0\r\n", 0);  // of DBSIZE
  const std::string_view set[] = {"SETEX", "k", "5", "v"};
  loader.Run(set, 1000);
  std::string expected;
  AppendRequest({"msetex", "1", "k", "v", "pxat", "6000"}, expected);
  EXPECT_EQ(loader.queue().TakeRequests(0), expected);
}

}  // namespace
}  // namespace cartwheel::server::loader_test
