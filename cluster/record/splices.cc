#include "cluster/record/splices.h"

#include <algorithm>
#include <iterator>

namespace cartwheel::cluster {

// Each round writes the bytes up to the next splice. No splice grows at its front, since that would
// move all of its bytes.
[[gnu::flatten]] void Splices::Write(uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto next = by_offset_.upper_bound(offset);
    const std::string_view part =
        next == by_offset_.end() ? bytes : bytes.substr(0, next->first - offset);
    auto* const before = next == by_offset_.begin() ? nullptr : &*std::prev(next);
    if (before != nullptr && before->first + before->second.size() >= offset) {
      before->second.replace(offset - before->first, part.size(), part);
    } else {
      by_offset_.emplace_hint(next, offset, part);
    }
    offset += part.size();
    bytes.remove_prefix(part.size());
  }
}

void Splices::Join(const Splices& later) {
  for (const auto& [offset, bytes] : later.by_offset_) Write(offset, bytes);
}

void Splices::WriteOver(uint64_t offset, std::span<char> part) const {
  const uint64_t part_end = offset + part.size();
  auto each = by_offset_.upper_bound(offset);
  if (each != by_offset_.begin()) --each;
  for (; each != by_offset_.end() && each->first < part_end; ++each) {
    const auto& [at, bytes] = *each;
    const uint64_t first = std::max(at, offset);
    const uint64_t end = std::min(at + bytes.size(), part_end);
    if (first < end) bytes.copy(&part[first - offset], end - first, first - at);
  }
}

void Splices::ApplyTo(std::string& string) const {
  if (end() > string.size()) string.resize(end());
  WriteOver(0, string);
}

uint64_t Splices::end() const {
  return empty() ? 0 : by_offset_.rbegin()->first + by_offset_.rbegin()->second.size();
}

uint64_t Splices::bytes() const {
  uint64_t sum = 0;
  for (const auto& [offset, bytes] : by_offset_) sum += bytes.size();
  return sum;
}

[[gnu::flatten]] std::vector<storage::Splice> Splices::List() const {
  std::vector<storage::Splice> list;
  list.reserve(by_offset_.size());
  for (const auto& [offset, bytes] : by_offset_) list.push_back({offset, bytes});
  return list;
}

}  // namespace cartwheel::cluster
