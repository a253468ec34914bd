#include "cluster/record/chunks.h"

#include <algorithm>
#include <array>
#include <bit>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/encoding.h"
#include "cluster/record/string_bytes.h"

namespace cartwheel::cluster {
namespace {

// These sizes are part of the stored form. With its record around it, a chunk of a string fills
// half a page of the data file. A filter is seldom read whole, and each of its items changes many
// chunks.
constexpr uint64_t kChunkOfString = 1920;
constexpr uint64_t kChunkOfFilter = 896;

constexpr uint64_t ChunkBytesOf(Type type) {
  return type == Type::kChunkedFilter ? kChunkOfFilter : kChunkOfString;
}

class ChunkName {
 public:
  static constexpr size_t kBytes = 7;
  static constexpr uint64_t kMostIndex = 0xff'ffff;

  ChunkName(SeriesNumber series, uint64_t index) {
    StoreBig<kBytes>(uint64_t{series} << 24 | std::min(index, kMostIndex), bytes_.data());
  }
  static uint64_t IndexIn(std::string_view name) {
    return name.size() == kBytes ? LoadBig<kBytes>(name.data()) & kMostIndex : 0;
  }
  std::string_view get() const { return {bytes_.data(), kBytes}; }

 private:
  std::array<char, kBytes> bytes_;
};

// Calls `each` with the offset and the bytes of each word that is not 0, until it returns false.
void ForEachWordWithBits(std::string_view bytes, const auto& each) {
  constexpr size_t kWord = sizeof(uint64_t);
  const auto word_at = [bytes](size_t at) { return LoadLittle<kWord>(bytes.data() + at); };
  size_t at = 0;
  for (; at + 4 * kWord <= bytes.size(); at += 4 * kWord) {
    if ((word_at(at) | word_at(at + kWord) | word_at(at + 2 * kWord) | word_at(at + 3 * kWord)) ==
        0)
      continue;
    for (size_t one = at; one < at + 4 * kWord; one += kWord) {
      if (word_at(one) != 0 && !each(one, word_at(one))) return;
    }
  }
  for (; at < bytes.size(); ++at) {
    if (bytes[at] != 0 && !each(at, uint64_t{static_cast<uint8_t>(bytes[at])})) return;
  }
}

class ChunkValue {
 public:
  explicit ChunkValue(std::string_view value)
      : is_listed_(value.size() >= kListAt && value[0] != 0),
        length_(is_listed_ ? LoadLittle<2>(&value[1]) : std::max<size_t>(value.size(), 1) - 1),
        bytes_(value.substr(std::min(value.size(), is_listed_ ? kListAt : 1))) {}

  // `value` is a 0 and the bytes. Returns it, or the list if that takes less than half the room.
  static std::string Shortest(std::string value) {
    const std::string_view bytes = std::string_view(value).substr(1);
    size_t others = 0;
    const auto is_short = [&] { return 2 * (kListAt + kEntryBytes * others) <= bytes.size(); };
    ForEachWordWithBits(bytes, [&](size_t, uint64_t word) {
      constexpr uint64_t kOnes = 0x0101'0101'0101'0101;
      others += ((((word & 0x7f * kOnes) + 0x7f * kOnes) | word) >> 7 & kOnes) * kOnes >> 56;
      return is_short();
    });
    if (!is_short()) return value;
    std::string list;
    list.reserve(kListAt + kEntryBytes * others + ChunkName::kBytes);
    list.assign(kListAt + kEntryBytes * others, '\1');
    StoreLittle<2>(bytes.size(), &list[1]);
    char* entry = &list[kListAt];
    ForEachWordWithBits(bytes, [&entry](size_t at, uint64_t word) {
      while (word != 0) {
        const int shift = std::countr_zero(word) & ~7;
        StoreLittle<kEntryBytes>(
            (word >> shift & 0xff) << 16 | (at + static_cast<size_t>(shift / 8)),
            std::exchange(entry, entry + kEntryBytes));
        word &= ~(uint64_t{0xff} << shift);
      }
      return true;
    });
    return list;
  }

