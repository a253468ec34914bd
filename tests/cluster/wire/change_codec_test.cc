#include "cluster/wire/change_codec.h"

#include <utility>

#include <gtest/gtest.h>

namespace cartwheel::cluster::change_codec_test {
namespace {

std::vector<Change> OfEachKind() {
  auto items = ElementsChange::Replacing(Type::kHash, 99);
  items.Append({.name = "f", .value = "v", .expire_at = 5});
  items.Drop({ActorId{4}, 2}, ItemPlaceOf(Type::kHash, "g"));
  items.added.push_back({.name = "n", .integer = -3, .score = 0.5});
  items.reset.emplace_back("r");
  Splices splices;
  splices.Write(1000, "x");
  std::vector<Change> changes;
  changes.push_back(Change::Elements(std::move(items)));
  changes.push_back(Change::Splice(std::move(splices), 7));
  changes.push_back(Change::PutSparse("table", 8));
  changes.push_back(Change::Add(INT64_MIN));
  changes.push_back(Change::Vanish());
  changes.push_back(Change::Expire(kMaxExpireAt));
  return changes;
}

TEST(ChangeCodec, KeepsEachKindOfChange) {
  const std::string bytes = EncodeChanges(OfEachKind());
  const std::vector<Change> changes = DecodeChanges(bytes).value();
  ASSERT_EQ(EncodeChanges(changes), bytes);
  EXPECT_EQ(changes[0].elements().puts[0].expire_at, 5);
  EXPECT_EQ(changes[0].elements().added[0].score, 0.5);
  EXPECT_EQ(changes[1].splices().end(), 1001U);
  EXPECT_TRUE(changes[2].is_sparse());
  EXPECT_EQ(changes[3].delta(), INT64_MIN);
  EXPECT_TRUE(changes[4].vanishes());
  EXPECT_EQ(changes[5].expire_at(), kMaxExpireAt);
}

TEST(ChangeCodec, RefusesAChangeThatIsCutOffOrOfNoKind) {
  for (const Change& change : OfEachKind()) {
    std::string bytes = EncodeChanges({&change, 1});
    for (size_t size = 1; size < bytes.size(); ++size)
      EXPECT_FALSE(DecodeChanges(bytes.substr(0, size)));
    bytes[0] = 99;
    EXPECT_FALSE(DecodeChanges(bytes));
  }
}

}  // namespace
}  // namespace cartwheel::cluster::change_codec_test
