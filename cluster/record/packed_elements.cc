#include "cluster/record/packed_elements.h"

#include <algorithm>
#include <array>
#include <bit>
#include <boost/container/small_vector.hpp>
#include <tuple>
#include <utility>

#include "cluster/record/eras.h"
#include "cluster/record/packed_search.h"

namespace cartwheel::cluster {
namespace {

// One step of an edit. Without `put`, the bytes from `begin` to `end` are removed. With `put`, that
// element is inserted at `begin`.
struct EditStep {
  size_t begin = 0;
  size_t end = 0;
  const Element* put = nullptr;
  ItemOrder order = 0;  // this field and the next two describe the removed item
  std::string_view name{};
  ExpireAt expire_at = kNoExpiry;
};
using EditSteps = boost::container::small_vector<EditStep, 4>;

EditStep RemovalOf(const Element& element, const PackedWalk& at) {
  return {.begin = at.begin(),
          .end = at.end(),
          .order = element.order,
          .name = element.name,
          .expire_at = element.expire_at};
}

// Returns the byte offset of the item that a list or stream most likely loses: a pop takes the
// first or the last item, and each write of a stream replaces its head, which comes last.
size_t LikelyEndWith(const PackedElements& packed, Dot dropped) {
  PackedWalk walk(packed);
  return walk.Next() && walk.ReadDot() != dropped && walk.Advance(packed.count - 1) ? walk.begin()
                                                                                    : 0;
}

// Returns the byte offset of the item with the name of `put`. A name is found sooner than a dot.
std::optional<size_t> LikelyReplacedBy(const PackedElements& packed, const Element& put) {
  if (packed.type() == Type::kList || packed.type() == Type::kStream) return std::nullopt;
  PackedWalk walk(packed);
  return walk.SeekName(put.name) ? std::optional(walk.begin()) : std::nullopt;
}

// Rules out most items that have none of some dots by one byte each: the first of the dot's code,
// or of the order's code if the dot follows from the order (element_codec.h).
class DotSieve {
 public:
  DotSieve(const ElementBase& base, std::span<const Dot> dots)
      : order_at_(base.has_names_and_values() ? 2 : 1),
        has_long_orders_(base.type == Type::kList || base.type == Type::kSortedSet),
        has_one_plain_dot_(base.type == Type::kSortedSet) {
    for (const Dot dot : dots) {
      const uint64_t distance = ZigZag(dot.number - base.dot.number);
      wanted_[(dot.actor == base.dot.actor ? distance << 1 : dot.number << 1 | 1) & kCode] |=
          kAsDot;
      wanted_[(base.type == Type::kList ? distance << 1 : distance) & kCode] |= kAsOrder;
    }
  }

  // `item` is as PackedWalk::body returns it.
  bool MayHave(std::string_view item) const {
    const auto byte = [item](size_t at) { return static_cast<uint8_t>(item[at]); };
    size_t at = order_at_;
    if (at >= item.size() || (at == 2 && byte(1) > kCode) || (has_long_orders_ && byte(at) == 1))
      return true;
    if ((byte(0) & kDotFollows) == 0)
      return has_one_plain_dot_ || (wanted_[byte(at) & kCode] & kAsOrder) != 0;
    while (++at < item.size()) {
      if (byte(at - 1) <= kCode) return (wanted_[byte(at) & kCode] & kAsDot) != 0;
    }
    return true;
  }

 private:
  static constexpr uint8_t kCode = 0x7f;  // the bits of a varint's byte that hold its number
  enum : uint8_t { kAsDot = 1, kAsOrder = 2 };

