#include "server/json/cbor.h"

#include <bit>
#include <cmath>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "server/json/json_number.h"
#include "server/json/json_printer.h"

namespace cartwheel::server {
namespace {

double DoubleOfHalf(uint64_t bits) {
  const auto exponent = static_cast<int>(bits >> 10 & 31);
  const auto fraction = static_cast<double>(bits & 1023);
  const double size =
      exponent == 0 ? std::ldexp(fraction, -24) : std::ldexp(fraction + 1024, exponent - 25);
  return exponent == 31 ? HUGE_VAL : (bits & 0x8000) != 0 ? -size : size;
}

double DoubleOfBits(uint64_t bits, size_t bytes) {
  if (bytes == 2) return DoubleOfHalf(bits);
  return bytes == 4 ? std::bit_cast<float>(static_cast<uint32_t>(bits))
                    : std::bit_cast<double>(bits);
}

class CborReader : cluster::ByteReader {
 public:
  CborReader(std::string_view cbor, size_t most_bytes)
      : ByteReader(cbor), most_bytes_(most_bytes) {}

  std::optional<std::string> Whole() {
    Value(0);
    return ok() && empty() ? std::optional(std::move(json_)) : std::nullopt;
  }

 private:
  enum Major : uint8_t { kUnsigned, kNegative, kBytes, kText, kArray, kMap, kTag, kSimple };
  struct Head {
    Major major;
    size_t width;  // of the number, if it follows the first byte
    uint64_t number;
    bool is_open_ended;
  };

  uint64_t Number(size_t width, bool is_little) {
    uint64_t number = 0;
    for (const char byte : Take(width)) number = number << 8 | static_cast<uint8_t>(byte);
    return is_little ? std::byteswap(number) >> (64 - 8 * width) : number;
  }
  Head TakeHead() {
    const uint8_t first = U8();
    const auto major = static_cast<Major>(first >> 5);
    const uint8_t low = first & 31;
    Require(low < 28 || (low == 31 && (major == kArray || major == kMap)));
    const size_t width = low >= 24 && low < 28 ? size_t{1} << (low - 24) : 0;
    return {major, width, width == 0 ? low : Number(width, false), low == 31};
  }
  void Value(int depth) {
    Require(depth <= JsonRules::kDeepest && json_.size() <= most_bytes_);
    const Head head = TakeHead();
    switch (head.major) {
      case kUnsigned: json_ += std::to_string(head.number); return;
      case kNegative:
        json_.append("-") += std::to_string(head.number + 1);
        return Require(head.number != UINT64_MAX);
      case kBytes: return Fail();
      case kText: return AppendJsonString(Take(head.number), json_);
      case kArray:
      case kMap: return Entries(head, depth);
      case kTag: return TypedArray(head.number);
      case kSimple:
        if (head.width > 1)
          return void(json_ += JsonOfDouble(DoubleOfBits(head.number, head.width)));
        json_ += head.number == 20 ? "false" : head.number == 21 ? "true" : "null";
        return Require(head.number >= 20 && head.number <= 23);
    }
  }
  void Entries(const Head& head, int depth) {
    json_ += head.major == kMap ? '{' : '[';
    for (uint64_t i = 0;
         ok() && (head.is_open_ended ? !rest_.starts_with('\xff') : i < head.number); ++i) {
      if (i > 0) json_ += ',';
      Value(depth + 1);
      if (head.major != kMap) continue;
      json_ += ':';
      Value(depth + 1);
    }
    if (head.is_open_ended) U8();
    json_ += head.major == kMap ? '}' : ']';
  }
  // The bits of a tag are 010, float, signed, little-endian, and two for the width.
  void TypedArray(uint64_t tag) {
    constexpr uint64_t kOfBrainFloats = 65536;
    constexpr uint64_t kOfHalfFloats = 84;
    const bool is_brain = tag == kOfBrainFloats;
    if (is_brain) tag = kOfHalfFloats;
    const bool is_float = (tag & 16) != 0;
    const size_t width = size_t{is_float ? 2U : 1U} << (tag & 3);
    const Head bytes = TakeHead();
    Require(tag >= 64 && tag < 88 && width <= 8 && bytes.major == kBytes &&
            bytes.number % width == 0);
    json_ += '[';
    for (uint64_t i = 0; i < bytes.number / width && ok(); ++i) {
      if (i > 0) json_ += ',';
      const uint64_t bits = Number(width, (tag & 4) != 0);
      const size_t unused = 64 - 8 * width;
      if (is_brain) {
        json_ += kBrainFloat16.JsonOf(DoubleOfBits(bits << 16, 4));
      } else if (is_float) {
        json_ += (width == 2   ? kFloat16
                  : width == 4 ? kFloat32
                               : kFloat64)
                     .JsonOf(DoubleOfBits(bits, width));
      } else {
        json_ += (tag & 8) != 0 ? std::to_string(static_cast<int64_t>(bits << unused) >> unused)
                                : std::to_string(bits);
      }
      Require(json_.size() <= most_bytes_);
    }
    json_ += ']';
  }

  size_t most_bytes_;
  std::string json_;
};

}  // namespace

std::optional<std::string> JsonOfCbor(std::string_view cbor, size_t most_bytes) {
  return CborReader(cbor, most_bytes).Whole();
}

}  // namespace cartwheel::server
