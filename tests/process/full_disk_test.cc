// A full disk, in two ways: a small file system (needs the right to mount) and a limit of the file
// size (needs nothing). Writes are refused and say why, reads go on, and room makes it whole again.
#include <array>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sys/mount.h>
#include <sys/resource.h>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/process/client.h"
#include "tests/process/server_cluster.h"
#include "tests/process/server_process.h"

namespace cartwheel::full_disk_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

const std::string kValue(100 << 10, 'v');

// Writes numbered keys until one is refused, also when no flush is under way that makes room.
// Returns how many were acknowledged.
int Fill(Client& client, int first) {
  bool was_refused = false;
  for (int i = first; i < first + 1000; ++i) {
    const std::string reply = client.Call({"SET", "key" + std::to_string(i), kValue});
    if (reply == "OK") {
      was_refused = false;
      continue;
    }
    EXPECT_THAT(reply, StartsWith("-MISCONF "));
    EXPECT_THAT(reply, HasSubstr("/data/"));
    if (was_refused) return i;
    was_refused = true;
    EXPECT_TRUE(Eventually(
        [&] { return InfoField(client, "persistence", "rdb_bgsave_in_progress") == "0"; }));
    --i;
  }
  ADD_FAILURE() << "the disk never filled";
  return first;
}

// The last page that the log has takes some more than the disk. Returns how many keys it took.
int FillLastPage(Client& client) {
  int small = 0;
  while (client.Call({"SET", "s" + std::to_string(small), "v"}) == "OK") ++small;
  return small;
}

void ExpectExactly(Client& client, int keys) {
  EXPECT_EQ(client.Call({"DBSIZE"}), std::to_string(keys));
  for (int i = 0; i < keys; ++i) ASSERT_EQ(client.Call({"GET", "key" + std::to_string(i)}), kValue);
}

// The server has `stored` keys already. `make_room` runs once the disk is full.
void CheckFullDisk(ServerProcess& server, int stored, const std::function<void()>& make_room) {
  Client client(server.port());
  const int kept = Fill(client, stored);
  ASSERT_GT(kept, 5);
  // Again and again: reads and PING are served, writes are refused.
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(client.Call({"PING"}), "PONG");
    EXPECT_THAT(client.Call({"SET", "other", kValue}), StartsWith("-MISCONF "));
    ExpectExactly(client, kept);
  }
  EXPECT_EQ(InfoField(client, "persistence", "aof_last_write_status"), "err");
  EXPECT_THAT(server.log(), HasSubstr("clients get MISCONF"));
  make_room();
  const std::string last = "key" + std::to_string(kept);
  EXPECT_EQ(client.Call({"SET", last, kValue}), "OK");
  EXPECT_EQ(InfoField(client, "persistence", "aof_last_write_status"), "ok");
  server.Kill();
  server.Start();
  Client after(server.port());
  ExpectExactly(after, kept + 1);
}

class SmallFileSystem {
 public:
  explicit SmallFileSystem(int megabytes = 4) {
    const std::string size = "size=" + std::to_string(megabytes) + "m";
    mounted_ = mount("none", directory_.path().c_str(), "tmpfs", 0, size.c_str()) == 0;
  }
  ~SmallFileSystem() {
    if (mounted_) umount2(directory_.path().c_str(), MNT_DETACH);
  }
  SmallFileSystem(const SmallFileSystem&) = delete;
  SmallFileSystem& operator=(const SmallFileSystem&) = delete;

  bool mounted() const { return mounted_; }
  std::string data() const { return directory_ / "data"; }
  // Another file takes what is left.
  void FillUp() {
    const std::string chunk(4096, 'x');
    std::ofstream file(directory_ / "filler", std::ios::binary);
    while (file << chunk << std::flush) {
    }
  }
  void Grow() {
    EXPECT_EQ(mount("none", directory_.path().c_str(), "tmpfs", MS_REMOUNT, "size=16m"), 0);
  }

 private:
  TemporaryDirectory directory_;
  bool mounted_ = false;
};

TEST(FullDisk, OfASmallFileSystem) {
  SmallFileSystem disk;
  if (!disk.mounted()) GTEST_SKIP() << "may not mount a file system";
  ServerProcess server({}, disk.data());
  CheckFullDisk(server, 0, [&] { disk.Grow(); });
}

