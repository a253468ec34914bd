#include "cluster/record/splices.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace cartwheel::cluster {
namespace {

// Returns the first chunk that ends behind `offset`, or else the last chunk.
auto ChunkAt(auto& chunks, uint64_t offset) {
  return std::partition_point(chunks.begin(), chunks.end() - 1,
                              [offset](const auto& chunk) { return chunk.back().end() <= offset; });
}

// Returns the first part that ends behind `offset`. Most writes ascend, and need no search.
auto PartAt(auto& chunk, uint64_t offset) {
  const auto ends_before = [offset](const auto& part) { return part.end() <= offset; };
  return chunk.empty() || ends_before(chunk.back())
             ? chunk.end()
             : std::partition_point(chunk.begin(), chunk.end() - 1, ends_before);
}

}  // namespace

[[gnu::flatten]] void Splices::Write(uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const size_t written = WriteOnePart(offset, bytes);
    offset += written;
    bytes.remove_prefix(written);
  }
}

// Writes as many of the bytes as fit into the part or the gap at `offset`, and returns their count.
size_t Splices::WriteOnePart(uint64_t offset, std::string_view bytes) {
  constexpr ptrdiff_t kMostPartsOfChunk = 256;
  constexpr size_t kUsualParts = 16;
  if (chunks_.empty()) chunks_.emplace_back().reserve(kUsualParts);
  const auto chunk = ChunkAt(chunks_, offset);
  const auto next = PartAt(*chunk, offset);
  if (next != chunk->end()) {
    if (next->offset <= offset)
      return bytes.copy(&bytes_[next->at + (offset - next->offset)], next->end() - offset);
    bytes = bytes.substr(0, next->offset - offset);
  }
  Part* const before = next == chunk->begin() ? nullptr : &*std::prev(next);
  if (before != nullptr && before->end() == offset && before->at + before->size == bytes_.size()) {
    before->size += bytes.size();
  } else {
    chunk->insert(next, {offset, bytes_.size(), bytes.size()});
  }
  bytes.size() == 1 ? bytes_ += bytes[0] : bytes_ += bytes;
  if (std::ssize(*chunk) > kMostPartsOfChunk) {
    Chunk upper(chunk->begin() + kMostPartsOfChunk / 2, chunk->end());
    chunk->resize(kMostPartsOfChunk / 2);
    chunks_.insert(chunk + 1, std::move(upper));
  }
  return bytes.size();
}

storage::Splice Splices::SpliceOf(const Part& part) const {
  return {part.offset, {&bytes_[part.at], part.size}};
}

void Splices::Join(const Splices& later) {
  for (const Chunk& chunk : later.chunks_) {
    for (const Part& part : chunk) Write(part.offset, later.SpliceOf(part).bytes);
  }
}

[[gnu::flatten]] void Splices::WriteOver(uint64_t offset, std::span<char> part) const {
  if (offset >= end()) return;
  const uint64_t part_end = offset + part.size();
  for (auto chunk = ChunkAt(chunks_, offset); chunk != chunks_.end(); ++chunk) {
    for (auto each = PartAt(*chunk, offset); each != chunk->end(); ++each) {
      const uint64_t first = std::max(each->offset, offset);
      if (first >= part_end) return;
      const std::string_view bytes =
          SpliceOf(*each).bytes.substr(first - each->offset, part_end - first);
      storage::Splice{first, bytes}.CopyBytesTo(&part[first - offset]);
    }
  }
}

void Splices::ApplyTo(std::string& string) const {
  if (end() > string.size()) string.resize(end());
  WriteOver(0, string);
}

[[gnu::flatten]] std::vector<storage::Splice> Splices::List() const {
  std::vector<storage::Splice> list;
  if (!empty()) list.reserve(chunks_.front().size());
  for (const Chunk& chunk : chunks_) {
    for (const Part& part : chunk) list.push_back(SpliceOf(part));
  }
  return list;
}

}  // namespace cartwheel::cluster
