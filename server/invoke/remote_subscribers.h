// What the clients of all nodes listen to: channels, MONITOR and SLOWLOG.
//
// Each node tells its peers its own part: all of it when a link comes up, and then the changes of
// each turn. A peer's part is forgotten when its link goes down. So PUBLISH and PUBSUB count the
// subscribers of the whole cluster without asking another node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/members/peers.h"
#include "cluster/wire/message.h"
#include "server/calls/cluster_calls.h"
#include "server/client/clients.h"
#include "server/client/subscriber_counts.h"
#include "server/config/config.h"
#include "server/invoke/space_limits.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "server/peers/question.h"

namespace cartwheel::server {

class RemoteSubscribers final : public TurnPart {
 public:
  using Kind = PubSub::Kind;

  // A client waits for a peer for so long at most (AwaitPeers).
  static constexpr int64_t kMostWaitUs = 100'000;

  // All arguments must outlive this object. `cluster` is nullptr on a node without peers.
  RemoteSubscribers(const Config& config, const Member& member, Clients& clients,
                    const SpaceLimits& space, ClusterCalls* cluster);

  // ---- for commands

  // Holds back the reply of the session's running command until the peers know what that command
  // changes. A client that has the reply to its SUBSCRIBE is then counted at every node.
  void AwaitPeers(Session& session, Now now) { Await(session, /*is_patient=*/false, now); }
  // The same for a change of users or options, which waits for each peer for as long as it answers.
  void AwaitAllPeers(Session& session, Now now) { Await(session, /*is_patient=*/true, now); }
  // Returns how many subscribers at other nodes get a message to the channel.
  size_t ReceiversElsewhere(Kind kind, std::string_view channel) const;
  // The answers to PUBSUB for this client. The names are in ascending order, each once.
  size_t SubscriberCount(const Session& session, Kind kind, std::string_view name) const;
  std::vector<std::string_view> ActiveNames(const Session& session, Kind kind,
                                            std::optional<std::string_view> pattern) const;

  // ---- for the news of keys

  // Sends the message to the peers that have a subscriber for it.
  void PublishElsewhere(std::string_view channel, std::string_view message) const;
  void SetHasReplicas(bool has) { has_replicas_ = has; }
  // Whether a tracking client or a Redis replica needs to hear of each key that changes.
  bool follows_keys() const { return has_replicas_ || clients_.tracking().has_clients(); }
  bool has_tracking_peers() const { return has_tracking_peers_; }
  std::vector<cluster::NodeId> PeersThatTrack() const;

  // ---- for MONITOR and SLOWLOG

  std::vector<cluster::NodeId> PeersWithMonitors() const;
  // Returns the peer's slowlog-log-slower-than, or nullopt if the peer has not told it.
  std::optional<int64_t> SlowUsOf(cluster::NodeId peer) const;

  // ---- for scripts

  // Whether the peer is out of memory.
  bool IsFull(cluster::NodeId peer) const;

  // ---- inputs

  void PeerUp(cluster::NodeId peer, Now now) override;
  void PeerDown(cluster::NodeId peer, Now now) override;
  void On(cluster::NodeId from, const cluster::TellSubscribers& told, Now now);
  void On(cluster::NodeId from, const cluster::SubscribersKnown& known, Now now);
  void On(cluster::NodeId from, const cluster::Published& published, Now now);
  void Tick(Now now) override { EndWaits(now); }
  int64_t NextDeadline() const override;
  // Tells the peers what has changed in this turn.
  void EndTurn(bool has_own_replies, Now now) override;

 private:
  using Counts = std::span<const cluster::TellSubscribers::Count>;
  // Whose subscribers a client is told.
  enum class Share : uint8_t { kNone, kThisNode, kAllNodes };
  // A linked peer.
  struct Peer {
    SubscriberCounts counts{};
    bool monitors = false;
    bool tracks = false;
    bool is_full = false;
    std::optional<int64_t> slow_us{};
    bool is_late = false;  // it has let a wait run out, so clients do not wait for it
  };
  struct Wait {
    ReplyPlace barrier;
    uint64_t round = 0;
    bool is_patient = false;
    Question<> question;
  };

  void Await(Session& session, bool is_patient, Now now);
  cluster::Peers& links() const;
  Share ShareOf(const Session& session) const;
  void NoteInterestInKeys();
  bool HasNews() const;
  void Tell(cluster::NodeId peer, Counts counts, uint64_t round);
  bool IsWorthWaiting(cluster::NodeId peer, bool is_patient) const;
  void Confirm(cluster::NodeId peer, uint64_t round);
  void EndWaits(Now now);

  const Config& config_;
  const Member& member_;
  Clients& clients_;
  const SpaceLimits& space_;
  ClusterCalls* cluster_;
  std::map<cluster::NodeId, Peer> peers_;
  bool has_tracking_peers_ = false;
  bool has_replicas_ = false;

  // What the peers have been told.
  SubscriberCounts told_counts_;
  bool told_monitors_ = false;
  bool told_tracks_ = false;
  bool told_full_ = false;
  int64_t told_slow_us_;

  uint64_t round_ = 0;        // the last one that the peers were asked to confirm
  bool wants_round_ = false;  // this turn ends with the next one
  std::deque<Wait> waits_;
};

}  // namespace cartwheel::server
