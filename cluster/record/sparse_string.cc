#include "cluster/record/sparse_string.h"

#include <algorithm>
#include <array>

#include <xxhash.h>

#include "cluster/base/encoding.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kNumberBytes = 4;
constexpr size_t kUsedCellsAt = kNumberBytes;
constexpr size_t kFirstCellAt = 2 * kNumberBytes;
constexpr size_t kWordBytes = 8;
constexpr size_t kCellBytes = kNumberBytes + kWordBytes;
constexpr uint64_t kLongestSparse = 512 << 20;
constexpr uint64_t kShortestSparse = 16 << 10;
constexpr uint64_t kFewestCells = 8;
// Making a table of this many cells takes about as long as other clients should wait.
constexpr uint64_t kMostCells = 1 << 19;

uint64_t CellsOf(std::string_view table) {
  return table.size() < kFirstCellAt ? 0 : (table.size() - kFirstCellAt) / kCellBytes;
}

constexpr uint64_t OffsetOfCell(uint64_t cell) {
  return kFirstCellAt + cell * kCellBytes;
}

struct FoundCell {
  uint64_t offset = 0;
  bool is_free = false;
};

// Returns the word's cell, or the free cell that it would get, or nullopt if there is neither.
// `number_at` reads the number of the cell at an offset.
std::optional<FoundCell> FindCell(uint64_t cells, uint64_t word, const auto& number_at) {
  std::array<char, sizeof(word)> bytes;
  StoreLittle<sizeof(word)>(word, bytes.data());
  const uint64_t hash = XXH3_64bits(bytes.data(), bytes.size());
  uint64_t cell = (hash >> 32) * cells >> 32;
  for (uint64_t left = cells; left > 0; --left, cell = cell + 1 == cells ? 0 : cell + 1) {
    const uint64_t number = number_at(OffsetOfCell(cell));
    if (number == 0 || number == word + 1) return FoundCell{OffsetOfCell(cell), number == 0};
  }
  return std::nullopt;
}

std::optional<FoundCell> FindCell(std::string_view table, uint64_t word) {
  return FindCell(CellsOf(table), word,
                  [table](uint64_t offset) { return LoadLittle<kNumberBytes>(&table[offset]); });
}

bool IsAllZeros(std::string_view bytes) {
  return std::ranges::all_of(bytes, [](char byte) { return byte == 0; });
}

// Calls `each` for each piece of `bytes` that lies within one word.
void ForEachInWord(uint64_t offset, std::string_view bytes, const auto& each) {
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, kWordBytes - offset % kWordBytes);
    each(offset, piece);
    offset += piece.size();
    bytes.remove_prefix(piece.size());
  }
}

void WriteNumber(uint64_t offset, uint64_t number, Splices& splices) {
  std::array<char, kNumberBytes> bytes;
  StoreLittle<kNumberBytes>(number, bytes.data());
  splices.Write(offset, {bytes.data(), bytes.size()});
}

}  // namespace

uint64_t LengthOfSparse(std::string_view table) {
  return CellsOf(table) == 0 ? 0 : std::min(LoadLittle<kNumberBytes>(table.data()), kLongestSparse);
}

// Looks for each word of the range, or at each cell, whichever are fewer.
void ForEachSparsePart(std::string_view table, uint64_t first, uint64_t end, const EachPart& each) {
  end = std::min(end, LengthOfSparse(table));
  if (first >= end) return;
  const auto tell = [&](uint64_t word, uint64_t cell_offset) {
    const uint64_t from = std::max(first, word * kWordBytes);
    const uint64_t until = std::min(end, (word + 1) * kWordBytes);
    if (from < until)
      each(from, table.substr(cell_offset + kNumberBytes + from % kWordBytes, until - from));
  };
  if ((end - first) / kWordBytes < CellsOf(table)) {
    for (uint64_t word = first / kWordBytes; word * kWordBytes < end; ++word) {
      if (const auto cell = FindCell(table, word); cell && !cell->is_free) tell(word, cell->offset);
    }
    return;
  }
  for (uint64_t cell = 0; cell < CellsOf(table); ++cell) {
    const uint64_t number = LoadLittle<kNumberBytes>(&table[OffsetOfCell(cell)]);
    if (number != 0) tell(number - 1, OffsetOfCell(cell));
  }
}

