#include "cluster/replica/promises.h"

#include <gtest/gtest.h>

#include "storage/memory_engine.h"

namespace cartwheel::cluster {
namespace {

TEST(Promises, OutliveTheProcessButTheTermIsNotHeldAgain) {
  const auto engine = storage::NewMemoryEngine();
  Promises before(*engine);
  before.Promise(7, 40);
  before.Promise(7, 39);
  before.Draw(7, 40);
  before.Stage();
  ASSERT_TRUE(engine->Commit());
  Promises after(*engine);
  EXPECT_TRUE(after.Load().empty());
  EXPECT_EQ(after.promised(7), 40U);
  EXPECT_EQ(after.drawn(7), kNoTerm);
}

TEST(Promises, ADamagedOneIsNamed) {
  const auto engine = storage::NewMemoryEngine();
  engine->Put(storage::Keyspace::kMeta, std::string_view("term\7\0", 6), std::string(12, '\0'));
  ASSERT_TRUE(engine->Commit());
  EXPECT_EQ(Promises(*engine).Load(), std::vector<Partition>{7});
}

TEST(Promises, ATermEndsBeforeItsNumbersReachTheNextOne) {
  const auto engine = storage::NewMemoryEngine();
  Promises promises(*engine);
  while (promises.HasNumbersLeft(7, 40)) promises.Draw(7, 40);
  EXPECT_EQ(TermOf(promises.Draw(7, 40)), 40U) << "for a decision that is under way";
  EXPECT_TRUE(promises.HasNumbersLeft(7, 41));
  promises.Promise(7, 42);
  EXPECT_FALSE(promises.HasNumbersLeft(7, 41));
}

}  // namespace

}  // namespace cartwheel::cluster
