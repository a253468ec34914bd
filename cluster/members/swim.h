// One member's failure detector. It follows the papers on SWIM and Lifeguard (see swim_packet.h).
//
// Each member *probes* (pings) the others, one after another in a random order. If the target does
// not answer, it is pinged through other members (*helpers*) and over TCP, and then suspected. A
// suspect that does not refute the suspicion in time is dead. A dead node stays a member and is
// still probed, so that it can say that it is alive when it comes back.
//
// Requests never wait for Swim. A suspicion only gives a peer less time to answer (peer_health.h).
//
// Time is monotonic microseconds and never goes back from call to call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <variant>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/members/swim_packet.h"

namespace cartwheel::cluster {

class Swim {
 public:
  struct Options {
    int64_t probe_every_us = 1'000'000;
    // If the target has not answered after this time, other members are asked to probe it too.
    int64_t probe_timeout_us = 500'000;
    size_t indirect_probes = 3;
    // A suspect has this many probe intervals to refute the suspicion. With more than ten members,
    // that time is multiplied by log10 of their number. The time shrinks to a half once
    // `confirmations` further members suspect the node independently.
    int64_t suspicion_intervals = 4;
    size_t confirmations = 2;
    int64_t gossip_every_us = 200'000;
    size_t gossip_to = 3;
    // A node sends each rumor this many times, multiplied by log2 of the number of members. With a
    // smaller value, one rumor in a hundred does not reach every member.
    size_t retransmissions = 4;
    size_t max_rumors = 50;  // the most rumors in a packet, so that it fits into 1400 bytes
    int64_t push_pull_every_us = 30'000'000;
    // The upper limit of awareness(), which is Lifeguard's local health multiplier. A member that
    // seems to be slow itself multiplies its probe interval and timeout by 1 + awareness().
    int max_awareness = 8;
  };

  // A packet for the caller to send to a member: over the link if `reliably` is set, and otherwise
  // in a datagram.
  struct Send {
    NodeId to;
    SwimPacket packet;
    bool reliably = false;
  };
  struct Changed {
    NodeId node;
    Health health;
  };
  using Output = std::variant<Send, Changed>;

  // `incarnation` must be larger than that of any earlier start of the node. The time of day is
  // such a number.
  Swim(NodeId self, uint64_t incarnation, const Options& options, uint64_t seed);

  // Sets the other members. New ones count as alive.
  void SetMembers(std::span<const NodeId> others, int64_t now_us);

  // Call it when the link to the node has broken, or the node has not answered a request. The node
  // is probed at once, unless it is being probed already, or is suspect or dead.
  void Doubt(NodeId node, int64_t now_us);
  // Call it when the link to the node has come up. If the node counts as suspect or dead, it is
  // told so over the link, so that it can refute that at once.
  void Remind(NodeId node);

  // Handles a packet from a member, and ignores a packet from any other node. `reliably` says that
  // the packet came over the link. A direct answer then goes over the link too.
  void On(NodeId from, const SwimPacket& packet, bool reliably, int64_t now_us);
  void OnTime(int64_t now_us);
  // Returns the time at which OnTime next has work.
  int64_t NextDeadline() const;
  // Returns the packets to send and the changes of health since the last call, in order.
  std::vector<Output> TakeOutputs();

  // Returns the node's health. A node that is not a member counts as kDead.
  Health HealthOf(NodeId node) const;
  // Returns how many members are known to suspect the node independently, or 0 if it is no suspect.
  size_t SuspectedBy(NodeId node) const;
  uint64_t incarnation() const { return incarnation_; }
  // How slow this node takes itself to be: from 0, if it works well, up to max_awareness.
  int awareness() const { return awareness_; }

 private:
  struct Peer {
    Health health = Health::kAlive;
    uint64_t incarnation = 0;
    int64_t suspected_us = 0;
    std::set<NodeId> suspected_by = {};
  };
  // The probe that is under way. Each probe interval begins a new one.
  struct Probe {
    NodeId target = kNoNode;
    uint64_t sequence = 0;
    int64_t ask_others_us = 0;
    bool asked_others = false;
    size_t helpers = 0;           // how many members were asked to probe the target too
    std::set<NodeId> asked = {};  // the helpers that have not sent a NACK
  };
  // A ping that this node has sent as a helper, because the member `for_whom` asked for it.
  struct Relay {
    NodeId for_whom;
    uint64_t its_sequence;
    int64_t nack_us;
    bool nacked = false;
  };
  struct Spreading {
    Rumor rumor;
    size_t times = 0;
  };

  uint64_t Random(uint64_t below);
  void EndProbe(bool answered, int64_t now_us);
  void BeginProbe(int64_t now_us);
  NodeId NextTarget();
  void AskOthers();
  void SendNacks(int64_t now_us);
  void Gossip();
  void PushPull();
  void BuryOverdue(int64_t now_us);
  void Worsen() { awareness_ = awareness_ < options_.max_awareness ? awareness_ + 1 : awareness_; }
  void Improve() { awareness_ = awareness_ > 0 ? awareness_ - 1 : 0; }
  int64_t Slowed(int64_t microseconds) const { return microseconds * (1 + awareness_); }
  int64_t SuspicionUs(const Peer& peer) const;
  size_t MostTellings() const;

  void Hear(const Rumor& rumor, int64_t now_us);
  void HearOfSelf(const Rumor& rumor);
  void Suspect(Peer& peer, const Rumor& rumor, int64_t now_us);
  void Become(Peer& peer, const Rumor& rumor);
  void Spread(const Rumor& rumor);
  // Returns the rumors for a packet, those sent least often first. A rumor that the receiver itself
  // is suspect or dead comes before all others.
  std::vector<Rumor> RumorsFor(NodeId to);
  void Emit(NodeId to, decltype(SwimPacket::body) body, bool reliably = false);
  std::vector<NodeId> SomeOthers(size_t count, NodeId without, bool dead_too);

  void On(NodeId from, const SwimPing& ping, bool reliably, int64_t now_us);
  void On(NodeId from, const SwimAck& ack, bool reliably, int64_t now_us);
  void On(NodeId from, const SwimPingRequest& request, bool reliably, int64_t now_us);
  void On(NodeId from, const SwimNack& nack, bool reliably, int64_t now_us);
  void On(NodeId, const SwimGossip&, bool, int64_t) {}
  void On(NodeId from, const SwimPushPull& push_pull, bool reliably, int64_t now_us);

  const NodeId self_;
  uint64_t incarnation_;
  const Options options_;
  uint64_t random_state_;
  int awareness_ = 0;
  std::map<NodeId, Peer> peers_;
  std::vector<NodeId> round_;  // the members still to probe in this round; the next one is last
  std::optional<Probe> probe_;
  std::map<uint64_t, Relay> relays_;  // the key is the sequence number of this node's ping
  std::map<NodeId, Spreading> spreading_;
  uint64_t next_sequence_ = 1;
  int64_t next_probe_us_ = 0;
  int64_t next_gossip_us_ = 0;
  int64_t next_push_pull_us_ = 0;
  std::vector<Output> outputs_;
};

}  // namespace cartwheel::cluster
