#include "cluster/record/spliced_record.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>
#include <vector>

#include <xxhash.h>

#include "cluster/base/byte_fields.h"
#include "cluster/base/encoding.h"
#include "storage/checksum.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kValueAt = 1;
constexpr size_t kValueDigestBytes = 8;
constexpr size_t kHeadSizeBytes = 4;
constexpr size_t kHashedBlockBytes = 32;

char FirstByteFor(std::string_view head) {
  return static_cast<char>(kSplicedFormat << 4 | (head[0] & 0x0f));
}

// XXH3 can give the same hash to similar blocks under similar seeds, so the offset is spread over
// all bits of the seed.
[[gnu::flatten]] inline uint64_t HashOfBlock(size_t offset, std::string_view block) {
  const uint64_t seed = offset * 0x9e3779b97f4a7c15;
  if (block.size() == kHashedBlockBytes)
    return XXH3_64bits_withSeed(block.data(), kHashedBlockBytes, seed);
  return block.empty() ? 0 : storage::ChecksumOf(block, seed);
}

uint64_t DigestOfValue(std::string_view value) {
  uint64_t digest = 0;
  for (size_t offset = 0; offset < value.size(); offset += kHashedBlockBytes)
    digest ^= HashOfBlock(offset, value.substr(offset, kHashedBlockBytes));
  return digest;
}

// Visits the blocks that change: those with a splice, and all from the old end to the new one.
uint64_t DigestAfter(const SplicedRecord& before, std::span<const storage::Splice> splices,
                     size_t size) {
  const std::string_view value = before.value;
  uint64_t digest = before.digest;
  std::array<char, kHashedBlockBytes> block;
  for (size_t offset = 0; !splices.empty(); offset += block.size()) {
    const size_t next_change = std::min(splices.front().offset, value.size());
    offset = std::max(offset, next_change - next_change % block.size());
    const size_t end = std::min(offset + block.size(), size);
    const std::string_view old = value.substr(std::min(offset, value.size()), block.size());
    if (old.size() == block.size()) {
      std::memcpy(block.data(), old.data(), kHashedBlockBytes);
    } else {
      std::fill(std::ranges::copy(old, block.begin()).out, block.end(), 0);
    }
    for (const storage::Splice& splice : splices) {
      if (splice.offset >= end) break;
      const size_t from = std::max(splice.offset, offset);
      storage::Splice{from, splice.bytes.substr(from - splice.offset, end - from)}.CopyBytesTo(
          &block[from - offset]);
    }
    while (!splices.empty() && splices.front().end() <= end) splices = splices.subspan(1);
    digest ^= HashOfBlock(offset, old) ^ HashOfBlock(offset, {block.data(), end - offset});
  }
  return digest;
}

size_t SizeAfter(std::string_view value, std::span<const storage::Splice> splices) {
  return splices.empty() ? value.size() : std::max(value.size(), splices.back().end());
}

uint64_t LastFourOf(std::string_view bytes) {
  return LoadLittle<kHeadSizeBytes>(&bytes[bytes.size() - kHeadSizeBytes]);
}

void AppendEnd(uint64_t digest, std::string_view head, std::string& out) {
  ByteWriter(out).U64(digest);
  out += head;
  ByteWriter(out).Little<kHeadSizeBytes>(head.size() ^ LastFourOf(out));
}

}  // namespace

std::optional<SplicedRecord> SplicedRecord::Split(std::string_view record) {
  constexpr size_t kFrameBytes = kValueAt + kValueDigestBytes + kHeadSizeBytes;
  if (record.size() <= kFrameBytes) return std::nullopt;
  const uint64_t head_bytes =
      LastFourOf(record) ^ LastFourOf(record.substr(0, record.size() - kHeadSizeBytes));
  if (head_bytes == 0 || head_bytes > record.size() - kFrameBytes) return std::nullopt;
  ByteReader in(record.substr(kValueAt));
  const SplicedRecord parts{.value = in.Take(record.size() - kFrameBytes - head_bytes),
                            .digest = in.U64(),
                            .head = in.Take(head_bytes)};
  if (record[0] != FirstByteFor(parts.head)) return std::nullopt;
  return parts;
}

bool SplicedRecord::HasRightDigest() const {
  return DigestOfValue(value) == digest;
}

void EncodeSpliced(std::string_view value, std::span<const storage::Splice> splices,
                   std::string_view head, std::string& out) {
  const size_t size = SizeAfter(value, splices);
  out.reserve(kValueAt + size + kValueDigestBytes + head.size() + kHeadSizeBytes);
  out.assign(1, FirstByteFor(head)).append(value).resize(kValueAt + size);
  for (const auto& [offset, bytes] : splices) bytes.copy(&out[kValueAt + offset], bytes.size());
  AppendEnd(DigestOfValue(std::string_view(out).substr(kValueAt)), head, out);
}

storage::Splicing SplicingOf(const SplicedRecord& before, std::span<const storage::Splice> splices,
                             std::string_view head, std::string& scratch) {
  const size_t size = SizeAfter(before.value, splices);
  AppendEnd(DigestAfter(before, splices, size), head, scratch.assign(1, FirstByteFor(head)));
  std::vector<storage::Splice> all(splices.size() + 2);
  all.front() = {0, std::string_view(scratch).substr(0, kValueAt)};
  for (size_t i = 0; i < splices.size(); ++i)
    all[i + 1] = {kValueAt + splices[i].offset, splices[i].bytes};
  all.back() = {kValueAt + size, std::string_view(scratch).substr(kValueAt)};
  return {.kept = kValueAt + before.value.size(), .splices = std::move(all)};
}

}  // namespace cartwheel::cluster
