#include "cluster/record/small_collection.h"

#include <algorithm>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "cluster/record/container_codec.h"
#include "tests/random.h"

namespace cartwheel::cluster::small_collection_test {
namespace {

constexpr uint64_t kItems = 50;

std::string NameOf(uint64_t number) {
  return "item" + std::to_string(100 + number);
}

std::string TextOf(const Item& item) {
  return std::string(item.name) + "=" + std::string(item.value) + std::to_string(item.score) + " ";
}

std::string TextOf(Collection& items, uint64_t first, uint64_t count) {
  std::string text;
  items.Range(first, count, [&text](const Item& item) { text += TextOf(item); });
  return text;
}

// As Step, for a list.
std::string StepInList(Collection& list, Random& random) {
  const uint64_t rank =
      random.Percent(50) ? random.Below(list.size()) : random.Below(2) * (list.size() - 1);
  const std::string name = NameOf(random.Below(100));
  const std::string_view value = name;
  switch (random.Below(6)) {
    case 0: list.Erase(rank, 1); break;
    case 1: list.Insert(rank + random.Below(2), {&value, 1}); break;
    case 2: list.Replace(rank, value); break;
    case 3: return TextOf(list.At(rank));
    case 4: return TextOf(list, list.size() - 2, 2);
    default: return TextOf(list, rank, 3);
  }
  return std::to_string(list.size());
}

// Makes one call, and returns its result. The names that it passes end with the call, as a
// command's do.
std::string Step(Collection& items, Random& random) {
  if (items.type() == Type::kList) return StepInList(items, random);
  const bool has_scores = items.type() == Type::kSortedSet;
  const std::string name = NameOf(random.Below(6) * 16);
  const uint64_t rank = random.Below(items.size());
  const double score = has_scores ? static_cast<double>(rank) : 0;
  switch (random.Below(13)) {
    case 0: items.Erase(rank, std::min<uint64_t>(items.size() - rank, random.Below(4))); break;
    case 1: return TextOf(items.At(rank));
    case 2: return has_scores ? std::to_string(items.CountBelow(score, random.Percent(50))) : "";
    case 3:
    case 9:
      if (has_scores) items.AddScore(name, 3);
      if (items.type() == Type::kHash) items.AddInteger(name, 3);
      break;
    case 10:
      if (items.type() == Type::kHash) items.Expire(name, 5000);
      break;
    case 8: {
      std::string text;
      const Collection::Each note = [&text](const Item& item) { text += TextOf(item); };
      items.RangeBack(rank, 3, note);
      items.Range(rank, 3, note);
      return text;
    }
    case 11: return TextOf(items, items.size() - 2, 2);
    case 4:
    case 5: return items.Remove(name) ? "removed" : "absent";
    case 6:
    case 7: return TextOf(items.Find(name).value_or(Item{}));
    default: items.Put({name, items.type() == Type::kHash ? std::to_string(rank) : "", score});
  }
  return std::to_string(items.size());
}

std::string Story(SmallCollection items, uint64_t seed) {
  Random random(seed);
  std::string story;
  for (int i = 0; i < 10; ++i) story += Step(items, random) + "\n";
  items.ForEach([&story](const Item& item) { story += TextOf(item); });
  for (const Dot dot : items.change().dropped) story += " -" + std::to_string(dot.number);
  for (const auto& put : items.change().puts)
    story += " +" + std::string(put.name) + std::string(put.value) + std::to_string(put.order);
  for (const auto& added : items.change().added) story += " ^" + std::string(added.name);
  for (const std::string_view name : items.change().reset) story += " !" + std::string(name);
  return story;
}

class PackedItems : public testing::Test {
 protected:
  // Some of the names that get the `counters` have no element, and some counters are reset.
  void Store(Type type, uint64_t items_with_each_score, uint64_t counters = 0) {
    container_.clear();
    for (uint64_t i = 0; i < kItems; ++i) {
      const uint64_t score = i / items_with_each_score;
      Put(container_, {.dot = {ActorId{7}, i + 1},
                       .hlc = {},
                       .type = type,
                       .order = type == Type::kSortedSet ? OrderOf(static_cast<double>(score)) : i,
                       .name = names_.OwnCopy(NameOf(i)),
                       .value = type == Type::kHash ? "1" : ""});
    }
    for (uint64_t i = 0; i < counters; ++i) {
      const Dot dot{ActorId{7}, kItems + 1 + i};
      const std::string name = NameOf(80 - 16 * (i % 6) + i / 6);
      type == Type::kHash ? IncrementField(container_, name, dot, 5)
                          : IncrementScore(container_, name, dot, 5);
      if (i % 4 == 0) ResetCount(container_, type, name);
    }
    Pack();
  }
  void Pack() {
    EncodeStored("key", container_, actors_, record_);
    ASSERT_TRUE(DecodeStored("key", record_, actors_, rest_, &packed_));
    ASSERT_EQ(packed_.count, kItems);
  }

