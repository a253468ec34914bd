#include "server/features/transfer/source_slots.h"

#include <gtest/gtest.h>

namespace cartwheel::server::source_slots_test {
namespace {

constexpr std::string_view kNodes =
    "a :7001@17001 myself,master - 0 0 1 connected 0-9 12 [13-<-b]\n"
    "b ::1:7002@17002,b.example,shard-id=1 master,fail? - 0 0 2 connected 13-16383\n"
    "c 10.0.0.3:7003@17003, slave b 0 0 2 connected\n"
    "d 10.0.0.4:7004@17004 master,fail - 0 0 3 disconnected\n"
    "e :0@0 master,noaddr - 0 0 4 disconnected 99999-3\n";

TEST(ListedNodes, HavePrimariesWithTheirSlotsAndReplicas) {
  const auto [primaries, all] = ParseClusterNodes(kNodes, {.host = "asked", .port = 1});
  ASSERT_EQ(primaries.size(), 2U);
  EXPECT_EQ(primaries[0].address.name(), "asked:7001");
  EXPECT_EQ(primaries[0].slots.count(), 11U);
  EXPECT_TRUE(primaries[0].is_asked && primaries[0].moves_slots);
  EXPECT_EQ(primaries[1].address.host, "::1");
  EXPECT_EQ(primaries[1].replicas, std::vector<std::string>{"c"});
  EXPECT_EQ(all.size(), 4U);
}

TEST(ListedNodes, AreDialledByNameWithTls) {
  const auto nodes = ParseClusterNodes(kNodes, {.host = "asked", .port = 1, .tls = true});
  EXPECT_EQ(nodes.primaries[1].address.host, "b.example");
}

}  // namespace
}  // namespace cartwheel::server::source_slots_test
