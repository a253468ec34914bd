// Data that release 0.1 wrote: a lone node's, and those of the three members of a cluster.
// Each was ended by kill -9 with a part of its changes in the data file and the rest in the log.
// stored/0.1/ has them, but for the files that every start writes anew.
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/paths.h"
#include "tests/process/client.h"
#include "tests/process/server_process.h"

namespace cartwheel::stored_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;

std::string CopyOf(const std::string& name, const TemporaryDirectory& directory) {
  std::string copy = directory / name;
  std::filesystem::copy(std::string(kTestsDirectory) + "/process/stored/0.1/" + name, copy);
  return copy;
}

void ExpectAllKeys(Client& client) {
  for (int i = 0; i < 100; ++i) {
    const std::string key = "key" + std::to_string(i);
    const std::string value = i == 7 ? "again" : i == 8 ? "(nil)" : "value" + std::to_string(i);
    EXPECT_EQ(client.Call({"GET", key}), value);
  }
  EXPECT_EQ(client.Call({"INCR", "counter"}), "43");
  EXPECT_EQ(client.Call({"PEXPIRETIME", "until-2100"}), "4102444800000");
  EXPECT_THAT(client.Call({"DYN.GET", "cart"}), AllOf(HasSubstr("apple"), HasSubstr("pear")));
  EXPECT_EQ(client.Call({"EXISTS", "gone"}), "0");
  EXPECT_EQ(client.Call({"STRLEN", "long"}), "20000");
  EXPECT_EQ(client.Call({"DBSIZE"}), "103");
  EXPECT_EQ(client.Call({"SELECT", "15"}), "OK");
  EXPECT_EQ(client.Call({"GET", "a b"}), "c\r\nd");
  EXPECT_EQ(client.Call({"GET", "later"}), "1");
}

TEST(Stored, ALoneNodesDataOpen) {
  const TemporaryDirectory directory;
  ServerProcess server({}, CopyOf("alone", directory));
  {
    Client client(server.port());
    ExpectAllKeys(client);
  }
  server.Kill();
  server.Start();
  EXPECT_EQ(Client(server.port()).Call({"GET", "counter"}), "43");
}

// On other ports than they had.
TEST(Stored, AClustersDataOpen) {
  const TemporaryDirectory directory;
  std::vector<int> ports;
  std::string join;
  for (int i = 0; i < 3; ++i) {
    ports.push_back(FreePort());
    join += (i > 0 ? ",127.0.0.1:" : "127.0.0.1:") + std::to_string(ports.back());
  }
  std::vector<std::unique_ptr<ServerProcess>> members;
  for (size_t i = 0; i < 3; ++i) {
    members.push_back(std::make_unique<ServerProcess>(
        std::vector<std::string>{"--cluster-port", std::to_string(ports[i]), "--cluster-join", join,
                                 "--cluster-secret", "shared"},
        CopyOf("member" + std::to_string(i + 1), directory)));
  }
  for (const auto& member : members) {
    ASSERT_TRUE(Eventually([&] {
      return Client(member->port()).Call({"CLUSTER", "INFO"}).contains("cluster_min_copies:3");
    })) << member->log();
  }
  Client client(members[1]->port());
  ExpectAllKeys(client);
  EXPECT_THAT(Client(members[2]->port()).Call({"CLUSTER", "VERIFY"}), HasSubstr("hold the same"));
}

}  // namespace
}  // namespace cartwheel::stored_test
