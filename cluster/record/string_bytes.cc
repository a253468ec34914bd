#include "cluster/record/string_bytes.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {
namespace {

void ForEachStoredPart(const Value& string, uint64_t first, uint64_t end, const EachPart& each) {
  if (string.is_sparse) return ForEachSparsePart(string.bytes, first, end, each);
  if (first < string.bytes.size()) each(first, string.bytes.substr(first, end - first));
}

}  // namespace

uint64_t LengthOf(const Value& string) {
  const uint64_t stored = string.is_sparse ? LengthOfSparse(string.bytes) : string.bytes.size();
  return string.unstored == nullptr ? stored : std::max(stored, string.unstored->end());
}

uint64_t LengthOf(const Version& version) {
  return LengthOf(Value{.is_sparse = version.is_sparse, .bytes = version.bytes});
}

void ReadPart(const Value& string, uint64_t offset, std::span<char> part) {
  if (string.is_sparse || offset + part.size() > string.bytes.size()) std::ranges::fill(part, 0);
  const auto copy = [offset, &part](uint64_t at, std::string_view bytes) {
    bytes.copy(part.data() + (at - offset), bytes.size());
  };
  ForEachStoredPart(string, offset, offset + part.size(), copy);
  if (string.unstored != nullptr) string.unstored->WriteOver(offset, part);
}

void ForEachPart(const Value& string, uint64_t first, uint64_t end, const EachPart& each) {
  if (string.unstored == nullptr) return ForEachStoredPart(string, first, end, each);
  constexpr uint64_t kAtOnce = 64 << 10;
  std::string part;
  for (end = std::min(end, LengthOf(string)); first < end; first += part.size()) {
    part.resize(std::min(kAtOnce, end - first));
    ReadPart(string, first, part);
    each(first, part);
  }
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

Change AsPut(const Value& string, const Change& change, bool may_become_sparse) {
  const Splices& splices = change.splices();
  if (const auto of_table =
          string.is_sparse ? SplicesOfSparse(string.bytes, splices) : std::nullopt) {
    std::string table(string.bytes);
    of_table->ApplyTo(table);
    return Change::PutSparse(std::move(table), change.expire_at());
  }
  if (string.is_sparse || (may_become_sparse && LeavesWideGap(string.bytes.size(), splices))) {
    if (auto table = MakeSparse(string.bytes, string.is_sparse, splices))
      return Change::PutSparse(*std::move(table), change.expire_at());
  }
  Value spliced = string;
  spliced.unstored = &splices;
  return Change::PutOwned(WholeBytesOf(spliced), change.expire_at());
}

}  // namespace cartwheel::cluster
