#include "storage/checksum.h"

// Long inputs gain more from the library's wide instructions than from inlining.
#undef XXH_INLINE_ALL
#define XXH_STATIC_LINKING_ONLY  // the streaming state on the stack
#include <xxhash.h>
// A library that chooses its instructions at run time comes with this header, which renames its
// functions.
#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
#include <xxh_x86dispatch.h>
#endif

namespace cartwheel::storage {

uint64_t ChecksumOf(std::string_view bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

uint64_t ChecksumOfPieces(std::span<const std::string_view> pieces, uint64_t seed) {
  if (pieces.size() == 1) [[likely]]
    return ChecksumOf(pieces[0], seed);
  XXH3_state_t state;
  XXH3_INITSTATE(&state);
  XXH3_64bits_reset_withSeed(&state, seed);
  for (const std::string_view piece : pieces)
    XXH3_64bits_update(&state, piece.data(), piece.size());
  return XXH3_64bits_digest(&state);
}

uint64_t ChecksumWithSecret(std::string_view bytes, std::span<const uint8_t> secret) {
  return XXH3_64bits_withSecret(bytes.data(), bytes.size(), secret.data(), secret.size());
}

}  // namespace cartwheel::storage
