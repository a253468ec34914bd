// The packets in which members tell each other which nodes are alive. They are SWIM's packets (Das,
// Gupta, Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group Membership
// Protocol", DSN 2002), with Lifeguard's NACK (Dadgar, Phillips, Currey, "Lifeguard: Local Health
// Awareness for More Accurate Failure Detection", 2017).
//
// The packets carry no addresses: only the topology says which nodes a node may talk to.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "cluster/base/node_id.h"

namespace cartwheel::cluster {

enum class Health : uint8_t {
  kAlive = 0,
  kSuspect = 1,  // the node has not answered a probe, but still has time to say that it is alive
  kDead = 2,     // the node was suspect, and has not said in time that it is alive
};

// What some member believes about the health of `node`. Of two rumors about one node, the one with
// the larger incarnation wins. With equal incarnations, the worse health wins. Only the node itself
// raises its incarnation, to refute a rumor that it is suspect or dead.
struct Rumor {
  NodeId node = kNoNode;
  uint64_t incarnation = 0;
  Health health = Health::kAlive;
  // With kSuspect: the member that suspects the node. It is named so that it counts only once.
  NodeId by = kNoNode;

  bool operator==(const Rumor&) const = default;
};

struct SwimPing {
  uint64_t sequence = 0;  // a number that the sender chooses, and that the SwimAck repeats
  // Only this node answers the ping. The address may belong to another node by now.
  NodeId target = kNoNode;
  bool operator==(const SwimPing&) const = default;
};
struct SwimAck {
  uint64_t sequence = 0;
  bool operator==(const SwimAck&) const = default;
};
// Asks the receiver (the *helper*) to ping the target, and to pass the target's answer back.
struct SwimPingRequest {
  uint64_t sequence = 0;
  NodeId target = kNoNode;
  bool operator==(const SwimPingRequest&) const = default;
};
// A helper says that the target of a SwimPingRequest has not answered. The asking member learns at
// least that it reaches the helper.
struct SwimNack {
  uint64_t sequence = 0;
  bool operator==(const SwimNack&) const = default;
};
// The body of a packet that is sent only to carry rumors.
struct SwimGossip {
  bool operator==(const SwimGossip&) const = default;
};
// The rumors of this packet give the health of every member as the sender knows it. `wants_answer`
// asks the receiver to send such a packet in return.
struct SwimPushPull {
  bool wants_answer = false;
  bool operator==(const SwimPushPull&) const = default;
};

struct SwimPacket {
  std::variant<SwimPing, SwimAck, SwimPingRequest, SwimNack, SwimGossip, SwimPushPull> body;
  std::vector<Rumor> rumors;

  bool operator==(const SwimPacket&) const = default;
};

}  // namespace cartwheel::cluster
