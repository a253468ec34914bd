// Knows whether clients send scripts on keys of several slots. Such scripts need one node to
// coordinate all keys, so CLUSTER COMMIT asks before a change that ends this.
//
// Only the coordinator sees which keys a script uses. It tells the other nodes, and each node tells
// a peer whose link comes up. So every node knows, also a new one, and also after a restart.
#pragma once

#include <cstdint>

#include "cluster/members/peers.h"
#include "cluster/wire/message.h"

namespace cartwheel::server {

class SpanningScripts {
 public:
  // A day, so that a nightly job counts.
  static constexpr int64_t kRememberedUs = 24LL * 3600 * 1'000'000;

  // All times are monotonic.
  bool AreInUse(int64_t now_us) const { return now_us < until_us_; }
  // Notes that such a script has run on this node.
  void Note(cluster::Peers& peers, int64_t now_us);
  void PeerUp(cluster::NodeId peer, cluster::Peers& peers, int64_t now_us) const;
  void On(const cluster::SpanningScript& message, int64_t now_us);

 private:
  int64_t until_us_ = INT64_MIN;
};

}  // namespace cartwheel::server