  size_t order_at_;
  bool has_long_orders_;    // an order may be a 1 and more bytes
  bool has_one_plain_dot_;  // an item without a dot has that of the base, whatever its order
  std::array<uint8_t, kCode + 1> wanted_{};
};

// Adds a step for each dropped item. Returns false if one is missing or the bytes are damaged.
[[gnu::flatten]] bool FindDropped(const PackedElements& packed, std::span<const Dot> dropped,
                                  std::optional<size_t> near, EditSteps& steps) {
  if (dropped.empty()) return true;
  const bool changes_at_ends = packed.type() == Type::kList || packed.type() == Type::kStream;
  if (!near && changes_at_ends && dropped.size() == 1) near = LikelyEndWith(packed, dropped[0]);
  if (near && dropped.size() == 1) {
    PackedWalk walk(packed, *near);
    if (const Element element = walk.Next() ? walk.Read() : Element{}; element.dot == dropped[0]) {
      steps.push_back(RemovalOf(element, walk));
      return true;
    }
  }
  PackedWalk walk(packed);
  const DotSieve sieve(packed.base, dropped);
  while (steps.size() < dropped.size() && walk.Next()) {
    if (sieve.MayHave(walk.body()) && std::ranges::find(dropped, walk.ReadDot()) != dropped.end())
      steps.push_back(RemovalOf(walk.Read(), walk));
  }
  return steps.size() == dropped.size() && !walk.is_damaged();
}

bool IsLastAndBefore(const PackedElements& packed, size_t item, ItemOrder order) {
  PackedWalk walk(packed, item);
  return walk.Next() && walk.end() == packed.bytes.size() && walk.order() < order;
}

// Returns the byte offset at which `put` is to be inserted. The common cases are tried first: the
// new item takes the position of a dropped one, or is the first or the last item.
size_t PlaceOf(const PackedElements& packed, const Element& put, const EditSteps& steps,
               std::optional<size_t> near) {
  for (const EditStep& each : steps) {
    if (each.end > each.begin && each.order == put.order && each.name == put.name)
      return each.begin;
  }
  if (packed.type() != Type::kSortedSet && packed.type() != Type::kStream) {
    if (near && IsLastAndBefore(packed, *near, put.order)) return packed.bytes.size();
    PackedWalk walk(packed);
    if (walk.Next() && StandsBefore(put, walk.Read())) return 0;
    walk.Advance(packed.count - 1);
    if (StandsBefore(walk.Read(), put)) return packed.bytes.size();
  }
  const auto is_before = [&put](PackedWalk& item) {
    const ItemOrder order = item.order();
    return order < put.order || (order == put.order && !StandsBefore(put, item.Read()));
  };
  // A new entry of a stream mostly comes last, or just before the stream's head.
  if (PackedWalk walk(packed); packed.type() == Type::kStream && packed.count > 1 &&
                               walk.Advance(packed.count - 1) && is_before(walk) && walk.Next())
    return is_before(walk) ? walk.end() : walk.begin();
  return PartitionPointOf(packed, is_before).at;
}

// Sets `packed.fields_due` to the earliest expiry of a field. Returns false if the items are
// encoded with expiries although no field expires, which is not a valid encoding.
bool FindFieldsDue(PackedElements& packed) {
  packed.fields_due = kNoExpiry;
  if (!packed.base.has_expiries) return true;
  for (PackedWalk walk(packed); walk.Next();)
    packed.fields_due = EarlierOf(packed.fields_due, walk.expire_at());
  return packed.fields_due != kNoExpiry;
}

// Encodes the fields of a hash again, each with room for an expiry, which is set to kNoExpiry. The
// result's bytes are in `out`. Returns nullopt if the fields are damaged.
std::optional<PackedElements> WithRoomForExpiries(const PackedElements& packed, std::string& out) {
  out.resize(packed.bytes.size() + packed.count * (1 + kExpiryBytes));
  char* at = out.data();
  PackedWalk walk(packed);
  while (walk.Next()) {
    const std::string_view body = walk.body();
    const size_t head = static_cast<uint8_t>(body[0]) & kHeadLength;
    if (head >= body.size() || head + kExpiryBytes > kHeadLength) return std::nullopt;
    at = PutVarint(body.size() + kExpiryBytes, at);
    *at++ = static_cast<char>(static_cast<uint8_t>(body[0]) + kExpiryBytes);
    at = PutBytes(body.substr(1 + head), PutBytes(body.substr(1, head), at) + kExpiryBytes);
  }
  if (walk.is_damaged()) return std::nullopt;
  PackedElements widened = packed;
  widened.bytes = {out.data(), at};
  widened.base.has_expiries = true;
  return widened;
}

}  // namespace

void PeekElements(std::string_view bytes, const ActorTable& actors, PackedElements& packed) {
  ContainerReader in(bytes, &actors);
  packed.clear();
  packed.actors = &actors;
  packed.expire_at = kNoExpiry;
  packed.expiry_bytes = {};
  uint8_t head = in.Byte();
  if (head == (static_cast<uint8_t>(Type::kExpiry) | kTypeFollows)) {
    Elements expiries;
    TakeElementsOfType(in, std::to_underlying(Type::kExpiry), expiries);
    if (!in.ok() || std::ranges::any_of(expiries, IsMark)) return;
    const ItemOrder last = expiries.back().order;
    if (last != kNeverExpires) packed.expire_at = static_cast<ExpireAt>(last);
    packed.expiry_bytes = bytes.substr(0, bytes.size() - in.rest().size());
    head = in.Byte();
  }
  const Type type = TypeOfByte(head);
  if (type == Type::kString || type > Type::kChunkedString) return;
  packed.count = in.Varint();
  packed.base_bytes = in.rest();
  packed.base = TakeElementBase(in, head);
  packed.bytes = in.rest();
  packed.base_bytes.remove_suffix(packed.bytes.size());
  if (!in.ok() || packed.count > packed.bytes.size() || !FindFieldsDue(packed)) packed.clear();
}

size_t MostBytes(const PackedElements& packed) {
  return packed.expiry_bytes.size() + 1 + kMaxVarintBytes + packed.base_bytes.size() +
         packed.bytes.size();
}

char* PutPacked(const PackedElements& packed, char* at) {
  at = PutBytes(packed.expiry_bytes, at);
  *at++ = static_cast<char>(packed.base.type_byte());
  at = PutBytes(packed.base_bytes, PutVarint(packed.count, at));
  return PutBytes(packed.bytes, at);
}

// The inner loop skips items whose length fits in one byte. It uses only local variables, which the
// compiler can keep in registers. Next handles longer items and the last step.
bool PackedWalk::Advance(uint64_t items) {
  for (; items > 0; --items) {
    const uint64_t passable = left_ == 0 ? 0 : std::min(items, left_) - 1;
    const char* at = end_;
    uint64_t passed = 0;
    for (ptrdiff_t room = limit_ - at; passed < passable && room > 0; ++passed) {
      const ptrdiff_t step = 1 + ptrdiff_t{std::bit_cast<int8_t>(*at)};
      room -= step;
      if (step <= 1 || room <= 0) break;
      at += step;
    }
    end_ = at;
    left_ -= passed;
    items -= passed;
    if (!Next()) return false;
  }
  return true;
}

std::optional<size_t> PackedWalk::SeekName(std::string_view name) {
  const uint64_t before = left_;
  const bool has_values = packed_.base.has_names_and_values();
  for (;;) {
    if (!name.empty()) has_values ? SkipUnlessNameEnding(name) : SkipUnlessEnding(name);
    if (!Next()) return std::nullopt;
    if (IsNamed(name)) return before - left_ - 1;
  }
}

// Skips short items that cannot have this name, because their last bytes differ from the name's. It
// never skips the last item. A command on one member spends most of its time in this loop.
void PackedWalk::SkipUnlessEnding(std::string_view name) {
  const size_t compared = std::min(name.size(), sizeof(uint32_t));
  const size_t shift = 8 * (sizeof(uint32_t) - compared);
  char tail[sizeof(uint32_t)] = {};
  name.copy(tail, compared, name.size() - compared);
  const uint64_t wanted = LoadLittle<sizeof(uint32_t)>(tail);
  const char* at = end_;
  uint64_t left = left_;
  for (; left > 1 && at != limit_; --left) {
    const ptrdiff_t length = static_cast<uint8_t>(*at);
    if (length < 3 || length >= 0x80 || length >= limit_ - at) break;
    const char* const next = at + 1 + length;
    if (LoadLittle<sizeof(uint32_t)>(next - sizeof(uint32_t)) >> shift == wanted) break;
    at = next;
  }
  end_ = at;
  left_ = left;
}

// As SkipUnlessEnding, for items that have a value behind their name. Skips short items whose name
// differs from `name` in its length or in its last byte.
void PackedWalk::SkipUnlessNameEnding(std::string_view name) {
  const auto size = static_cast<ptrdiff_t>(name.size());
  const char last = name.back();
  const char* at = end_;
  uint64_t left = left_;
  for (; left > 1 && at != limit_; --left) {
    const ptrdiff_t length = static_cast<uint8_t>(*at);
    if (length < 2 || length >= 0x80 || length >= limit_ - at) break;
    const ptrdiff_t name_ends = 1 + (at[1] & kHeadLength) + size;
    if (static_cast<uint8_t>(at[2]) == size && (name_ends > length || at[name_ends] == last)) break;
    at += 1 + length;
  }
  end_ = at;
  left_ = left;
}

ItemOrder PackedWalk::ReadOrder() const {
  ContainerReader head({body_ + 1, end_}, packed_.actors);
  if (packed_.base.has_names_and_values()) head.Varint();  // skips the name's length
  return TakeElementOrder(head, packed_.base);
}

Element PackedWalk::Read() {
  ContainerReader in({item_, end_}, packed_.actors);
  const Element element = TakeElement(in, packed_.base);
  is_damaged_ = is_damaged_ || !in.ok();
  return element;
}

std::string_view PackedWalk::ReadName() {
  const std::string_view all = body();
  const size_t head = 1 + (static_cast<uint8_t>(all[0]) & kHeadLength);
  uint64_t length = all.size() - head;
  const bool has_name =
      head <= all.size() && (!packed_.base.has_names_and_values() ||
                             TakeVarint(body_ + 1, body_ + head, length) != nullptr);
  if (has_name && length <= all.size() - head) [[likely]]
    return {body_ + head, length};
  is_damaged_ = true;
  return {end_, end_};
}

[[gnu::flatten]] Item PackedWalk::ReadNamed() {
  const std::string_view name = ReadName();
  return {.name = name,
          .value = {name.data() + name.size(), end_},
          .score = packed_.type() == Type::kSortedSet ? ScoreOf(order()) : 0,
          .expire_at = packed_.base.has_expiries ? expire_at() : kNoExpiry};
}

// Decodes only the common case itself: the item has the actor of the base, and a simple order. For
// other items it calls Read.
Dot PackedWalk::ReadDot() {
  const ElementBase& base = packed_.base;
  const char* at = body_ + 1;
  uint64_t code = 0;
  if (base.has_names_and_values()) at = TakeVarint(at, end_, code);  // skips the name's length
  if (at != nullptr) at = TakeVarint(at, end_, code);
  const bool has_step = base.type == Type::kList || base.type == Type::kSortedSet;
  if (at != nullptr && base.type == Type::kSortedSet && code == 1 && end_ - at > 8) {
    at += 8;
  } else if (at == nullptr || (has_step && (code & 1) != 0)) {
    return Read().dot;
  }
  if ((static_cast<uint8_t>(*body_) & kDotFollows) == 0) {
    const uint64_t distance =
        base.type == Type::kList ? FromZigZag(code >> 1) * kPlaceStep : FromZigZag(code);
    return {base.dot.actor, base.NumberAt(base.order + distance)};
  }
  if (TakeVarint(at, end_, code) == nullptr || (code & 1) != 0) return Read().dot;
  return {base.dot.actor, base.dot.number + FromZigZag(code >> 1)};
}

[[gnu::flatten]] bool Unpack(const PackedElements& packed, Elements& elements) {
  elements.reserve(elements.size() + packed.count + 1);  // with an expiry or a new item
  PackedWalk walk(packed);
  while (walk.Next()) elements.push_back(walk.Read());
  return UnpackExpiries(packed, elements) && !walk.is_damaged();
}

bool UnpackExpiries(const PackedElements& packed, Elements& elements) {
  if (packed.expiry_bytes.empty()) return true;
  ContainerReader in(packed.expiry_bytes.substr(1), packed.actors);
  TakeElementsOfType(in, std::to_underlying(Type::kExpiry), elements);
  return in.ok();
}

std::optional<PackedElements> Edit(const PackedElements& packed, std::span<const Dot> dropped,
                                   std::optional<size_t> near, std::span<const Element> puts,
                                   ActorTable& actors, std::string& out,
                                   UnchangedItems* unchanged) {
  if (!packed.base.has_expiries && std::ranges::any_of(puts, Expires)) {
    std::string bytes;
    const auto widened =
        packed.type() == Type::kHash ? WithRoomForExpiries(packed, bytes) : std::nullopt;
    return widened ? Edit(*widened, dropped, std::nullopt, puts, actors, out) : std::nullopt;
  }
  if (!near && dropped.size() == 1 && puts.size() == 1) near = LikelyReplacedBy(packed, puts[0]);
  EditSteps steps;
  if (!FindDropped(packed, dropped, near, steps)) return std::nullopt;
  size_t most = packed.bytes.size() + puts.size() * kMostElementFrame;
  for (const Element& put : puts) {
    const size_t place = PlaceOf(packed, put, steps, near);
    steps.push_back({.begin = place, .end = place, .put = &put});
    most += put.name.size() + put.value.size();
  }
  // At the same offset, an insertion comes before a removal.
  std::ranges::sort(steps, [](const EditStep& a, const EditStep& b) {
    if (a.begin != b.begin || a.end != b.end)
      return std::tie(a.begin, a.end) < std::tie(b.begin, b.end);
    return a.put != nullptr && b.put != nullptr && StandsBefore(*a.put, *b.put);
  });
  out.resize_and_overwrite(most, [&](char* begin, size_t) {
    char* at = begin;
    size_t copied = 0;
    const auto copy_until = [&](size_t end) {
      if (unchanged != nullptr && end > copied)
        unchanged->push_back({copied, static_cast<size_t>(at - begin), end - copied});
      at = PutBytes(packed.bytes.substr(copied, end - copied), at);
    };
    for (const EditStep& step : steps) {
      copy_until(step.begin);
      if (step.put != nullptr) {
        at = PutElement(ActorNumberWriter(actors), *step.put, packed.base, at);
      }
      copied = step.end;
    }
    copy_until(packed.bytes.size());
    return at - begin;
  });
  PackedElements edited = packed;
  edited.bytes = out;
  edited.count += puts.size() - dropped.size();
  // All fields are scanned for the earliest expiry only if the field that had it was removed, or if
  // no field had an expiry before.
  const bool keeps_first = edited.fields_due != kNoExpiry &&
                           std::ranges::count(steps, edited.fields_due, &EditStep::expire_at) == 0;
  if (!keeps_first) return FindFieldsDue(edited) ? std::optional(edited) : std::nullopt;
  for (const Element& put : puts) edited.fields_due = EarlierOf(edited.fields_due, put.expire_at);
  return edited;
}

void EditExpiry(PackedElements& packed, const Element* expiry, ActorTable& actors,
                std::string& out) {
  packed.expiry_bytes = {};
  packed.expire_at = kNoExpiry;
  if (expiry == nullptr) return;
  out.resize(2 * kMostElementFrame);  // for the base and the element
  packed.expiry_bytes = {out.data(), PutElementsOfType(ActorNumberWriter(actors), {expiry, 1},
                                                       /*type_follows=*/true, out.data())};
  if (expiry->order != kNeverExpires) packed.expire_at = static_cast<ExpireAt>(expiry->order);
}

}  // namespace cartwheel::cluster
