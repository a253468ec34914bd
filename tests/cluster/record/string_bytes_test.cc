#include "cluster/record/string_bytes.h"

#include <string>

#include <gtest/gtest.h>

#include "tests/random.h"

namespace cartwheel::cluster::string_bytes_test {
namespace {

// Makes a few writes of up to 20 bytes, both as splices and in `plain`.
Splices WriteSome(Random& random, uint64_t below, std::string& plain) {
  Splices splices;
  for (uint64_t offset = random.Below(below), left = 1 + random.Below(4); left > 0; --left) {
    const std::string bytes(1 + random.Below(20), static_cast<char>(random.Below(4)));
    offset = offset - std::min<uint64_t>(offset, 15) + random.Below(30);
    splices.Write(offset, bytes);
    plain.resize(std::max(plain.size(), offset + bytes.size()));
    plain.replace(offset, bytes.size(), bytes);
  }
  return splices;
}

void ExpectToRead(const Value& value, const std::string& plain, Random& random) {
  ASSERT_EQ(LengthOf(value), plain.size());
  ASSERT_TRUE(WholeBytesOf(value) == plain);
  const uint64_t first = random.Below(plain.size());
  std::string part(random.Below(random.Percent(50) ? 30 : plain.size()), 'x');
  std::string expected = plain.substr(first, part.size());
  expected.resize(part.size());
  ReadPart(value, first, part);
  ASSERT_TRUE(part == expected);
  part.assign(part.size(), '\0');
  std::string told = part;
  ForEachPart(value, first, first + part.size(), [&](uint64_t offset, std::string_view bytes) {
    EXPECT_FALSE(told.substr(offset - first, bytes.size()).contains('x')) << offset;
    told.replace(offset - first, bytes.size(), bytes.size(), 'x');
    part.replace(offset - first, bytes.size(), bytes);
  });
  ASSERT_TRUE(part == expected);
}

TEST(StringBytes, AreThoseOfAPlainStringWhileItIsSparseAndAfterItHasFilled) {
  Random random(1);
  std::string plain(40'000, '\0');
  Splices last;
  last.Write(plain.size() - 1, {"\0", 1});
  Change stored = AsPut({.bytes = {}, .unstored = &last});
  int sparse_writes = 0;
  for (int i = 0; i < 600; ++i) {
    Value value{.is_sparse = stored.is_sparse(), .bytes = stored.bytes()};
    ASSERT_NO_FATAL_FAILURE(ExpectToRead(value, plain, random));
    const Splices splices = WriteSome(random, plain.size(), plain);
    value.unstored = &splices;
    Change next = AsPut(value);
    ASSERT_NO_FATAL_FAILURE(ExpectToRead(value, plain, random));
    sparse_writes += next.is_sparse() ? 1 : 0;
    stored = std::move(next);
  }
  EXPECT_GT(sparse_writes, 100);
  EXPECT_FALSE(stored.is_sparse());
}

TEST(StringBytes, BecomeSparseOnlyBehindAWideGap) {
  const auto is_sparse = [](size_t bytes, uint64_t offset) {
    Splices splices;
    splices.Write(offset, "x");
    return AsPut({.bytes = std::string(bytes, 'a'), .unstored = &splices}).is_sparse();
  };
  EXPECT_TRUE(is_sparse(100, 100'000));
  EXPECT_FALSE(is_sparse(100, 1'000));
  EXPECT_FALSE(is_sparse(50'000, 100'000));
}

TEST(StringBytes, HaveNoPartsForTheZerosBetweenUnstoredSplices) {
  Splices splices;
  splices.Write(1, "x");
  splices.Write(1'000'000, "y");
  size_t bytes = 0;
  ForEachPart({.bytes = "abc", .unstored = &splices}, 0, 2'000'000,
              [&bytes](uint64_t, std::string_view part) { bytes += part.size(); });
  EXPECT_EQ(bytes, 4U);
}

TEST(StringBytes, OfADamagedTableStayWithinIt) {
  Random random(2);
  for (int i = 0; i < 2000; ++i) {
    std::string table(random.Below(120), '\0');
    for (size_t at = 0; at < table.size(); at += 1 + random.Below(4))
      table[at] = static_cast<char>(at == 2 || at == 3 ? 0 : random.Next());
    const Value value{.is_sparse = true, .bytes = table};
    std::string plain = WholeBytesOf(value);
    ASSERT_EQ(plain.size(), LengthOf(value));
    const Splices splices = WriteSome(random, 500, plain);
    const Change next = AsPut({.is_sparse = true, .bytes = table, .unstored = &splices});
    ASSERT_EQ(LengthOf(Value{.is_sparse = next.is_sparse(), .bytes = next.bytes()}), plain.size());
  }
}

}  // namespace
}  // namespace cartwheel::cluster::string_bytes_test
