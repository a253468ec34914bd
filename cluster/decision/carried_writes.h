// Which writes each entry of a coordinator's log carries. It turns positions in the log into news
// of those writes (LogNews).
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <deque>

#include "cluster/decision/team_context.h"

namespace cartwheel::cluster {

class CarriedWrites {
 public:
  // `news` outlives it.
  explicit CarriedWrites(LogNews& news) : news_(news) {}

  void Add(LogIndex index, RequestId write, int64_t now_us) {
    writes_.push_back({index, write, now_us});
  }
  void Choose(LogIndex up_to);

  // Only a follower that is linked gets entries.
  void PeerUp(NodeId follower) { followers_[follower] = {.told = chosen_}; }
  void PeerDown(NodeId follower);
  // `epoch` is that of the follower's ring.
  void On(NodeId follower, const LogAck& ack, uint64_t epoch);
  // Adds a receipt to the news for each write that a follower has applied, and forgets the chosen
  // writes from before `since_us`. The receipts of a follower that knows a later epoch wait, as the
  // owners may have changed.
  void TellReceipts(uint64_t own_epoch, int64_t since_us);

  // The term is over. The entries behind `stored` have never been committed.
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
