#include "storage/patch.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/checksum.h"
#include "storage/data_check.h"
#include "tests/random.h"
#include "tests/storage/durable_machine.h"
#include "tests/storage/storage_testing.h"

namespace cartwheel::storage::patch_test {
namespace {

constexpr Keyspace kData = Keyspace::kData;

std::string Bytes(Random& random, size_t count) {
  std::string bytes(count, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.Next());
  return bytes;
}

// Some bytes go and others come, and the checksum at the end is a new one.
std::string Changed(std::string value, Random& random) {
  value.resize(value.size() - 4);
  for (int i = 0; i < 2; ++i) {
    const size_t at = random.Below(value.size());
    const size_t gone = random.Below(20);
    value.replace(at, gone, Bytes(random, 1 + random.Below(20)));
  }
  const uint64_t checksum = ChecksumOf(value, 0);
  return value.append(reinterpret_cast<const char*>(&checksum), 4);
}

TEST(Patch, OfASmallChangeIsSmallAndGivesTheValue) {
  Random random(1);
  std::string before = Bytes(random, 1000);
  std::string patch;
  std::string made;
  for (int i = 0; i < 2000; ++i) {
    const std::string after = Changed(before, random);
    ASSERT_TRUE(MakePatch(before, after, patch));
    ASSERT_LT(patch.size(), 140U);
    ASSERT_TRUE(ApplyPatch(before, patch, made));
    ASSERT_EQ(made, after);
    ASSERT_FALSE(ApplyPatch(after, patch, made));
    before = after;
  }
}

TEST(Patch, OfAnotherValueIsNotMade) {
  Random random(2);
  std::string patch;
  const std::string value = Bytes(random, 1000);
  EXPECT_FALSE(MakePatch(value, Bytes(random, 1000), patch));
  EXPECT_FALSE(MakePatch("", value, patch));
  EXPECT_FALSE(MakePatch(value, "", patch));
}

TEST(Patch, IsMadeOfKnownRangesOnlyIfTheyAreRight) {
  Random random(6);
  const std::string before = Bytes(random, 1000);
  const std::string after =
      "head" + before.substr(10, 490) + "new" + before.substr(520, 476) + "tail";
  std::string patch;
  std::string made;
  using Ranges = std::vector<Unchanged>;
  ASSERT_TRUE(MakePatch(before, after, Ranges{{10, 4, 490}, {520, 497, 476}}, patch));
  EXPECT_LT(patch.size(), 40U);
  ASSERT_TRUE(ApplyPatch(before, patch, made));
  EXPECT_EQ(made, after);
  for (const Ranges& wrong :
       {Ranges{}, Ranges{{10, 4, 100}}, Ranges{{10, 4, 491}, {520, 497, 476}},
        Ranges{{520, 497, 476}, {10, 4, 490}}, Ranges{{10, 4, 490}, {520, 497, SIZE_MAX}},
        Ranges{{10, 4, 490}, {510, 495, 0}, {520, 497, 476}}})
    EXPECT_FALSE(MakePatch(before, after, wrong, patch));
}

TEST(Patch, ThatIsCutShortIsRefusedAndADamagedOneStaysInBounds) {
  Random random(3);
  const std::string before = Bytes(random, 1000);
  std::string patch;
  std::string made;
  ASSERT_TRUE(MakePatch(before, Changed(before, random), patch));
  for (size_t at = 0; at < patch.size(); ++at) {
    EXPECT_FALSE(ApplyPatch(before, patch.substr(0, at), made));
    for (int byte = 0; byte < 256; ++byte) {
      std::string damaged = patch;
      damaged[at] = static_cast<char>(byte);
      ASSERT_TRUE(!ApplyPatch(before, damaged, made) ||
                  made.size() <= before.size() + patch.size());
    }
  }
}

TEST(Edits, AreReplayedFromAnySeal) {  // P40
  Random random(4);
  DurableMachine machine;
  std::string value = Bytes(random, 1000);
  for (int i = 0; i < 1500; ++i) {
    value = Changed(value, random);
    if (random.Percent(5)) machine.engine().DeleteRange(kData, "a", "z");
    machine.engine().Edit(kData, "k", value);
    if (random.Percent(10)) machine.engine().NewSnapshot();  // seals in the midst of a turn
    if (random.Percent(30)) continue;
    if (random.Percent(10)) machine.engine().StartFlush();
    ASSERT_TRUE(machine.engine().Commit());
    if (random.Percent(10)) machine.RunFlush();
    if (random.Percent(15)) machine.Restart();
    ASSERT_EQ(machine.Get("k"), value) << i;
  }
}

TEST(Edits, WithKnownRangesAreReplayedAndOnlyRightOnesSaveLog) {
  Random random(7);
  DurableMachine machine;
  std::string value = Bytes(random, 1000);
  machine.engine().Put(kData, "k", value);
  const auto logged_with = [&](Unchanged range) {
    EXPECT_TRUE(machine.engine().Commit());
    const uint64_t before = machine.engine().persistence().log_bytes;
    value.replace(990, 10, Bytes(random, 10));
    machine.engine().EditAround(kData, "k", value, {&range, 1});
    EXPECT_TRUE(machine.engine().Commit());
    return machine.engine().persistence().log_bytes - before;
  };
  EXPECT_GT(logged_with({0, 1, 990}), 1000U);
  EXPECT_LT(logged_with({0, 0, 990}), 100U);
  machine.Restart();
  EXPECT_EQ(machine.Get("k"), value);
}

TEST(Edits, TakeLittleOfTheLogAndTheCheckOfTheDataFollowsThem) {
  Random random(5);
  const TempDirectory directory;
  std::string value = Bytes(random, 100'000);
  const int status = RunInChild([&] {
    const auto engine = OpenOrDie(directory / "store");
    for (int i = 0; i < 100; ++i) {
      engine->Edit(kData, "k", value = Changed(value, random));
      if (!engine->Commit()) return 1;
    }
    return engine->persistence().log_bytes < value.size() + 20'000 ? 0 : 2;
  });
  ASSERT_EQ(status, 0);
  for (int i = 0; i < 100; ++i) value = Changed(value, random);
  std::string found;
  ASSERT_TRUE(DataCheck::Open(directory / "store")
                  ->VisitRecords([&](Keyspace, std::string_view key, std::string_view bytes) {
                    if (key == "k") found = bytes;
                  }));
  EXPECT_TRUE(found == value);
}

}  // namespace

}  // namespace cartwheel::storage::patch_test
