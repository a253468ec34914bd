#include "server/search/search_value.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

#include "server/search/search_limits.h"
#include "server/text/text.h"

namespace cartwheel::server {

std::optional<double> SearchValue::AsNumber() const {
  if (number() != nullptr) return *number();
  return text() == nullptr ? std::nullopt : ParseDouble(*text());
}

size_t SearchValue::memory_bytes() const {
  if (list() != nullptr) return MemoryBytesOf(*list());
  return sizeof(SearchValue) + (text() == nullptr ? 0 : text()->size());
}

std::weak_ordering SearchValue::operator<=>(const SearchValue& other) const {
  if (it_.index() != other.it_.index()) return it_.index() <=> other.it_.index();
  if (text() != nullptr) return *text() <=> *other.text();
  if (list() != nullptr) {
    return std::lexicographical_compare_three_way(list()->begin(), list()->end(),
                                                  other.list()->begin(), other.list()->end());
  }
  if (number() == nullptr) return std::weak_ordering::equivalent;
  const double a = *number();
  const double b = *other.number();
  if (std::isnan(a) || std::isnan(b)) return std::isnan(a) <=> std::isnan(b);
  return (a > b) <=> (a < b);
}

void SearchValue::Write(resp::ReplyWriter& reply) const {
  if (text() != nullptr) return reply.Bulk(*text());
  if (number() != nullptr) return reply.Bulk(FormatSearchNumber(*number()));
  if (list() == nullptr) return reply.Null();
  reply.Array(list()->size());
  for (const SearchValue& each : *list()) each.Write(reply);
}

void SearchValue::Encode(cluster::ByteWriter& out) const {
  out.U8(static_cast<uint8_t>(it_.index()));
  if (number() != nullptr) out.U64(std::bit_cast<uint64_t>(*number()));
  if (text() != nullptr) out.Bytes(*text());
  if (list() == nullptr) return;
  out.Varint(list()->size());
  for (const SearchValue& each : *list()) each.Encode(out);
}

SearchValue SearchValue::Decode(cluster::ByteReader& in, int depth) {
  switch (in.U8()) {
    case 0: return {};
    case 1: return Null{};
    case 2: return std::bit_cast<double>(in.U64());
    case 3: return std::string(in.Bytes());
    case 4: break;
    default: in.Fail();
  }
  in.Require(depth < kMostQueryLevels);
  List list;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left)
    list.push_back(Decode(in, depth + 1));
  return list;
}

size_t MemoryBytesOf(const SearchRow& row) {
  size_t bytes = sizeof(SearchValue);
  for (const SearchValue& each : row) bytes += each.memory_bytes();
  return bytes;
}

std::string FormatSearchNumber(double number) {
  constexpr int kDigits = 12;
  if (std::isnan(number)) return "nan";
  if (std::abs(number) < 0x1p63 && number == std::trunc(number))
    return std::to_string(static_cast<int64_t>(number));
  char text[32];
  return {text,
          std::to_chars(text, std::end(text), number, std::chars_format::general, kDigits).ptr};
}

}  // namespace cartwheel::server
