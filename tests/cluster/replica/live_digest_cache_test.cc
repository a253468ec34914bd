#include "cluster/replica/live_digest_cache.h"

#include <string>

#include <gtest/gtest.h>

#include "cluster/record/container_codec.h"
#include "cluster/record/merkle_tree.h"

namespace cartwheel::cluster::live_digest_cache_test {
namespace {

// A list of one actor, with a table of actors of its own.
struct StoredList {
  explicit StoredList(ActorId actor) {
    for (uint64_t i = 1; i <= 100; ++i)
      Put(whole, {.dot = {actor, i},
                  .hlc = {},
                  .type = Type::kList,
                  .order = kMiddlePlace + i * kPlaceStep,
                  .value = "x"});
    EncodeStored("key", whole, actors, record);
    Container rest;
    EXPECT_TRUE(DecodeStored("key", record, actors, rest, &packed));
  }

  Container whole;
  ActorTable actors;
  std::string record;
  PackedElements packed;
};

TEST(LiveDigestCache, AnswerFromMemoryOnlyForTheSameDots) {
  constexpr uint64_t kNoted = 42;
  StoredList list(ActorId{7});
  LiveDigestCache digests;
  EXPECT_EQ(digests.Of(list.packed, list.whole.context), DigestOfLive(list.whole));
  digests.Note(list.packed, list.whole.context, kNoted);
  EXPECT_EQ(digests.Of(list.packed, list.whole.context), kNoted);

  const StoredList other(ActorId{8});
  ASSERT_EQ(other.record, list.record);
  EXPECT_EQ(digests.Of(other.packed, other.whole.context), DigestOfLive(other.whole));

  const Element expiry{.dot = {ActorId{7}, 101}, .hlc = {}, .type = Type::kExpiry, .order = 5000};
  std::string bytes;
  EditExpiry(list.packed, &expiry, list.actors, bytes);
  EXPECT_EQ(digests.Of(list.packed, list.whole.context),
            DigestOfLive(list.whole) ^ DigestOfLive(expiry.dot));
}

}  // namespace
}  // namespace cartwheel::cluster::live_digest_cache_test