TEST(FullDisk, OfASmallFileSystemStillStarts) {
  SmallFileSystem disk;
  if (!disk.mounted()) GTEST_SKIP() << "may not mount a file system";
  ServerProcess server({}, disk.data());
  Client before(server.port());
  const int kept = Fill(before, 0);
  EXPECT_EQ(server.Stop(SIGTERM), 0);
  server.Start();
  Client after(server.port());
  ExpectExactly(after, kept);
  EXPECT_THAT(after.Call({"SET", "other", kValue}), StartsWith("-MISCONF "));
  // Deleting makes room by itself, as soon as it is flushed.
  EXPECT_EQ(after.Call({"FLUSHALL"}), "OK");
  EXPECT_TRUE(Eventually([&] { return after.Call({"SET", "other", kValue}) == "OK"; }));
}

TEST(FullDisk, OfAllNodesOfAClusterStillTakesFlushAll) {
  const std::array disks = {SmallFileSystem(16), SmallFileSystem(16), SmallFileSystem(16)};
  if (!disks[0].mounted()) GTEST_SKIP() << "may not mount a file system";
  ServerCluster nodes(3, {.of_all = {"--dyn-deadline", "1000"}});
  for (int id = 0; const SmallFileSystem& disk : disks) nodes.Start(++id, {"--dir", disk.data()});
  ASSERT_TRUE(nodes.AwaitAllUp());
  Client client = nodes.Connect(1);
  int stored = 0;
  const auto store = [&] { return client.Call({"SET", std::to_string(stored), kValue}) == "OK"; };
  while (Eventually(store, std::chrono::seconds(2))) ASSERT_LT(++stored, 1000);
  EXPECT_GT(stored, 20);
  EXPECT_TRUE(Eventually([&] { return client.Call({"FLUSHALL"}) == "OK"; }));
  EXPECT_EQ(client.Call({"EXISTS", "0", "1"}), "0");
}

TEST(FullDisk, ToTheLastByteStillTakesDeletionsAndTheyMakeRoom) {
  SmallFileSystem disk;
  if (!disk.mounted()) GTEST_SKIP() << "may not mount a file system";
  ServerProcess server({}, disk.data());
  Client client(server.port());
  const int kept = Fill(client, 0);
  disk.FillUp();
  const int small = FillLastPage(client);
  EXPECT_THAT(client.Call({"SET", "small", "value"}), StartsWith("-MISCONF "));
  for (int i = 1; i < kept; ++i) ASSERT_EQ(client.Call({"DEL", "key" + std::to_string(i)}), "1");
  EXPECT_TRUE(Eventually([&] { return client.Call({"SET", "small", "value"}) == "OK"; }));
  EXPECT_EQ(client.Call({"SET", "other", kValue}), "OK");
  server.Kill();
  server.Start();
  Client after(server.port());
  EXPECT_EQ(after.Call({"DBSIZE"}), std::to_string(3 + small));
  EXPECT_EQ(after.Call({"GET", "key0"}), kValue);
  EXPECT_EQ(after.Call({"GET", "small"}), "value");
  EXPECT_EQ(after.Call({"GET", "other"}), kValue);
}

// Of a disk of `megabytes`, filled with values of so many bytes, whatever the log may have taken.
struct Filling {
  int megabytes;
  int value_bytes;
  const char* checkpoint;
};
class DeletingHalf : public testing::TestWithParam<Filling> {};

