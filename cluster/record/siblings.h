// The live values of one key as a client that knows of siblings sees them, and what its writes may
// make of them.
//
// Versions with the same value dot are one sibling: a write that only moved the expiry made no
// second value. What a client is told to have seen never covers a sibling that it was not shown, or
// its next write would lose that one silently.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/container.h"

namespace cartwheel::cluster {

// Limits on the distinct values of one key. At kSiblingsWarned the operator is warned. Beyond
// kMaxSiblings a client's write is refused unless it reduces them. Replication and repair ignore
// both limits.
inline constexpr size_t kSiblingsWarned = 8;
inline constexpr size_t kMaxSiblings = 64;

// The siblings that have not expired, the one that plain commands show first, the others by (hlc,
// value dot) descending; of one value the version that expires last. What was counted is added to
// the first as ShownValue does, in `text`. A key that was only counted is one sibling without dot
// and time. Bytes are views into the container's or into `text`.
std::vector<Version> SiblingsOf(const Container& container, int64_t now_ms, std::string& text);

// The same of one item of the collection that is shown: its value, or its score as text, once for
// each version of it. Empty if there is none. Bytes are views into the container's or into `texts`.
std::vector<Version> SiblingsOfItem(const Container& container, std::string_view name,
                                    int64_t now_ms, std::deque<std::string>& texts);

// A sibling without its bytes: what is told of one that a client was not shown.
struct SiblingHead {
  Dot value_dot;
  Hlc hlc;
  uint64_t bytes = 0;

  bool operator==(const SiblingHead&) const = default;
};
// Lists the siblings in the order of SiblingsOf, or none if HasSiblingsThatUnite. Overwrites `out`,
// whose capacity is reused.
void ListHeads(const Container& container, int64_t now_ms, std::vector<SiblingHead>& out);

// What is stored of a key's values, expired ones included: they take room until they are reaped.
struct ValuesStored {
  size_t values = 0;  // distinct ones
  uint64_t bytes = 0;
};
ValuesStored StoredIn(const Container& container);
// Returns what would be stored after a client with the context `seen` writes a value of `bytes`.
ValuesStored StoredAfterWrite(const Container& container, const Seen& seen, uint64_t bytes);

// Returns what a client has seen after its write `written`: `before`, the write itself, and all
// writes that are no longer live in `after`, the container after the write. The last part keeps the
// contexts of a client that only ever writes from growing.
Seen SeenAfterWrite(const Container& after, const Seen& before, Dot written);

}  // namespace cartwheel::cluster
