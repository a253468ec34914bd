// Keeps the keys of some of the last blocks on several slots, and finds tag rules in them.
//
// A key that many of these blocks share is *hot*. All keys that are used with it belong together:
// the rule is their common prefix, or else their names if they are few. Blocks on random keys,
// such as transfers between many accounts, have no hot key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "cluster/wire/tag_messages.h"
#include "server/client/key_map.h"

namespace cartwheel::server {

class BlockSamples {
 public:
  static constexpr uint32_t kOneIn = 17;  // a prime, since blocks often come in a fixed cycle
  static constexpr size_t kMostSamples = 256;
  static constexpr size_t kLeastOfHotKey = 12;

  // Call for each block. If it returns true, call Add with the block's stored names.
  bool WantsNext() { return ++blocks_ % kOneIn == 0; }
  void Add(std::span<const cluster::KeyRef> keys, std::span<const StoredKey> more_keys);
  uint64_t added() const { return added_; }

  // Returns rules without figures on their data. Blocks on keys that one of the `known` rules fits
  // do not count.
  std::vector<cluster::ProposedRule> FindRules(std::span<const cluster::TagRule> known) const;

 private:
  uint32_t blocks_ = 0;
  uint64_t added_ = 0;
  std::deque<std::vector<StoredKey>> samples_;  // each is sorted
};

// Drops each rule for whose keys there is a wider or an earlier one, and sorts the rest.
void KeepWidest(std::vector<cluster::ProposedRule>& rules);

}  // namespace cartwheel::server
