// Takes this node's writes to the other regions, where no client waits for them (docs/regions.md).
//
// One copy crosses to each region, to the owner that coordinates the key there. That owner stores
// it, answers, and passes it on to the other owners of its region, again through its RegionStream.
//
// A delta that does not fit at the receiver is followed by the record as it is by then. A copy that
// cannot be sent, is refused otherwise, or gets no answer becomes a hint. So does each new copy
// while the link is behind: memory stays bounded, and a key that is written often crosses once.
// What is under way when this process ends leaves a gap that a comparison closes (anti_entropy.h).
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/region_waits.h"
#include "cluster/members/other_regions.h"
#include "cluster/members/peers.h"
#include "cluster/repair/hint_delivery.h"
#include "cluster/repair/tombstone_collector.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class RegionStream {
 public:
  // Each holds for one peer. The times come on top of its round trip.
  struct Options {
    size_t most_bytes_under_way = 16UL << 20;
    int64_t behind_after_us = 500'000;  // the link is behind if a copy has no answer for so long
    int64_t timeout_us = 5'000'000;
  };
  // What this node has not brought to a region yet.
  struct Lag {
    int64_t ms = 0;      // the age of the oldest write
    uint64_t bytes = 0;  // a hint counts as an average copy
    uint64_t hints = 0;
  };
  struct Parts {
    Replica& store;
    const Ring& ring;
    Peers& peers;
    const OtherRegions& regions;
    const TombstoneCollector& collector;

    HintDelivery& delivery;
    RegionWaits& waits;
  };

  static bool IsItsId(RequestId id) { return (static_cast<uint64_t>(id) >> 61) == kIdBits >> 61; }

  // The parts outlive it. Its functions may change the store.
  RegionStream(const Parts& parts, NodeId self, const Options& options)
      : parts_(parts), self_(self), options_(options) {}

  // Sends a write of this turn. `delta` is what the owners of this region get instead of the copy.
  void Send(RequestId write, const KeyRef& ref, const Effect& effect, std::string_view delta,
            Time now);
  // Passes on a copy from another region, which this replica has taken in this turn.
  void PassOn(const Replicate& message, Partition partition, Time now);
  void Answered(NodeId from, const ReplicateReply& reply, Time now);
  void PeerDown(NodeId peer, Time now);
  void OnTime(Time now);
  int64_t NextDeadline() const { return next_look_us_; }
  // Call in a quiet moment, since it sends records as they are now.
  void SendRefusedAgain(Time now);
  bool has_refused() const { return !refused_.empty(); }
  void Committed(bool committed);

  Lag LagOf(const Ring::Region& region, Time now) const;
  uint64_t bytes_sent() const { return bytes_sent_; }  // to other regions

 private:
  static constexpr uint64_t kIdBits = uint64_t{3} << 61;

  // What it takes to send a copy again. Its bytes are not kept.
  struct Copy {
    RequestId id{};
    boost::container::small_vector<RequestId, 1> writes{};  // that RegionWaits may wait for
    Database database = 0;
    std::string key;
    DotList dots;
    PageRanges pages;
    size_t bytes = 0;
    int64_t sent_us = 0;
    int64_t since_ms = 0;
    bool passes_on = false;
    bool is_record = false;  // the stored record was sent, not the write's own copy
    bool is_answered = false;

    KeyRef ref() const { return {database, key}; }
  };
  struct Line {
    std::deque<Copy> under_way;  // by id; the first has no answer
    size_t bytes = 0;
    RequestId last_answered{};
    int64_t hinted_since_ms = 0;  // when the peer got a hint while it had none
  };

  bool Admits(NodeId peer, int64_t now_us);
  Replicate HeadOf(Copy& copy, ActorId target);
  void Track(NodeId peer, Copy copy, bool is_sent, Time now);
  void SendRecord(NodeId peer, Copy copy, Time now);
  void Owe(NodeId peer, const Copy& copy, Time now);
  static void DropAnswered(Line& line);

  Parts parts_;
  NodeId self_;
  Options options_;
  std::map<NodeId, Line> lines_;
  std::vector<std::pair<NodeId, Copy>> refused_;
  uint64_t next_id_ = kIdBits | 1;
  uint64_t first_id_of_turn_ = next_id_;
  int64_t next_look_us_ = INT64_MAX;
  uint64_t bytes_sent_ = 0;
  int64_t typical_bytes_ = 0;  // of a copy, smoothed
};

}  // namespace cartwheel::cluster
