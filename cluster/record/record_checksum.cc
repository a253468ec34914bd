#include "cluster/record/record_checksum.h"

#include <xxhash.h>

#include "cluster/base/encoding.h"
#include "storage/checksum.h"

namespace cartwheel::cluster {

// Hashes the key and the record in two calls, with the first hash as the seed of the second. One
// hash over both would cost more: streaming XXH3 has to set up a 576-byte state, and joining the
// two pieces needs a copy. A change of either piece still changes the result.
uint32_t RecordChecksum(std::string_view store_key, std::string_view covered) {
  const XXH64_hash_t seed = XXH3_64bits(store_key.data(), store_key.size());
  return static_cast<uint32_t>(storage::ChecksumOf(covered, seed));
}

size_t AppendChecksum(std::string_view store_key, char* begin, char* end) {
  const auto covered = static_cast<size_t>(end - begin);
  StoreLittle<kChecksumBytes>(RecordChecksum(store_key, {begin, covered}), end);
  return covered + kChecksumBytes;
}

}  // namespace cartwheel::cluster
