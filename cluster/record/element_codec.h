// The elements of a collection as bytes, within those of their container (container_codec.h).
//
//   for each type, kExpiry first: u8 type, plus 0x80 if another type follows; varint number of
//     elements; the *base* (ElementBase): actor, varint dot number, u64 hlc if HasTimedItems, and
//     an order except in a sorted set
//   then for each element: varint length of the rest of the element, one byte with the flags and
//     the length of the head, the head, the name, the value
//   the head
//     name      in all but a list, a set and a sorted set: varint length of the name
//     order     sorted set: varint zigzag of the score times 2 if it is an integer; else 1 and u64
//               list: the same for the distance in units of kPlaceStep; else 1 and varint zigzag
//               other types: varint zigzag of the distance
//     dot       if flags & 0x80: varint zigzag of the number times 2; or number times 2 + 1, and
//               the actor. Else the dot is ElementBase::NumberAt(order) of the base's actor
//     clock     if flags & 0x40: varint zigzag of the milliseconds times 2; + 1, and the counter
//               within the millisecond, if that is not 0
//     name      of a list's item that has one: varint length of the name
//     expiry    in a hash where any field expires: u48, or 0. The type's byte is kExpiringFields
//   A container without elements has a 0 alone.
//
// Dot numbers, clocks and orders are stored as distances from the base, not from the element
// before. So an element can be read, inserted or removed without a look at the others. Beside its
// name and value, a field takes 4 bytes if it was set together with the base, else about 10.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "cluster/base/encoding.h"
#include "cluster/base/varint.h"
#include "cluster/record/container.h"
#include "cluster/record/container_reader.h"

namespace cartwheel::cluster {

enum ElementFlags : uint8_t { kDotFollows = 0x80, kClockFollows = 0x40 };
inline constexpr uint8_t kHeadLength = 0x3f;
inline constexpr uint8_t kTypeFollows = 0x80;
inline constexpr uint8_t kExpiringFields = 6;
inline constexpr uint8_t kJsonItems = 7;  // the byte of Type::kJson
// The most bytes that an encoded element takes beside its name and value. They hold its length, its
// flags, the name's length, an order, a dot with its actor, a clock, and an expiry.
inline constexpr size_t kMostElementFrame =
    1 + 6 * kMaxVarintBytes + kActorBytes + sizeof(uint64_t) + kExpiryBytes;

// Zigzag encoding: maps the signed distances 0, -1, 1, -2, ... to 0, 1, 2, 3, ..., so that a small
// distance has a short varint. A negative distance is given in two's complement.
constexpr uint64_t ZigZag(uint64_t distance) {
  return distance << 1 ^ (distance >> 63 != 0 ? ~uint64_t{0} : 0);
}
constexpr uint64_t FromZigZag(uint64_t number) {
  return number >> 1 ^ (0 - (number & 1));
}

// Writes an actor as stored records name it: by its small number in the partition's ActorTable.
class ActorNumberWriter {
 public:
  explicit ActorNumberWriter(ActorTable& actors) : actors_(actors) {}
  char* Put(ActorId actor, char* at) const { return PutVarint(actors_.NumberOf(actor), at); }

 private:
  ActorTable& actors_;
};

constexpr Type TypeOfByte(uint8_t type_byte) {
  if (type_byte == kJsonItems) return Type::kJson;
  return type_byte == kExpiringFields ? Type::kHash : static_cast<Type>(type_byte);
}

// The base for the elements of one type: their dots, clocks and orders are stored as distances from
// these values. The values mostly come from the element that was written first.
struct ElementBase {
  Type type = Type::kHash;
  bool has_expiries = false;
  Dot dot;
  Hlc hlc;
  ItemOrder order = 0;

  explicit ElementBase(Type of) : type(of), order(of == Type::kList ? kMiddlePlace : 0) {}
  explicit ElementBase(std::span<const Element> elements);

