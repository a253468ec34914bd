// The stored form of nearly every string and counter: one value or one count, of a key that only
// one actor has written. That actor's last write implies the rest of the container.
//
//   u8      kPlainFormat << 4 | the flags of container_codec.h, of which 4 says: an expiry follows
//   varint  the actor's number << 3 | flags
//   varint  the number of the write
//   varint  with flag 1: how far before it the context's interval begins
//   then a count:  varint added, varint taken
//   or a value:    varint  with flag 2: the decision that has given the value
//                  varint  with flag 4: how far before the write the value was given
//                  u64 hlc, [u48 expiry], the bytes
//   u32     RecordChecksum of all that
//
// A string that was written once has 15 to 18 bytes besides its value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "cluster/record/actor_table.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/plain_key.h"

namespace cartwheel::cluster {

// Whether the record has this form. It reads only the first byte, unverified.
inline bool PeekIsPlain(std::string_view record) {
  return !record.empty() && static_cast<uint8_t>(record[0]) >> 4 == kPlainFormat;
}
// As PeekMayBeDecided, for a plain record.
bool PeekHasDecision(std::string_view record);

// As EncodeStored. Returns false, and changes nothing, if the key does not have this form.
bool EncodePlain(std::string_view store_key, const PlainKey& key, ActorTable& actors,
                 std::string& out);
bool EncodePlain(std::string_view store_key, const Container& container, ActorTable& actors,
                 std::string& out);
// As DecodeSound, for a plain record and an empty `out`. After a fault `out` may hold anything.
std::expected<void, ContainerFault> DecodePlain(std::string_view record, const ActorTable& actors,
                                                PlainKey& out);

}  // namespace cartwheel::cluster
