#include "server/ops/redis_dump.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/record/stream_item.h"
#include "tests/server/ops/dump_payloads.h"

namespace cartwheel::server::redis_dump_test {
namespace {

std::string Bytes(size_t count) {
  std::string bytes;
  for (size_t i = 0; i < count; ++i) bytes.push_back(static_cast<char>(i));
  return bytes;
}

std::string Repeat(std::string_view text, int times) {
  std::string repeated;
  for (int i = 0; i < times; ++i) repeated += text;
  return repeated;
}

// Values and what DUMP of redis-server 7.0.15 answers for them.
std::vector<std::pair<std::string, std::string>> PayloadsOfRedis() {
  return {
      {"", "00000a005d9b5c400f7fa2da"},
      {"hello", "000568656c6c6f0a006372df766534200a"},
      {"0", "00c0000a009840a778f8500308"},
      {"-128", "00c0800a009966326d2f0c5bd9"},
      {"127", "00c07f0a000db5eb315254c514"},
      {"128", "00c180000a00eb7ab3b510cf4b65"},
      {"-32769", "00c2ff7fffff0a00aee34c4d06c68536"},
      {"2147483647", "00c2ffffff7f0a002c74e59ee02eada1"},
      {"2147483648", "000a323134373438333634380a00e7b129a34c1d76ee"},
      {"007", "00033030370a007258e27b4c69bad9"},
      {std::string(20, 'x'), "001478787878787878787878787878787878787878780a005b3c81eca58cc56b"},
      {std::string(21, 'x'), "00c30615017878e00a000a00941a83676017192f"},
      {std::string(63, 'a'), "00c3093f016161e032000161610a00c7b454c16b8866cb"},
      {Bytes(64),
       "004040000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f2021222324252627"
       "28292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f0a008c0c07acf508b445"},
      {Repeat("foobar", 50), "00c311412c06666f6f62617266e0ff05e112070161720a00790ab52a24715c55"},
  };
}

TEST(RedisDump, GivesTheSameBytesAsRedis) {
  for (const auto& [value, payload] : PayloadsOfRedis()) {
    EXPECT_EQ(ToHex(DumpOfString(value)), payload) << value;
  }
}

TEST(RedisDump, TakesThePayloadsOfRedis) {
  for (const auto& [value, payload] : PayloadsOfRedis()) {
    EXPECT_EQ(HeldBy(FromHex(payload)), "string " + value);
  }
}

TEST(RedisDump, EveryFlippedBitIsAWrongVersionOrChecksum) {
  const std::string payload = DumpOfString("some value");
  for (size_t bit = 0; bit < payload.size() * 8; ++bit) {
    std::string damaged = payload;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_EQ(HeldBy(damaged), kDumpVersionOrChecksum) << bit;
  }
}

TEST(RedisDump, EveryTruncationIsAWrongVersionOrChecksum) {
  const std::string payload = DumpOfString("some value");
  for (size_t size = 0; size < payload.size(); ++size) {
    EXPECT_EQ(HeldBy(payload.substr(0, size)), kDumpVersionOrChecksum);
  }
}

TEST(RedisDump, VersionsThatAreKnownAreTaken) {
  for (const uint8_t of_redis_or_valkey : {1, 9, 11, 12, 14, 80, 81}) {
    EXPECT_EQ(HeldBy(WithFooter("000161", of_redis_or_valkey)), "string a");
  }
  EXPECT_EQ(HeldBy(WithFooter("000161", 100)), kDumpVersionOrChecksum);
}

TEST(RedisDump, BytesThatAreNoValueBehindARightChecksumAreABadFormat) {
  for (const std::string_view hex : {
           "",    // no type
           "00",  // no string
           "08",
           "f361",
           "ff61",      // types that do not exist
           "00056162",  // fewer bytes than the length says
           "00016162",  // more
       }) {
    EXPECT_EQ(HeldBy(WithFooter(hex)), kDumpBadFormat) << hex;
  }
}

// Of redis-server 7.0.15 and 8.8.0.
TEST(RedisDump, StreamsAreTaken) {
  for (const std::string_view stream :
       {"130110000000000000000100000000000000011d1d0000000a0001010001010181660200010201000100018176"
        "020401ff0101010101000001000a00ff55ab626ac035db",
        "1b0110000000000000000100000000000000011d1d0000000a0001010001010181660200010201000100018176"
        "020401ff010101010100000100406440640000000e00577306f12d036ad7"}) {
    EXPECT_EQ(HeldBy(FromHex(stream)), "stream " + cluster::NameOfEntry({1, 1}) + " " +
                                           cluster::FirstNameOf(cluster::StreamPart::kHead));
  }
}

TEST(RedisDump, TypesThatDoNotExistHereAreNamed) {
  const std::string refusal =
      "ERR Only strings, lists, sets, sorted sets, hashes, streams, JSON and Bloom filters can be "
      "restored: the payload "
      "holds ";
  EXPECT_EQ(HeldBy(WithFooter("0761")), refusal + "the value of a module");
  EXPECT_EQ(HeldBy(WithFooter("1c61", 14)), refusal + "an array");
  EXPECT_EQ(HeldBy(WithFooter("1661", 12)), refusal + "a hash of a release candidate of Redis 7.4");
  EXPECT_EQ(HeldBy(WithFooter("1d61", 14)), refusal + "a value of an unknown type");
}

TEST(RedisDump, AFilterWithOldHashesIsRefusedForThatReason) {
  EXPECT_EQ(HeldBy(WithFooter("07813016e5a289bef804020002010201")),
            "ERR the Bloom filter has hashes of 32 bits, which only Redis knows");
}

TEST(RedisDump, ValuesAboveTheLimitAreABadFormat) {
  for (const std::string_view value : {"0123456789x", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}) {
    const std::string payload = DumpOfString(value);
    EXPECT_EQ(HeldBy(payload, value.size()), "string " + std::string(value));
    EXPECT_EQ(HeldBy(payload, value.size() - 1), kDumpBadFormat);
  }
}

TEST(RedisDump, FunctionsComeBack) {
  const std::vector<std::string_view> codes{"#!lua name=a", "#!lua name=b"};
  const auto restored = DecodeFunctionsDump(EncodeFunctionsDump(codes), kStringLimit);
  EXPECT_EQ(restored, (std::vector<std::string>{"#!lua name=a", "#!lua name=b"}));
}

TEST(RedisDump, WhatIsNoFunctionIsRefusedAsOne) {
  EXPECT_EQ(DecodeFunctionsDump(DumpOfString("a"), kStringLimit),
            std::unexpected("ERR given type is not a function"));
  EXPECT_EQ(DecodeFunctionsDump(WithFooter("f50561"), kStringLimit),
            std::unexpected("ERR failed loading the given functions payload"));
  EXPECT_EQ(DecodeFunctionsDump("f5", kStringLimit), std::unexpected(kDumpVersionOrChecksum));
}

}  // namespace
}  // namespace cartwheel::server::redis_dump_test
