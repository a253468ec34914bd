#include "cluster/record/stream_item.h"

#include <set>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "cluster/record/store_key.h"
#include "tests/random.h"

namespace cartwheel::cluster::stream_item_test {
namespace {

TEST(StreamItem, HasPlacesThatAscendWithTheIds) {
  Random random(1);
  const auto any_number = [&random] { return random.Next() >> random.Below(64); };
  std::set<StreamId> ids;
  for (int i = 0; i < 2000; ++i) {
    const uint64_t ms = any_number();
    for (int j = 0; j < 4; ++j) ids.insert({ms + random.Below(3), any_number()});
  }
  ItemPlace entry = PlaceOfStreamItem(FirstNameOf(StreamPart::kEntry));
  ItemPlace pending = PlacesOfPending().first;
  for (const StreamId id : ids) {
    ASSERT_LE(std::exchange(entry, PlaceOfStreamItem(NameOfEntry(id))),
              PlaceOfStreamItem(NameOfEntry(id)));
    ASSERT_LE(std::exchange(pending, PlaceOfStreamItem(NameOfPending(5, id))),
              PlaceOfStreamItem(NameOfPending(5, id)));
  }
  EXPECT_LE(pending, PlacesOfPending().last);
  EXPECT_LT(entry, PlaceOfStreamItem(FirstNameOf(StreamPart::kHead)));
}

TEST(StreamItem, HasAPlaceOfItsOwnUnlessBothNumbersAreHuge) {
  for (const StreamId id :
       {StreamId{20261229120000, 7}, StreamId{1798540000000000000, 4'000'000'000},
        StreamId{1798540000000, uint64_t{1} << 62}, StreamId{UINT64_MAX - 1, 0}}) {
    const ItemPlace place = PlaceOfStreamItem(NameOfEntry(id));
    EXPECT_LT(place, PlaceOfStreamItem(NameOfEntry({id.ms, id.sequence + 1})));
    EXPECT_LT(place, PlaceOfStreamItem(NameOfEntry({id.ms + 1, 0})));
  }
}

TEST(StreamItem, HasAPageWhoseStoreKeyHasOnlyCoarsePlacesUnlessItsRangeIsFine) {
  std::string root;
  EncodeStoreKey({3, "key"}, root);
  for (const PageRange range :
       {PageRange::Coarse(5, 9), PageRange{ItemPlace(5, 1), ItemPlace(5, 3).previous()},
        PageRange{ItemPlace(5, 1), ItemPlace(5, 1, 7)}}) {
    std::string page;
    EncodePageKey(root, range, page);
    EXPECT_EQ(page.size(), root.size() + (range.is_coarse()         ? 16
                                          : range.needs_tiebreaks() ? 64
                                                                    : 48));
    EXPECT_EQ(DecodeStoreKey(page)->page, range);
    EXPECT_EQ(DecodeStoreKey(page)->key, "key");
  }
}

}  // namespace
}  // namespace cartwheel::cluster::stream_item_test
