#include "cluster/record/element_codec.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace cartwheel::cluster {
namespace {

constexpr uint64_t kLogicalMask = (uint64_t{1} << Hlc::kLogicalBits) - 1;
constexpr int64_t kMostExact = 1LL << 53;  // a double holds all integers up to this one exactly

Dot TakeElementDot(ContainerReader& in, const ElementBase& base, ItemOrder order) {
  const uint64_t code = in.Varint();
  const Dot dot = (code & 1) == 0 ? Dot{base.dot.actor, base.dot.number + FromZigZag(code >> 1)}
                                  : Dot{in.Actor(), code >> 1};
  const bool is_same_actor = dot.actor == base.dot.actor;
  in.Require(((code & 1) == 0) == is_same_actor && dot.number <= kMaxDotNumber);
  in.Require(!is_same_actor || dot.number != base.NumberAt(order));
  return dot;
}

Hlc TakeElementClock(ContainerReader& in, Hlc base) {
  const uint64_t code = in.Varint();
  const uint64_t ms = (base.bits >> Hlc::kLogicalBits) + FromZigZag(code >> 1);
  in.Require(ms >> (64 - Hlc::kLogicalBits) == 0);
  const uint64_t logical = (code & 1) == 0 ? 0 : in.Varint();
  in.Require(logical <= kLogicalMask && ((code & 1) == 0 || logical > 0));
  const Hlc hlc{ms << Hlc::kLogicalBits | logical};
  in.Require(hlc != base);
  return hlc;
}

ItemOrder TakeScore(ContainerReader& in) {
  const uint64_t code = in.Varint();
  if ((code & 1) == 0) {
    const auto integer = static_cast<int64_t>(FromZigZag(code >> 1));
    in.Require(integer >= -kMostExact && integer <= kMostExact);
    return OrderOf(static_cast<double>(integer));
  }
  const ItemOrder order = in.Little<8>();
  const double score = ScoreOf(order);
  in.Require(code == 1 && !std::isnan(score) && OrderOf(score) == order && !IntegerScore(order));
  return order;
}

}  // namespace

ItemOrder TakeElementOrder(ContainerReader& in, const ElementBase& base) {
  if (base.type == Type::kSortedSet) return TakeScore(in);
  const uint64_t code = in.Varint();
  if (base.type != Type::kList) return base.order + FromZigZag(code);
  if ((code & 1) == 0) return base.order + FromZigZag(code >> 1) * kPlaceStep;
  const uint64_t distance = FromZigZag(in.Varint());
  in.Require(code == 1 && distance % kPlaceStep != 0);
  return base.order + distance;
}

// The base comes from the element with the smallest dot. Most other elements were written together
// with that one, so their distances from it are small.
ElementBase::ElementBase(std::span<const Element> elements) : ElementBase(elements.front().type) {
  const Element& oldest = *std::ranges::min_element(elements, {}, &Element::dot);
  dot = oldest.dot;
  if (has_clock()) hlc = oldest.hlc;
  if (type != Type::kSortedSet) order = oldest.order;
}

size_t MostElementBytes(const Container& container) {
  // Each element may be the first of its type, and then a base is written too. A second frame for
  // each element leaves room for that.
  constexpr size_t kMostElement = 2 * kMostElementFrame;
  size_t most = 1 + container.elements.size() * kMostElement;
  for (const Element& element : container.elements) {
    most += element.name.size() + element.value.size();
  }
  return most;
}

std::optional<int64_t> IntegerScore(ItemOrder order) {
  const double score = ScoreOf(order);
  // The comparison is false for NaN.
  const bool is_exact = std::fabs(score) <= static_cast<double>(kMostExact);
  if (!is_exact || std::trunc(score) != score) return std::nullopt;
  return static_cast<int64_t>(score);
}

char* PutElementClock(Hlc hlc, Hlc base, char* at) {
  const uint64_t distance = (hlc.bits >> Hlc::kLogicalBits) - (base.bits >> Hlc::kLogicalBits);
  const uint64_t logical = hlc.bits & kLogicalMask;
  at = PutVarint(ZigZag(distance) << 1 | (logical == 0 ? 0 : 1), at);
  return logical == 0 ? at : PutVarint(logical, at);
}

