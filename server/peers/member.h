// This node as a member of a cluster: its links, its place among the other members, and the Gateway
// through which its clients' commands reach them.
//
// A node without peers has no Gateway. It has no links either, so their functions are not called.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/node_id.h"
#include "cluster/members/twin.h"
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

namespace cartwheel::server {

class Gateway;
class MembershipDriver;

class Member {
 public:
  struct Options {
    const std::optional<ClusterOptions>& cluster;        // nullopt on a node without peers
    const std::optional<MembershipOptions>& membership;  // nullopt if the members are fixed
    cluster::Identity identity;                          // of a node without peers or secret
    uint64_t seed;
  };
  // The member keeps `keys` up to date. All other references outlive it.
  Member(const Options& options, const Config& config, ClusterKeys& keys, cluster::Replica& replica,
         Executor& executor, Clients& clients, Now now);
  ~Member();

  bool has_peers() const { return gateway_ != nullptr; }
  // Returns nullptr on a node without peers.
  Gateway* gateway() const { return gateway_.get(); }
  // Returns nullptr unless members come and go.
  MembershipDriver* driver() const { return driver_.get(); }
  // The levels of a client that has asked for no others.
  cluster::Levels default_levels() const { return levels_; }
  // Returns the time by which keys expire.
  Now ClusterTime(Now now) const;
  const ClusterKeys& keys() const { return keys_; }
  // After CONFIG SET: what the node says from now on is signed with the present secret.
  void TakeSecret();

  // ---- whether the node serves keys

  // False while it waits to be let into a cluster.
  bool is_formed() const;
  // Another process is this node, so this one is linked with nobody.
  bool keeps_out() const { return twin_.keeps_out(); }
  // Returns the error for one of these two reasons, or "" if the node serves keys.
  std::string WhyNotServing() const;
  // It has just started or been let in, and its links are not all up. Its clients wait meanwhile.
  bool awaits_peers() const { return awaits_peers_until_us_ != INT64_MAX; }

  // ---- the cluster as clients see it; only on a node with peers

  ClusterMap MapFor(const Session& session) const;
  // Returns one node of that map, without its slots.
  ClusterMap::Node NodeFor(cluster::NodeId id, const Session& session) const;
  // Whether the client asks every node and adds up the answers (own_share.h).
  bool AddsUp(const Session& session) const;

  // ---- links

  // The links that are up, each with the Unix time in ms since when.
  const std::map<cluster::NodeId, int64_t>& links() const { return links_; }
  void LearnClientAddress(cluster::NodeId peer, ClientAddress address);
  // Returns what this node tells the peer about the peer in a handshake.
  cluster::Acquaintance WhatIsKnownOf(cluster::NodeId peer) const;
  // Takes in what the peer tells about this node. Returns why the two cannot be linked, or nullopt.
  std::optional<std::string> HearOfSelf(cluster::NodeId peer, const cluster::Acquaintance& told,
                                        Now now);
  void PeerUp(cluster::NodeId peer, uint64_t capabilities, Now now);
  // After the other parts have told the peer what it needs before it forwards commands.
  void AfterPeerUp(Now now);
  void PeerDown(cluster::NodeId peer, Now now);
  // Returns false if the sender is no member, so that no other part may act on the message.
  bool OnMessage(cluster::NodeId from, const cluster::Message& message, Now now);

  // ---- the turn

  void Tick(Now now);
  int64_t NextDeadline() const;
  // Logs the members that fall silent or answer again. Ten times a second.
  void WatchSilence(Now now);
  // The turn's batch has a change that a client's reply has to wait for.
  void NoteChange();
  // Whether the turn has changed something, for clients or for other nodes.
  bool HasUncommitted() const { return executor_.uncommitted() || (has_peers() && HasStaged()); }
  void Stage(Now now);
  void Committed(bool committed, bool was_synced, Now now);

 private:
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
  cluster::Levels levels_;
  std::unique_ptr<Gateway> gateway_;
  std::unique_ptr<MembershipDriver> driver_;
  std::map<cluster::NodeId, int64_t> links_;
  std::map<cluster::NodeId, ClientAddress> client_addresses_;  // as the peers have told them
  SilenceWatch silence_watch_;
  cluster::Twin twin_;
  std::string twin_at_;  // where clients reach the twin; empty if no peer has told
  int64_t awaits_peers_until_us_ = INT64_MAX;
};

}  // namespace cartwheel::server
