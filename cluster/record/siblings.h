// The siblings of one key as DYN.GET shows them, and what a client's write does to their number and
// to the client's context.
//
// Versions with the same value dot are one sibling: a write that only changed the expiry made no
// second value. The context that a client gets never covers a sibling that the client was not
// shown. Otherwise the client's next write would silently replace that sibling.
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

// Returns the siblings that have not expired, by (hlc, value dot) descending. Of versions with one
// value dot, only the one that expires last is returned. The first sibling has the bytes that
// ShownValue gives, with the counter's sum added. A key that has only increments gives one sibling
// without dot and time. The bytes are views into the container's bytes or into `text`.
std::vector<Version> SiblingsOf(const Container& container, int64_t now_ms, std::string& text);

// As SiblingsOf, for the item `name` of the collection that is shown. Returns one sibling for each
// version of the item, with its value or with its score as text. Returns none if there is no such
// item, or the key is a list. The bytes are views into the container's bytes or into `texts`.
std::vector<Version> SiblingsOfItem(const Container& container, std::string_view name,
                                    int64_t now_ms, std::deque<std::string>& texts);

// Describes a sibling without its value, for reports on siblings that a client was not shown.
// `bytes` is the length of the value.
struct SiblingHead {
  Dot value_dot;
  Hlc hlc;
  uint64_t bytes = 0;

  bool operator==(const SiblingHead&) const = default;
};
// Lists the siblings in the order of SiblingsOf, or none if HasSiblingsThatUnite. Overwrites `out`,
// whose capacity is reused.
void ListHeads(const Container& container, int64_t now_ms, std::vector<SiblingHead>& out);

// The number and the size of a key's stored values. Expired values count too, because they take
// room until they are removed.
struct ValuesStored {
  size_t values = 0;  // versions with the same value dot count as one value
  uint64_t bytes = 0;
};
ValuesStored StoredIn(const Container& container);
// Returns what would be stored after a client with the context `seen` writes a value of `bytes`.
ValuesStored StoredAfterWrite(const Container& container, const Seen& seen, uint64_t bytes);

// Returns what a client has seen after its write `written`. `after` is the key's container after
// that write. The result has `before`, the write itself, and all writes that are no longer live in
// `after`. These fill the gaps between the client's own dots, so that the context of a client that
// never reads does not grow with each write.
Seen SeenAfterWrite(const Container& after, const Seen& before, Dot written);

}  // namespace cartwheel::cluster
