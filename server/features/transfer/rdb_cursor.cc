#include "server/features/transfer/rdb_cursor.h"

#include <algorithm>
#include <bit>

#include "server/ops/rdb_strings.h"

namespace cartwheel::server {
namespace {

constexpr uint64_t kLongestRdbString = 1UL << 30;

// What stands between the bracket at the beginning and its partner.
std::string_view InBrackets(std::string_view shape) {
  size_t end = 1;
  for (int depth = 1; depth > 0; ++end) {
    if (shape[end] == '(') ++depth;
    if (shape[end] == ')') --depth;
  }
  return shape.substr(1, end - 2);
}

}  // namespace

RdbShape ShapeOf(RdbObject object, bool is_valkey) {
  using enum RdbObject;
  constexpr std::string_view kExpiring = "hash_with_expiring_fields";  // of a release candidate
  switch (object) {
    case kString:
    case kHashZipmap:
    case kListZiplist:
    case kSetIntset:
    case kSortedSetZiplist:
    case kHashZiplist:
    case kHashListpack:
    case kSortedSetListpack:
    case kSetListpack: return {"", "s"};
    case kList:
    case kSet:
    case kListOfZiplists: return {"#", "s"};
    case kHash: return {"#", "ss"};
    case kSortedSetOfTexts: return {"#", "st"};
    case kSortedSet: return {"#", "s8"};
    case kListOfListpacks: return {"#", "ns"};
    // The tail: length and ids; groups, each with its pending entries and consumers; producers.
    case kStream: return {"#", "ss", "nnn(snn(888n)(s8(88)))"};
    case kStream2: return {"#", "ss", "nnnnnnnn(snnn(888n)(s8(88)))"};
    case kStream3: return {"#", "ss", "nnnnnnnn(snnn(888n)(s88(88)))"};
    case kStream4: return {"#", "ss", "nnnnnnnn(snnn(888n)(s88(88)))nn(s(snn))nn"};
    case kStream5: return {"#", "ss", "nnnnnnnn(snnn(888n)(s88(88))(88))nn(s(snn))nn"};
    case kModule: return {"n", "m", "", "value_of_a_module"};
    case kArray: return {"#(n)", "na", "", "array"};
    case kHashExpiringInValkey:
      return {"#", is_valkey ? "ss8" : "nss", "", is_valkey ? "" : kExpiring};
    case kHashOfReleaseCandidate: return {"", is_valkey ? "" : "s", "", kExpiring};
    case kHashExpiring: return {"8#", "nss"};
    case kHashExpiringListpack: return {"", "8s"};
    default: return {};
  }
}

std::string_view RdbCursor::Take(uint64_t length) {
  if (length > kLongestRdbString) Fail(State::kDamaged);
  if (length > bytes_.size() - at_) Fail(State::kShort);
  if (!ok()) return {};
  at_ += length;
  return bytes_.substr(at_ - length, length);
}

uint64_t RdbCursor::Little(size_t bytes) {
  uint64_t number = 0;
  const std::string_view digits = Take(bytes);
  for (size_t i = 0; i < digits.size(); ++i)
    number |= uint64_t{static_cast<uint8_t>(digits[i])} << (8 * i);
  return number;
}

uint64_t RdbCursor::NumberAfter(uint64_t first) {
  if (first < 0x40) return first;
  if (first < 0x80) return (first & 0x3f) << 8 | Little(1);
  if (first == 0x80) return std::byteswap(static_cast<uint32_t>(Little(4)));
  if (first != 0x81) Fail(State::kDamaged);
  return std::byteswap(Little(8));
}

void RdbCursor::SkipString() {
  constexpr uint64_t kInteger = 0xc0;  // of one byte; then those of two and of four
  constexpr uint64_t kCompressed = 0xc3;
  const uint64_t first = Little(1);
  if (first == kCompressed) {
    const uint64_t length = Number();
    expanded_bytes_ += std::min(Number(), kLongestRdbString);
    Take(length);
  } else {
    Take(first >= kInteger && first < kCompressed ? uint64_t{1} << (first - kInteger)
                                                  : NumberAfter(first));
  }
}

std::string RdbCursor::String() {
  const size_t begin = at_;
  SkipString();
  if (!ok()) return {};
  RdbReader in(taken().substr(begin));
  std::string text = in.String(kLongestRdbString);
  if (!in.ok()) Fail(State::kDamaged);
  return text;
}

bool RdbCursor::SkipModuleField() {
  constexpr std::string_view kByTag = "nn48s";
  const uint64_t tag = Number();
  if (tag == 0) return false;
  SkipField(tag <= kByTag.size() ? kByTag[tag - 1] : '?');
  return true;
}

void RdbCursor::SkipField(char letter) {
  constexpr std::string_view kArrayElementByTag = "s88s";
  constexpr uint64_t kFirstScoreWithoutDigits = 253;
  switch (letter) {
    case 's': return SkipString();
    case 'n': Number(); return;
    case '4': Take(4); return;
    case '8': Take(8); return;
    case 't':
      if (const uint64_t length = Little(1); length < kFirstScoreWithoutDigits) Take(length);
      return;
    case 'a': {
      const uint64_t tag = Number();
      return SkipField(tag < kArrayElementByTag.size() ? kArrayElementByTag[tag] : '?');
    }
    case 'M':
      while (SkipModuleField()) {
      }
      return;
    default: return Fail(State::kDamaged);
  }
}

uint64_t RdbCursor::Skip(std::string_view shape) {
  uint64_t items = 1;
  for (size_t i = 0; i < shape.size(); ++i) {
    if (shape[i] == '#') {
      items = Number();
    } else if (shape[i] == '(') {
      const std::string_view inner = InBrackets(shape.substr(i));
      for (uint64_t left = Number(); left > 0 && ok(); --left) Skip(inner);
      i += inner.size() + 1;
    } else {
      SkipField(shape[i]);
    }
  }
  return items;
}

}  // namespace cartwheel::server
