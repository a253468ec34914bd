// What the parts of all teams of a node work on.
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
  int64_t timeout_us = 250'000;     // of each of the two questions of a take-over
  int64_t deadline_us = 1'000'000;  // if no entry is chosen for so long, the coordinator resigns
  int64_t retry_us = 10'000;
  int64_t heartbeat_us = 100'000;

  // How long a take-over waits for the present coordinator to finish its decisions.
  int64_t patience_us() const { return timeout_us * 2 / 5; }
};

// What has become of the writes in the logs.
struct LogNews {
  struct Outcome {
    enum class Kind : uint8_t {
      kChosen,
      kTakenBack,  // a later coordinator may still get it chosen
      kNotStored,  // its commit has failed
    };

    RequestId write;
    Kind kind;
  };
  // A follower has applied a chosen write, or is not going to get it from the log.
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