char* PutElementOrder(const ElementBase& base, ItemOrder order, char* at) {
  if (base.type == Type::kSortedSet) {
    if (const auto integer = IntegerScore(order)) {
      return PutVarint(ZigZag(static_cast<uint64_t>(*integer)) << 1, at);
    }
    *at++ = 1;
    StoreLittle<8>(order, at);
    return at + 8;
  }
  const uint64_t distance = order - base.order;
  if (base.type != Type::kList) return PutVarint(ZigZag(distance), at);
  if (distance % kPlaceStep != 0) return PutVarint(ZigZag(distance), PutVarint(1, at));
  const int64_t steps = static_cast<int64_t>(distance) / static_cast<int64_t>(kPlaceStep);
  return PutVarint(ZigZag(static_cast<uint64_t>(steps)) << 1, at);
}

[[gnu::flatten]] ElementBase TakeElementBase(ContainerReader& in, uint8_t type_byte) {
  const Type type = TypeOfByte(type_byte);
  ElementBase base(type);
  base.has_expiries = type_byte == kExpiringFields;
  base.dot = in.TakeDot();
  if (base.has_clock()) base.hlc.bits = in.Little<8>();
  if (type != Type::kSortedSet) base.order = TakeElementOrder(in, ElementBase(type));
  return base;
}

[[gnu::flatten]] Element TakeElement(ContainerReader& in, const ElementBase& base) {
  std::string_view bytes = in.Bytes(in.Varint());
  const auto flags = static_cast<uint8_t>(bytes.empty() ? 0 : bytes[0]);
  const size_t head_length = flags & kHeadLength;
  in.Require(bytes.size() > head_length);
  Element element{.dot = {}, .hlc = base.hlc, .type = base.type};
  if (!in.ok()) return element;
  ContainerReader head(bytes.substr(1, head_length), in.actors());
  bytes.remove_prefix(1 + head_length);
  uint64_t name_length = base.has_names_and_values() ? head.Varint() : bytes.size();
  element.order = TakeElementOrder(head, base);
  element.dot = (flags & kDotFollows) != 0 ? TakeElementDot(head, base, element.order)
                                           : Dot{base.dot.actor, base.NumberAt(element.order)};
  if ((flags & kClockFollows) != 0) element.hlc = TakeElementClock(head, base.hlc);
  if (base.type == Type::kList) name_length = head.rest().empty() ? 0 : head.Varint();
  if (base.has_expiries) element.expire_at = static_cast<ExpireAt>(head.Little<kExpiryBytes>());
  head.Require(base.type != Type::kStream || element.order <= kOrderOfStreamHead);
  head.Require(head.rest().empty() && name_length <= bytes.size());
  head.Require(base.type != Type::kExpiry || bytes.empty());
  const std::string_view name = bytes.substr(0, name_length);
  head.Require(base.type != Type::kList || IsPath(name));
  if (head.ok()) element.name = name;
  element.value = bytes.substr(name.size());
  head.Require(element.dot.number <= kMaxDotNumber);
  if (!head.ok()) in.Fail(head.fault());
  return element;
}

[[gnu::flatten]] void TakeElementsOfType(ContainerReader& in, uint8_t type_byte,
                                         Elements& elements) {
  // No element is shorter. This bounds `count`, which may be damaged, by the bytes that are left.
  constexpr size_t kFewestBytes = 3;
  const uint64_t count = in.Varint();
  const ElementBase base = TakeElementBase(in, type_byte);
  in.Require(count > 0 && count <= in.rest().size() / kFewestBytes);
  if (!in.ok()) return;
  elements.reserve(elements.size() + std::min<uint64_t>(count, 1 << 16));
  for (uint64_t left = count; left > 0 && in.ok(); --left) {
    elements.push_back(TakeElement(in, base));
  }
  if (base.has_expiries) in.Require(std::ranges::any_of(elements, Expires));
}

void TakeElements(ContainerReader& in, Elements& elements) {
  uint8_t head = in.Byte();
  if (head == 0) return;
  if (static_cast<Type>(head & ~kTypeFollows) == Type::kExpiry) {
    TakeElementsOfType(in, std::to_underlying(Type::kExpiry), elements);
    if ((head & kTypeFollows) == 0) return;
    head = in.Byte();
  }
  const auto expiries = static_cast<ptrdiff_t>(elements.size());
  for (Type before = Type::kString; in.ok(); head = in.Byte()) {
    const auto type_byte = static_cast<uint8_t>(head & ~kTypeFollows);
    const Type type = TypeOfByte(type_byte);
    in.Require(type > before && type <= Type::kChunkedString);
    TakeElementsOfType(in, type_byte, elements);
    if ((head & kTypeFollows) == 0) break;
    before = type;
  }
  // Expiries are stored first, but in a container they stand last.
  if (expiries > 0) std::rotate(elements.begin(), elements.begin() + expiries, elements.end());
}

}  // namespace cartwheel::cluster
