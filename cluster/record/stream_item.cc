#include "cluster/record/stream_item.h"

#include <algorithm>
#include <bit>

#include <xxhash.h>

#include "cluster/base/byte_fields.h"
#include "cluster/base/encoding.h"

namespace cartwheel::cluster {
namespace {

void AppendOrderedNumber(uint64_t number, std::string& name) {
  const int bytes = (static_cast<int>(std::bit_width(number)) + 7) / 8;
  char code[1 + sizeof(number)];
  StoreBig<sizeof(number)>(number, code + 1);
  char* const begin = code + sizeof(number) - bytes;
  *begin = static_cast<char>(bytes);
  name.append(begin, 1 + static_cast<size_t>(bytes));
}

uint64_t TakeOrderedNumber(std::string_view& name) {
  if (name.empty()) return 0;
  const std::string_view bytes = name.substr(1, static_cast<uint8_t>(name[0]));
  name.remove_prefix(1 + bytes.size());
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

std::string WithStreamId(std::string name, StreamId id) {
  AppendOrderedNumber(id.ms, name);
  AppendOrderedNumber(id.sequence, name);
  return name;
}

// Builds a place by appending codes from its highest bit down, and drops the bits that do not fit.
// Each code sorts like the number that it encodes, and is no prefix of another code. So a sequence
// of codes sorts like the sequence of its numbers.
class PlaceBits {
 public:
  ItemPlace place() const { return place_; }

  // Adds the lowest `bits` of the number.
  PlaceBits& Add(uint64_t number, int bits) {
    if (bits <= coarse_left_) [[likely]] {
      coarse_left_ -= bits;
      place_.coarse |= (number & ((uint64_t{1} << bits) - 1)) << coarse_left_;
      return *this;
    }
    const int coarse_bits = AddTo(place_.coarse, coarse_left_, number, bits);
    AddTo(place_.fine, fine_left_, number, bits - coarse_bits);
    return *this;
  }
  // Adds a group number in Elias's gamma code: group 0 takes one bit, groups 1 and 2 take three.
  PlaceBits& AddGroup(GroupNumber group) {
    const uint64_t number = std::min<uint64_t>(group, UINT32_MAX) + 1;
    const int bits = static_cast<int>(std::bit_width(number)) - 1;
    return Add(UINT64_MAX, bits).Add(0, 1).Add(number, bits);
  }
  // Adds an id. Times in the years 2004 to 2109 have 41 or 42 bits, and get a short prefix in place
  // of a length, so that more bits are left for the sequence number.
  PlaceBits& AddId(StreamId id) {
    const int bits = static_cast<int>(std::bit_width(id.ms));
    if (bits == 41) {
      Add(0b10, 2).Add(id.ms, 40);
    } else if (bits == 42) {
      Add(0b110, 3).Add(id.ms, 41);
    } else {
      (bits < 41 ? Add(0, 1) : Add(0b111, 3)).AddNumber(id.ms);
    }
    return AddNumber(id.sequence);
  }
  // Adds the hash of a name. An empty name adds no bits, so that it gets the lowest place: the
  // names from FirstNameOf have to sort first. A hash gives no fine bits, since those would
  // not ascend with the names.
  PlaceBits& AddHash(std::string_view text) {
    if (!text.empty())
      AddTo(place_.coarse, coarse_left_, XXH3_64bits(text.data(), text.size()), 64);
    return *this;
  }

 private:
  // Adds as many of the bits as `word` has `left`, and returns how many those were.
  static int AddTo(uint64_t& word, int& left, uint64_t number, int bits) {
    const int taken = std::min(bits, left);
    if (taken == 0) return 0;
    left -= taken;
    word |= (number >> (bits - taken) & UINT64_MAX >> (64 - taken)) << left;
    return taken;
  }
  // Adds the number's length in bits, and then its bits without the leading 1.
  PlaceBits& AddNumber(uint64_t number) {
    constexpr uint64_t kLong = 31;
    const uint64_t bits = std::bit_width(number);
    bits < kLong ? Add(bits, 5) : Add(kLong, 5).Add(bits - kLong, 6);
    return bits == 0 ? *this : Add(number, static_cast<int>(bits) - 1);
  }

  ItemPlace place_;
  int coarse_left_ = kPlaceBitsOfStream;
  int fine_left_ = 64;
};

}  // namespace

std::string FirstNameOf(StreamPart part) {
  return {static_cast<char>(part)};
}

std::string FirstNameOf(StreamPart part, GroupNumber group) {
  std::string name = FirstNameOf(part);
  AppendOrderedNumber(group, name);
  return name;
}

std::string NameOfGroup(std::string_view group) {
  return FirstNameOf(StreamPart::kGroup).append(group);
}

std::string NameOfConsumer(GroupNumber group, std::string_view consumer) {
  return FirstNameOf(StreamPart::kConsumer, group).append(consumer);
}

std::string NameOfPending(GroupNumber group, StreamId id) {
  return WithStreamId(FirstNameOf(StreamPart::kPending, group), id);
}

std::string NameOfEntry(StreamId id) {
  return WithStreamId(FirstNameOf(StreamPart::kEntry), id);
}

[[gnu::flatten]] StreamName ReadStreamName(std::string_view name) {
  using enum StreamPart;
  if (name.empty()) return {};
  StreamName read{.part = static_cast<StreamPart>(name[0])};
  name.remove_prefix(1);
  if (read.part == kConsumer || read.part == kPending) read.group = TakeOrderedNumber(name);
  if (read.part == kPending || read.part == kEntry)
    read.id = {TakeOrderedNumber(name), TakeOrderedNumber(name)};
  read.text = name;
  return read;
}

uint64_t DeliveryMsOfPending(std::string_view value) {
  return ByteReader(value).Varint();
}

std::string_view ConsumerOfPending(std::string_view value) {
  ByteReader in(value);
  in.Varint();
  in.Varint();
  return in.Rest();
}

[[gnu::flatten]] ItemPlace PlaceOfStreamItem(std::string_view name) {
  const StreamName read = ReadStreamName(name);
  switch (read.part) {
    using enum StreamPart;
    case kGroup: return PlaceBits().Add(0b000, 3).AddHash(read.text).place();
    case kConsumer:
      return PlaceBits().Add(0b001, 3).AddGroup(read.group).AddHash(read.text).place();
    case kProducer:  // behind all consumers: the code of a group begins with at most 32 ones
      return PlaceBits().Add(0b001, 3).Add(UINT64_MAX, 33).AddHash(read.text).place();
    case kPending: return PlaceBits().Add(0b01, 2).AddGroup(read.group).AddId(read.id).place();
    case kEntry: return PlaceBits().Add(1, 1).AddId(read.id).place();
    case kHead: break;
  }
  return ItemPlace(kOrderOfStreamHead);
}

PageRange PlacesOfPending() {
  return {PlaceBits().Add(0b01, 2).place(), PlaceBits().Add(1, 1).place().previous()};
}

}  // namespace cartwheel::cluster
