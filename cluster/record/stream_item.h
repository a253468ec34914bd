// The names and places of a stream's items. A stream is one collection that holds six kinds:
//
//   groups | consumers | producers | pending entries | entries | head
//
// Items are sorted in this order, so a range of ids is a range of ranks. An item's name alone
// determines its order, and no item refers to another one by its place. So replicas merge a stream
// item by item like a hash, and any subset of the items is a valid stream.
//
// A name is the byte of its kind, followed by what the table shows. A number is encoded as one byte
// of length and then its big-endian bytes, so names compare like their numbers.
//
//   kind       name                    place, after the bits of the kind
//   group      group's name            hash of that name
//   consumer   group number, name      group number, hash of the name
//   producer   any text                hash of the text
//   pending    group number, id        group number, id
//   entry      id                      id
//   head       (nothing)               kOrderOfStreamHead
//
// A stream has 59 of a place's coarse bits. They are enough for an entry with a time in this
// century up to the sequence number 4,095. A longer id goes on in the 64 fine bits. Ids share a
// place, and so a page, only if both of their numbers are huge.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/record/item.h"
#include "cluster/record/page_range.h"

namespace cartwheel::cluster {

struct StreamId {
  uint64_t ms = 0;
  uint64_t sequence = 0;

  auto operator<=>(const StreamId&) const = default;
};
inline constexpr StreamId kLastStreamId{UINT64_MAX, UINT64_MAX};

// The kind of a stream's item. These numbers are stored in names, so they must not change.
enum class StreamPart : uint8_t { kGroup = 1, kConsumer, kPending, kEntry, kHead, kProducer };

// Stands for a group in the names of its consumers and pending entries.
using GroupNumber = uint64_t;

// These return a name that sorts before all other items of this kind, or of this kind and group.
// FirstNameOf(StreamPart::kHead) is the name of the head itself.
std::string FirstNameOf(StreamPart part);
std::string FirstNameOf(StreamPart part, GroupNumber group);
std::string NameOfGroup(std::string_view group);
std::string NameOfConsumer(GroupNumber group, std::string_view consumer);
std::string NameOfPending(GroupNumber group, StreamId id);
std::string NameOfEntry(StreamId id);

// The decoded name of a stream's item. A field that is missing or ill-formed is 0 or empty.
struct StreamName {
  StreamPart part{};
  GroupNumber group = 0;
  StreamId id{};
  std::string_view text{};  // the name of a group, consumer or producer
};
StreamName ReadStreamName(std::string_view name);
inline StreamPart PartOfStreamItem(std::string_view name) {
  return name.empty() ? StreamPart{} : static_cast<StreamPart>(name[0]);
}

// The value of a pending entry has the time of its last delivery, the number of its deliveries, and
// then the name of its consumer.
uint64_t DeliveryMsOfPending(std::string_view value);
std::string_view ConsumerOfPending(std::string_view value);

ItemPlace PlaceOfStreamItem(std::string_view name);
// Items with the same order stand in the order of their names, which is that of their places.
inline ItemOrder OrderOfStreamItem(std::string_view name) {
  return PlaceOfStreamItem(name).coarse;
}
// The places of all pending entries.
PageRange PlacesOfPending();

}  // namespace cartwheel::cluster