  uint64_t length() const { return length_; }
  bool is_zeros() const { return is_listed_ && bytes_.empty(); }

  // As Chunks::ForEachPart, with offsets in the chunk.
  void ForEachPart(uint64_t first, uint64_t end, const auto& each) const {
    end = std::min(end, length_);
    if (first >= end) return;
    if (!is_listed_) return each(first, bytes_.substr(first, end - first));
    const auto offset_of = [this](size_t entry) {
      return LoadLittle<2>(&bytes_[entry * kEntryBytes]);
    };
    const auto entries = std::views::iota(size_t{0}, bytes_.size() / kEntryBytes);
    for (auto entry = std::ranges::lower_bound(entries, first, {}, offset_of);
         entry != entries.end() && offset_of(*entry) - first < end - first; ++entry)
      each(offset_of(*entry), bytes_.substr(*entry * kEntryBytes + 2, 1));
  }
  void Read(uint64_t first, std::span<char> part) const {
    if (is_listed_ || first + part.size() > length_) std::ranges::fill(part, 0);
    ForEachPart(first, first + part.size(), [&](uint64_t at, std::string_view bytes) {
      storage::Splice{at, bytes}.CopyBytesTo(&part[at - first]);
    });
  }

 private:
  static constexpr size_t kListAt = 3;
  static constexpr size_t kEntryBytes = 3;

