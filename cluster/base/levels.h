// How many replicas a request waits for: Dynamo's N, R and W ("Dynamo", section 4.5), and Riak's
// stricter PR, PW and DW. Each is a number of the N owners of the key's partition; 0 asks for
// nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace cartwheel::cluster {

// Bounds what one request keeps per replica.
inline constexpr uint8_t kMaxCopies = 7;

enum class Level : uint8_t { kR, kW, kPR, kPW, kDW, kRegions };
std::string_view NameOf(Level level);

constexpr size_t MajorityOf(size_t owners) {
  return owners / 2 + 1;
}

struct Levels {
  uint8_t n = 3;   // owners of a partition
  uint8_t r = 2;   // replicas that answer a read, fallbacks included
  uint8_t w = 2;   // owners whose copy is stored, be it at a fallback that stands in for one
  uint8_t pr = 0;  // of R, owners themselves
  uint8_t pw = 0;  // of W, owners themselves
  uint8_t dw = 0;  // of W, stored on disk
  // The next three matter only in a cluster with regions (docs/regions.md).
  uint8_t regions = 1;           // how many must have a write before it is acknowledged
  bool decides_locally = false;  // decisions are made in the client's region, not in the home
  bool writes_in_home = false;   // all writes go to the home, decisions too. Only gateways know it

  // Returns these levels with N, R, W, PR, PW and DW cut down to `owners`, for a cluster of fewer
  // than N members. A node alone is a cluster with N=1.
  Levels Over(size_t owners) const;
  // The same for a decision, which needs more than half of the owners themselves.
  Levels OverMajority(size_t owners) const;
  bool operator==(const Levels&) const = default;
};

// The error names a level that is out of bounds: "W must be between 1 and N=3, not 4".
std::expected<void, std::string> Validate(const Levels& levels);

}  // namespace cartwheel::cluster
