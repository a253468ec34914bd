#include "server/ops/listpack.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr size_t kListpackHeader = 4 + 2;
constexpr uint64_t kListpackManyEntries = 65535;
constexpr uint8_t kListpackEnd = 255;

// The first byte of an entry. Those below kString6 are integers of 7 bits.
constexpr uint8_t kString6 = 0x80;  // the other 6 bits: its length
constexpr uint8_t kInteger13 = 0xc0;
constexpr uint8_t kString12 = 0xe0;  // the upper 4 bits of its length
constexpr uint8_t kString32 = 0xf0;
constexpr uint8_t kInteger16 = 0xf1;
constexpr uint8_t kInteger24 = 0xf2;
constexpr uint8_t kInteger32 = 0xf3;
constexpr uint8_t kInteger64 = 0xf4;

// Returns an entry's first byte, and how many of the integer's bytes follow it.
std::pair<uint8_t, size_t> FormOfInteger(int64_t integer) {
  if (integer >= 0 && integer < kString6) return {integer, 0};
  if (FitsInBits(integer, 13)) return {kInteger13 | (integer >> 8 & 0x1f), 1};
  if (FitsInBits(integer, 16)) return {kInteger16, 2};
  if (FitsInBits(integer, 24)) return {kInteger24, 3};
  if (FitsInBits(integer, 32)) return {kInteger32, 4};
  return {kInteger64, 8};
}

void AppendListpackString(std::string_view text, std::string& out) {
  cluster::ByteWriter writer(out);
  if (text.size() < 1U << 6) {
    out.push_back(static_cast<char>(kString6 | text.size()));
  } else if (text.size() < 1U << 12) {
    writer.U8(static_cast<uint8_t>(kString12 | text.size() >> 8)).Little<1>(text.size());
  } else {
    writer.U8(kString32).Little<4>(text.size());
  }
  out.append(text);
}

constexpr int kMostGroups = 5;

// Groups of 7 bits, the highest first; all but the first are marked, as they are read from behind.
void AppendBackLength(uint64_t length, bool is_short, std::string& out) {
  int groups = length < 1U << 7 ? 1 : 2;
  // Redis 7.0 takes one group more for the largest numbers that would fit into two, three and four.
  const uint64_t held = length + (is_short ? 0 : 1);
  while (groups > 1 && groups < kMostGroups && held >= uint64_t{1} << (7 * groups)) ++groups;
  for (int i = groups - 1; i >= 0; --i) {
    const uint64_t mark = i == groups - 1 ? 0 : 0x80;
    out.push_back(static_cast<char>((length >> (7 * i) & 0x7f) | mark));
  }
}

// With or without the group that Redis 7.0 has more than later servers.
bool TakeBackLength(uint64_t length, PackedReader& in) {
  uint64_t groups = in.U8();
  if (groups >= 0x80) return false;
  for (int i = 1; groups < length && i < kMostGroups; ++i) {
    const uint8_t next = in.U8();
    if (next < 0x80) return false;
    groups = groups << 7 | (next & 0x7f);
  }
  return groups == length;
}

std::string_view ReadListpackEntry(PackedReader& in) {
  const uint8_t first = in.U8();
  if (first < kString6) return in.Decimal(first);
  if (first < kInteger13) return in.Take(first & 0x3fU);
  if (first < kString12) {
    const int64_t bits = (first & 0x1f) << 8 | in.U8();
    return in.Decimal(bits < 1 << 12 ? bits : bits - (1 << 13));
  }
  if (first < kString32) return in.Take((first & 0x0fU) << 8 | in.U8());
  switch (first) {
    case kString32: return in.Take(in.Little<4>());
    case kInteger16: return in.Decimal(in.Integer<2>());
    case kInteger24: return in.Decimal(in.Integer<3>());
    case kInteger32: return in.Decimal(in.Integer<4>());
    case kInteger64: return in.Decimal(in.Integer<8>());
    default: in.Fail(); return {};
  }
}

}  // namespace

bool HasTwoFormsInListpack(std::string_view entry) {
  constexpr size_t kHeadOfLongString = 5;
  const size_t above = kHeadOfLongString + entry.size() + 1;
  return above == 1U << 14 || above == 1U << 21 || above == 1U << 28;
}

void ListpackWriter::Start() {
  bytes_.assign(kListpackHeader, '\0');
  count_ = 0;
}

[[gnu::flatten]] void ListpackWriter::Add(std::string_view entry) {
  if (const std::optional<int64_t> integer = ParseInteger(entry)) return AddInteger(*integer);
  const size_t start = bytes_.size();
  AppendListpackString(entry, bytes_);
  AppendBackLength(bytes_.size() - start, has_short_back_lengths_, bytes_);
  ++count_;
}

void ListpackWriter::AddInteger(int64_t integer) {
  const auto [first, bytes] = FormOfInteger(integer);
  char entry[1 + sizeof(integer) + 1] = {static_cast<char>(first)};
  cluster::StoreLittle<sizeof(integer)>(static_cast<uint64_t>(integer), entry + 1);
  entry[1 + bytes] = static_cast<char>(1 + bytes);  // the length that is read from behind
  bytes_.append(entry, 1 + bytes + 1);
  ++count_;
}

std::string ListpackWriter::Finish() {
  bytes_.push_back(static_cast<char>(kListpackEnd));
  cluster::StoreLittle<4>(bytes_.size(), bytes_.data());
  cluster::StoreLittle<2>(std::min(count_, kListpackManyEntries), bytes_.data() + 4);
  std::string finished = std::move(bytes_);
  Start();
  return finished;
}

bool ReadListpack(std::string_view bytes, const EachEntry& each) {
  PackedReader in(bytes);
  const uint64_t size = in.Little<4>();
  const uint64_t count = in.Little<2>();
  if (!in.ok() || size != bytes.size()) return false;
  uint64_t read = 0;
  for (; in.left() > 1; ++read) {
    const size_t before = in.left();
    const std::string_view entry = ReadListpackEntry(in);
    if (!in.ok() || !TakeBackLength(before - in.left(), in) || !each(entry)) return false;
  }
  return in.U8() == kListpackEnd && (count == read || count == kListpackManyEntries);
}

}  // namespace cartwheel::server
