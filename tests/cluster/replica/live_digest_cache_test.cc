#include "cluster/replica/live_digest_cache.h"

#include <string>

#include <gtest/gtest.h>

#include "cluster/record/container_codec.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/record/record_checksum.h"

namespace cartwheel::cluster::live_digest_cache_test {
namespace {

// A list of one actor, with a table of actors of its own.
struct StoredList {
  explicit StoredList(ActorId actor, uint64_t removed = 1) {
    for (uint64_t i = 1; i <= 100; ++i)
      Put(whole, {.dot = {actor, i},
                  .hlc = {},
                  .type = Type::kList,
                  .order = kMiddlePlace + i * kPlaceStep,
                  .value = "x"});
    EraseElements(whole.elements, [=](const Element& each) { return each.dot.number == removed; });
    EncodeStored("key", whole, actors, record);
    Container rest;
    EXPECT_TRUE(DecodeStored("key", record, actors, rest, &packed));
  }

  LiveDigestCache::Record stored() const {
    return {"key", whole.context, packed, ChecksumIn(record)};
  }

  Container whole;
  ActorTable actors;
  std::string record;
  PackedElements packed;
};

TEST(LiveDigestCache, AnswerFromMemoryOnlyForTheSameDots) {
  constexpr uint64_t kNoted = 42;
  const StoredList list(ActorId{7});
  LiveDigestCache digests;
  EXPECT_EQ(digests.Of(list.stored()), DigestOfLive(list.whole));
  digests.Note(list.stored(), kNoted);
  EXPECT_EQ(digests.Of(list.stored()), kNoted);

  const StoredList of_other_actor(ActorId{8});
  ASSERT_EQ(of_other_actor.record, list.record);
  EXPECT_EQ(digests.Of(of_other_actor.stored()), DigestOfLive(of_other_actor.whole));

  const StoredList with_other_dots(ActorId{7}, 2);
  ASSERT_EQ(with_other_dots.whole.context, list.whole.context);
  EXPECT_EQ(digests.Of(with_other_dots.stored()), DigestOfLive(with_other_dots.whole));
}

}  // namespace
}  // namespace cartwheel::cluster::live_digest_cache_test
