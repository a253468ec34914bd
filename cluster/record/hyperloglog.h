// A HyperLogLog in Redis's format: a string that estimates how many different elements were added.
// It has 16,384 *registers*, each with a small number, its *rank*. Two HyperLogLogs merge by taking
// the larger rank in each register, so concurrent writes lose nothing.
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

// The effect of adding one element: the register `index` is raised to at least `rank`.
struct Mark {
  size_t index = 0;
  uint8_t rank = 0;
};
Mark MarkOf(std::string_view element);

// Whether the bytes are a HyperLogLog: they have a valid head and, if dense, the right length. All
// functions below require that. Those that read a sparse body return false or nullopt if the body
// is damaged.
bool IsOne(std::string_view bytes);
bool IsDense(std::string_view bytes);
// Returns the estimate that is cached in the head, or nullopt if it is marked as stale.
std::optional<uint64_t> StoredEstimate(std::string_view bytes);

// One register, as FindRegister finds it. If the bytes are damaged before the register is reached,
// `rank` is 0, and a call of Raise with this result fails.
struct Register {
  uint8_t rank = 0;
  // Only for the sparse form: the byte offset and the first register of the run before the run that
  // holds this register. Raise goes on from there, and need not search again.
  size_t near_byte = 0;
  size_t near_index = 0;
};
Register FindRegister(std::string_view bytes, size_t index);
// Raises each of `ranks` to at least the rank of the same register in `bytes`.
bool JoinInto(std::string_view bytes, Ranks& ranks);
// Sets the register `mark.index` to `mark.rank`. `found` must be what FindRegister returned for
// that register, and must have a lower rank. Sparse bytes become dense if they would outgrow
// `most_sparse_bytes`, or if the rank is too high for the sparse form.
bool Raise(std::string& bytes, const Register& found, Mark mark, size_t most_sparse_bytes);
// Returns the runs of a sparse body as text, as PFDEBUG DECODE shows them.
std::optional<std::string> DescribeRuns(std::string_view bytes);

std::string Empty();
// Returns a HyperLogLog with these ranks. It is sparse if no rank is above 32 and the sparse form
// takes at most `most_sparse_bytes`. Otherwise it is dense.
std::string Encode(const Ranks& ranks, size_t most_sparse_bytes);
uint64_t Estimate(const Ranks& ranks);

}  // namespace cartwheel::cluster::hyperloglog
