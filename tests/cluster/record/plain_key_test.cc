#include "cluster/record/plain_key.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/record/apply.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/record/shown_value.h"
#include "tests/cluster/random_containers.h"
#include "tests/random.h"

namespace cartwheel::cluster::plain_key_test {
namespace {

constexpr std::string_view kStoreKey = "the store key of a test";
constexpr ActorId kWriter{0x1122'3344'5566'7788};

// The states of a key that one actor writes, and now and then forgets.
std::vector<Container> History(uint64_t seed) {
  Random random(seed);
  std::vector<Container> states;
  Container key;
  for (uint64_t number = 1; number <= 12; ++number) {
    const Dot dot{kWriter, number};
    const DecisionNumber decision = random.Percent(30) ? number / 4 << kDecisionBits | number : 0;
    const auto expire_at = static_cast<ExpireAt>(random.Below(3) * 100);
    if (random.Percent(10)) key = {};
    const uint64_t kind = random.Below(4);
    if (kind == 0) {
      Increment(key, dot, static_cast<int64_t>(random.Below(9)) - 4);
    } else if (kind == 1 && !key.versions.empty()) {
      Version moved = key.versions[0];
      key.versions.clear();
      moved.dot = dot;
      moved.expire_at = expire_at;
      Put(key, moved);
    } else {
      DiscardAll(key);
      NoteDecision(key, decision);
      kind == 2 ? NoteDeletion(key, dot)
                : Put(key, {.dot = dot,
                            .value_dot = decision == 0 ? dot : Dot{kDeciders, decision},
                            .hlc = {number},
                            .expire_at = expire_at,
                            .bytes = random.Percent(50) ? "7" : "text"});
    }
    states.push_back(key);
  }
  return states;
}

Container Expanded(const PlainKey& key) {
  Container container;
  key.ExpandTo(container);
  return container;
}

TEST(PlainKey, IsEncodedDigestedAndShownAsItsContainer) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    for (const Container& container : History(seed)) {
      const auto key = PlainKey::Of(container);
      ASSERT_TRUE(key && Expanded(*key) == container) << "seed " << seed;
      std::string ours;
      std::string theirs;
      EncodeToMessage(*key, ours);
      ASSERT_EQ(ours, MessageOf(container));
      ActorTable actors;
      EncodeStored(kStoreKey, *key, actors, ours);
      EncodeStored(kStoreKey, container, actors, theirs);
      ASSERT_EQ(ours, theirs);
      PlainKey decoded;
      ASSERT_TRUE(DecodeSound(ours, actors, decoded) && decoded == *key);
      ASSERT_EQ(DigestOfRecord(kStoreKey, *key), DigestOfRecord(kStoreKey, container));
      Seen seen;
      seen.Assign(*key);
      ASSERT_TRUE(seen == SeenOf(container));
      const auto shown = ShownValue(*key, 150, ours);
      const auto expected = ShownValue(container, 150, theirs);
      ASSERT_EQ(shown.has_value(), expected.has_value());
      ASSERT_TRUE(!shown ||
                  (shown->bytes == expected->bytes && shown->expire_at == expected->expire_at));
    }
  }
}

TEST(PlainKey, IsDecodedFromExactlyTheMessagesOfItsContainers) {
  Random random(1);
  std::vector<Container> containers = RandomContainers(1, 200).states();
  for (uint64_t seed = 1; seed <= 100; ++seed) containers.append_range(History(seed));
  int decoded = 0;
  for (int round = 0; round < 100'000; ++round) {
    std::string message = MessageOf(containers[random.Below(containers.size())]);
    if (random.Percent(80))
      message[random.Below(message.size())] = static_cast<char>(random.Below(6));
    if (random.Percent(5)) message.resize(random.Below(message.size() + 2));
    std::string_view in = message;
    Container container;
    const bool is_whole = TakeFromMessage(in, container) && in.empty();
    PlainKey key;
    const bool is_plain = DecodeFromMessage(message, key);
    ASSERT_TRUE((is_plain ? std::optional(key) : std::nullopt) ==
                (is_whole ? PlainKey::Of(container) : std::nullopt))
        << "round " << round;
    decoded += is_plain ? 1 : 0;
  }
  EXPECT_GT(decoded, 10'000);
}

TEST(PlainKey, ReplacesOnlyWhatItsContainerReplaces) {
  int replaced = 0;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    std::vector<Container> states = History(seed);
    states.emplace_back();
    ReceivedDots received;
    for (uint64_t number = 1; number <= seed % 13; ++number) received.Add({kWriter, number});
    for (const Container& local : states) {
      for (const Container& copy : std::span(states).first(states.size() - 1)) {
        if (!Replaces(*PlainKey::Of(copy), PlainKey::Of(local).value_or(PlainKey{}), received))
          continue;
        ASSERT_TRUE(Replaces(copy, local, received)) << "seed " << seed;
        ++replaced;
      }
    }
  }
  EXPECT_GT(replaced, 5'000);
}

}  // namespace
}  // namespace cartwheel::cluster::plain_key_test
