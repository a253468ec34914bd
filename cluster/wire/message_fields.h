// The fields that messages are made of. A message lists its fields once, in its function Fields.
// That function runs with a MessageWriter to make the bytes, or a MessageReader to fill the struct.
//
// Both classes have these functions, which return the object itself, so that calls can be chained:
//   U8, U16, U64, Varint   a number or an enum; fixed widths are little endian
//   Bits                   one byte with a bit for each flag, the first flag lowest
//   LastBits               Bits at the end of a message, left out if no flag is set
//   Bytes                  varint length, then the bytes
//   List                   varint count, then each element as a Value
//   Numbers                ascending numbers within a Merkle tree: varint count, then for each
//                          number a varint with its distance from the previous one
//   Value                  a field whose C++ type determines its format
//   If                     a field that is present only if a flag is set; else it is read as empty
//   Require, Set           the reader checks a condition, or sets a field; the writer does nothing
// Continues returns whether optional fields follow at the end: the writer returns its argument,
// and the reader whether bytes are left.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <concepts>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/base/refusal.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/delta.h"
#include "cluster/record/floor_tracker.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/record/own_writes.h"

namespace cartwheel::cluster {

// Matches `Plain` with or without const: the writer gets const fields, and the reader mutable ones.
template <typename T, typename Plain>
concept FieldOf = std::same_as<std::remove_const_t<T>, Plain>;

// The fields that are made of other fields. `Io` is the writer or the reader.
template <typename Io>
class CompoundFields {
  friend Io;

 public:
  template <typename T>
    requires requires(Io& io, T& value) { T::Fields(io, value); }
  Io& Value(T& value) {
    T::Fields(io(), value);
    return io();
  }
  Io& Value(FieldOf<uint64_t> auto& number) { return io().U64(number); }
  Io& Value(FieldOf<NodeId> auto& node) { return io().U64(node); }
  Io& Value(FieldOf<std::string_view> auto& bytes) { return io().Bytes(bytes); }
  Io& Value(FieldOf<Partition> auto& partition) {
    return io().U16(partition).Require(partition < kPartitions);
  }
  Io& Value(FieldOf<Refusal> auto& refusal) { return io().U8(refusal).Require(IsKnown(refusal)); }
  Io& Value(FieldOf<KeyRef> auto& ref) { return DatabaseNumber(ref.database).Bytes(ref.key); }
  Io& Value(FieldOf<KeyDigest> auto& key) { return io().U64(key.id).U64(key.digest); }
  Io& Value(FieldOf<Dot> auto& dot) {
    io().U64(dot.actor).Varint(dot.number);
    return io().Require(dot.actor != ActorId{} && dot.number > 0 && dot.number <= kMaxDotNumber);
  }
  Io& Value(FieldOf<ItemPlace> auto& place) {
    return Place(place, [this](uint64_t& number) { io().U64(number); });
  }
  Io& Value(FieldOf<WriteRange> auto& range) {
    uint64_t more = range.last - range.first;
    Value(range.partition).U64(range.actor).Varint(range.first).Varint(more);
    io().Require(range.actor != ActorId{} && range.first > 0 && range.first <= kMaxDotNumber &&
                 more <= kMaxDotNumber - range.first);
    return io().Set(range.last, range.first + more);
  }
  Io& Value(FieldOf<OwnerWord> auto& word) {
    bool has_term = word.promised != kNoTerm;
    io().U64(word.actor).Varint(word.counter).Bits(word.rebuilding, has_term);
    TermIf(has_term, word.promised).Value(word.received);
    return io().Require(word.actor != ActorId{} && word.counter <= kMaxDotNumber);
  }
  Io& Value(FieldOf<Levels> auto& levels) {
    constexpr uint8_t kRegionsFollow = 128;
    const auto is_of_regions = [&] { return levels.regions != 1 || levels.decides_locally; };
    uint8_t first = levels.n | (is_of_regions() ? kRegionsFollow : 0);
    io().U8(first).Set(levels.n, first & ~kRegionsFollow);
    io().U8(levels.r).U8(levels.w).U8(levels.pr).U8(levels.pw).U8(levels.dw);
    if ((first & kRegionsFollow) != 0) {
      io().U8(levels.regions).Bits(levels.decides_locally).Require(is_of_regions);
    } else {
      io().Set(levels.regions, 1).Set(levels.decides_locally, false);
    }
    return io().Require([&] { return Validate(levels).has_value(); });
  }

