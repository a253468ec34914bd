// Members that change their secret while they serve.
#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/process/client.h"
#include "tests/process/server_cluster.h"
#include "tests/process/server_process.h"

namespace cartwheel::secrets_test {
namespace {

using testing::HasSubstr;

TEST(Secrets, ChangeOnOneNodeAfterTheOther) {
  ServerCluster nodes(3, {.members = ServerCluster::Members::kJoining,
                          .of_all = {"--dyn-w", "3", "--cluster-secret", "old"}});
  nodes.StartAll();
  ASSERT_TRUE(nodes.AwaitOneOf(3));
  // Each knows the new one before any uses it, and the old one until none does.
  const std::vector<std::vector<std::string>> steps = {
      {"cluster-secret", "old", "cluster-secret-also", "new"},
      {"cluster-secret", "new", "cluster-secret-also", "old"},
      {"cluster-secret", "new", "cluster-secret-also", ""}};
  for (const auto& step : steps) {
    for (const int id : {1, 2, 3}) {
      Words set = {"CONFIG", "SET"};
      set.insert(set.end(), step.begin(), step.end());
      ASSERT_EQ(nodes.Connect(id).Call(set), "OK");
      if (id != 2) continue;
      // The others are then of different steps, and links have to begin anew with both.
      nodes.Stop(2);
      nodes.Start(2, {"--" + step[0], step[1], "--" + step[2], step[3]});
      ASSERT_TRUE(nodes.AwaitOneOf(3)) << step[1] << nodes.at(2).log();
      ASSERT_EQ(nodes.Connect(2).Call({"SET", "n", step[1]}), "OK");
    }
  }
  for (const int id : {1, 2, 3}) {
    EXPECT_THAT(nodes.Connect(id).Call({"INFO", "dynamo"}), HasSubstr("gossip_refused:0\r\n"));
  }
  // Who still has the old one is not let in again.
  nodes.Stop(3);
  nodes.Start(3);
  EXPECT_TRUE(Eventually([&] { return nodes.at(3).log().contains("cluster-secret"); }));
  EXPECT_TRUE(Eventually([&] { return nodes.at(1).log().contains("cluster-secret"); }));
  EXPECT_TRUE(nodes.Connect(3).Call({"SET", "n", "3"}).starts_with("-"));
}

TEST(Secrets, AreReadFromTheirFilesAgainAtSighup) {
  const TemporaryDirectory files;
  const std::string first = files / "first";
  const std::string second = files / "second";
  WriteWhole(first, "old");
  ServerProcess node({"--requirepass-file", first, "--requirepass-also-file", second});
  const auto accepts = [&node](const std::string& password) {
    return Client(node.port()).Call({"AUTH", password}) == "OK";
  };
  WriteWhole(first, "new");
  WriteWhole(second, "old");
  node.run().Signal(SIGHUP);
  ASSERT_TRUE(Eventually([&] { return accepts("new"); }));
  EXPECT_TRUE(accepts("old"));
  std::filesystem::remove(second);
  node.run().Signal(SIGHUP);
  ASSERT_TRUE(Eventually([&] { return !accepts("old"); }));
  WriteWhole(first, "");
  node.run().Signal(SIGHUP);
  EXPECT_TRUE(Eventually([&] { return node.log().contains("the earlier secrets stay in use"); }));
  EXPECT_TRUE(accepts("new"));
}

}  // namespace
}  // namespace cartwheel::secrets_test
