#include "storage/splicing.h"

#include <string>

#include <gtest/gtest.h>

#include "storage/data_check.h"
#include "storage/memory_engine.h"
#include "storage/memory_table.h"
#include "tests/random.h"
#include "tests/storage/durable_machine.h"
#include "tests/storage/storage_testing.h"

namespace cartwheel::storage::splicing_test {
namespace {

constexpr Keyspace kData = Keyspace::kData;

std::string Bytes(Random& random, size_t count) {
  std::string bytes(count, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.Next());
  return bytes;
}

// A value, and splicings of it. Each replaces the last 8 bytes, which stand for a checksum.
class Spliced {
 public:
  Spliced(uint64_t seed, size_t bytes) : random_(seed), value_(Bytes(random_, bytes)) {}

  const std::string& value() const { return value_; }
  // The result is valid until the next call.
  Splicing Next() {
    Splicing splicing{.kept = value_.size() - 8, .splices = {}};
    const size_t gap = random_.Percent(1) ? value_.size() / 8 : random_.Below(3);
    middle_ = Bytes(random_, 1 + random_.Below(4));
    end_ = Bytes(random_, 8 + random_.Below(3));
    splicing.splices = {{random_.Below(splicing.kept - 4), middle_}, {splicing.kept + gap, end_}};
    value_.resize(splicing.kept);
    value_.replace(splicing.splices[0].offset, middle_.size(), middle_);
    value_.append(gap, '\0').append(end_);
    return splicing;
  }

 private:
  Random random_;
  std::string value_;
  std::string middle_;
  std::string end_;
};

TEST(Splicing, IsUndoneByItsInverseAndSurvivesEncoding) {
  Spliced spliced(1, 100);
  for (int i = 0; i < 200; ++i) {
    const std::string before = spliced.value();
    const Splicing splicing = spliced.Next();
    std::string encoded;
    AppendLoggedSplicing(before, splicing, encoded);
    ASSERT_EQ(DecodeLoggedSplicing(before, encoded), splicing);
    ASSERT_FALSE(DecodeLoggedSplicing(spliced.value(), encoded));
    std::string value = before;
    splicing.ApplyTo(value);
    ASSERT_EQ(value, spliced.value());
    std::string inverse;
    splicing.EncodeInverseTo(before, inverse);
    Splicing::Decode(inverse)->ApplyTo(value);
    ASSERT_EQ(value, before);
  }
}

TEST(Splicing, ThatIsIllFormedIsRefused) {
  const auto decodes = [](const Splicing& splicing) {
    std::string encoded;
    splicing.EncodeTo(encoded);
    return Splicing::Decode(encoded).has_value();
  };
  EXPECT_TRUE(decodes({5, {{1, "ab"}, {3, "c"}}}));
  EXPECT_FALSE(decodes({5, {{1, "ab"}, {2, "c"}}}));
  EXPECT_FALSE(decodes({5, {{1, ""}}}));
  EXPECT_FALSE(decodes({5, {{size_t{1} << 31, "a"}}}));
  EXPECT_FALSE(Splicing::Decode(""));
  EXPECT_FALSE(Splicing::Decode("\5\1\2a"));
}

// The log refers to a value of 64 KiB or more, and does not copy it.
TEST(Splices, AreReplayedFromAnySeal) {  // P40
  for (const size_t bytes : {1000U, 70'000U}) {
    Random random(2);
    Spliced spliced(3, bytes);
    DurableMachine machine;
    machine.engine().Put(kData, "k", spliced.value());
    for (int i = 0; i < 400; ++i) {
      machine.engine().Splice(kData, "k", spliced.Next());
      if (random.Percent(5)) {
        machine.engine().DeleteRange(kData, "a", "z");
        machine.engine().Put(kData, "k", spliced.value());
      }
      if (random.Percent(10)) machine.engine().NewSnapshot();  // seals in the midst of a turn
      if (random.Percent(40)) continue;
      if (random.Percent(10)) machine.engine().StartFlush();
      ASSERT_TRUE(machine.engine().Commit());
      if (random.Percent(10)) machine.RunFlush();
      if (random.Percent(15)) machine.Restart();
      ASSERT_TRUE(machine.Get("k") == spliced.value()) << i;
    }
  }
}

TEST(Splices, LeaveASnapshotAtTheLastCommit) {
  DurableMachine machine;
  const auto in_memory = NewMemoryEngine();
  for (Engine* const engine : {&machine.engine(), in_memory.get()}) {
    Random random(4);
    Spliced spliced(5, 1000);
    engine->Put(kData, "k", spliced.value());
    for (int i = 0; i < 100; ++i) {
      ASSERT_TRUE(engine->Commit());
      const std::string committed = spliced.value();
      engine->Splice(kData, "k", spliced.Next());
      if (random.Percent(30)) continue;
      engine->Splice(kData, "k", spliced.Next());
      const auto snapshot = engine->NewSnapshot();
      if (random.Percent(50)) engine->Splice(kData, "k", spliced.Next());
      ASSERT_EQ(snapshot->Get(kData, "k"), committed) << engine->name() << i;
      ASSERT_EQ(engine->Get(kData, "k"), spliced.value()) << engine->name() << i;
    }
  }
}

TEST(Splices, OfATurnThatIsUndoneAreGone) {
  Spliced spliced(6, 1000);
  MemoryTable table;
  for (int i = 0; i < 100; ++i) {
    const std::string accepted = spliced.value();
    table.Put(kData, "k", accepted);
    table.Accept();
    const uint64_t changes = table.changes();
    for (int j = 0; j < 5; ++j) table.Splice(kData, "k", spliced.Next());
    ASSERT_EQ(table.WrittenSinceSeal(kData, "k"), spliced.value());
    table.Undo();
    ASSERT_EQ(table.WrittenSinceSeal(kData, "k"), accepted);
    ASSERT_EQ(table.changes(), changes);
  }
}

TEST(Splices, MoveNoValueAndTakeLittleOfTheLogAndTheCheckOfTheDataFollowsThem) {
  const TempDirectory directory;
  Spliced spliced(7, 1'100'000);
  const int status = RunInChild([&] {
    const auto engine = OpenOrDie(directory / "store");
    engine->Put(kData, "k", spliced.value());
    int moves = 0;
    for (int i = 0; i < 100; ++i) {
      const char* const before = engine->Get(kData, "k")->data();
      engine->Splice(kData, "k", spliced.Next());
      moves += engine->Get(kData, "k")->data() == before ? 0 : 1;
      if (!engine->Commit()) return 1;
    }
    return moves <= 2 && engine->persistence().log_bytes < 1'120'000 ? 0 : 2;
  });
  ASSERT_EQ(status, 0);
  for (int i = 0; i < 100; ++i) spliced.Next();
  std::string found;
  ASSERT_TRUE(DataCheck::Open(directory / "store")
                  ->VisitRecords([&](Keyspace, std::string_view key, std::string_view bytes) {
                    if (key == "k") found = bytes;
                  }));
  EXPECT_TRUE(found == spliced.value());
}

}  // namespace
}  // namespace cartwheel::storage::splicing_test
