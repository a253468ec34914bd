// A HyperLogLog in the bytes that Redis gives it: a string that estimates how many different
// elements were added. Two of them merge, register by register, so concurrent writes lose nothing.
//
// Source: Flajolet et al., "HyperLogLog: the analysis of a near-optimal cardinality estimation
// algorithm", 2007; the estimate is that of Ertl, "New cardinality estimation algorithms for
// HyperLogLog sketches", 2017.
//
//   head    "HYLL", u8 0 (dense) or 1 (sparse), three zeros, u64 the last estimate, little-endian.
//           Its top bit says that it is stale
//   dense   16,384 ranks of six bits, from the lowest bit of the first byte on
//   sparse  runs of equal ranks: 00llllll and 01llllll llllllll are l+1 zeros, and 1rrrrrll is l+1
//           times the rank r+1
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cartwheel::cluster::hyperloglog {

inline constexpr size_t kRegisters = 16'384;
inline constexpr size_t kDefaultMostSparseBytes = 3000;
using Ranks = std::array<uint8_t, kRegisters>;

// What an element does: it raises one register to at least this rank.
struct Mark {
  size_t index = 0;
  uint8_t rank = 0;
};
Mark MarkOf(std::string_view element);

// Whether the bytes have the head and, if dense, the length. All functions below need that. Those
// that read a sparse body return false or nullopt if it is damaged.
bool IsOne(std::string_view bytes);
bool IsDense(std::string_view bytes);
// The estimate in the head, unless it is stale.
std::optional<uint64_t> StoredEstimate(std::string_view bytes);

// What the bytes have in one register. Where they are damaged the rank is 0, and Raise fails.
struct Register {
  uint8_t rank = 0;
  // In sparse bytes: where the run before its own begins, and the first register of that run.
  size_t near_byte = 0;
  size_t near_index = 0;
};
Register FindRegister(std::string_view bytes, size_t index);
// Raises each of `ranks` to the rank that the bytes have.
bool JoinInto(std::string_view bytes, Ranks& ranks);
// `found` is the mark's register, and has a lower rank. The bytes become dense when they outgrow
// the limit.
bool Raise(std::string& bytes, const Register& found, Mark mark, size_t most_sparse_bytes);
// The runs of a sparse body, as PFDEBUG DECODE shows them.
std::optional<std::string> DescribeRuns(std::string_view bytes);

std::string Empty();
// Sparse if the ranks allow it, and it takes no more than the limit.
std::string Encode(const Ranks& ranks, size_t most_sparse_bytes);
uint64_t Estimate(const Ranks& ranks);

}  // namespace cartwheel::cluster::hyperloglog
