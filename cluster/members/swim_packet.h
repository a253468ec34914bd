// What members tell each other about who is alive: SWIM's packets (Das, Gupta, Motivala, "SWIM:
// Scalable Weakly-consistent Infection-style Process Group Membership Protocol", DSN 2002), with
// Lifeguard's NACK (Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate
// Failure Detection", 2017).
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
  kSuspect = 1,  // it has not answered, and may still say that it lives
  kDead = 2,     // it has not said so in time
};

// A node's health as somebody knows it. The rumor with the larger incarnation wins, and with equal
// incarnations the worse health. Only the node itself raises its incarnation, to say that it lives
// after all.
struct Rumor {
  NodeId node = kNoNode;
  uint64_t incarnation = 0;
  Health health = Health::kAlive;
  NodeId by = kNoNode;  // with kSuspect: the member that suspects, so that each counts once

  bool operator==(const Rumor&) const = default;
};

struct SwimPing {
  uint64_t sequence = 0;    // chosen by the sender
  NodeId target = kNoNode;  // others do not answer: an address may have become another node's
  bool operator==(const SwimPing&) const = default;
};
struct SwimAck {
  uint64_t sequence = 0;
  bool operator==(const SwimAck&) const = default;
};
// Ping the target, and pass its answer on.
struct SwimPingRequest {
  uint64_t sequence = 0;
  NodeId target = kNoNode;
  bool operator==(const SwimPingRequest&) const = default;
};
// The target of a ping request has not answered. The asking member learns at least that it reaches
// the helper.
struct SwimNack {
  uint64_t sequence = 0;
  bool operator==(const SwimNack&) const = default;
};
// Nothing but its rumors.
struct SwimGossip {
  bool operator==(const SwimGossip&) const = default;
};
// The packet's rumors are all that the sender knows. `wants_answer` asks for the same in return.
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
