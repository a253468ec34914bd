#include "cluster/record/string_bytes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/record/chunked_value.h"

namespace cartwheel::cluster {
namespace {

void ForEachStoredPart(const Value& string, uint64_t first, uint64_t end, const EachPart& each) {
  if (string.chunks != nullptr) return string.chunks->ForEachPart(first, end, each);
  if (string.is_sparse) return ForEachSparsePart(string.bytes, first, end, each);
  if (first < string.bytes.size()) each(first, string.bytes.substr(first, end - first));
}

void TellWithin(storage::Splice part, uint64_t first, uint64_t end, const EachPart& each) {
  first = std::max<uint64_t>(first, part.offset);
  if (first < std::min<uint64_t>(end, part.end()))
    each(first, part.bytes.substr(first - part.offset, end - first));
}

// Calls `each` for the bytes of `stored` that no splice replaces.
void TellUncovered(storage::Splice stored, std::span<const storage::Splice> splices,
                   const EachPart& each) {
  uint64_t first = stored.offset;
  auto next = std::ranges::upper_bound(splices, first, {}, &storage::Splice::end);
  for (; next != splices.end() && next->offset < stored.end(); ++next) {
    TellWithin(stored, first, next->offset, each);
    first = next->end();
  }
  TellWithin(stored, first, stored.end(), each);
}

}  // namespace

uint64_t LengthOf(const Value& string) {
  const uint64_t stored = string.chunks != nullptr ? string.chunks->length()
                          : string.is_sparse       ? LengthOfSparse(string.bytes)
                                                   : string.bytes.size();
  return string.unstored == nullptr ? stored : std::max(stored, string.unstored->end());
}

uint64_t LengthOf(const Version& version) {
  return LengthOf(Value{.is_sparse = version.is_sparse, .bytes = version.bytes});
}

void ReadPart(const Value& string, uint64_t offset, std::span<char> part) {
  if (string.chunks != nullptr) {
    string.chunks->Read(offset, part);
  } else if (!string.is_sparse && offset + part.size() <= string.bytes.size()) {
    string.bytes.copy(part.data(), part.size(), offset);
  } else {
    std::ranges::fill(part, 0);
    ForEachStoredPart(string, offset, offset + part.size(),
                      [&](uint64_t at, std::string_view bytes) {
                        bytes.copy(part.data() + (at - offset), bytes.size());
                      });
  }
  if (string.unstored != nullptr) string.unstored->WriteOver(offset, part);
}

void ForEachPart(const Value& string, uint64_t first, uint64_t end, const EachPart& each) {
  if (string.unstored == nullptr) return ForEachStoredPart(string, first, end, each);
  end = std::min(end, LengthOf(string));
  if (first >= end) return;
  constexpr uint64_t kShortRange = 4 << 10;  // is not worth a look at all splices
  if (end - first <= kShortRange) {
    std::string part(end - first, '\0');
    ReadPart(string, first, part);
    return each(first, part);
  }
  const std::vector<storage::Splice> splices = string.unstored->List();
  for (const storage::Splice& splice : splices) TellWithin(splice, first, end, each);
  ForEachStoredPart(string, first, end, [&](uint64_t offset, std::string_view bytes) {
    TellUncovered({offset, bytes}, splices, each);
  });
}

std::string WholeBytesOf(const Value& string) {
  const uint64_t length = LengthOf(string);
  std::string bytes;
  bytes.resize_and_overwrite(length, [&](char* begin, size_t) {
    ReadPart(string, 0, {begin, length});
    return length;
  });
  return bytes;
}

void StoredString::Splice(const Splices& splices) {
  if (const auto of_table = is_sparse ? SplicesOfSparse(bytes, splices) : std::nullopt)
    return of_table->ApplyTo(bytes);
  if (!is_sparse && !LeavesWideGap(bytes.size(), splices)) return splices.ApplyTo(bytes);
  if (auto table = MakeSparse(bytes, is_sparse, splices)) {
    *this = {.is_sparse = true, .bytes = *std::move(table)};
  } else {
    *this = {.bytes = WholeBytesOf({.is_sparse = is_sparse, .bytes = bytes, .unstored = &splices})};
  }
}

Change AsPut(const Value& string) {
  if (string.chunks != nullptr && string.type == Type::kBloom)
    return Change::PutOwned(WholeBytesOf(string), string.expire_at, string.type);
  if (string.chunks != nullptr) {
    Splices parts;
    const uint64_t length = LengthOf(string);
    parts.Write(std::max<uint64_t>(length, 1) - 1, {"\0", 1});
    ForEachPart(string, 0, length,
                [&parts](uint64_t offset, std::string_view bytes) { parts.Write(offset, bytes); });
    return AsPut({.bytes = {}, .expire_at = string.expire_at, .unstored = &parts});
  }
  StoredString copy{.is_sparse = string.is_sparse, .bytes = std::string(string.bytes)};
  if (string.unstored != nullptr) copy.Splice(*string.unstored);
  return copy.is_sparse ? Change::PutSparse(std::move(copy.bytes), string.expire_at)
                        : Change::PutOwned(std::move(copy.bytes), string.expire_at, string.type);
}

}  // namespace cartwheel::cluster
