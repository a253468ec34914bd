#include "storage/splicing.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <span>

#include "storage/varint.h"

namespace cartwheel::storage {
namespace {

// Twice the largest value. It bounds the memory that ill-formed bytes can ask for.
constexpr uint64_t kMostSplicedBytes = 1 << 30;
constexpr size_t kMostHeadBytes = 2 * kMostVarintBytes;  // of an encoded splice

inline char* PutSplice(Splice splice, char* at) {
  return splice.CopyBytesTo(PutVarint(splice.bytes.size(), PutVarint(splice.offset, at)));
}

void AppendNumber(uint64_t number, std::string& out) {
  char bytes[kMostVarintBytes];
  out.append(bytes, static_cast<size_t>(PutVarint(number, bytes) - bytes));
}

std::string_view LastBytesOf(std::string_view value) {
  constexpr size_t kLastBytes = 8;
  return value.substr(value.size() - std::min(value.size(), kLastBytes));
}

}  // namespace

size_t Splicing::SizeAfter() const {
  return splices.empty() ? kept : std::max(kept, splices.back().end());
}

void Splicing::WriteTo(char* value) const {
  size_t size = kept;
  for (const Splice& splice : splices) {
    if (splice.offset > size) std::memset(value + size, 0, splice.offset - size);
    splice.CopyBytesTo(value + splice.offset);
    size = std::max(size, splice.end());
  }
}

void Splicing::ApplyTo(std::string& value) const {
  value.resize(SizeAfter());
  WriteTo(value.data());
}

void Splicing::EncodeTo(std::string& out) const {
  const size_t before = out.size();
  size_t most = before + kMostVarintBytes;
  for (const Splice& splice : splices) most += kMostHeadBytes + splice.bytes.size();
  out.resize_and_overwrite(most, [&](char* first, size_t) {
    char* at = PutVarint(kept, first + before);
    for (const Splice& splice : splices) at = PutSplice(splice, at);
    return static_cast<size_t>(at - first);
  });
}

void Splicing::EncodeInverseTo(std::string_view value, std::string& out) const {
  const std::string_view staying = value.substr(0, kept);
  const Splice cut_off{staying.size(), value.substr(staying.size())};
  const std::span within(splices.begin(),
                         std::ranges::lower_bound(splices, staying.size(), {}, &Splice::offset));
  const size_t before = out.size();
  size_t most = before + kMostVarintBytes + kMostHeadBytes + cut_off.bytes.size();
  for (const Splice& splice : within) most += kMostHeadBytes + splice.bytes.size();
  out.resize_and_overwrite(most, [&](char* first, size_t) {
    char* at = PutVarint(kept, first + before);
    for (const auto& [offset, bytes] : within)
      at = PutSplice({offset, staying.substr(offset, bytes.size())}, at);
    if (!cut_off.bytes.empty()) at = PutSplice(cut_off, at);
    return static_cast<size_t>(at - first);
  });
}

std::optional<Splicing> Splicing::Decode(std::string_view bytes) {
  const auto kept = TakeVarint(bytes);
  if (!kept) return std::nullopt;
  Splicing splicing{.kept = *kept, .splices = {}};
  for (size_t end = 0; !bytes.empty(); end = splicing.splices.back().end()) {
    const auto offset = TakeVarint(bytes);
    const uint64_t length = TakeVarint(bytes).value_or(UINT64_MAX);
    const auto fresh = TakeBytes(bytes, length);
    if (!offset || *offset < end || !fresh || fresh->empty()) return std::nullopt;
    splicing.splices.push_back({*offset, *fresh});
  }
  if (splicing.SizeAfter() > kMostSplicedBytes) return std::nullopt;
  return splicing;
}

void AppendLoggedSplicing(std::string_view before, const Splicing& splicing, std::string& out) {
  AppendNumber(before.size(), out);
  splicing.EncodeTo(out.append(LastBytesOf(before)));
}

std::optional<Splicing> DecodeLoggedSplicing(std::string_view before, std::string_view bytes) {
  const std::string_view last = LastBytesOf(before);
  if (TakeVarint(bytes) != before.size() || TakeBytes(bytes, last.size()) != last)
    return std::nullopt;
  auto splicing = Splicing::Decode(bytes);
  if (splicing && splicing->kept > before.size()) return std::nullopt;
  return splicing;
}

}  // namespace cartwheel::storage