  // A place with only coarse bits is one `number`. Any other place is kUnusedPlace, and then its
  // coarse and fine bits. If it has a tiebreak, two words 0 stand before these, and it follows.
  Io& Place(auto& place, const auto& number) {
    const auto is_short = [&place] {
      return place.fine == 0 && place.tiebreak == 0 && place != kUnusedPlace;
    };
    uint64_t first = is_short() ? place.coarse : kUnusedPlace.coarse;
    number(first);
    if (first != kUnusedPlace.coarse) return io().Set(place, ItemPlace(first));
    ItemPlace words = place.tiebreak == 0 ? place : kFirstPlace;
    io().U64(words.coarse).U64(words.fine);
    if (words != kFirstPlace) return io().Set(place, words).Require(!is_short());
    return io().U64(place.coarse).U64(place.fine).U64(place.tiebreak).Require(place.tiebreak != 0);
  }
  Io& DatabaseNumber(auto& database) { return io().U8(database).Require(database < kMaxDatabases); }
  Io& TermNumber(auto& term) { return io().Varint(term).Require(term <= kMaxTerm); }
  Io& TermIf(bool is_there, auto& term) {
    return io().If(is_there, term, [&](auto& it) { TermNumber(it).Require(it != kNoTerm); });
  }
  // A time in microseconds, from 0 to below 2^60. No clock shows a larger time, and sums of larger
  // times could overflow.
  Io& Microseconds(auto& time_us) {
    return io().U64(time_us).Require(static_cast<uint64_t>(time_us) < uint64_t{1} << 60);
  }
  // The number of leaves of a Merkle tree, which must be a power of two within the allowed range.
  Io& Leaves(auto& leaves) {
    io().Varint(leaves);
    return io().Require(std::has_single_bit(leaves) && leaves >= kFewestLeaves &&
                        leaves <= kMostLeaves);
  }
  // A List in which the key of each element is larger than the key before it.
  template <typename Key = std::identity>
  Io& Ascending(auto& list, Key key = {}) {
    return io().List(list).Require([&] {
      return std::ranges::adjacent_find(list, std::ranges::greater_equal(), key) == list.end();
    });
  }
  Io& Writes(auto& writes) {
    return Ascending(writes,
                     [](const WriteRange& it) { return std::pair(it.partition, it.actor); });
  }
  // An optional Value at the end of a message. If `optional` is empty, it takes no bytes.
  Io& Last(auto& optional) {
    return io().If(io().Continues(optional.has_value()), optional,
                   [&](auto& value) { io().Value(value); });
  }
  // An optional delta (delta.h) at the end of a message. If it is present, the container before it
  // has only what has changed.
  Io& LastDelta(auto& delta, bool is_in_place) {
    return io().If(io().Continues(delta.has_value()), delta,
                   [&](auto& it) { DeltaFields(it, is_in_place); });
  }
  Io& DeltaFields(auto& delta, bool is_in_place) {
    io().U64(delta.digest).List(delta.dropped).Bytes(delta.patch);
    if (!is_in_place) return io();
    return io().List(delta.cuts).ListOf(delta.of_more_pages, [&](auto& page) {
      io().U64(page.digest).List(page.dropped).List(page.cuts);
    });
  }
  Io& List(auto& list, size_t most = SIZE_MAX) {
    return io().ListOf(list, [&](auto& each) { io().Value(each); }, most);
  }

 private:
  CompoundFields() = default;
  Io& io() { return static_cast<Io&>(*this); }
};

// Records that are encoded for a message already. MessageWriter::List accepts them in place of a
// list of records.
struct EncodedRecords {
  size_t count = 0;
  std::string_view bytes;
};

// Appends fields to a string.
class MessageWriter : public CompoundFields<MessageWriter> {
 public:
  explicit MessageWriter(std::string& out, uint8_t type = 0) : out_(out), type_(type) {}
  using CompoundFields::List;
  using CompoundFields::Value;

  MessageWriter& U8(auto number) { return Little<1>(number); }
  MessageWriter& U16(auto number) { return Little<2>(number); }
  MessageWriter& U64(auto number) { return Little<8>(number); }
  MessageWriter& Varint(auto number) {
    ByteWriter(out_).Varint(static_cast<uint64_t>(number));
    return *this;
  }
  MessageWriter& Bits(std::same_as<bool> auto... flags) {
    int bits = 0;
    int place = 0;
    ((bits |= int{flags} << place++), ...);
    return U8(bits);
  }
  MessageWriter& LastBits(auto... flags) { return (flags || ...) ? Bits(flags...) : *this; }
  MessageWriter& Bytes(std::string_view bytes) {
    ByteWriter(out_).Bytes(bytes);
    return *this;
  }
  MessageWriter& ListOf(const auto& list, auto fields_of_each, size_t /*most*/ = SIZE_MAX) {
    Varint(list.size());
    for (const auto& each : list) fields_of_each(each);
    return *this;
  }
  MessageWriter& List(const EncodedRecords& records) {
    Varint(records.count);
    out_.append(records.bytes);
    return *this;
  }
  MessageWriter& List(const DotList& dots);
  MessageWriter& Numbers(const std::vector<uint32_t>& numbers) {
    uint32_t before = 0;
    return ListOf(numbers,
                  [&](uint32_t number) { Varint(number - std::exchange(before, number)); });
  }

  template <size_t kBytes>
  MessageWriter& Value(const std::array<uint8_t, kBytes>& bytes) {
    out_.append(bytes.begin(), bytes.end());
    return *this;
  }
  MessageWriter& Value(const Container& container) {
    EncodeToMessage(container, out_);
    return *this;
  }
  MessageWriter& Value(const ReceivedDots& received) {
    received.EncodeTo(out_);
    return *this;
  }
  MessageWriter& Value(const Seen& seen) {
    if (!seen.empty()) return Value(ContainerOf(seen));
    out_ += kEmptyContainer;
    return *this;
  }

