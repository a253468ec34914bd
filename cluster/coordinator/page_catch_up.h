// The read of a large collection. No quorum can merge all of it, so each replica that is asked
// first brings the coordinator's own replica up to date. Then its answer counts, and the command
// runs on that replica (docs/versions.md: R13).
//
// A replica tells of many changes in parts. One read asks for the next part, and other reads of the
// key wait for it. A node that is no owner gets all pages at once.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/replica/replica.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class PageCatchUp {
 public:
  // The state of one read.
  struct Wanted {
    bool is_paged = false;          // a replica has a root
    bool is_too_large = false;      // for a node that is no owner
    uint32_t failures = 0;          // failures() when the read last began
    std::vector<ItemPlace> places;  // all that the command looks at; empty: any
  };
  enum class Next : uint8_t { kCounts, kAsksAgain, kWaits, kFailed };
  struct Taken {
    Next next = Next::kCounts;
    bool merged = false;  // the store has changed
  };

  explicit PageCatchUp(Replica& store) : store_(store) {}

  // Returns nullopt while no replica is known to have pages.
  std::optional<PagesAsked> Question(NodeId peer, const KeyRef& ref, Wanted& wanted);
  // Merges the pages of an answer, if this node is an owner. The answer must not be a refusal.
  Taken Take(NodeId peer, const KeyRef& ref, Wanted& wanted, const ReadReply& reply,
             int64_t now_ms);

  // A failed commit loses pages that questions under way count as here, so those reads begin again.
  void OnFailedCommit() { ++failures_; }
  uint32_t failures() const { return failures_; }

  // Reads that wait for another one, with the peer that they have asked.
  std::vector<std::pair<NodeId, RequestId>>& waiting() { return waiting_; }

 private:
  bool MayAskForPlaces(const LargeCollection* large, const Wanted& wanted) const;

  Replica& store_;
  uint32_t failures_ = 0;
  std::vector<std::pair<NodeId, RequestId>> waiting_;
};

}  // namespace cartwheel::cluster
