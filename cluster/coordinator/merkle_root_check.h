// CLUSTER VERIFY: checks whether all owners of each partition hold the same data, by comparing the
// roots of their Merkle trees.
//
// The check goes in rounds. Each round asks the members for their roots. A partition whose owners
// agree is done. The other partitions are checked again in the next round, as writes may be on
// their way or trees not yet built. A partition counts as different once it has differed in several
// rounds in a row.
//
// Times are in microseconds of the monotonic clock, and never go back from one call to the next.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

// The result of a verification.
struct Verified {
  size_t equal = 0;                  // how many partitions are equal at all their owners
  std::vector<Partition> different;  // the partitions whose owners differ, ascending
  // The partitions that could not be checked, ascending. One of their owners was not reached, is
  // rebuilding, or is still reading its records to build the Merkle tree.
  std::vector<Partition> unknown;
  std::vector<Partition> moving;  // the partitions not checked because they move, ascending
  bool operator==(const Verified&) const = default;
};

class MerkleRootCheck {
 public:
  struct Options {
    int64_t round_us = 2'000'000;  // the longest that a round waits for answers
    int64_t pause_us = 500'000;
    int64_t most_us = 60'000'000;  // once this much time has passed, the current round is the last
    uint32_t rounds_to_differ = 4;
    uint32_t rounds_to_be_unknown = 20;
  };
  // `ring` must outlive this object, and may change between calls.
  MerkleRootCheck(const Ring& ring, const Options& options, int64_t now_us);

  bool IsRoundDue(int64_t now_us) const { return !IsOver() && now_us >= next_round_us_; }
  // Begins a round. The caller asks `members` for their roots. All other nodes count as not
  // reached.
  void BeginRound(std::span<const NodeId> members, int64_t now_us);
  void Answered(NodeId node, const std::vector<RootsReply::OfPartition>& roots, int64_t now_us);
  void Lost(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  bool IsOver() const { return result_.has_value(); }
  const Verified& result() const { return *result_; }  // call only when IsOver() is true

 private:
  enum class State : uint8_t { kOpen, kEqual, kDifferent, kUnknown, kMoving };
  struct Root {
    uint64_t epoch = 0;
    uint64_t root = 0;
  };
  struct OfPartition {
    State state = State::kOpen;
    uint32_t rounds = 0;  // how many rounds in a row have had the result `last`
    State last = State::kOpen;
  };

  State Judge(Partition partition) const;
  void EndRound(int64_t now_us);
  void End();

  const Ring& ring_;
  Options options_;
  int64_t until_us_;
  int64_t next_round_us_;
  int64_t round_until_us_ = 0;
  std::map<NodeId, bool> asked_;  // for each node asked in this round, whether it has answered
  std::map<NodeId, std::map<Partition, Root>> roots_;
  std::array<OfPartition, kPartitions> partitions_{};
  std::optional<Verified> result_;
};

}  // namespace cartwheel::cluster
