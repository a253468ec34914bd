#include "cluster/record/pending_index.h"

#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/base/byte_fields.h"

namespace cartwheel::cluster::pending_index_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

class PendingIndexTest : public testing::Test {
 protected:
  static std::string ValueOf(const std::string& consumer) { return "\x05\x01" + consumer; }
  void Insert(GroupNumber group, const std::string& consumer, uint64_t ms) {
    index_.Insert(NameOfPending(group, {ms, 0}), ValueOf(consumer));
  }
  std::map<std::string, uint64_t> Counts(GroupNumber group) const {
    std::map<std::string, uint64_t> counts;
    index_.ForEachConsumer(
        group, [&](std::string_view name, uint64_t count) { counts[std::string(name)] += count; });
    return counts;
  }
  std::vector<uint64_t> Ids(GroupNumber group, std::string_view consumer,
                            uint64_t first_ms = 0) const {
    std::vector<uint64_t> ids;
    index_.ForEachId(group, consumer, {first_ms, 0}, [&](StreamId id) {
      ids.push_back(id.ms);
      return true;
    });
    return ids;
  }

  PendingIndex index_;
};

TEST_F(PendingIndexTest, KeepsGroupsAndConsumersApartWhateverTheirNames) {
  Insert(0, "a", 300);
  Insert(0, "a", 2);
  Insert(0, "a\x03", 3);
  Insert(0, "", 4);
  Insert(1, "a", 5);
  EXPECT_THAT(Counts(0), ElementsAre(Pair("", 1), Pair("a", 2), Pair("a\x03", 1)));
  EXPECT_THAT(Counts(2), IsEmpty());
  EXPECT_THAT(Ids(0, "a"), ElementsAre(2, 300));
  EXPECT_THAT(Ids(0, "a", 3), ElementsAre(300));
  EXPECT_THAT(Ids(1, "a"), ElementsAre(5));
  EXPECT_THAT(Ids(1, "b"), IsEmpty());
}

TEST_F(PendingIndexTest, ForgetsAConsumerWithItsLastEntry) {
  Insert(0, "a", 1);
  index_.Erase(NameOfPending(0, {1, 0}), ValueOf("a"));
  EXPECT_THAT(Counts(0), IsEmpty());
}

TEST_F(PendingIndexTest, OrdersAGroupByDeliveryAndThenById) {
  const auto delivered_at = [](uint64_t ms) {
    std::string value;
    ByteWriter(value).Varint(ms).Varint(1);
    return value;
  };
  index_.Insert(NameOfPending(1, {1, 0}), delivered_at(256));
  index_.Insert(NameOfPending(1, {300, 0}), delivered_at(255));
  index_.Insert(NameOfPending(1, {2, 0}), delivered_at(255));
  index_.Insert(NameOfPending(1, {3, 0}), delivered_at(7));
  index_.Erase(NameOfPending(1, {3, 0}), delivered_at(7));
  Insert(0, "a", 4);
  Insert(2, "a", 5);
  std::vector<uint64_t> ids;
  index_.ForEachIdByDelivery(1, [&](StreamId id) {
    ids.push_back(id.ms);
    return true;
  });
  EXPECT_THAT(ids, ElementsAre(2, 300, 1));
}

TEST_F(PendingIndexTest, PassesOverOtherItems) {
  index_.Insert(NameOfEntry({1, 0}), ValueOf("a"));
  index_.Insert(NameOfConsumer(0, "a"), ValueOf("a"));
  EXPECT_THAT(Counts(0), IsEmpty());
}

}  // namespace
}  // namespace cartwheel::cluster::pending_index_test
