#include "cluster/record/spliced_record.h"

#include <algorithm>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "cluster/record/container_codec.h"
#include "cluster/record/splices.h"
#include "storage/patch.h"
#include "tests/random.h"

namespace cartwheel::cluster::spliced_record_test {
namespace {

constexpr std::string_view kStoreKey = "the key";

std::string HeadOf(uint64_t number, ExpireAt expire_at, ActorTable& actors) {
  const Dot dot{ActorId{7}, number};
  Container container;
  Put(container,
      Version{.dot = dot, .value_dot = dot, .hlc = {}, .expire_at = expire_at, .bytes = {}});
  std::string head;
  EncodeStored(kStoreKey, container, actors, head);
  return head;
}

TEST(SplicedRecord, IsAfterEachSplicingWhatItWouldBeIfEncodedAnew) {
  Random random(1);
  ActorTable actors;
  std::string value(3000, 'a');
  std::string record;
  EncodeSpliced(value, {}, HeadOf(1, kNoExpiry, actors), record);
  for (uint64_t number = 2; number < 500; ++number) {
    Splices splices;
    for (uint64_t left = random.Below(4); left > 0; --left) {
      const uint64_t reach = value.size() + (random.Percent(5) ? 3000 : 0);
      const uint64_t offset = random.Percent(20) ? value.size() : random.Below(reach);
      const size_t length = 1 + random.Below(random.Percent(5) ? 2500 : 4);
      splices.Write(offset, std::string(length, static_cast<char>(random.Next())));
    }
    const ExpireAt expire_at = random.Percent(50) ? kNoExpiry : 5000;
    const std::string head = HeadOf(number, expire_at, actors);
    std::string scratch;
    SplicingOf(*SplicedRecord::Split(record), splices.List(), head, scratch).ApplyTo(record);
    std::string anew;
    EncodeSpliced(value, splices.List(), head, anew);
    ASSERT_TRUE(record == anew) << number;
    splices.ApplyTo(value);
    Container decoded;
    ASSERT_TRUE(DecodeStored(kStoreKey, record, actors, decoded));
    ASSERT_TRUE(decoded.versions[0].bytes == value);
    ASSERT_EQ(PeekMayBeHidden(record), expire_at != kNoExpiry);
  }
}

TEST(SplicedRecord, TakesNoPatchOfAnotherVersion) {
  ActorTable actors;
  const auto version = [&actors](uint64_t number) {
    std::string record;
    EncodeSpliced(std::string(3000, 'a') + std::to_string(number), {},
                  HeadOf(number, kNoExpiry, actors), record);
    return record;
  };
  std::string patch;
  std::string patched;
  ASSERT_EQ(version(2).size(), version(3).size());
  ASSERT_TRUE(storage::MakePatch(version(3), version(4), patch));
  EXPECT_TRUE(storage::ApplyPatch(version(3), patch, patched));
  EXPECT_FALSE(storage::ApplyPatch(version(2), patch, patched));
}

TEST(SplicedRecord, WithAnyWrongBitOrKeyOrOrderOfBlocksIsRefused) {
  ActorTable actors;
  std::string record;
  EncodeSpliced(std::string(1024, 'a') + std::string(1024, 'b'), {}, HeadOf(1, kNoExpiry, actors),
                record);
  Container decoded;
  ASSERT_TRUE(DecodeStored(kStoreKey, record, actors, decoded));
  EXPECT_FALSE(DecodeStored("another key", record, actors, decoded));
  for (size_t bit = 0; bit < record.size() * 8; ++bit) {
    std::string damaged = record;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ 1 << bit % 8);
    ASSERT_FALSE(DecodeStored(kStoreKey, damaged, actors, decoded)) << bit;
    ASSERT_FALSE(DecodeStored(kStoreKey, record.substr(0, bit / 8), actors, decoded)) << bit;
  }
  std::swap_ranges(record.begin() + 1, record.begin() + 1025, record.begin() + 1025);
  EXPECT_FALSE(DecodeStored(kStoreKey, record, actors, decoded));
}

// If two blocks could have the same hash, they would hide each other in the digest.
TEST(SplicedRecord, HasAnotherDigestForEachPlaceOfOneBit) {
  ActorTable actors;
  const std::string head = HeadOf(1, kNoExpiry, actors);
  std::set<uint64_t> digests;
  constexpr size_t kBytes = 1013;
  for (size_t bit = 0; bit < kBytes * 8; ++bit) {
    std::string value(kBytes, '\0');
    value[bit / 8] = static_cast<char>(1 << bit % 8);
    std::string record;
    EncodeSpliced(value, {}, head, record);
    digests.insert(SplicedRecord::Split(record)->digest);
  }
  EXPECT_EQ(digests.size(), kBytes * 8);
}

}  // namespace
}  // namespace cartwheel::cluster::spliced_record_test
