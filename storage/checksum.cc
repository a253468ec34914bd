#include "storage/checksum.h"

// Long inputs gain more from the library's wide instructions than from inlining.
#undef XXH_INLINE_ALL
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

}  // namespace cartwheel::storage
