// The limit for results that hold a value more than once.
//
// A short command can name a large value a million times, and its result would take all memory. The
// first copy of each value is free, since the data set has room for it too. A command asks before
// it writes anything, so the error costs little time and no memory.
#pragma once

#include <cstddef>
#include <set>
#include <string_view>

namespace cartwheel::server {

inline constexpr size_t kMostRepeatedBytes = 256UL << 20;
inline constexpr std::string_view kRepeatsTooMuch =
    "ERR the result is too long: it repeats values beyond the limit of 256 MiB";

// The result has `count` values. Those for which `name_of(index)` is equal are one and the same.
// `bytes_of` is asked only of a value that is named again.
template <typename NameOf, typename BytesOf>
bool AreRepeatsTooLong(size_t count, NameOf name_of, BytesOf bytes_of) {
  std::set<decltype(name_of(0))> seen;
  size_t repeated = 0;
  for (size_t i = 0; i < count && repeated <= kMostRepeatedBytes; ++i) {
    if (!seen.insert(name_of(i)).second) repeated += bytes_of(i);
  }
  return repeated > kMostRepeatedBytes;
}

// The same where sizes cost less than names: a short result needs no look at the names.
template <typename NameOf, typename BytesOf>
bool RepeatsTooMuch(size_t count, NameOf name_of, BytesOf bytes_of) {
  size_t all = 0;
  for (size_t i = 0; i < count && all <= kMostRepeatedBytes; ++i) all += bytes_of(i);
  return all > kMostRepeatedBytes && AreRepeatsTooLong(count, name_of, bytes_of);
}

}  // namespace cartwheel::server