  bool has_clock() const { return HasTimedItems(type); }
  bool has_names_and_values() const { return type >= Type::kHash && type <= Type::kChunkedString; }
  uint8_t type_byte() const {
    if (type == Type::kJson) return kJsonItems;
    return has_expiries ? kExpiringFields : static_cast<uint8_t>(type);
  }
  // Returns the dot number that an element of this order has if its dot is not stored.
  uint64_t NumberAt(ItemOrder at) const {
    if (type == Type::kSortedSet) return dot.number;
    const uint64_t distance = at - order;
    return dot.number + (type == Type::kList ? distance / kPlaceStep : distance);
  }
};

// Returns the score that `order` stands for as an integer, or nullopt if the score is not a whole
// number between -2^53 and 2^53.
std::optional<int64_t> IntegerScore(ItemOrder order);

char* PutElementClock(Hlc hlc, Hlc base, char* at);
char* PutElementOrder(const ElementBase& base, ItemOrder order, char* at);

template <typename Actors>
char* PutElementBase(const Actors& actors, const ElementBase& base, char* at) {
  at = PutVarint(base.dot.number, actors.Put(base.dot.actor, at));
  if (base.has_clock()) {
    StoreLittle<8>(base.hlc.bits, at);
    at += 8;
  }
  return base.type == Type::kSortedSet ? at
                                       : PutElementOrder(ElementBase(base.type), base.order, at);
}

template <typename Actors>
char* PutElement(const Actors& actors, const Element& element, const ElementBase& base, char* at) {
  char frame[kMostElementFrame];
  char* head = frame;
  uint8_t flags = 0;
  if (base.has_names_and_values()) head = PutVarint(element.name.size(), head);
  head = PutElementOrder(base, element.order, head);
  const bool is_same_actor = element.dot.actor == base.dot.actor;
  if (!is_same_actor || element.dot.number != base.NumberAt(element.order)) {
    flags |= kDotFollows;
    head = is_same_actor
               ? PutVarint(ZigZag(element.dot.number - base.dot.number) << 1, head)
               : actors.Put(element.dot.actor, PutVarint(element.dot.number << 1 | 1, head));
  }
  if (element.hlc != base.hlc) {
    flags |= kClockFollows;
    head = PutElementClock(element.hlc, base.hlc, head);
  }
  if (element.type == Type::kList && !element.name.empty()) {
    head = PutVarint(element.name.size(), head);
  }
  if (base.has_expiries) {
    StoreLittle<kExpiryBytes>(static_cast<uint64_t>(element.expire_at), head);
    head += kExpiryBytes;
  }
  const auto length = static_cast<size_t>(head - frame);
  at = PutVarint(1 + length + element.name.size() + element.value.size(), at);
  *at++ = static_cast<char>(flags | length);
  return PutBytes(element.value, PutBytes(element.name, PutBytes({frame, length}, at)));
}

// Writes elements of one type: the type's byte, their number, their base, and then each element.
// The base is `given` if that is set and has the same type. Otherwise it comes from the elements.
template <typename Actors>
char* PutElementsOfType(const Actors& actors, std::span<const Element> elements, bool type_follows,
                        char* at, const ElementBase* given = nullptr) {
  const bool fits = given != nullptr && given->type == elements.front().type;
  ElementBase base = fits ? *given : ElementBase(elements);
  base.has_expiries = base.type == Type::kHash && std::ranges::any_of(elements, Expires);
  *at++ = static_cast<char>(base.type_byte() | (type_follows ? kTypeFollows : 0));
  at = PutElementBase(actors, base, PutVarint(elements.size(), at));
  for (const Element& element : elements) at = PutElement(actors, element, base, at);
  return at;
}

// The most bytes that PutElements writes.
size_t MostElementBytes(const Container& container);

template <typename Actors>
char* PutElements(const Actors& actors, const Container& container, char* at,
                  const ElementBase* base) {
  std::span<const Element> left(container.elements.data(), container.elements.size());
  if (left.empty()) {
    *at++ = 0;
    return at;
  }
  const auto expiries = std::ranges::lower_bound(left, Type::kExpiry, {}, &Element::type);
  const auto items = static_cast<size_t>(expiries - left.begin());
  if (items < left.size()) {
    at = PutElementsOfType(actors, left.subspan(items), items > 0, at);
    left = left.first(items);
  }
  while (!left.empty()) {
    const auto end = std::ranges::upper_bound(left, left.front().type, {}, &Element::type);
    const auto count = static_cast<size_t>(end - left.begin());
    at = PutElementsOfType(actors, left.first(count), count < left.size(), at, base);
    left = left.subspan(count);
  }
  return at;
}

// These three functions read the base of a type's elements, an order, and one element. They accept
// any bytes, and mark `in` as failed if the bytes are invalid. The name and the value of the
// returned element are views into the bytes.
ElementBase TakeElementBase(ContainerReader& in, uint8_t type_byte);
ItemOrder TakeElementOrder(ContainerReader& in, const ElementBase& base);
Element TakeElement(ContainerReader& in, const ElementBase& base);
// Reads a count, a base and that many elements, and appends the elements to `elements`.
void TakeElementsOfType(ContainerReader& in, uint8_t type_byte, Elements& elements);
// Reads the elements of all types, as PutElements writes them.
void TakeElements(ContainerReader& in, Elements& elements);

}  // namespace cartwheel::cluster
