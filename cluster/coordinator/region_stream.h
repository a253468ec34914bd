// Sends this node's writes to the other regions, as a rule in the background
// (docs/internals/regions.md).
//
// One copy goes to each region, to the owner that coordinates the key there. That owner stores it,
// answers, and passes it on to the other owners of its region, again through its RegionStream.
//
// If the receiver cannot apply a delta, this node sends the key's current record instead. A copy
// that cannot be sent, is refused for another reason, or gets no answer becomes a hint. So does
// each new copy while the link is *behind*, that is, while too many bytes or too old copies are
// unanswered. Thus memory stays bounded, and a key that is written often is sent only once. Copies
// that are under way when this process ends may be lost; a comparison brings those writes later
// (anti_entropy.h).
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/region_waits.h"
#include "cluster/members/peers.h"
#include "cluster/members/region_contact_choice.h"
#include "cluster/repair/hint_delivery.h"
#include "cluster/repair/tombstone_collector.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class RegionStream {
 public:
  // Each limit applies to each peer separately. For a peer in another region, the round trip to it
  // is added to both times.
  struct Options {
    size_t most_bytes_under_way = 16UL << 20;
    int64_t behind_after_us = 500'000;  // a copy unanswered for this long puts the link behind
    int64_t timeout_us = 5'000'000;
  };
  // A summary of the writes that this node has not yet delivered to one region.
  struct Lag {
    int64_t ms = 0;      // the age of the oldest of these writes
    uint64_t bytes = 0;  // their size; each hint is counted with the average size of a copy
    uint64_t hints = 0;
  };
  struct Parts {
    Replica& store;
    const Ring& ring;
    Peers& peers;
    const RegionContactChoice& regions;
    const TombstoneCollector& collector;

    HintDelivery& delivery;
    RegionWaits& waits;
  };

  static bool IsItsId(RequestId id) { return (static_cast<uint64_t>(id) >> 61) == kIdBits >> 61; }

  // The objects in `parts` must outlive this object. Its functions may change the store, since they
  // store hints.
  RegionStream(const Parts& parts, NodeId self, const Options& options)
      : parts_(parts), self_(self), options_(options) {}

  // Sends a write of this turn to each other region. If `delta` is not empty, it is sent instead of
  // the whole copy. It is the same delta that the owners in this node's region get.
  void Send(RequestId write, const KeyRef& ref, const Effect& effect, std::string_view delta,
            Time now);
  // Passes a copy from another region on to the other owners in this node's region. This replica
  // must have stored the copy in this turn.
  // It leaves out the holders for which `is_carried` is true.
  void PassOn(const Replicate& message, Partition partition,
              const std::function<bool(NodeId)>& is_carried, Time now);
  void Answered(NodeId from, const ReplicateReply& reply, Time now);
  void PeerDown(NodeId peer, Time now);
  void OnTime(Time now);
  int64_t NextDeadline() const { return next_look_us_; }
  // For each copy that was refused because its receiver needs the whole record, sends the current
  // record. Call only while no key is open (decision/open_key_barrier.h), so that the records hold
  // only chosen effects.
  void SendRefusedAgain(Time now);
  bool has_refused() const { return !refused_.empty(); }
  void Committed(bool committed);

  Lag LagOf(const Ring::Region& region, Time now) const;
  // Returns how many bytes of copies this node has sent to other regions.
  uint64_t bytes_sent() const { return bytes_sent_; }

 private:
  static constexpr uint64_t kIdBits = uint64_t{3} << 61;

  // The facts that are needed to send a copy again, or to store a hint for it. The bytes of the
  // copy itself are not kept.
  struct Copy {
    RequestId id{};
    // The writes that this copy carries. RegionWaits is told whether they have reached the region.
    boost::container::small_vector<RequestId, 1> writes{};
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
    std::deque<Copy> under_way;  // sorted by id; the first copy is always unanswered
    size_t bytes = 0;
    RequestId last_answered{};
    int64_t hinted_since_ms = 0;  // the time of the write that began the current backlog of hints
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
  int64_t typical_bytes_ = 0;  // a moving average of the size of a copy
};

}  // namespace cartwheel::cluster
