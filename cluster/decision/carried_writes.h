// Remembers which writes are in each entry of a coordinator's log. The log only knows up to which
// entry it is chosen or applied. This class turns that into news of the single writes (LogNews).
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <deque>

#include "cluster/decision/team_context.h"

namespace cartwheel::cluster {

class CarriedWrites {
 public:
  // `news` must outlive this object.
  explicit CarriedWrites(LogNews& news) : news_(news) {}

  void Add(LogIndex index, RequestId write, int64_t now_us) {
    writes_.push_back({index, write, now_us});
  }
  void Choose(LogIndex up_to);

  // These two keep the set of linked followers. The log sends entries to those only, so only those
  // get receipts.
  void PeerUp(NodeId follower) { followers_[follower] = {.told = chosen_}; }
  void PeerDown(NodeId follower);
  // Notes how far the follower has applied the log. `epoch` is the epoch of the follower's ring.
  void On(NodeId follower, const LogAck& ack, uint64_t epoch);
  // Adds a receipt to the news for each chosen write that a follower has newly applied or skipped.
  // Then it forgets the writes that have all their receipts, and the chosen writes that were added
  // before `since_us`. The receipts of a follower whose epoch is later than `own_epoch` are held
  // back, as the owners may have changed.
  void TellReceipts(uint64_t own_epoch, int64_t since_us);

  // Call this when this node stops coordinating. Each write that is not chosen is reported as
  // kTakenBack, or as kNotStored if its entry comes after `stored`, the last committed entry.
  void End(LogIndex stored, uint64_t own_epoch);

 private:
  struct Carried {
    LogIndex index;
    RequestId write;
    int64_t added_us;
  };
  struct Follower {
    LogAck ack{};
    uint64_t epoch = 0;
    LogIndex told = 0;
  };

  std::deque<Carried>::iterator Behind(LogIndex index);
  void Tell(NodeId node, Follower& follower, LogIndex up_to, LogIndex skipped);

  LogNews& news_;
  std::deque<Carried> writes_;
  LogIndex chosen_ = 0;
  boost::container::flat_map<NodeId, Follower> followers_;
};

}  // namespace cartwheel::cluster
