// The sparse form of a string that is mostly zeros, such as a bitmap of few users with large ids.
// It is a hash table of the string's words of 8 bytes, without those that were always 0:
//
//   u32 length of the string, u32 number of cells in use
//   cells: u32 1 + the number of the word, or 0 if the cell is free; the word
//
// A word is in the first cell, from the one that its hash names, that is not another word's. So a
// change of a bit is a splice of one cell, in memory, in the log and between nodes. In a Roaring
// bitmap it would move all later bytes.
//
// All functions accept any bytes as a table, and read none outside of them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/record/splices.h"

namespace cartwheel::cluster {

// Gets the bytes of a string from `offset` on.
using EachPart = std::function<void(uint64_t offset, std::string_view bytes)>;

uint64_t LengthOfSparse(std::string_view table);
// Calls `each`, in any order, for the parts of the string from `first` up to but not including
// `end`. All other bytes there are 0.
void ForEachSparsePart(std::string_view table, uint64_t first, uint64_t end, const EachPart& each);
// Returns the splices of the table that make `splices` of its string, or nullopt if it is too full.
std::optional<Splices> SplicesOfSparse(std::string_view table, const Splices& splices);

// Whether these splices leave a gap so wide that a string of `bytes` is worth a call of MakeSparse.
bool LeavesWideGap(uint64_t bytes, const Splices& splices);
// Returns a new table with room to spare, for `stored` with the splices. `stored` is a table if
// `is_sparse` is set, and else the string. Returns nullopt if the table would save too little.
std::optional<std::string> MakeSparse(std::string_view stored, bool is_sparse,
                                      const Splices& splices);

}  // namespace cartwheel::cluster