  bool is_listed_;
  uint64_t length_;
  std::string_view bytes_;
};

// Returns a 0, and `length` bytes that `read` fills.
std::string WithBytes(uint64_t length, const auto& read) {
  std::string value;
  value.reserve(1 + length + ChunkName::kBytes);  // PutOwned appends the name
  value.resize_and_overwrite(1 + length, [&](char* begin, size_t) {
    *begin = 0;
    read(std::span(begin + 1, length));
    return 1 + length;
  });
  return value;
}

}  // namespace

Chunks::Chunks(Collection& items, Series series)
    : items_(items), series_(series), chunk_bytes_(ChunkBytesOf(items.type())) {}

uint64_t Chunks::End() const {
  const Item last = items_.At(items_.size() - 1);
  return series_.first + ChunkName::IndexIn(last.name) * chunk_bytes_ +
         ChunkValue(last.value).length();
}

// Calls `each` with the offset and the value of the stored chunks that overlap the range.
void Chunks::ForEachChunk(uint64_t first, uint64_t end, const auto& each) const {
  first = std::max(first, series_.first);
  end = std::min(end, series_.end);
  if (first >= end) return;
  const uint64_t first_index = (first - series_.first) / chunk_bytes_;
  const uint64_t last_index = (end - 1 - series_.first) / chunk_bytes_;
  const auto tell = [&](const Item& item) {
    const uint64_t index = ChunkName::IndexIn(item.name);
    if (index >= first_index && index <= last_index)
      each(series_.first + index * chunk_bytes_, ChunkValue(item.value));
  };
  if (last_index - first_index < 3) {
    for (uint64_t index = first_index; index <= last_index; ++index) {
      if (const auto item = items_.Find(ChunkName(series_.number, index).get())) tell(*item);
    }
    return;
  }
  const uint64_t rank = items_.CountBefore(ChunkName(series_.number, first_index).get(), false);
  const uint64_t end_rank = items_.CountBefore(ChunkName(series_.number, last_index).get(), true);
  if (rank < end_rank) items_.Range(rank, end_rank - rank, tell);
}

void Chunks::Read(uint64_t offset, std::span<char> part) const {
  const uint64_t end = offset + part.size();
  uint64_t filled = offset;
  ForEachChunk(offset, end, [&](uint64_t begin, const ChunkValue& chunk) {
    const uint64_t from = std::max(begin, offset);
    if (from > filled) std::ranges::fill(part.subspan(filled - offset, from - filled), 0);
    filled = std::min(begin + chunk_bytes_, end);
    chunk.Read(from - begin, part.subspan(from - offset, filled - from));
  });
  std::ranges::fill(part.subspan(filled - offset), 0);
}

void Chunks::ForEachPart(uint64_t first, uint64_t end, const EachPart& each) const {
  ForEachChunk(first, end, [&](uint64_t begin, const ChunkValue& chunk) {
    chunk.ForEachPart(std::max(first, begin) - begin,
                      std::min(std::min(end, series_.end) - begin, chunk_bytes_),
                      [&](uint64_t at, std::string_view bytes) { each(begin + at, bytes); });
  });
}

bool Chunks::Write(std::span<const storage::Splice> splices) const {
  bool has_written = false;
  auto next = std::ranges::upper_bound(splices, series_.first, {}, &storage::Splice::end);
  for (uint64_t at = series_.first; next != splices.end(); has_written = true) {
    at = std::max<uint64_t>(at, next->offset);
    if (at >= series_.end) break;
    const uint64_t index = (at - series_.first) / chunk_bytes_;
    const uint64_t begin = series_.first + index * chunk_bytes_;
    const uint64_t end = std::min(begin + chunk_bytes_, series_.end);
    const std::span within(
        next, std::ranges::lower_bound(next, splices.end(), end, {}, &storage::Splice::offset));
    const ChunkName name(series_.number, index);
    const ChunkValue old(items_.Find(name.get()).value_or(Item()).value);
    const uint64_t length =
        std::min(std::max(begin + old.length(), within.back().end()), end) - begin;
    std::string value = WithBytes(length, [&](std::span<char> bytes) {
      old.Read(0, bytes);
      for (const storage::Splice& splice : within) {
        const uint64_t from = std::max<uint64_t>(splice.offset, begin);
        splice.bytes.copy(&bytes[from - begin], end - from, from - splice.offset);
      }
    });
    items_.PutOwned(name.get(), ChunkValue::Shortest(std::move(value)));
    next += std::ssize(within) - (within.back().end() > end ? 1 : 0);
    at = end;
  }
  return has_written;
}

void Chunks::Append(const Value& value, Series series, ElementsChange& to) {
  const uint64_t chunk_bytes = ChunkBytesOf(to.type);
  const auto index_of = [&](uint64_t offset) { return (offset - series.first) / chunk_bytes; };
  const uint64_t last = index_of(series.end - 1);
  std::vector<uint64_t> indexes = {last};
  cluster::ForEachPart(value, series.first, series.end, [&](uint64_t at, std::string_view bytes) {
    for (uint64_t index = index_of(at); index <= index_of(at + bytes.size() - 1); ++index)
      indexes.push_back(index);
  });
  std::ranges::sort(indexes);
  indexes.erase(std::ranges::unique(indexes).begin(), indexes.end());
  for (const uint64_t index : indexes) {
    const uint64_t begin = series.first + index * chunk_bytes;
    std::string chunk = ChunkValue::Shortest(
        WithBytes(std::min(chunk_bytes, series.end - begin),
                  [&](std::span<char> bytes) { ReadPart(value, begin, bytes); }));
    if (index != last && ChunkValue(chunk).is_zeros()) continue;
    to.puts.push_back({.name = to.OwnCopy(ChunkName(series.number, index).get()),
                       .value = to.Own(std::move(chunk))});
  }
}

std::string UniteChunks(std::string_view one, std::string_view other) {
  const ChunkValue ours(one);
  const ChunkValue theirs(other);
  return ChunkValue::Shortest(
      WithBytes(std::min(std::max(ours.length(), theirs.length()), kChunkOfFilter),
                [&](std::span<char> both) {
                  ours.Read(0, both);
                  theirs.ForEachPart(0, both.size(), [both](uint64_t at, std::string_view bytes) {
                    for (const char byte : bytes) both[at++] |= byte;
                  });
                }));
}

}  // namespace cartwheel::cluster
