// The options and objects that all teams of a node share, and the news that their logs give.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "cluster/base/node_statistics.h"
#include "cluster/decision/open_key_barrier.h"
#include "cluster/decision/team_talk.h"
#include "cluster/members/coordinator_choice.h"
#include "cluster/members/ways_to_majority.h"
#include "cluster/repair/anti_entropy.h"
#include "cluster/repair/hint_delivery.h"
#include "cluster/repair/tombstone_collector.h"

namespace cartwheel::cluster {

class HandOverReceiver;  // hand_over.h

struct TeamOptions {
  // The timeout of each step of a take-over: the sounding, and the request for promises.
  int64_t timeout_us = 250'000;
  // A coordinator resigns if entries wait and none of them is chosen for this long.
  int64_t deadline_us = 1'000'000;
  int64_t retry_us = 10'000;
  int64_t heartbeat_us = 100'000;
  // A follower is *passed over* if it applies an entry so much later than the majority.
  int64_t late_us = 20'000;

  // How long a take-over waits for the present coordinator to finish its decisions.
  int64_t patience_us() const { return timeout_us * 2 / 5; }
};

// A lease lasts kLeaseUs from its question by the reader's clock, and kGrantUs from the answer by a
// grantor's. So clocks may be 5 % fast or slow. All members must agree on both.
inline constexpr int64_t kLeaseUs = 250'000;
inline constexpr int64_t kGrantUs = 280'000;

// What the leases of all teams of a node share.
struct LeaseState {
  // If false, this node asks for no lease, and its entries wait only for owners that may have one.
  bool is_enabled = true;
  // When the teams first knew the time. An earlier process may have granted leases until then.
  int64_t started_us = 0;
  // For each partition, no later entry of its team's log has changed it in this replica.
  std::array<LogIndex, kPartitions> last_entry{};
};

// The logs of the teams report here what has become of their writes. Writes (writes.h) acts on it.
struct LogNews {
  struct Outcome {
    enum class Kind : uint8_t {
      kReleased,
      kTakenBack,  // undone here, but a later coordinator may still get its entry chosen
      kNotStored,  // the commit of the write at this node has failed
    };

    RequestId write;
    Kind kind;
    bool has_quorum = false;
    bool is_everywhere = false;  // all owners have applied it
    bool has_receipts = true;    // they follow for a released write, unless its term has ended

    bool operator==(const Outcome&) const = default;
  };
  // Says that a follower has applied a released write that has a WriteQuorum (`is_applied`), or
  // else that the follower is not going to get this write from the log.
  struct Receipt {
    RequestId write;
    NodeId follower;
    bool is_applied;
  };

  std::vector<Outcome> outcomes;
  std::vector<Receipt> receipts;
};

// A write that the holder has made in its replica, for the entry of this turn.
struct LoggedChange {
  RequestId write;
  KeyRef ref;
  const Effect& effect;
  bool has_quorum;  // a WriteQuorum follows it (logged_write_tracker.h)
};

struct TeamContext {
  NodeId self;
  Replica& store;
  const Ring& ring;
  Peers& peers;
  const ReplicaCompleteness& copies;
  const Standings& standings;
  const CoordinatorChoice& choice;
  const WaysToMajority& ways;
  TombstoneCollector& collector;
  AntiEntropy& anti_entropy;
  HintDelivery& delivery;
  OpenKeyBarrier& quiet;
  HandOverReceiver& arrivals;
  TeamMessageFramer& wire;
  LogNews& news;
  LeaseState& leases;
  NodeStatistics& statistics;
  const TeamOptions& options;

  bool is_exact() const { return peers.version().AllSpeak(kExactProtocol); }
  void Send(NodeId to, const TeamId& team, const TeamWord& word) const {
    wire.Send(to, team, ring.epoch(), word);
  }
};

}  // namespace cartwheel::cluster
