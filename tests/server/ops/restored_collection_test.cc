#include "server/ops/restored_collection.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/base/rendezvous.h"
#include "server/ops/listpack.h"
#include "server/ops/payload_budget.h"
#include "tests/server/ops/dump_payloads.h"

namespace cartwheel::server::restored_collection_test {
namespace {

using cluster::Type;

struct Sample {
  std::string_view from;
  std::string_view payload;
  std::string_view holds;
};

// As each server answered DUMP.
constexpr std::array kSamples{
    Sample{"Redis 6.2.6, quicklist of ziplists",
           "0e0117170000000f000000030000016103f2020568656c6c6fff09006b79137e92a37347",
           "list a 1 hello"},
    Sample{"Redis 6.2.6, intset", "0b0e0200000003000000010002000300090075f00d2e39e82eaa",
           "set 1 2 3"},
    Sample{"Redis 6.2.6, table", "0203c0010161016209001f281dac03ac2f82", "set 1 a b"},
    Sample{"Redis 6.2.6, ziplist",
           "0c252500000022000000080000016303042d696e660601610303312e3505016203f302f802f4ff0900fa87"
           "6b94ba5bd3b8",
           "zset c -inf a 1.5 b 2 7 3"},
    Sample{"Redis 6.2.6, skiplist",
           "050301620000000000000040c3094046016161e03900016161000000000000f83f0163000000000000f0ff"
           "09002eb1f87265f9db3b",
           "zset c -inf aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 1.5 "
           "b 2"},
    Sample{"Redis 6.2.6, ziplist",
           "0d181800000013000000040000016603017603016e03c03930ff0900cb7ceb4f2f7d06a0",
           "hash f v n 12345"},
    Sample{"Redis 6.2.6, table", "0402016ec139300166c3094046017676e03900017676090001aa944d4145639c",
           "hash n 12345 f "
           "vvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvvv"},
    Sample{"Redis 7.0.15, quicklist of listpacks",
           "1201021313000000030081610201018568656c6c6f06ff0a00a21038a516cf7d51", "list a 1 hello"},
    Sample{"Redis 7.0.15, listpack",
           "1121210000000800816302842d696e660581610283312e3504816202020107010301ff0a0076ed84014c65"
           "5529",
           "zset c -inf a 1.5 b 2 7 3"},
    Sample{"Redis 7.0.15, listpack",
           "1014140000000400816602817602816e02f1393003ff0a00295e989381be5650", "hash f v n 12345"},
    Sample{"Redis 7.2.11, listpack", "140f0f00000003008162028161020101ff0b0007d3cc00bf510018",
           "set b a 1"},
    Sample{"Redis 7.4.7, a hash whose fields expire no more",
           "1900204aa9d1010000181800000006008166028176020001816e02f13930030001ff0c00734d98354fe7af"
           "6d",
           "hash f v n 12345"},
    Sample{"Redis 8.8.0, quicklist",
           "1201021313000000030081610201018568656c6c6f06ff0e00d04be0da45fc6920", "list a 1 hello"},
    Sample{"Valkey 9.0.3, listpack", "140f0f00000003008162028161020101ff5000a126b8e2dc9c8e65",
           "set b a 1"},
    Sample{"Valkey 9.0.3, table", "040201660176016ec1393050004e3af5f6754e9105", "hash f v n 12345"},
};

TEST(RestoredCollection, IsWhatTheServerHadDumped) {
  for (const Sample& sample : kSamples) {
    EXPECT_EQ(HeldBy(FromHex(sample.payload)), sample.holds) << sample.from;
  }
}

// No server at hand writes them any more.
TEST(RestoredCollection, OldFormsAreTaken) {
  EXPECT_EQ(HeldBy(WithFooter("01020161c001", 6)), "list a 1");
  EXPECT_EQ(HeldBy(WithFooter("0303016103312e350162fe0163ff", 6)), "zset c -inf a 1.5 b inf");
  EXPECT_EQ(HeldBy(WithFooter("09100203666f6f0300626172016e010031ff", 6)), "hash foo bar n 1");
  EXPECT_EQ(HeldBy(WithFooter("0a17170000000f000000030000016103f2020568656c6c6fff", 6)),
            "list a 1 hello");
}

// Redis 7.4 keeps an element of 9000 bytes as it is: here a shorter one.
TEST(RestoredCollection, AListMayHavePlainNodes) {
  EXPECT_EQ(HeldBy(WithFooter("1202020a0a0000000100816102ff010378797a", 12)), "list a xyz");
  EXPECT_EQ(HeldBy(WithFooter("12010100", 12)), kDumpBadFormat);
  EXPECT_EQ(HeldBy(WithFooter("1201030378797a", 12)), kDumpBadFormat);
}

TEST(RestoredCollection, EmptyNodesOfAListAreSkipped) {
  EXPECT_EQ(HeldBy(WithFooter("12020207070000000000ff020a0a0000000100816102ff")), "list a");
}

// From Redis 7.4.7 and Valkey 9.0.3.
TEST(RestoredCollection, HashesWithFieldsThatExpireAreTaken) {
  for (const std::string_view payload :
       {"1900204aa9d101000020200000000600816e02f1393003f400204aa9d1010000098166028176020001ff0c0093"
        "aaf6fc37f4c233",
        "1800204aa9d101000002000166c3094046017676e0390001767601016ec139300c009b78cf6f269239b6",
        "160201660176ffffffffffffffff016ec1393000204aa9d1010000500063490bcc69bf0ed0"}) {
    EXPECT_THAT(HeldBy(FromHex(payload)), testing::AllOf(testing::StartsWith("hash "),
                                                         testing::HasSubstr("n 12345 (expires)")));
  }
}

TEST(RestoredCollection, HashesThatCouldHaveSuchFieldsAndHaveNoneAreTaken) {
  EXPECT_EQ(HeldBy(WithFooter("18000000000000000001000166"
                              "0176",
                              12)),
            "hash f v");
  EXPECT_EQ(HeldBy(WithFooter("160101660176ffffffffffffffff", 80)), "hash f v");
}

TEST(RestoredCollection, NothingAndHalfAnItemAreABadFormat) {
  for (const std::string_view hex : {
           "0100",
           "0200",
           "0300",
           "0400",
           "0500",
           "0e00",
           "1200",
           "0b080200000000000000",  // an empty intset
           "1007070000000000ff",    // empty listpacks
           "1107070000000000ff",
           "1407070000000000ff",
           "12010207070000000000ff",
           "0d0b0b0000000a0000000000ff",                      // an empty ziplist
           "090200ff",                                        // an empty zipmap
           "100a0a0000000100816102ff",                        // a field without a value
           "110a0a0000000100816102ff",                        // a member without a score
           "1900000000000000000d0d0000000200816102817602ff",  // no expiry behind a value
           "04010161",
       }) {
    EXPECT_EQ(HeldBy(WithFooter(hex, 12)), kDumpBadFormat) << hex;
  }
}

TEST(RestoredCollection, DuplicatesAreABadFormat) {
  for (const std::string_view hex : {
           "020201610161",  // a set
           "0402016101780161"
           "0179",                                          // a hash
           "05020161000000000000f03f01610000000000000040",  // a sorted set
           "140d0d0000000200816102816102ff",                // a set in a listpack
           "10131300000004008161028178028161028179"
           "02ff",                          // a hash in one
           "090c0201610100780161010079ff",  // a hash in a zipmap
       }) {
    EXPECT_EQ(HeldBy(WithFooter(hex, 12)), kDumpBadFormat) << hex;
  }
}

TEST(RestoredCollection, ScoresThatAreNoNumbersAreABadFormat) {
  for (const std::string_view hex : {
           "05010161000000000000f87f",            // nan
           "03010161fd",                          // nan
           "030101610178",                        // x
           "0301016100",                          // no text
           "110d0d0000000200816102817802ff",      // x in a listpack
           "110f0f0000000200816102836e616e04ff",  // nan in one
       }) {
    EXPECT_EQ(HeldBy(WithFooter(hex)), kDumpBadFormat) << hex;
  }
}

TEST(RestoredCollection, LengthsBeyondThePayloadAreABadFormat) {
  for (const std::string_view type : {"01", "02", "03", "04", "05", "0e", "12"}) {
    const std::string hex = std::string(type) + "81ffffffffffffffff" + "0161";
    EXPECT_EQ(HeldBy(WithFooter(hex)), kDumpBadFormat) << hex;
  }
}

TEST(RestoredCollection, BytesBehindItAreABadFormat) {
  EXPECT_EQ(HeldBy(WithFooter("02010161")), "set a");
  EXPECT_EQ(HeldBy(WithFooter("0201016100")), kDumpBadFormat);
}

TEST(RestoredCollection, NamesAndValuesHaveALimitAndTheirSumHasNone) {
  const std::string payload = DumpOf(Type::kHash, {{"four", "4444"}, {"more", "5555"}});
  EXPECT_EQ(HeldBy(payload, 4), "hash four 4444 more 5555");
  EXPECT_EQ(HeldBy(payload, 3), kDumpBadFormat);
}

// A compressed byte stands for some forty equal elements.
TEST(RestoredCollection, AFewBytesDoNotStandForMillionsOfElements) {
  const auto list_of = [](int elements) {
    ListpackWriter listpack;
    for (int i = 0; i < elements; ++i) listpack.Add("1");
    std::string content = FromHex("120102");
    AppendRdbString(listpack.Finish(), content);
    return WithChecksum(content + FromHex("0a00"));
  };
  EXPECT_TRUE(DecodeRedisDump(list_of(1'000'000), kStringLimit));
  const std::string payload = list_of(1'200'000);
  EXPECT_LT(payload.size(), 40'000);
  EXPECT_EQ(HeldBy(payload), kDumpTooManyItems);
}

TEST(RestoredCollection, APayloadIsCompressedAsFarAsItsBudgetGoesAndNoFurther) {
  const std::string zeros(8000, '\0');
  for (const auto& [items, bytes] : {std::pair(PayloadBudget::kFreeItems, uint64_t{0}),
                                     {uint64_t{0}, PayloadBudget::kFreeBytes}}) {
    PayloadBudget budget;
    budget.Count(items, bytes);
    EXPECT_TRUE(budget.FitsIn(1));
    std::string payload;
    for (int i = 0; i < 100; ++i) {
      budget.Append(zeros, 4000, payload);
      ASSERT_TRUE(budget.FitsIn(payload.size())) << i;
    }
    EXPECT_FALSE(budget.FitsIn(payload.size() / 2));
  }
}

// ---- random ones

std::string RandomText(uint64_t& random) {
  const uint64_t kind = cluster::NextRandom(random);
  if (kind % 3 == 0) {
    return std::to_string(static_cast<int64_t>(cluster::NextRandom(random)) >> (kind >> 8) % 64);
  }
  std::string text;
  for (uint64_t left = (kind >> 8) % (kind % 16 == 1 ? 5000 : 40); left > 0; --left) {
    text.push_back(static_cast<char>(cluster::NextRandom(random) >> 8 & (kind % 2 == 0 ? 1 : 255)));
  }
  return text;
}

// Without duplicates.
cluster::PlainCollection RandomCollection(Type type, uint64_t& random) {
  cluster::PlainCollection collection(type);
  for (uint64_t left = cluster::NextRandom(random) % 150 + 1; left > 0; --left) {
    const std::string name = RandomText(random);
    const std::string value = RandomText(random);
    const double score =
        std::ldexp(static_cast<double>(static_cast<int64_t>(cluster::NextRandom(random))),
                   -static_cast<int>(cluster::NextRandom(random) % 128));
    switch (type) {
      case Type::kList:
        collection.Insert(collection.size(), std::array<std::string_view, 1>{value});
        break;
      case Type::kSet: collection.Put({.name = name}); break;
      case Type::kSortedSet: collection.Put({.name = name, .score = score}); break;
      default: collection.Put({.name = name, .value = value}); break;
    }
  }
  return collection;
}

TEST(RestoredCollection, RandomOnesComeBack) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    uint64_t random = seed;
    const auto type = static_cast<Type>(1 + seed % 4);
    cluster::PlainCollection collection = RandomCollection(type, random);
    const std::string payload = EncodeRedisDump({.type = type, .bytes = {}}, &collection, {});
    const auto restored = DecodeRedisDump(payload, kStringLimit);
    ASSERT_TRUE(restored) << restored.error();
    OwnedItems items = ItemsOf(std::get<cluster::ElementsChange>(*restored));
    OwnedItems expected = collection.items();
    if (type == Type::kSet) {  // those of integers come back sorted
      std::ranges::sort(items, {}, &OwnedItems::value_type::name);
      std::ranges::sort(expected, {}, &OwnedItems::value_type::name);
    }
    EXPECT_EQ(items, expected);
  }
}

// ---- damaged ones, behind a checksum that is right

// Whether a payload is refused, or gives a collection as there may be one.
bool IsHandled(const std::string& content) {
  const auto value = DecodeRedisDump(WithChecksum(content), kStringLimit);
  if (!value) return value.error().starts_with("ERR ");
  const auto* const elements = std::get_if<cluster::ElementsChange>(&*value);
  if (elements == nullptr) return true;
  std::vector<std::string_view> names;
  for (const auto& put : elements->puts) names.push_back(put.name);
  std::ranges::sort(names);
  const bool unique = std::ranges::adjacent_find(names) == names.end();
  return !names.empty() && (unique || elements->type == Type::kList);
}

std::string WithoutChecksum(std::string_view hex) {
  return FromHex(hex.substr(0, hex.size() - 16));
}

TEST(RestoredCollection, EveryChangedByteIsRefusedOrGivesAnotherCollection) {
  for (const Sample& sample : kSamples) {
    const std::string content = WithoutChecksum(sample.payload);
    for (size_t at = 0; at < content.size() - 2; ++at) {
      std::string changed = content;
      for (int value = 0; value < 256; ++value) {
        changed[at] = static_cast<char>(value);
        ASSERT_TRUE(IsHandled(changed)) << sample.from << ToHex(changed);
      }
    }
  }
}

TEST(RestoredCollection, EveryTruncationIsRefused) {
  for (const Sample& sample : kSamples) {
    const std::string content = WithoutChecksum(sample.payload);
    const std::string version = content.substr(content.size() - 2);
    for (size_t size = 0; size < content.size() - 2; ++size) {
      const std::string payload = WithChecksum(content.substr(0, size) + version);
      EXPECT_EQ(HeldBy(payload), kDumpBadFormat) << sample.from << size;
    }
  }
}

}  // namespace
}  // namespace cartwheel::server::restored_collection_test
