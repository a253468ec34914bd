#include "server/execute/library_register.h"

#include <memory>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/memory_engine.h"

namespace cartwheel::server::library_register_test {
namespace {

using cluster::NodeId;
using testing::ElementsAre;

constexpr NodeId kSelf{1};

std::vector<std::string> Codes(const LibraryRegister& libraries) {
  std::vector<std::string> codes;
  for (const auto& each : libraries.TellAll()) {
    codes.push_back(each.is_deleted ? "no " + std::string(each.name) : std::string(each.code));
  }
  return codes;
}

TEST(LibraryRegister, KeepsWhatItKnowsWithTheData) {
  const auto engine = storage::NewMemoryEngine();
  LibraryRegister before(*engine);
  before.Load("b", "code of b", 1000, kSelf);
  before.Load("a", "code of a", 1000, kSelf);
  before.Load("c", "code of c", 1000, kSelf);
  before.Delete("c", 1000, kSelf);
  ASSERT_TRUE(engine->Commit());
  EXPECT_THAT(Codes(LibraryRegister(*engine)), ElementsAre("code of b", "code of a", "no c"));
}

TEST(LibraryRegister, TheLaterVersionHoldsWhereverTheyMeet) {
  const auto engine_a = storage::NewMemoryEngine();
  const auto engine_b = storage::NewMemoryEngine();
  LibraryRegister a(*engine_a);
  LibraryRegister b(*engine_b);
  a.Load("l", "old", 1000, NodeId{1});
  b.Load("l", "new", 2000, NodeId{2});
  const cluster::TellLibrary old = a.Tell("l");
  EXPECT_FALSE(b.Take(old));
  EXPECT_TRUE(a.Take(b.Tell("l")));
  EXPECT_FALSE(a.Take(b.Tell("l"))) << "it is no news any more";
  EXPECT_EQ(Codes(a), Codes(b));
  // The clock has gone back: the change is later all the same.
  a.Delete("l", 500, NodeId{1});
  EXPECT_TRUE(b.Take(a.Tell("l")));
  EXPECT_THAT(Codes(b), ElementsAre("no l"));
}

TEST(LibraryRegister, ADamagedEntryIsLeftOut) {
  const auto engine = storage::NewMemoryEngine();
  engine->Put(storage::Keyspace::kMeta, "library:bad", "\1short");
  engine->Put(storage::Keyspace::kMeta, "library:later",
              std::string(1, '\2') + std::string(30, 'x'));
  LibraryRegister libraries(*engine);
  EXPECT_TRUE(libraries.TellAll().empty());
}

}  // namespace
}  // namespace cartwheel::server::library_register_test