  template <typename T>
  MessageWriter& If(bool is_there, const std::optional<T>& field, auto fields) {
    if (is_there) fields(*field);
    return *this;
  }
  MessageWriter& If(bool is_there, const auto& field, auto fields) {
    if (is_there) fields(field);
    return *this;
  }
  static bool Continues(bool has_more) { return has_more; }
  MessageWriter& Require(const auto& /*condition*/) { return *this; }
  MessageWriter& Set(const auto& /*field*/, const auto& /*value*/) { return *this; }
  // For a kind of message with two type numbers. If `has_it` is true, the frame gets the number
  // `type`. Returns `has_it`; the reader's HasType returns whether the frame has that number.
  bool HasType(uint8_t type, bool has_it) {
    if (has_it) type_ = type;
    return has_it;
  }
  void SkipRest() {}

  uint8_t type() const { return type_; }

 private:
  template <size_t kBytes>
  MessageWriter& Little(auto number) {
    ByteWriter(out_).Little<kBytes>(static_cast<uint64_t>(number));
    return *this;
  }

  std::string& out_;
  uint8_t type_;
};

// Reads fields from a payload, and accepts any bytes. After the first ill-formed field ok() is
// false, and the values that were read must not be used. Views point into the payload.
class MessageReader : public CompoundFields<MessageReader>, private ByteReader {
 public:
  explicit MessageReader(std::string_view payload, uint8_t type = 0)
      : ByteReader(payload), type_(type) {}
  using ByteReader::empty;
  using ByteReader::ok;
  using CompoundFields::Value;

  MessageReader& U8(auto& number) { return Set(number, ByteReader::U8()); }
  MessageReader& U16(auto& number) { return Set(number, Little<2>()); }
  MessageReader& U64(auto& number) { return Set(number, ByteReader::U64()); }
  template <typename Number>
  MessageReader& Varint(Number& number) {
    const uint64_t read = ByteReader::Varint();
    return Require(read <= std::numeric_limits<std::make_unsigned_t<Number>>::max())
        .Set(number, read);
  }
  MessageReader& Bits(std::same_as<bool> auto&... flags) {
    uint8_t bits = ByteReader::U8();
    ((flags = (bits & 1) != 0, bits >>= 1), ...);
    return Require(bits == 0);
  }
  MessageReader& LastBits(auto&... flags) {
    if (!empty()) return Bits(flags...), Require((flags || ...));
    ((flags = false), ...);
    return *this;
  }
  MessageReader& Bytes(auto& bytes) { return Set(bytes, ByteReader::Bytes()); }
  // The count in the message may be false, so it reserves only a little memory. Beyond that, the
  // list grows only with the elements that are really read.
  MessageReader& ListOf(auto& list, auto fields_of_each, size_t most = SIZE_MAX) {
    constexpr uint64_t kMostReserved = 256;
    list.clear();
    uint64_t left = ByteReader::Varint();
    Require(left <= most);
    if (left > list.capacity()) list.reserve(std::min(left, kMostReserved));
    for (; left > 0 && ok(); --left) fields_of_each(list.emplace_back());
    return *this;
  }
  MessageReader& Numbers(std::vector<uint32_t>& numbers) {
    uint64_t before = 0;
    return ListOf(numbers, [&](uint32_t& number) {
      const uint64_t read = before + ByteReader::Varint();
      Require(read < kMostLeaves && (numbers.size() == 1 || read > before)).Set(number, read);
      before = read;
    });
  }

  template <size_t kBytes>
  MessageReader& Value(std::array<uint8_t, kBytes>& bytes) {
    std::ranges::copy(Take(kBytes), bytes.begin());
    return *this;
  }
  MessageReader& Value(Container& container) {
    return Require(TakeFromMessage(rest_, container).has_value());
  }
  MessageReader& Value(ReceivedDots& received) {
    return Require(ReceivedDots::TakeFrom(rest_, received));
  }
  MessageReader& Value(Seen& seen);

  template <typename T>
  MessageReader& If(bool is_there, std::optional<T>& field, auto fields) {
    is_there ? void(fields(field.emplace())) : field.reset();
    return *this;
  }
  template <typename T>
  MessageReader& If(bool is_there, T& field, auto fields) {
    is_there ? void(fields(field)) : void(field = T{});
    return *this;
  }
  bool Continues(bool /*has_more*/) const { return !empty(); }
  MessageReader& Require(bool holds) {
    ByteReader::Require(holds);
    return *this;
  }
  // Evaluates `holds` only if all fields so far were well-formed. Use it for a condition that is
  // expensive, or that is safe only on valid fields.
  MessageReader& Require(std::predicate auto holds) { return Require(ok() && holds()); }
  template <typename T>
  MessageReader& Set(T& field, const auto& value) {
    field = static_cast<T>(value);
    return *this;
  }
  bool HasType(uint8_t type, bool /*has_it*/) const { return type == type_; }
  void SkipRest() { Rest(); }

 private:
  uint8_t type_;
};

}  // namespace cartwheel::cluster
