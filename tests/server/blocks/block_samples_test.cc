#include "server/blocks/block_samples.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/peers/plan_report.h"

namespace cartwheel::server::block_samples_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// In a name, a final '#' stands for a number that no other key has.
std::vector<std::string> RulesOf(const std::vector<std::vector<std::string>>& blocks,
                                 const std::vector<cluster::TagRule>& known = {}) {
  BlockSamples samples;
  for (size_t i = 0, number = 0; i < 2 * BlockSamples::kMostSamples; ++i) {
    std::vector<StoredKey> keys;
    for (const std::string& name : blocks[i % blocks.size()])
      keys.emplace_back(0, name.ends_with('#') ? name + std::to_string(number++) : name);
    samples.Add({}, keys);
  }
  std::vector<std::string> rules;
  for (const auto& each : samples.FindRules(known)) rules.push_back(RuleText(each.rule));
  return rules;
}

TEST(BlockSamples, EachQueueGetsItsPrefixUnlessBlocksJoinThem) {
  std::vector<std::vector<std::string>> blocks = {{"bull:a:id", "bull:a:#", ""},
                                                  {"bull:b:id", "bull:b:#"}};
  EXPECT_THAT(RulesOf(blocks), ElementsAre("bull:a:* bull:a DB 0", "bull:b:* bull:b DB 0"));
  blocks.push_back({"bull:a:id", "bull:b:#"});
  EXPECT_THAT(RulesOf(blocks), ElementsAre("bull:* bull DB 0"));
}

TEST(BlockSamples, AFewNamesWithoutAPrefixGetOneTag) {
  EXPECT_THAT(RulesOf({{"queues", "queue:a"}, {"queues", "queue:b"}}),
              ElementsAre("queues queue:a DB 0", "queue:a queue:a DB 0", "queue:b queue:a DB 0"));
}

TEST(BlockSamples, NothingIsProposedThatWouldNotHelpOrIsNotWanted) {
  EXPECT_THAT(RulesOf({{"account:#", "account:#"}}), IsEmpty());
  EXPECT_THAT(RulesOf({{"index", "user:#"}}), IsEmpty());
  EXPECT_THAT(RulesOf({{"q:{a}:id", "q:{a}:#"}}), IsEmpty());
  EXPECT_THAT(RulesOf({{"q:id", "q:id"}}), IsEmpty());
  EXPECT_THAT(RulesOf({{"q:id", "q:#"}}, {{"q:*", ""}}), IsEmpty());
}

}  // namespace
}  // namespace cartwheel::server::block_samples_test
