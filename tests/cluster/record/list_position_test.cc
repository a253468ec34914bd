#include "cluster/record/list_position.h"

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/record/element.h"
#include "tests/random.h"

namespace cartwheel::cluster::list_position_test {
namespace {

class List {
 public:
  // The items get their dots by Commit.
  void Insert(size_t rank, uint64_t count = 1) {
    PositionsBetween positions(rank == 0 ? nullptr : &items[rank - 1],
                               rank == items.size() ? nullptr : &items[rank], count);
    for (; count > 0; --count) {
      const auto [order, name] = positions.Next();
      items.insert(items.begin() + static_cast<ptrdiff_t>(rank++),
                   {.dot = {ActorId{}, ++number_},
                    .hlc = {},
                    .type = Type::kList,
                    .order = order,
                    .name = names_.emplace_back(name)});
    }
  }
  void Set(size_t rank) {
    items[rank].name = names_.emplace_back(WholePathOf(items[rank]));
    items[rank].dot = {ActorId{}, ++number_};
  }
  void Commit(uint64_t actor) {
    for (Element& item : items) {
      if (IsNew(item)) item.dot.actor = ActorId{actor};
    }
  }
  bool IsInOrder() const {
    return std::ranges::adjacent_find(items, [](const Element& a, const Element& b) {
             return ComparePositions(a, b) >= 0;
           }) == items.end();
  }
  size_t LongestName() const { return std::ranges::max(names_, {}, &std::string::size).size(); }

  std::vector<Element> items;

 private:
  std::deque<std::string> names_;
  uint64_t number_ = 0;
};

TEST(ListPosition, PushesHaveNoName) {
  List list;
  for (int i = 0; i < 100; ++i) list.Insert(i % 2 == 0 ? 0 : list.items.size(), 3);
  EXPECT_TRUE(list.IsInOrder());
  EXPECT_EQ(list.LongestName(), 0U);
}

TEST(ListPosition, InsertionsAtOnePivotTakeOneMoreStep) {
  for (const bool after : {true, false}) {
    List list;
    list.Insert(0, 2);
    for (int i = 0; i < 300; ++i) {
      list.Insert(after ? 1 : list.items.size() - 1);
      list.Commit(1);
    }
    EXPECT_TRUE(list.IsInOrder());
    EXPECT_EQ(list.LongestName(), 24U);
  }
}

TEST(ListPosition, ThereIsRoomBeyondTheFirstAndTheLastPlace) {
  List list;
  list.Insert(0, 2);
  list.items.front().order = 1;
  list.items.back().order = UINT64_MAX;
  for (int i = 0; i < 10; ++i) list.Insert(i % 2 == 0 ? 0 : list.items.size());
  EXPECT_TRUE(list.IsInOrder());
}

TEST(ListPosition, TheOrderHoldsWhateverDotsNewItemsGet) {
  for (uint64_t seed = 0; seed < 10; ++seed) {
    Random random(seed);
    List list;
    for (int i = 0; i < 150; ++i) {
      list.Insert(list.items.size() / 2, 1 + random.Below(2));
      if (random.Percent(30)) list.Set(list.items.size() / 2);
      if (random.Percent(30)) list.Commit(random.Next());
      ASSERT_TRUE(list.IsInOrder()) << "seed " << seed << ", step " << i;
    }
    EXPECT_GT(list.LongestName(), 48U);
  }
}

}  // namespace
}  // namespace cartwheel::cluster::list_position_test
