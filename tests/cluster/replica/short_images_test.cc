#include "cluster/replica/short_images.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/record/store_key.h"
#include "storage/memory_engine.h"

namespace cartwheel::cluster::short_images_test {
namespace {

constexpr auto kData = storage::Keyspace::kData;

// Returns the shortened image of a record that changes from `before` to `after`.
std::string ImageOf(const std::string& before, const std::string& after) {
  const auto engine = storage::NewMemoryEngine();
  std::string store_key;
  EncodeStoreKey({0, "k"}, store_key);
  engine->Put(kData, store_key, before);
  OpenKeys keys;
  BeforeImages images;
  {
    const OpenKeys::Capture capture(keys, images, OpenKeys::Capture::Kind::kOpens);
    keys.BeforeChange(*engine, store_key);
  }
  after.empty() ? engine->Delete(kData, store_key) : engine->Put(kData, store_key, after);
  BeforeImages::Taken taken = images.Take();
  ShortenImages(*engine, taken);
  std::vector<BeforeImage> parsed;
  EXPECT_TRUE(ParseBeforeImages(taken.bytes, parsed));
  return std::string(parsed.at(0).record);
}

TEST(ShortenImages, KeepsOnlyWhatLeadsBack) {
  const std::string before(10'000, 'a');
  for (std::string after : {before, "head" + before.substr(4), before + "longer",
                            before.substr(0, 9'900), before.substr(0, 9'999) + "z"}) {
    const std::string image = ImageOf(before, after);
    ASSERT_TRUE((BeforeImage{{}, image}.is_of_splice()));
    EXPECT_LT(image.size(), 200U);
    storage::Splicing::Decode(std::string_view(image).substr(1))->ApplyTo(after);
    EXPECT_EQ(after, before);
  }
}

TEST(ShortenImages, LeavesTheImageOfAReplacedOrShortRecordWhole) {
  const std::string before(10'000, 'a');
  for (const std::string& after : {std::string(10'000, 'b'), before.substr(5'000), std::string()})
    EXPECT_EQ(ImageOf(before, after), before);
  EXPECT_EQ(ImageOf("short", "short"), "short");
}

}  // namespace
}  // namespace cartwheel::cluster::short_images_test
