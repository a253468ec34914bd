#include "cluster/record/hyperloglog.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "cluster/base/encoding.h"
#include "cluster/base/murmur_hash.h"

namespace cartwheel::cluster::hyperloglog {
namespace {

constexpr std::string_view kMagic = "HYLL";
constexpr size_t kFormAt = 4;
constexpr size_t kEstimateAt = 8;
constexpr size_t kHeadBytes = 16;
constexpr char kStale = '\x80';

constexpr int kIndexBits = 14;
constexpr int kHighestRank = 64 - kIndexBits + 1;
constexpr size_t kRankBits = 6;
constexpr unsigned kRankMask = (1U << kRankBits) - 1;
constexpr size_t kDenseBytes = kHeadBytes + kRegisters * kRankBits / 8;

constexpr uint8_t kHighestSparseRank = 32;
constexpr size_t kLongestRunOfRanks = 4;
constexpr size_t kLongestShortRunOfZeros = 64;

std::string Head(bool is_dense) {
  std::string head(kMagic);
  head.resize(kHeadBytes);
  head[kFormAt] = is_dense ? 0 : 1;
  head.back() = kStale;
  return head;
}

// ---- the dense form, in which each group of four ranks takes three bytes

size_t GroupAt(size_t index) {
  return kHeadBytes + index / 4 * 3;
}

uint8_t DenseRank(std::string_view bytes, size_t index) {
  return (LoadLittle<3>(bytes.data() + GroupAt(index)) >> (index % 4 * kRankBits)) & kRankMask;
}

void SetDenseRank(std::string& bytes, size_t index, uint8_t rank) {
  char* const group = bytes.data() + GroupAt(index);
  const size_t shift = index % 4 * kRankBits;
  StoreLittle<3>((LoadLittle<3>(group) & ~(uint64_t{kRankMask} << shift)) | uint64_t{rank} << shift,
                 group);
}

// Spreads eight ranks at a time from six bytes over eight. The load begins two bytes early, so that
// the last one stays within `bytes`.
Ranks DenseRanks(std::string_view bytes) {
  Ranks ranks;
  for (size_t i = 0; i < kRegisters; i += 8) {
    uint64_t word = LoadLittle<8>(bytes.data() + GroupAt(i) - 2) >> 16;
    word = (word & 0xFF'FFFF) | (word >> 24) << 32;
    word = (word & 0x0000'0FFF'0000'0FFF) | (word & 0x00FF'F000'00FF'F000) << 4;
    word = (word & 0x003F'003F'003F'003F) | (word & 0x0FC0'0FC0'0FC0'0FC0) << 2;
    StoreLittle<8>(word, reinterpret_cast<char*>(&ranks[i]));
  }
  return ranks;
}

// The inverse of DenseRanks.
void PutDenseRanks(const Ranks& ranks, char* bytes) {
  for (size_t i = 0; i < kRegisters; i += 8) {
    uint64_t word = LoadLittle<8>(reinterpret_cast<const char*>(&ranks[i]));
    word = (word & 0x003F'003F'003F'003F) | (word & 0x3F00'3F00'3F00'3F00) >> 2;
    word = (word & 0x0000'0FFF'0000'0FFF) | (word & 0x0FFF'0000'0FFF'0000) >> 4;
    StoreLittle<6>((word & 0xFF'FFFF) | (word >> 32) << 24, bytes + GroupAt(i));
  }
}

// ---- sparse

struct Run {
  size_t at = kHeadBytes;  // the offset at which the run's code begins
  size_t bytes = 0;
  size_t first = 0;  // the index of the run's first register
  size_t length = 0;
  uint8_t rank = 0;
};

// Moves `run` to the next run. Returns false at the end of the bytes, and if the next run's code is
// cut off or the run goes past the last register.
inline bool Advance(std::string_view bytes, Run& run) {
  run.at += run.bytes;
  run.first += run.length;
  if (run.at >= bytes.size()) return false;
  const size_t code = static_cast<uint8_t>(bytes[run.at]);
  const bool has_ranks = (code & 0x80) != 0;
  run.bytes = !has_ranks && (code & 0x40) != 0 ? 2 : 1;
  if (run.at + run.bytes > bytes.size()) return false;
  run.rank = has_ranks ? ((code >> 2) & 0x1f) + 1 : 0;
  run.length = code & (has_ranks ? 0x03 : 0x3f);
  if (run.bytes == 2) run.length = run.length << 8 | static_cast<uint8_t>(bytes[run.at + 1]);
  ++run.length;
  return run.first + run.length <= kRegisters;
}

// For each value of a run's first byte, the number of registers in the run. If the run's code has a
// second byte, the value of that byte has to be added.
constexpr std::array<uint16_t, 256> kRegistersOfCode = [] {
  std::array<uint16_t, 256> registers{};
  for (size_t code = 0; code < registers.size(); ++code) {
    const size_t length = code >= 0x80 ? code & 0x03 : code >= 0x40 ? (code & 0x3f) << 8 : code;
    registers[code] = static_cast<uint16_t>(length + 1);
  }
  return registers;
}();

// Returns an empty Run a little before the run that holds the register `index`, from which Advance
// can go on. It skips the bytes in blocks of eight, without a branch on the kind of each code,
// because the processor could not predict such branches.
Run SkipRuns(std::string_view bytes, size_t index) {
  constexpr size_t kBlock = 8;
  Run skipped;
  for (Run end; end.at + kBlock < bytes.size();) {
    const Run begin = end;
    size_t is_second = 0;  // 1 if the next byte is the second byte of a run's code, else 0
    for (size_t i = 0; i < kBlock; ++i) {
      const size_t code = static_cast<uint8_t>(bytes[begin.at + i]);
      end.first += code + ((kRegistersOfCode[code] - code) & (is_second - 1));
      is_second = ~is_second & static_cast<size_t>(code >> 6 == 1);
    }
    end.at += kBlock;
    end.first += static_cast<uint8_t>(bytes[end.at]) * is_second;
    end.at += is_second;
    if (end.first > index) break;
    skipped = begin;
  }
  return skipped;
}

bool IsAtSoundEnd(std::string_view bytes, const Run& run) {
  return run.at == bytes.size() && run.first == kRegisters;
}

char CodeOfRanks(uint8_t rank, size_t length) {
  return static_cast<char>(0x80 | (rank - 1) << 2 | (length - 1));
}

void AppendRun(uint8_t rank, size_t length, std::string& out) {
  if (rank == 0 && length > kLongestShortRunOfZeros) {
    out += static_cast<char>(0x40 | (length - 1) >> 8);
    out += static_cast<char>(length - 1);
  } else if (rank == 0 && length > 0) {
    out += static_cast<char>(length - 1);
  }
  while (rank > 0 && length > 0) {
    const size_t taken = std::min(length, kLongestRunOfRanks);
    out += CodeOfRanks(rank, taken);
    length -= taken;
  }
}

// Merges neighbouring runs that have the same rank. Like Redis, it takes only five steps from `run`
// on, so that the resulting bytes are the same as Redis's.
void JoinRuns(std::string& bytes, Run run) {
  constexpr int kSteps = 5;
  for (int step = 0; step < kSteps; ++step) {
    run.bytes = run.length = 0;
    if (!Advance(bytes, run)) return;
    Run next = run;
    if (!Advance(bytes, next)) return;
    if (run.rank > 0 && next.rank == run.rank && run.length + next.length <= kLongestRunOfRanks) {
      bytes.replace(run.at, 2, 1, CodeOfRanks(run.rank, run.length + next.length));
    } else {
      run = next;
    }
  }
}

// Returns false if the bytes are damaged, or have to become dense.
bool RaiseSparse(std::string& bytes, const Register& found, Mark mark, size_t most_bytes) {
  if (mark.rank > kHighestSparseRank) return false;
  Run before{.at = found.near_byte, .first = found.near_index};
  Run run = before;
  for (;; before = run) {
    if (!Advance(bytes, run)) return false;
    if (mark.index < run.first + run.length) break;
  }
  std::string parts;
  AppendRun(run.rank, mark.index - run.first, parts);
  AppendRun(mark.rank, 1, parts);
  AppendRun(run.rank, run.first + run.length - mark.index - 1, parts);
  if (parts.size() > run.bytes && bytes.size() + parts.size() - run.bytes > most_bytes)
    return false;
  bytes.replace(run.at, run.bytes, parts);
  JoinRuns(bytes, before);
  return true;
}

// ---- Ertl's corrections: Sigma for registers that are still 0, Tau for those at the highest rank

double Sigma(double x) {
  if (x == 1) return INFINITY;
  double sum = x;
  for (double weight = 1;; weight += weight) {
    x *= x;
    const double next = sum + x * weight;
    if (next == sum) return sum;
    sum = next;
  }
}

double Tau(double x) {
  if (x == 0 || x == 1) return 0;
  double sum = 1 - x;
  for (double weight = 0.5;; weight *= 0.5) {
    x = std::sqrt(x);
    const double next = sum - (1 - x) * (1 - x) * weight;
    if (next == sum) return sum / 3;
    sum = next;
  }
}

}  // namespace

Mark MarkOf(std::string_view element) {
  constexpr uint64_t kSeedOfRedis = 0xadc83b19;
  const uint64_t hash = MurmurHash64A(element, kSeedOfRedis);
  const int zeros = std::min(std::countr_zero(hash >> kIndexBits), kHighestRank - 1);
  return {.index = hash % kRegisters, .rank = static_cast<uint8_t>(zeros + 1)};
}

bool IsOne(std::string_view bytes) {
  if (bytes.size() < kHeadBytes || !bytes.starts_with(kMagic)) return false;
  return IsDense(bytes) ? bytes.size() == kDenseBytes : bytes[kFormAt] == 1;
}

bool IsDense(std::string_view bytes) {
  return bytes[kFormAt] == 0;
}

std::optional<uint64_t> StoredEstimate(std::string_view bytes) {
  if ((bytes[kHeadBytes - 1] & kStale) != 0) return std::nullopt;
  return LoadLittle<8>(bytes.data() + kEstimateAt);
}

Register FindRegister(std::string_view bytes, size_t index) {
  if (IsDense(bytes)) return {.rank = DenseRank(bytes, index)};
  Run before = SkipRuns(bytes, index);
  for (Run run = before; Advance(bytes, run); before = run) {
    if (index < run.first + run.length) return {run.rank, before.at, before.first};
  }
  return {0, before.at, before.first};
}

bool JoinInto(std::string_view bytes, Ranks& ranks) {
  if (IsDense(bytes)) {
    const Ranks dense = DenseRanks(bytes);
    for (size_t i = 0; i < kRegisters; ++i) ranks[i] = std::max(ranks[i], dense[i]);
    return true;
  }
  Run run;
  while (Advance(bytes, run)) {
    for (size_t i = run.first; run.rank > 0 && i < run.first + run.length; ++i)
      ranks[i] = std::max(ranks[i], run.rank);
  }
  return IsAtSoundEnd(bytes, run);
}

bool Raise(std::string& bytes, const Register& found, Mark mark, size_t most_sparse_bytes) {
  bytes[kHeadBytes - 1] |= kStale;
  if (!IsDense(bytes)) {
    if (RaiseSparse(bytes, found, mark, most_sparse_bytes)) return true;
    Ranks ranks{};
    if (!JoinInto(bytes, ranks)) return false;
    bytes = Encode(ranks, 0);
  }
  SetDenseRank(bytes, mark.index, mark.rank);
  return true;
}

std::optional<std::string> DescribeRuns(std::string_view bytes) {
  std::string text;
  Run run;
  while (Advance(bytes, run)) {
    if (!text.empty()) text += ' ';
    text += run.rank > 0 ? "v:" + std::to_string(run.rank) + ',' : run.bytes == 2 ? "Z:" : "z:";
    text += std::to_string(run.length);
  }
  return IsAtSoundEnd(bytes, run) ? std::optional(text) : std::nullopt;
}

std::string Empty() {
  std::string bytes = Head(/*is_dense=*/false);
  AppendRun(0, kRegisters, bytes);
  return bytes;
}

std::string Encode(const Ranks& ranks, size_t most_sparse_bytes) {
  std::string bytes = Head(/*is_dense=*/false);
  size_t first = 0;
  while (first < kRegisters && ranks[first] <= kHighestSparseRank &&
         bytes.size() <= most_sparse_bytes) {
    size_t end = first + 1;
    while (end < kRegisters && ranks[end] == ranks[first]) ++end;
    AppendRun(ranks[first], end - first, bytes);
    first = end;
  }
  if (first == kRegisters && bytes.size() <= most_sparse_bytes) return bytes;
  bytes = Head(/*is_dense=*/true);
  bytes.resize(kDenseBytes);
  PutDenseRanks(ranks, bytes.data());
  return bytes;
}

uint64_t Estimate(const Ranks& ranks) {
  constexpr double kAlpha = 0.721347520444481703680;  // 1 / (2 ln 2)
  constexpr auto kAll = static_cast<double>(kRegisters);
  // Neighbours mostly have the same rank. With a table for each of four, no increment has to wait
  // for the one before it.
  std::array<std::array<int, kRankMask + 1>, 4> tables{};
  for (size_t i = 0; i < kRegisters; i += 4) {
    ++tables[0][ranks[i]];
    ++tables[1][ranks[i + 1]];
    ++tables[2][ranks[i + 2]];
    ++tables[3][ranks[i + 3]];
  }
  auto& with_rank = tables[0];
  for (size_t rank = 0; rank < with_rank.size(); ++rank)
    with_rank[rank] += tables[1][rank] + tables[2][rank] + tables[3][rank];
  double sum = kAll * Tau((kAll - with_rank[kHighestRank]) / kAll);
  for (int rank = kHighestRank - 1; rank > 0; --rank) sum = (sum + with_rank[rank]) / 2;
  sum += kAll * Sigma(with_rank[0] / kAll);
  const double estimate = kAlpha * kAll * kAll / sum;
  // Real elements never give an estimate of 2^63, but a string that was made by hand can.
  return estimate < 0x1p63 ? static_cast<uint64_t>(std::llround(estimate)) : INT64_MAX;
}

}  // namespace cartwheel::cluster::hyperloglog
