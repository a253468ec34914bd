// This node as a member of a cluster: its links, and its place among the other members.
//
// A node without peers has no cluster::Node and no links. The functions on them are never called
// there.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/node_id.h"
#include "cluster/base/service_health.h"
#include "cluster/members/duplicate_node_detector.h"
#include "cluster/replica/replica.h"
#include "cluster/wire/message.h"
#include "server/client/clients.h"
#include "server/config/config.h"
#include "server/execute/executor.h"
#include "server/peers/cluster_map.h"
#include "server/peers/cluster_options.h"
#include "server/peers/membership_options.h"
#include "server/peers/silence_watch.h"
#include "server/text/now.h"

namespace cartwheel::cluster {
class Node;
}

namespace cartwheel::server {

class MembershipDriver;
class NodeDriver;

class Member {
 public:
  struct Options {
    const std::optional<ClusterOptions>& cluster;        // nullopt on a node without peers
    const std::optional<MembershipOptions>& membership;  // nullopt if the members are fixed
    cluster::Identity identity;  // used only on a node without peers and without cluster-secret
    uint64_t seed;
  };
  // Keeps `keys` in step with cluster-secret. All references must outlive this object.
  Member(const Options& options, const Config& config, ClusterKeys& keys, cluster::Replica& replica,
         Executor& executor, Clients& clients, Now now);
  ~Member();

  bool has_peers() const { return node_driver_ != nullptr; }
  // Returns kNoNode on a node without peers.
  cluster::NodeId self() const { return has_peers() ? options().self : cluster::kNoNode; }
  // These three are only for a node with peers.
  NodeDriver& node_driver() const { return *node_driver_; }
  cluster::Node& node() const;
  const ClusterOptions& options() const;
  // Returns the object that changes the membership, or nullptr if the members are fixed.
  MembershipDriver* driver() const { return membership_driver_.get(); }
  // Returns the quorums (R, W, ...) for a client that has not set its own with DYN.QUORUM.
  cluster::Levels default_levels() const { return levels_; }
  // Sets R and W, also for the connections that have not chosen their own. Neither exceeds N.
  void SetQuorums(uint8_t r, uint8_t w);
  // For new connections, and those that have not chosen otherwise.
  void TakeRegionOptions();  // where connections decide and write, unless they have chosen
  // Returns the cluster's agreed time, by which keys expire. Without peers, that is `now`.
  Now ClusterTime(Now now) const;
  const ClusterKeys& keys() const { return keys_; }
  const cluster::Tagging& tagging() const { return executor_.tagging(); }
  // Derives the cluster's signing keys from the current cluster-secret. Call after CONFIG SET.
  void TakeSecret();

  // ---- whether the node serves keys

  // False while this node waits to be admitted to a cluster.
  bool is_formed() const;
  // Whether clients take this node for one of a Redis Cluster.
  bool shows_cluster() const { return has_peers() && !config_.cluster_as_standalone; }
  // All that a node with peers says of its health comes from this.
  cluster::ServiceHealth HealthAt(Now now) const;
  size_t CountAnswering() const;  // the members in this region, this node too; needs has_peers()
  // True if another process runs with this node's id, for example from a copied data directory, and
  // this process therefore stays out of the cluster.
  bool keeps_out() const { return twin_.keeps_out(); }
  // Returns the error for clients if !is_formed() or keeps_out(), or "" if the node serves keys.
  std::string WhyNotServing() const;
  // Returns the error if writes are refused for dyn-read-only or min-replicas-to-write, or "".
  std::string_view WhyNoWrites() const;
  // True while a node that has just started or joined waits for its links. Its clients wait too.
  bool awaits_peers() const { return awaits_peers_until_us_ != INT64_MAX; }

  // ---- the cluster as clients see it; but for AddressOf, only on a node with peers

  ClusterMap MapFor(const Session& session) const;
  // Returns one node's entry of the ClusterMap, without its slots.
  ClusterMap::Node NodeFor(cluster::NodeId id, const Session& session) const;
  // Returns HOST:PORT, where clients reach the member. For a member that has not told its port
  // since this node's start, returns where other nodes reach it.
  std::string AddressOf(cluster::NodeId id) const;
  // Whether the client sends commands such as DBSIZE and SCAN to every node and combines the
  // answers, so that this node must answer only for its own slots (own_share.h).
  bool AddsUp(const Session& session) const;

  // ---- links

  // Returns the peers whose links are up, each with the Unix time in ms at which its link came up.
  const std::map<cluster::NodeId, int64_t>& links() const { return links_; }
  void LearnClientAddress(cluster::NodeId peer, ClientAddress address);
  // Returns what this node knows of the peer's process, to be sent in the handshake. From that the
  // peer can tell if it is a duplicate or was restored from a backup.
  cluster::Acquaintance WhatIsKnownOf(cluster::NodeId peer) const;
  // Processes what the peer's handshake says about this node (see WhatIsKnownOf). Returns the
  // reason to refuse the link, or nullopt to accept it.
  std::optional<std::string> HearOfSelf(cluster::NodeId peer, const cluster::Acquaintance& told,
                                        Now now);
  void PeerUp(cluster::NodeId peer, Now now);
  // Call after PeerUp, once the peer has been sent the functions and users that it needs. Ends the
  // wait for peers if all links are now up.
  void AfterPeerUp(Now now);
  void PeerDown(cluster::NodeId peer, Now now);
  // Does nothing unless the peer is linked and has room. Returns whether it was sent.
  bool Tell(cluster::NodeId peer, std::string_view talk) const;
  // Handles a message. Returns false if the sender is no member; the caller must then ignore it.
  bool OnMessage(cluster::NodeId from, const cluster::Message& message, Now now);

  // ---- the turn

  void Tick(Now now);
  int64_t NextDeadline() const;
  // Logs the members that fall silent or answer again. Called ten times a second.
  void WatchSilence(Now now);
  // Notes that this turn has changed the store, so that replies wait for the commit.
  void NoteChange();
  // Whether the turn has changed something, for clients or for other nodes.
  bool HasUncommitted() const { return executor_.uncommitted() || (has_peers() && HasStaged()); }
  void Stage(Now now);
  void Committed(bool committed, bool was_synced, Now now);

 private:
  void FollowLevels();
  bool IsVoter(cluster::NodeId id) const;
  bool HasStaged() const;
  bool AllAreLinked() const;
  void AwaitPeers(Now now);
  void EndAwaitingPeers(Now now);

  const Config& config_;
  ClusterKeys& keys_;
  cluster::Replica& replica_;
  Executor& executor_;
  Clients& clients_;
  cluster::Identity identity_;
  cluster::Levels wanted_levels_;  // by the options
  cluster::Levels levels_;         // the same for the N that the cluster has now
  std::unique_ptr<NodeDriver> node_driver_;
  std::unique_ptr<MembershipDriver> membership_driver_;
  std::map<cluster::NodeId, int64_t> links_;
  std::map<cluster::NodeId, ClientAddress> client_addresses_;  // as the peers have told them
  SilenceWatch silence_watch_;
  cluster::DuplicateNodeDetector twin_;
  std::string twin_at_;  // the client address of a duplicate process with this id, if known
  int64_t awaits_peers_until_us_ = INT64_MAX;
};

}  // namespace cartwheel::server