TEST_P(DeletingHalf, MakesRoomForAsManyKeysAgain) {
  const auto [megabytes, value_bytes, checkpoint] = GetParam();
  SmallFileSystem disk(megabytes);
  if (!disk.mounted()) GTEST_SKIP() << "may not mount a file system";
  ServerProcess server({"--checkpoint-log-size", checkpoint}, disk.data());
  Client client(server.port());
  const std::string value(value_bytes, 'v');
  const auto set = [&](int number) {
    return client.Call({"SET", "key" + std::to_string(number), value}) == "OK";
  };
  // A flush may still be about to make room.
  int kept = 0;
  while (set(kept) || Eventually([&] { return set(kept); }, std::chrono::seconds(2))) ++kept;
  EXPECT_GT(kept * value_bytes, megabytes * 500'000) << "half of the disk holds data";
  for (int i = 0; i < kept / 2; ++i) {
    ASSERT_EQ(client.Call({"DEL", "key" + std::to_string(i)}), "1");
  }
  for (int i = 0; i < kept / 4; ++i) ASSERT_TRUE(Eventually([&] { return set(i); })) << i;
  server.Kill();
  server.Start();
  Client after(server.port());
  EXPECT_EQ(after.Call({"DBSIZE"}), std::to_string(kept - kept / 2 + kept / 4));
  EXPECT_EQ(after.Call({"GET", "key" + std::to_string(kept - 1)}), value);
}

INSTANTIATE_TEST_SUITE_P(FullDisk, DeletingHalf,
                         testing::Values(Filling{24, 100'000, "6mb"}, Filling{24, 100'000, "256mb"},
                                         Filling{40, 10'000, "10mb"},
                                         Filling{100, 100'000, "25mb"}));

TEST(FullDisk, WritesReachTheFreePagesOfTheDataFileThoughTheDiskStaysFull) {
  SmallFileSystem disk(16);
  if (!disk.mounted()) GTEST_SKIP() << "may not mount a file system";
  ServerProcess server({}, disk.data());
  Client client(server.port());
  const auto key = [](int number) { return "key" + std::to_string(number); };
  for (int i = 0; i < 60; ++i) ASSERT_EQ(client.Call({"SET", key(i), kValue}), "OK");
  ASSERT_EQ(client.Call({"SAVE"}), "OK");
  for (int i = 0; i < 60; ++i) ASSERT_EQ(client.Call({"DEL", key(i)}), "1");
  ASSERT_EQ(client.Call({"SAVE"}), "OK");
  ASSERT_EQ(client.Call({"PING"}), "PONG");  // the turn that closes the old log
  for (std::ofstream other(std::string(disk.data()) + "-other"); other;) other << kValue;
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(Eventually([&] { return client.Call({"SET", key(i), kValue}) == "OK"; })) << i;
  }
  ExpectExactly(client, 20);
}

// Files that were restored lack it, and it is mapped: to write to a hole of it ends the process.
TEST(FullDisk, WithoutRoomForTheLockFileAStartSaysSo) {
  SmallFileSystem disk(8);
  if (!disk.mounted()) GTEST_SKIP() << "may not mount a file system";
  ServerProcess server({}, disk.data());
  EXPECT_EQ(Client(server.port()).Call({"SET", "k", "v"}), "OK");
  EXPECT_EQ(server.Stop(SIGTERM), 0);
  std::filesystem::remove(disk.data() + "/lock.mdb");
  disk.FillUp();
  const FailedStart start = RunToEnd({"--port", std::to_string(FreePort()), "--dir", disk.data()});
  EXPECT_EQ(start.exit_code, 1);
  EXPECT_THAT(start.output + start.errors, HasSubstr("lock.mdb: No space left on device"));
}

// Each flush begins a new file of the log. So only a limit below one value refuses every write.
TEST(FullDisk, OfALimitOfTheFileSize) {
  constexpr int kStored = 10;
  ServerProcess server;
  Client client(server.port());
  for (int i = 0; i < kStored; ++i)
    ASSERT_EQ(client.Call({"SET", "key" + std::to_string(i), kValue}), "OK");
  rlimit before{};
  ASSERT_EQ(prlimit(server.run().pid(), RLIMIT_FSIZE, nullptr, &before), 0);
  const rlimit small{.rlim_cur = kValue.size() / 2, .rlim_max = before.rlim_max};
  ASSERT_EQ(prlimit(server.run().pid(), RLIMIT_FSIZE, &small, nullptr), 0);
  CheckFullDisk(server, kStored,
                [&] { prlimit(server.run().pid(), RLIMIT_FSIZE, &before, nullptr); });
}

TEST(FullDisk, APipelineIsAcknowledgedOnlyAsFarAsItIsKept) {
  ServerProcess server;
  const rlimit small{.rlim_cur = 3 << 20, .rlim_max = RLIM_INFINITY};
  ASSERT_EQ(prlimit(server.run().pid(), RLIMIT_FSIZE, &small, nullptr), 0);
  std::vector<bool> acknowledged;
  Client client(server.port());
  for (int i = 0; i < 300; ++i) {
    client.Append({"SET", "key" + std::to_string(i), std::string(20 << 10, 'v')});
  }
  for (int i = 0; i < 300; ++i) acknowledged.push_back(client.Read() == "OK");
  server.Kill();
  server.Start();
  Client after(server.port());
  for (int i = 0; i < 300; ++i) {
    EXPECT_EQ(after.Call({"EXISTS", "key" + std::to_string(i)}), acknowledged[i] ? "1" : "0") << i;
  }
}

}  // namespace
}  // namespace cartwheel::full_disk_test
