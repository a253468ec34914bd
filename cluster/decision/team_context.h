// The options and objects that all teams of a node share, and the news that their logs give.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/base/node_statistics.h"
#include "cluster/decision/quiet.h"
#include "cluster/decision/team_talk.h"
#include "cluster/members/coordinator_choice.h"
#include "cluster/repair/anti_entropy.h"
#include "cluster/repair/hint_delivery.h"
#include "cluster/repair/tombstone_collector.h"

namespace cartwheel::cluster {

class Arrivals;  // hand_over.h

struct TeamOptions {
  // The timeout of each step of a take-over: the sounding, and the request for promises.
  int64_t timeout_us = 250'000;
  // A coordinator resigns if entries wait and none of them is chosen for this long.
  int64_t deadline_us = 1'000'000;
  int64_t retry_us = 10'000;
  int64_t heartbeat_us = 100'000;

  // How long a take-over waits for the present coordinator to finish its decisions.
  int64_t patience_us() const { return timeout_us * 2 / 5; }
};

// The logs of the teams report here what has become of their writes. Writes (writes.h) acts on it.
struct LogNews {
  struct Outcome {
    enum class Kind : uint8_t {
      kChosen,
      kTakenBack,  // undone here, but a later coordinator may still get its entry chosen
      kNotStored,  // the commit of the write at this node has failed
    };

    RequestId write;
    Kind kind;
  };
  // Says that a follower has applied a chosen write (`is_applied`), or else that the follower is
  // not going to get this write from the log.
  struct Receipt {
    RequestId write;
    NodeId follower;
    bool is_applied;
  };

  std::vector<Outcome> outcomes;
  std::vector<Receipt> receipts;
};

struct TeamContext {
  NodeId self;
  Replica& store;
  const Ring& ring;
  Peers& peers;
  const CopiesKnown& copies;
  const Standings& standings;
  const CoordinatorChoice& choice;
  TombstoneCollector& collector;
  AntiEntropy& anti_entropy;
  HintDelivery& delivery;
  Quiet& quiet;
  Arrivals& arrivals;
  TeamWire& wire;
  LogNews& news;
  NodeStatistics& statistics;
  const TeamOptions& options;

  void Send(NodeId to, const TeamId& team, const TeamWord& word) const {
    wire.Send(to, team, ring.epoch(), word);
  }
};

}  // namespace cartwheel::cluster
