// A container as bytes: stored under its key, and sent between nodes.
//
//   u8      format version << 4 | flags (1 own_contiguous, 2 a counter follows, 4 in the stored
//           form: nothing is live, or something expires; 8 a collection has siblings)
//   context: varint number of actors, of each: actor, varint number of intervals, of each: varint
//           distance of its first number from the last one before it (0 at first), varint length-1
//   versions: varint number, of each: actor, varint number, u64 hlc, u8 type << 4 | flags, [actor,
//           varint number], [u48 expiry], varint length, bytes. Flag 1: Version::value_dot differs
//           from the version's dot, and follows. Flag 2: an expiry follows. Flag 4: the bytes are
//           a table (sparse_string.h)
//   counter: varint number of entries, of each (Counter::Entry):
//           first     actor, varint number
//           total     varint distance from the first number, varint added, varint taken
//           reset     varint number; unless it is 0: varint added, varint taken
//           reset_by  only in an item's counter with a reset: varint number; unless it is 0: actor
//
// That is format 2, of a string or a tombstone. The later formats append to it:
//   format 3, of a collection: varint number of its counters, of each: u8 type, varint length and
//           name, counter; and the elements (element_codec.h)
//   format 4, of a root: as format 3, whose elements are expiries; varint length and the dots that
//           are cleared, with the drafts, which are collections that are not shown yet
//           (cleared_dots.h). Then in the stored form: u8 type, and the strays as a context. In a
//           message: varint number of pages, of each: its range (page_range.h), container
//   formats 5 and 6: as 3 and 4. 5 is for stream items or fields that expire, 6 for a stream's
//           stored root
//   format 8: as 4, for a root whose cleared dots have trims, or the stored root of a document or
//           of chunks
//   format 9: as 3, for the items of a JSON document
//   format 10: as 3, for chunks (chunks.h)
//   u32     stored form only: RecordChecksum of all that
//
// Format 7 is another stored form of a long string (spliced_record.h), and format 11 a shorter one
// of most strings and counters (plain_record.h).
//
// The number of the last decision is encoded as a part of the context: as an interval of the actor
// kDeciders from 1 to that number.
//
// Integers are little endian; varints are LEB128, in their shortest form. In the stored form an
// actor is its number in the partition's ActorTable, as a varint. In a message it is its u64 id. A
// message needs no checksum here, as its frame has one. own_contiguous is never sent. With a given
// ActorTable, EncodeStored gives a container exactly one form.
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

inline constexpr uint8_t kContainerFormat = 2;  // no release has used format 1
inline constexpr uint8_t kElementsFormat = 3;
inline constexpr uint8_t kRootFormat = 4;
inline constexpr uint8_t kLaterElementsFormat = 5;
inline constexpr uint8_t kLaterRootFormat = 6;
inline constexpr uint8_t kLatestRootFormat = 8;
inline constexpr uint8_t kJsonFormat = 9;
inline constexpr uint8_t kChunksFormat = 10;
inline constexpr uint8_t kPlainFormat = 11;
inline constexpr uint8_t kNewestFormat = kPlainFormat;

// The flags in the first byte.
enum ContainerFlags : uint8_t {
  kOwnContiguous = 1,
  kHasCounter = 2,
  kMayBeHidden = 4,
  kHasSiblings = 8,
};

enum class ContainerFault : uint8_t {
  kTooShort,
  kNewerFormat,  // a later release has written the bytes
  kChecksum,
  kUnknownActor,  // the record has an actor number that the partition's ActorTable lacks
  kMalformed,     // the bytes are ill-formed, not in the required order, or inconsistent
  kChanged,       // nothing is damaged, but pages have changed while a script was paused
};

// Returns one line for people that says what is wrong with the record.
std::string_view Describe(ContainerFault fault);

// Encodes the stored form into `out`, whose capacity is reused. The container's views must not
// point into `out`. New actors are added to `actors`, which then has to be stored too. Elements are
// encoded as differences from `base`, if that has their type. With the base of the old record, most
// bytes stay the same even when the oldest element is removed.
void EncodeStored(std::string_view store_key, const Container& container, ActorTable& actors,
                  std::string& out, const ElementBase* base = nullptr);
// Encodes the stored form of a collection whose items are in `packed`, and not in `container`.
void EncodeStored(std::string_view store_key, const Container& container,
                  const PackedElements& packed, ActorTable& actors, std::string& out);
// Encodes a key that is not empty as its container would be, in format 2.
void EncodeStored(std::string_view store_key, const PlainKey& key, ActorTable& actors,
                  std::string& out);
// Decodes and checks a stored record, which may be any bytes. Overwrites `out`, whose capacity is
// reused; after a fault `out` is empty. The versions' bytes are views into `record`. If `packed` is
// given and the items can stay packed, `packed` gets them and `out` has no elements. Otherwise
// `packed` is left empty.
std::expected<void, ContainerFault> DecodeStored(std::string_view store_key,
                                                 std::string_view record, const ActorTable& actors,
                                                 Container& out, PackedElements* packed = nullptr);
// Whether the record, which may be any bytes, has the checksum that it needs under this store key.
bool HasRightChecksum(std::string_view store_key, std::string_view record);
// Works like DecodeStored, but skips the checksum. Use it only if the checksum is known to match.
std::expected<void, ContainerFault> DecodeSound(std::string_view record, const ActorTable& actors,
                                                Container& out, PackedElements* packed);
// The same into an empty PlainKey. Returns false if none stands for the record, or if the record is
// ill-formed. `out` may hold anything then.
bool DecodeSound(std::string_view record, const ActorTable& actors, PlainKey& out);

// Returns the size of the record of a key that was written once, with this value.
size_t RecordBytesOf(const Value& value);

// Whether plain commands may find nothing under the record's key, now or later, as with a deleted
// or expiring key. It reads one flag of the first byte, and does not verify the record. So a caller
// can choose the records that are worth decoding without reading large ones to their end.
bool PeekMayBeHidden(std::string_view record);
// Returns false if the record's context shows that no decision has written its key. It reads no
// further, and does not verify the record.
bool PeekMayBeDecided(std::string_view record, const ActorTable& actors);
// Whether the record is the root of a key with pages. It reads only the first byte, unverified.
inline bool PeekIsRoot(std::string_view record) {
  const int format = record.empty() ? 0 : static_cast<uint8_t>(record[0]) >> 4;
  return format == kRootFormat || format == kLaterRootFormat || format == kLatestRootFormat;
}

// Whether the record has only a string, a counter or a tombstone, and in one piece. As PeekIsRoot.
inline bool PeekHasNoItems(std::string_view record) {
  const int format = record.empty() ? 0 : static_cast<uint8_t>(record[0]) >> 4;
  return format == kPlainFormat || format == kContainerFormat;
}

// The bytes of an empty container in a message: the format, 0 actors and 0 versions.
inline constexpr std::string_view kEmptyContainer{"\x20\0\0", 3};
static_assert(kEmptyContainer[0] == kContainerFormat << 4);

// Appends the container to `out`, in the form for messages.
void EncodeToMessage(const Container& container, std::string& out);
void EncodeToMessage(const PlainKey& key, std::string& out);
// Decodes and checks a container at the front of `in`, which may be any bytes, and removes it from
// `in`. After a fault `in` is unchanged and `out` is empty. The views in `out` point into the bytes
// of `in`.
std::expected<void, ContainerFault> TakeFromMessage(std::string_view& in, Container& out);
// Returns false, as DecodeSound does, unless `in` is exactly the container of a PlainKey.
bool DecodeFromMessage(std::string_view in, PlainKey& out);

}  // namespace cartwheel::cluster
