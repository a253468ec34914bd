// Makes sure that an import that scans is equal to its source, which takes no more writes. No
// notice is trusted: a source can change without any, as when a replica loads a new snapshot.
//
// A first comparison has the keys copied that differ. If there were any, a second one follows.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "server/features/transfer/comparison.h"
#include "server/features/transfer/shard.h"

namespace cartwheel::server {

class LastComparison {
 public:
  explicit LastComparison(const Shard::Shared& shared) : shared_(shared) { Begin(); }
  LastComparison(const LastComparison&) = delete;
  LastComparison& operator=(const LastComparison&) = delete;

  // Returns whether both sides are equal now, or why they cannot be.
  std::expected<bool, std::string> Work(Now now);
  // Keys that the source lacks stay if this server had keys before the import, which may be these.
  uint64_t keys_only_here() const { return keys_only_here_; }

 private:
  void Begin();
  bool DealsWith(const StoredKey& key, Comparison::Difference difference);

  Shard::Shared shared_;
  std::optional<Comparison> comparison_;  // none while the copies of the first one are made
  bool is_second_ = false;
  uint64_t copied_ = 0;
  uint64_t keys_only_here_ = 0;
};

}  // namespace cartwheel::server