  ElementsChange names_;
  Container container_;
  Container rest_;  // what the record has beside its packed items
  ActorTable actors_;
  std::string record_;
  PackedElements packed_;
};

TEST_F(PackedItems, AnswerAndChangeAsDecodedOnes) {
  for (const Type type : {Type::kHash, Type::kSet, Type::kSortedSet}) {
    Store(type, 2);
    for (uint64_t seed = 0; seed < 1000; ++seed) {
      const SmallCollection::Options options{.counts = seed % 2 == 0, .lasts = true};
      ASSERT_EQ(Story({packed_, &rest_, options}, seed), Story({&container_, type, options}, seed))
          << seed;
    }
  }
}

// The items have all forms of a head: with a dot, an actor, a clock, an odd order, and a name.
TEST_F(PackedItems, OfAListAnswerAndChangeAsDecodedOnes) {
  for (uint64_t i = 0; i < kItems; ++i) {
    Element item{.dot = {ActorId{i % 5 == 4 ? 8U : 7U}, i < 20 ? i + 1 : 1000 * i},
                 .hlc = Hlc::At(i % 2 == 0 ? 0 : 5000),
                 .type = Type::kList,
                 .order = kMiddlePlace + i * kPlaceStep + (i % 7 == 6 ? 3 : 0),
                 .value = names_.OwnCopy(NameOf(i))};
    if (i % 3 == 2) item.name = names_.OwnCopy(WholePathOf(item));
    Put(container_, item);
  }
  Pack();
  const SmallCollection::Options options{.lasts = true};
  for (uint64_t seed = 0; seed < 2000; ++seed) {
    ASSERT_EQ(Story({packed_, &rest_, options}, seed),
              Story({&container_, Type::kList, options}, seed))
        << seed;
  }
}

// A range adds all counts to the items. Without one, each command works out only its own item.
TEST_F(PackedItems, AnswerAlikeBeforeAndAfterAllCountsAreAdded) {
  for (const Type type : {Type::kHash, Type::kSortedSet}) {
    for (const uint64_t counters : {1, 3, 20}) {
      Store(type, 2, counters);
      for (uint64_t seed = 0; seed < 500; ++seed) {
        const SmallCollection::Options options{.counts = seed % 4 != 0, .lasts = true};
        SmallCollection added(&container_, type, options);
        added.ForEach([](const Item&) {});
        const std::string story = Story(std::move(added), seed);
        ASSERT_EQ(Story({packed_, &rest_, options}, seed), story) << seed;
        ASSERT_EQ(Story({&container_, type, options}, seed), story) << seed;
      }
    }
  }
}

TEST_F(PackedItems, AreStoredBesideTheirCountersAsDecodedOnes) {
  Store(Type::kHash, 1, 20);
  std::string again;
  EncodeStored("key", rest_, packed_, actors_, again);
  EXPECT_EQ(again, record_);
}

TEST_F(PackedItems, AreCountedUpToEachMember) {
  Store(Type::kSortedSet, kItems);
  SmallCollection members(packed_, nullptr, {});
  for (uint64_t i = 0; i <= kItems; ++i) {
    EXPECT_EQ(members.CountBefore(NameOf(i), /*with_equal=*/false), i);
    EXPECT_EQ(members.CountBefore(NameOf(i), /*with_equal=*/true), std::min(i + 1, kItems));
  }
}

}  // namespace
}  // namespace cartwheel::cluster::small_collection_test
