#include "cluster/replica/counts.h"

#include <algorithm>

#include <xxhash.h>

#include "cluster/base/encoding.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kCountBytes = 8;
constexpr size_t kCountsChecksumAt = 1 + size_t{kMaxDatabases} * 2 * kCountBytes;
constexpr size_t kCountsBytes = kCountsChecksumAt + 4;

uint32_t ChecksumOfCounts(const char* bytes) {
  return static_cast<uint32_t>(XXH3_64bits(bytes, kCountsChecksumAt));
}

// Then the first byte is damaged: a later version would have made the checksum with its own format.
bool DiffersOnlyInFormat(std::string_view bytes) {
  if (bytes.size() != kCountsBytes) return false;
  std::string mended(bytes);
  return std::ranges::any_of(std::array{kCountsFormat, kCountsOfNewFormats}, [&](uint8_t format) {
    mended[0] = static_cast<char>(format);
    return LoadLittle<4>(mended.data() + kCountsChecksumAt) == ChecksumOfCounts(mended.data());
  });
}

}  // namespace

void EncodeCounts(const DatabaseCounts& counts, std::string& out, uint8_t format) {
  out.resize(kCountsBytes);
  char* at = out.data();
  *at++ = static_cast<char>(format);
  for (const Counts& database : counts) {
    StoreLittle<kCountBytes>(database.keys, at);
    StoreLittle<kCountBytes>(database.expires, at + kCountBytes);
    at += 2 * kCountBytes;
  }
  StoreLittle<4>(ChecksumOfCounts(out.data()), at);
}

std::expected<DatabaseCounts, CountsFault> DecodeCounts(std::string_view bytes) {
  if (bytes.empty()) return std::unexpected(CountsFault::kDamaged);
  // Before all else, as a later format may have another length. Format 0 never existed.
  const auto format = static_cast<uint8_t>(bytes[0]);
  if (format > kCountsOfNewFormats && !DiffersOnlyInFormat(bytes))
    return std::unexpected(CountsFault::kNewerFormat);
  if (format == 0 || format > kCountsOfNewFormats || bytes.size() != kCountsBytes ||
      LoadLittle<4>(bytes.data() + kCountsChecksumAt) != ChecksumOfCounts(bytes.data())) {
    return std::unexpected(CountsFault::kDamaged);
  }
  DatabaseCounts counts;
  const char* at = bytes.data() + 1;
  for (Counts& database : counts) {
    database.keys = LoadLittle<kCountBytes>(at);
    database.expires = LoadLittle<kCountBytes>(at + kCountBytes);
    at += 2 * kCountBytes;
  }
  return counts;
}

}  // namespace cartwheel::cluster
