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
  before.Hold(7);
  before.Stage();
  ASSERT_TRUE(engine->Commit());
  Promises after(*engine);
  EXPECT_TRUE(after.Load().empty());
  EXPECT_EQ(after.promised(7), 40U);
  EXPECT_EQ(after.held(7), kNoTerm);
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
  promises.Promise(7, 40);
  promises.Hold(7);
  while (promises.HasNumbersLeft(7)) promises.Draw(7);
  EXPECT_EQ(promises.held(7), 40U);
  DecisionNumber last = 0;
  while (promises.held(7) != kNoTerm) last = promises.Draw(7);
  EXPECT_EQ(TermOf(CarriedOverBy(last)), 40U);
  promises.Promise(7, 41);
  EXPECT_EQ(promises.held(7), kNoTerm);
}

}  // namespace

}  // namespace cartwheel::cluster
