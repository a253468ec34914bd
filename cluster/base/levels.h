// The levels say how many replicas a request waits for. They are Dynamo's N, R and W ("Dynamo",
// section 4.5), and Riak's stricter PR, PW and DW. No level is larger than N, the number of owners
// of the key's partition. PR, PW and DW may be 0, which means that they add no condition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace cartwheel::cluster {

// The largest allowed N. It bounds the state that one request keeps for its replicas.
inline constexpr uint8_t kMaxCopies = 7;

enum class Level : uint8_t { kR, kW, kPR, kPW, kDW, kRegions };
std::string_view NameOf(Level level);

constexpr size_t MajorityOf(size_t owners) {
  return owners / 2 + 1;
}

struct Levels {
  uint8_t n = 3;   // how many owners a partition has
  uint8_t r = 2;   // how many replicas must answer a read; stand-ins count too
  uint8_t w = 2;   // how many copies of a write must be stored, at owners or at their stand-ins
  uint8_t pr = 0;  // how many of the answers to a read must come from owners, not from stand-ins
  uint8_t pw = 0;  // how many of the copies of a write must be at owners, not at stand-ins
  uint8_t dw = 0;  // how many of the copies of a write must be on disk
  // The next three matter only in a cluster with regions (docs/regions.md).
  uint8_t regions = 1;           // how many regions must have a write before it is acknowledged
  bool decides_locally = false;  // decisions are made in the client's region, not in the home
  // All writes, decisions included, run in the home region. This field is not sent with a forwarded
  // command, so only the client's gateway knows it.
  bool writes_in_home = false;

  // Whether the client wishes to do without a majority. With N=1 one owner is a majority.
  bool reads_any_owner() const { return r == 1 && n > 1; }
  bool writes_any_node() const { return w == 1 && n > 1; }

  // Returns these levels with N, R, W, PR, PW and DW cut down to `owners`, for a cluster of fewer
  // than N members. A node alone is a cluster with N=1.
  Levels Over(size_t owners) const;
  // Like Over, but for a decision: it also raises R, W, PR and PW to at least a majority of
  // `owners`.
  Levels OverMajority(size_t owners) const;
  bool operator==(const Levels&) const = default;
};

// Checks that each level is within its bounds. If one is not, the error names that level, as in
// "W must be between 1 and N=3, not 4".
std::expected<void, std::string> Validate(const Levels& levels);

}  // namespace cartwheel::cluster
