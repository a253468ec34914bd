// Brings peers the writes that they missed. It sends the hints of each healthy peer in key order, a
// bounded number at a time, and drops the hints that the peer has acknowledged.
//
// A delivery sends the record as it is now. That includes the effect of all writes that the record
// had when the hint was made.
//
// A peer in another region passes the record on to the owners there. For such a peer the limit on
// unanswered bytes, the *window*, adapts as in TCP: it grows while answers come within about a
// round trip, and shrinks when they take longer because messages queue up.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "cluster/base/node_id.h"
#include "cluster/base/time.h"
#include "cluster/members/peers.h"
#include "cluster/replica/hints.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class HintDelivery {
 public:
  struct Options {
    // The most unanswered deliveries to one peer nearby. While an owner is away, evictions can
    // become hints for the other owners too (SharedEviction::WillCompare). So hints must travel as
    // fast as a full cache evicts keys.
    size_t max_under_way = 1024;
    size_t max_bytes_under_way = 2UL << 20;  // the most unanswered bytes to such a peer, roughly
    int64_t retry_us = 1'000'000;            // the pause after a refusal or a timeout
    int64_t timeout_us = 5'000'000;          // how long a peer may take until its next answer
  };
  // This bit is set in the id of each delivery, to tell it from the ids of other requests.
  static constexpr uint64_t kIdBit = uint64_t{1} << 63;
  static bool IsDelivery(RequestId id) { return (static_cast<uint64_t>(id) & kIdBit) != 0; }

  // `store`, `ring` and `peers` must outlive this object.
  HintDelivery(Replica& store, const Ring& ring, Peers& peers, const Options& options)
      : store_(store), ring_(ring), peers_(peers), options_(options) {}

  // Sends hinted records to each healthy peer, up to the limits on unanswered deliveries. The call
  // may change the store, since it drops the hints whose record is gone.
  void OnTime(int64_t now_us);
  // The deliveries under way were lost with the link, so the peer's hints are sent from the start.
  void PeerDown(NodeId peer);
  // Handles a peer's answer to a delivery, and may change the store. Returns false if no delivery
  // with that id is under way to that peer.
  bool Answered(NodeId from, const ReplicateReply& reply, int64_t now_us);
  // Returns when OnTime has to be called next, or INT64_MAX if there is nothing to do.
  int64_t NextDeadline() const { return next_us_; }
  // Makes OnTime due by `now_us`. Call it when there are new hints, or a peer can be reached again.
  void Wake(int64_t now_us) { next_us_ = now_us < next_us_ ? now_us : next_us_; }

 private:
  static constexpr size_t kLeastWindow = 16UL << 10;
  static constexpr size_t kMostWindow = 4UL << 20;

  struct UnderWay {
    NodeId target;
    Hint hint;
    size_t bytes;
    bool sent_again;  // the first answer was kWrongActor, so the record was sent a second time
    int64_t sent_us;
  };
  struct Target {
    std::string after;  // the store key of the last hint that was sent
    size_t under_way = 0;
    size_t bytes = 0;
    int64_t not_before_us = 0;
    int64_t last_answer_us = 0;
    size_t window = kLeastWindow;  // the limit on `bytes`, if the peer is in another region
  };

  void SendTo(NodeId node, Target& target, int64_t now_us);
  bool HasRoom(NodeId node, const Target& target) const;
  void FollowLink(Target& target, const UnderWay& answered, int64_t now_us) const;

  std::optional<size_t> Send(NodeId node, const Hint& hint, RequestId id);

  Replica& store_;
  const Ring& ring_;
  Peers& peers_;

  Options options_;
  std::map<NodeId, Target> targets_;
  std::map<RequestId, UnderWay> under_way_;
  uint64_t next_id_ = 1;
  int64_t next_us_ = INT64_MAX;
};

}  // namespace cartwheel::cluster
