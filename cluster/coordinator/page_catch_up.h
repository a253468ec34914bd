// Helps with the read of a large collection, which is too large to be sent and merged as a whole.
// Each replica that is asked sends the pages that the coordinator's own replica lacks, and they are
// merged there. Only then does that replica's answer count towards R. The command then runs on the
// coordinator's replica (docs/internals/versions.md: R13).
//
// If many pages have changed, a replica sends them in several parts. One read asks for the next
// part, and other reads of the key wait for it. A coordinator that is not an owner gets all pages
// in one answer.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/replica/replica.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class PageCatchUp {
 public:
  // The state that one read keeps for fetching pages.
  struct Wanted {
    bool is_paged = false;      // some replica stores the key as a large collection
    bool is_too_large = false;  // the collection is too large to fetch to a node that is no owner
    uint32_t failures = 0;      // the value of failures() when the read began, or last began again
    std::vector<ItemPlace> places;  // the places that the command needs; empty if it may need all
  };
  enum class Next : uint8_t { kCounts, kAsksAgain, kWaits, kFailed };
  struct Taken {
    Next next = Next::kCounts;
    bool merged = false;  // the call has merged data into the store, so the turn needs a commit
  };

  explicit PageCatchUp(Replica& store) : store_(store) {}

  // Returns the request for pages that the read should send to `peer`, or nullopt while no replica
  // is known to store the key in pages.
  std::optional<PagesAsked> Question(NodeId peer, const KeyRef& ref, Wanted& wanted);
  // Takes the peer's answer, which must not be a refusal, and merges its pages if this node is an
  // owner. The result says whether the answer now counts towards R, or the read must ask the peer
  // again, wait for another read of the key, or treat the peer as failed.
  Taken Take(NodeId peer, const KeyRef& ref, Wanted& wanted, const ReadReply& reply,
             int64_t now_ms);

  // Call when a commit has failed. Pages that were merged in that turn are lost, but the questions
  // under way assume that this node has them. Those reads see that failures() has changed, and
  // begin again.
  void OnFailedCommit() { ++failures_; }
  uint32_t failures() const { return failures_; }

  // The reads that wait while another read of their key fetches pages, each with the peer that it
  // has asked.
  std::vector<std::pair<NodeId, RequestId>>& waiting() { return waiting_; }

 private:
  bool MayAskForPlaces(const LargeCollection* large, const Wanted& wanted) const;

  Replica& store_;
  uint32_t failures_ = 0;
  std::vector<std::pair<NodeId, RequestId>> waiting_;
};

}  // namespace cartwheel::cluster
