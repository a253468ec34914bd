#include "cluster/record/plain_record.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/record/record_checksum.h"
#include "tests/cluster/random_containers.h"
#include "tests/random.h"

namespace cartwheel::cluster::plain_record_test {
namespace {

constexpr std::string_view kStoreKey = "a store key";
constexpr ActorId kWriter{0x1122'3344'5566'7788};

void Set(Container& container, uint64_t number, ExpireAt expire_at, DecisionNumber decision = 0) {
  const Dot dot{kWriter, number};
  DiscardAll(container);
  NoteDecision(container, decision);
  Put(container, {.dot = dot,
                  .value_dot = decision == 0 ? dot : Dot{kDeciders, decision},
                  .hlc = {0x0102'0304'0506'0708},
                  .expire_at = expire_at,
                  .bytes = "value"});
}

void Expire(Container& container, uint64_t number) {
  Version moved = container.versions[0];
  container.versions.clear();
  moved.dot.number = number;
  moved.expire_at = 77;
  Put(container, moved);
}

// The states of a key under SET, SET again, EXPIRE, SET NX, EXPIRE, and of another under INCRBY.
std::vector<Container> UsualContainers() {
  std::vector<Container> all;
  Container string;
  string.own_contiguous = true;
  Set(string, 300, kNoExpiry);
  all.push_back(string);
  Set(string, 305, 1'700'000'000'000);
  all.push_back(string);
  Expire(string, 400);
  all.push_back(string);
  Set(string, 401, kNoExpiry, uint64_t{1} << 50);
  all.push_back(string);
  Expire(string, kMaxDotNumber);
  all.push_back(string);
  Container counter;
  counter.own_contiguous = true;
  for (uint64_t number = 1; const int64_t delta : {int64_t{1}, int64_t{-5}, INT64_MAX}) {
    Increment(counter, {kWriter, number++}, delta);
    all.push_back(counter);
  }
  return all;
}

void ExpectSame(const Container& container, const std::string& plain, ActorTable& actors) {
  std::string general;
  EncodeStored(kStoreKey, container, actors, general);
  Container decoded;
  ASSERT_TRUE(DecodeStored(kStoreKey, plain, actors, decoded));
  EXPECT_TRUE(decoded == container);
  EXPECT_LT(plain.size(), general.size());
  EXPECT_EQ(PeekMayBeHidden(plain), PeekMayBeHidden(general));
  EXPECT_EQ(PeekMayBeDecided(plain, actors), PeekMayBeDecided(general, actors));
}

TEST(PlainRecord, HasTheseBytes) {
  ActorTable actors;
  std::string record;
  ASSERT_TRUE(EncodePlain(kStoreKey, UsualContainers()[0], actors, record));
  EXPECT_EQ(CoveredBy(record),
            std::string_view("\xb1\0\xac\x02\x08\x07\x06\x05\x04\x03\x02\x01value", 17));
  ASSERT_TRUE(EncodePlain(kStoreKey, UsualContainers()[6], actors, record));
  EXPECT_EQ(CoveredBy(record), "\xb3\x01\x02\x01\x01\x05");
}

TEST(PlainRecord, IsTheFormOfTheStringsAndCountersOfOneWriter) {
  ActorTable actors;
  for (uint64_t other = 1; other < 40; ++other) {
    for (const Container& container : UsualContainers()) {
      ActorTable with_writer = actors;
      std::string record;
      ASSERT_TRUE(EncodePlain(kStoreKey, container, with_writer, record));
      ExpectSame(container, record, with_writer);
    }
    actors.NumberOf(ActorId{other});
  }
}

TEST(PlainRecord, LosesNothingOfAnyContainerThatItTakes) {
  size_t taken = 0;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    Random random(seed);
    const RandomContainers containers(seed, 12);
    for (int i = 0; i < 20; ++i) {
      const Container& container = containers.Pick(random);
      ActorTable actors;
      std::string record;
      if (!EncodePlain(kStoreKey, container, actors, record)) {
        EXPECT_EQ(actors.size() + record.size(), 0U);
        continue;
      }
      ++taken;
      ExpectSame(container, record, actors);
    }
  }
  EXPECT_GT(taken, 20U);
}

TEST(PlainRecord, OtherBytesAreAFaultOrTheOneFormOfASoundContainer) {
  for (const Container& container : UsualContainers()) {
    ActorTable actors;
    std::string record;
    ASSERT_TRUE(EncodePlain(kStoreKey, container, actors, record));
    const auto check = [&](const std::string& bytes) {
      Container decoded;
      if (!PeekIsPlain(bytes) || !DecodeSound(bytes, actors, decoded, nullptr)) {
        EXPECT_TRUE(decoded == Container());
        return;
      }
      EXPECT_TRUE(decoded.IsConsistent());
      std::string again;
      ASSERT_TRUE(EncodePlain(kStoreKey, decoded, actors, again));
      EXPECT_EQ(CoveredBy(again), CoveredBy(bytes));
    };
    for (size_t at = 0; at < record.size(); ++at) {
      check(record.substr(0, at));
      for (int byte = 0; byte < 256; ++byte) {
        std::string other = record;
        other[at] = static_cast<char>(byte);
        check(other);
        EXPECT_EQ(HasRightChecksum(kStoreKey, other), other == record);
      }
    }
  }
}

TEST(PlainRecord, IsNoFormOfAMessage) {
  std::string_view message("\xb0\0\0\0\0", 5);
  Container decoded;
  EXPECT_FALSE(TakeFromMessage(message, decoded));
}

}  // namespace
}  // namespace cartwheel::cluster::plain_record_test
