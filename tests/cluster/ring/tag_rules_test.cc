#include "cluster/ring/tag_rules.h"

#include <string>

#include <gtest/gtest.h>

#include "cluster/record/store_key.h"
#include "cluster/ring/moves.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster::tag_rules_test {
namespace {

Topology OfOneMember() {
  return With({.cluster_id = 1, .n = 3, .members = {}, .owners = {}},
              {{.node = NodeId{1}, .address = {"a", 1}}});
}

TEST(TagRules, APatternFitsTheWholeKey) {
  const auto tag_of = [](const char* pattern, std::string_view key) {
    return std::string(TagRule{pattern}.Match({0, key}).value_or("no fit"));
  };
  EXPECT_EQ(tag_of("cart:{*}:*", "cart:7:items:old"), "7");
  EXPECT_EQ(tag_of("cart:{*}:*", "cart:7"), "no fit");
  EXPECT_EQ(tag_of("*:{*}", "a:b:c"), "b:c");
  EXPECT_EQ(tag_of("{*}:id", "a:id:id"), "a:id");
  EXPECT_EQ(tag_of("{*}:id", "a:ids"), "no fit");
  EXPECT_EQ(tag_of("ab*ba", "aba"), "no fit");
  EXPECT_EQ(tag_of("{*}", "a}b"), "a");
  EXPECT_EQ(tag_of("queues", "queues"), "");
  EXPECT_EQ(tag_of("queues", "queues:1"), "no fit");
}

TEST(TagRules, AKeysOwnTagCountsFirstAndThenTheFirstRule) {
  const TagRules rules{{{"a:big:*", ""}, {"a:*", "one", 1}, {"*", "rest"}}};
  EXPECT_EQ(rules.TagOf({1, "a:x"}), "one");
  EXPECT_EQ(rules.TagOf({0, "a:x"}), "rest");
  EXPECT_EQ(rules.StoredNameOf({1, "a:big:x"}), "a:big:x");
  EXPECT_EQ(rules.StoredNameOf({1, "a:{own}"}), "a:{own}");
  for (const std::string_view key : {"", "}", "{}", "x{"}) {
    const std::string stored = rules.StoredNameOf({0, key});
    EXPECT_EQ(SlotOf(stored), SlotOf("rest"));
    EXPECT_EQ(ClientNameOf(stored), key);
    EXPECT_EQ(rules.StoredNameOf({0, stored}), stored);
  }
}

TEST(TagRules, PinnedKeysKeepTheirTagsAndAreBounded) {
  TagRules rules{{{"*", "new"}}};
  const std::string old = TagRules{{{"*", "old"}}}.StoredNameOf({0, "k"});
  ASSERT_TRUE(rules.Pin({0, old}));
  ASSERT_TRUE(rules.Pin({0, "a"}));
  EXPECT_EQ(rules.StoredNameOf({0, "k"}), old);
  EXPECT_EQ(rules.TagOf({0, "a"}), "");
  EXPECT_EQ(rules.TagOf({1, "a"}), "new");
  EXPECT_FALSE(rules.Pin({0, std::string(kMaxPinnedBytes, 'x')}));
}

TEST(Tagging, AKeyIsPausedOnlyInItsBatch) {
  Tagging tagging{{}, Retagging{.next = {{{"k*", "t"}}}}};
  tagging = tagging.WithPause(PlaceOfKey("k"));
  EXPECT_TRUE(tagging.Serves({0, "k"}));
  tagging = tagging.AfterMove().WithPause(PlaceOfKey("k") + 1);
  EXPECT_TRUE(tagging.IsPaused({0, "k"}));
  EXPECT_TRUE(tagging.AfterPause().Serves({0, "k"}));
  tagging = tagging.AfterMove();
  EXPECT_FALSE(tagging.Serves({0, "k"}));
  EXPECT_TRUE(tagging.Serves({0, tagging.StoredNameOf({0, "k"})}));
  EXPECT_EQ(tagging.WithPause(kEndPlace).AfterMove().current, tagging.change->next);
}

TEST(Tagging, ACancelledChangeTurnsRoundAndRenamesNoKeyByThat) {
  const Tagging begun{{}, Retagging{.next = {{{"k*", "t"}}}}};
  EXPECT_EQ(begun.Cancelled(), Tagging());
  for (const ScanPlace until : {kEndPlace / 2, kEndPlace}) {
    Tagging moving = begun.WithPause(until);
    moving.change->step = Retagging::Step::kMoves;
    const Tagging turned = moving.Cancelled().AfterMove();
    for (int i = 0; i < 100; ++i) {
      const std::string key = "k" + std::to_string(i);
      EXPECT_EQ(turned.StoredNameOf({0, key}), moving.AfterMove().StoredNameOf({0, key}));
    }
    EXPECT_EQ(turned.Cancelled(), turned);
    EXPECT_EQ(turned.WithPause(kEndPlace).AfterMove(), Tagging());
    for (const Tagging& each : {moving.Cancelled(), turned}) {
      Topology topology = OfOneMember();
      topology.tagging = each;
      EXPECT_EQ(DecodeTopology(EncodeTopology(topology)), topology);
    }
  }
}

TEST(Tagging, ATopologyHasItsFormatWithoutTagsAgainWhenItsLastRuleHasGone) {
  Topology topology = OfOneMember();
  const auto check_bytes = [&topology] {
    const std::string bytes = EncodeTopology(topology);
    EXPECT_EQ(DecodeTopology(bytes), topology);
    EXPECT_FALSE(DecodeTopology(bytes.substr(0, bytes.size() - 1)).has_value());
  };
  for (const std::vector<TagRule>& rules : {std::vector<TagRule>{{"a*", "t", 3}}, {}}) {
    topology.planned_rules = rules;
    check_bytes();
    topology = Planned(topology);
    EXPECT_FALSE(IsSettled(topology));
    if (!rules.empty()) topology.tagging.change->next.Pin({3, "a"});
    topology.tagging = topology.tagging.WithPause(kEndPlace);
    check_bytes();
    topology.tagging = topology.tagging.AfterMove();
    check_bytes();
  }
  EXPECT_EQ(EncodeTopology(topology), EncodeTopology(OfOneMember()));
}

}  // namespace
}  // namespace cartwheel::cluster::tag_rules_test
