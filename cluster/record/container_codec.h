// A container as bytes: stored under its key, and sent between nodes.
//
//   u8      format version << 4 | flags (1 own_contiguous, 2 a counter follows, 4 in the stored
//           form: nothing is live, or something expires; 8 a collection has siblings)
//   context: varint number of actors, of each: actor, varint number of intervals, of each: varint
//           distance of its first number from the last one before it (0 at first), varint length-1
//   versions: varint number, of each: actor, varint number, u64 hlc, u8 type << 4 | flags (1 other
//           value dot, 2 expiry), [actor, varint number], [u48 expiry], varint length, bytes
//   counter: varint number of entries, of each: actor, varint first number, total: varint distance
//           from the first number, varint added, varint taken, and reset: varint number, and if it
//           is not 0 varint added, varint taken
//   format 3, of a collection: varint number of its counters, of each: u8 type, varint length and
//           name, counter; and the elements (element_codec.h). Behind the sums of a reset these
//           counters have the varint number of `reset_by`, and its actor if that is not 0
//   format 4, of a root: as format 3, whose elements are expiries; varint length and the dots that
//           are cleared, with the drafts (pages.h). Then in the stored form: u8 type, and the
//           strays as a context. In a message: varint number of pages, of each: u64 first place,
//           u64 last place, container
//   formats 5 and 6: as 3 and 4, with items of a stream or fields that expire, or of a stream's
//           root. So release 0.2 can tell that a later version wrote them
//   u32     stored form only: RecordChecksum of all that
//
// The number of the last decision stands in the context, as the interval from 1 of the actor
// kDeciders. So a release without decisions reads such a record, and keeps the number.
//
// Integers are little endian; varints are LEB128, in their shortest form. An actor is a varint of
// the partition's ActorTable in the stored form, and its u64 id in a message, whose frame has a
// checksum of its own. own_contiguous is never sent. A container has exactly one stored form under
// a table; with one version by one actor it takes about 28 bytes beside the value.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "cluster/record/actor_table.h"
#include "cluster/record/container.h"

namespace cartwheel::cluster {

struct ElementBase;     // element_codec.h
struct PackedElements;  // packed_elements.h

inline constexpr uint8_t kContainerFormat = 2;  // 1 was never released
inline constexpr uint8_t kElementsFormat = 3;
inline constexpr uint8_t kRootFormat = 4;
inline constexpr uint8_t kLaterElementsFormat = 5;
inline constexpr uint8_t kLaterRootFormat = 6;

enum class ContainerFault : uint8_t {
  kTooShort,
  kNewerFormat,  // written by a later version
  kChecksum,
  kUnknownActor,  // a number that the partition's table does not have
  kMalformed,     // ill-formed, not in the one order, or inconsistent
  kChanged,       // no damage: pages have changed while a script was paused
};

// One line for a person: what is wrong with the record.
std::string_view Describe(ContainerFault fault);

// Overwrites `out`, whose capacity is reused. `out` must not hold the versions' bytes. Actors that
// are new are added to the table, which then has to be stored too. Elements are stored against
// `base`, if it is of their type: so most of a record stays as it was when its oldest element goes.
void EncodeStored(std::string_view store_key, const Container& container, ActorTable& actors,
                  std::string& out, const ElementBase* base = nullptr);
// Does the same for a container whose items are `packed`.
void EncodeStored(std::string_view store_key, const Container& container,
                  const PackedElements& packed, ActorTable& actors, std::string& out);
// Never trusts the bytes. Overwrites `out`, whose capacity is reused; after a fault it is empty.
// The versions' bytes are views into `record`. If `packed` is given and the items can stay packed,
// `packed` gets them and `out` has no elements. Otherwise `packed` is left empty.
std::expected<void, ContainerFault> DecodeStored(std::string_view store_key,
                                                 std::string_view record, const ActorTable& actors,
                                                 Container& out, PackedElements* packed = nullptr);
// The same for a record whose checksum is known to match.
std::expected<void, ContainerFault> DecodeSound(std::string_view record, const ActorTable& actors,
                                                Container& out, PackedElements* packed);

// Returns the size of the record of a key that was written once, with this value.
size_t RecordBytesOf(const Value& value);

// What the record says of itself, unverified: whether plain commands may find nothing under its key
// now or at some time. Tells which records are worth decoding without reading large ones to their
// end.
bool PeekMayBeHidden(std::string_view record);
// Whether the record says, unverified, that its key has pages.
inline bool PeekIsRoot(std::string_view record) {
  const int format = record.empty() ? 0 : static_cast<uint8_t>(record[0]) >> 4;
  return format == kRootFormat || format == kLaterRootFormat;
}

// An empty container in a message: its format, no actors, no versions.
inline constexpr std::string_view kEmptyContainer{"\x20\0\0", 3};
static_assert(kEmptyContainer[0] == kContainerFormat << 4);

// Appends to `out`.
void EncodeToMessage(const Container& container, std::string& out);
// Never trusts the bytes, and takes what it reads off `in`, or nothing when there is a fault.
// Overwrites `out` like DecodeStored; views into `in`.
std::expected<void, ContainerFault> TakeFromMessage(std::string_view& in, Container& out);

}  // namespace cartwheel::cluster
