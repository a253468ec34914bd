// Checks the order of atomic blocks from what their clients saw. Each key is a chain: a block that
// writes appends a link, which names the block and the length that it found. So the chains show in
// the end which blocks have lasted, and what each of them has seen, also if its reply was lost.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/history.h"

namespace cartwheel::sim {

struct ChainLink {
  size_t block = 0;  // its place in the history
  size_t found = 0;  // links before it, as the block saw them

  bool operator==(const ChainLink&) const = default;
};
using Chains = std::map<std::string, std::vector<ChainLink>>;

struct ChainBlock {
  enum class Outcome : uint8_t { kUncertain, kAcknowledged, kRefused };
  // What the reply shows of a chain before the block.
  struct Sight {
    size_t length = 0;
    std::optional<ChainLink> last{};
  };
  std::vector<std::string> keys;
  bool writes = true;
  // Both come from one count of all calls and replies.
  int64_t sent = 0;
  int64_t answered = 0;
  Outcome outcome = Outcome::kUncertain;
  std::vector<Sight> sights{};  // by key, if it was acknowledged
};

// D1 and D2 (order_world.h), given the chains after all faults have healed.
Violations CheckOrder(const std::vector<ChainBlock>& history, const Chains& chains);

}  // namespace cartwheel::sim