// A search stays short while a quarter of the cells is free.
std::optional<Splices> SplicesOfSparse(std::string_view table, const Splices& splices) {
  const uint64_t cells = CellsOf(table);
  if (cells == 0 || splices.bytes() > cells * kWordBytes) return std::nullopt;
  Splices of_table;
  const auto number_at = [&](uint64_t offset) {
    std::array<char, kNumberBytes> bytes;
    table.copy(bytes.data(), bytes.size(), offset);
    of_table.WriteOver(offset, bytes);
    return LoadLittle<kNumberBytes>(bytes.data());
  };
  uint64_t used = number_at(kUsedCellsAt);
  bool is_full = false;
  const auto write = [&](uint64_t offset, std::string_view piece) {
    const auto cell = is_full ? std::nullopt : FindCell(cells, offset / kWordBytes, number_at);
    if (cell && cell->is_free && IsAllZeros(piece)) return;
    is_full = !cell || (cell->is_free && ++used > cells - cells / 4);
    if (is_full) return;
    if (cell->is_free) WriteNumber(cell->offset, offset / kWordBytes + 1, of_table);
    of_table.Write(cell->offset + kNumberBytes + offset % kWordBytes, piece);
  };
  for (const auto& [offset, bytes] : splices.List()) ForEachInWord(offset, bytes, write);
  if (is_full) return std::nullopt;
  if (splices.end() > LengthOfSparse(table)) WriteNumber(0, splices.end(), of_table);
  if (used != number_at(kUsedCellsAt)) WriteNumber(kUsedCellsAt, used, of_table);
  return of_table;
}

bool LeavesWideGap(uint64_t bytes, const Splices& splices) {
  constexpr uint64_t kLeastGrowth = 16;
  const uint64_t length = splices.end();
  return length >= kShortestSparse && length / kLeastGrowth >= bytes + splices.bytes();
}

// The new table is filled to three eighths, so its words can double before it is made anew.
std::optional<std::string> MakeSparse(std::string_view stored, bool is_sparse,
                                      const Splices& splices) {
  const uint64_t stored_length = is_sparse ? LengthOfSparse(stored) : stored.size();
  const auto for_each_piece = [&](const auto& each) {
    const auto unless_zeros = [&each](uint64_t offset, std::string_view piece) {
      if (!IsAllZeros(piece)) each(offset, piece);
    };
    is_sparse ? ForEachSparsePart(stored, 0, stored_length, unless_zeros)
              : ForEachInWord(0, stored, unless_zeros);
    for (const auto& [offset, bytes] : splices.List()) ForEachInWord(offset, bytes, each);
  };
  uint64_t pieces = 0;
  for_each_piece([&pieces](uint64_t, std::string_view) { ++pieces; });
  const uint64_t cells = std::max(pieces * 8 / 3, kFewestCells);
  const uint64_t length = std::max(stored_length, splices.end());
  if (cells > kMostCells || OffsetOfCell(cells) > length / 2 || length > kLongestSparse)
    return std::nullopt;

  std::string table(OffsetOfCell(cells), '\0');
  uint64_t used = 0;
  for_each_piece([&](uint64_t offset, std::string_view piece) {
    const FoundCell cell = *FindCell(table, offset / kWordBytes);
    used += cell.is_free ? 1 : 0;
    StoreLittle<kNumberBytes>(offset / kWordBytes + 1, &table[cell.offset]);
    piece.copy(&table[cell.offset + kNumberBytes + offset % kWordBytes], piece.size());
  });
  StoreLittle<kNumberBytes>(length, table.data());
  StoreLittle<kNumberBytes>(used, &table[kUsedCellsAt]);
  return table;
}

}  // namespace cartwheel::cluster
