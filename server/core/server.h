// A node without I/O. The Server takes the inputs of a turn, hands them to its parts
// (table/parts.h), and ends the turn with the commit.
//
// The driver, which is the libuv shell, a test or the simulator, repeats one turn:
//   Receive, Connect, Tick ...     requests run, and replies gather in the sessions
//   EndTurn                        the turn's writes are committed; only then may output be sent
//   for each touched() session     send its output, or close it
// If the commit fails, every reply that depended on it is an error by the time EndTurn returns.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/members/gossip.h"
#include "cluster/replica/replica.h"
#include "cluster/wire/message_codec.h"
#include "server/blocks/block_runner.h"
#include "server/blocks/scripts.h"
#include "server/blocks/shared_functions.h"
#include "server/blocks/transactions.h"
#include "server/calls/cluster_calls.h"
#include "server/client/clients.h"
#include "server/client/telemetry.h"
#include "server/core/dispatcher.h"
#include "server/core/server_options.h"
#include "server/core/turn_parts.h"
#include "server/core/upkeep.h"
#include "server/invoke/access_control.h"
#include "server/invoke/invoker.h"
#include "server/invoke/lifecycle.h"
#include "server/invoke/pauses.h"
#include "server/invoke/remote_subscribers.h"
#include "server/invoke/space_limits.h"
#include "server/invoke/traces.h"
#include "server/peers/member.h"
#include "server/table/parts.h"
#include "server/text/now.h"
#include "server/tls/tls_context.h"

namespace cartwheel::server {

class Server;
class ThreadReads;

// All that a Server has beyond its core. The core knows no feature: they take part in its turns as
// TurnParts, and handlers find them among the Parts.
class Features {
 public:
  virtual ~Features() = default;
  virtual FeatureParts parts() = 0;
};

// Builds the features on the core's parts, and adds them to `turn`. `server` takes no input yet.
using FeatureBuilder = std::unique_ptr<Features> (*)(Server& server, const CoreParts& core,
                                                     TurnParts& turn, Now now);

class Server {
 public:
  // Every program passes BuildFeatures (features/build_features.h).
  Server(ServerOptions options, cluster::Replica replica, FeatureBuilder build_features, Now now);
  ~Server();

  const Parts& parts() const { return parts_; }

  // ---- inputs from clients

  // The session lives until Disconnect. If it is refused (maxclients, protected mode), it has the
  // error in its output and is closing.
  Session& Connect(Endpoint endpoint, Now now);
  void Receive(Session& session, std::string_view bytes, Now now);
  // The client has sent its last byte.
  void EndOfInput(Session& session, Now now) { dispatcher_.EndOfInput(session, now); }
  void Disconnect(Session& session);
  // The socket has taken so many bytes of the session's output.
  void Sent(Session& session, size_t bytes, Now now) { clients_.NoteSent(session, bytes, now); }
  // Returns false while the session sends faster than it is served, so the driver stops reading.
  bool WantsInput(const Session& session, Now now) const {
    return clients_.WantsInput(session, pauses_.is_paused(), now);
  }

  // Returns an object for one I/O thread, which must not outlive the server.
  std::unique_ptr<ThreadReads> NewThreadReads();

  // ---- inputs from other members; a node without peers ignores them

  // This node's link to the peer is up. PeerDown: that link or the peer's own has broken.
  void PeerUp(cluster::NodeId peer, Now now);
  void PeerDown(cluster::NodeId peer, Now now);
  void ReceiveFromPeer(cluster::NodeId peer, const cluster::Message& message, Now now);
  // A hint of the messages that come next. Returns how many it has looked at, at least 1.
  size_t PrefetchForPeers(std::string_view frames);
  // A datagram has come to the cluster's port, from any sender.
  void ReceiveDatagram(std::string_view bytes, Now now);
  // The link to the peer has so many bytes that its socket has not taken.
  void PeerBacklog(cluster::NodeId peer, size_t unsent_bytes);

  // ---- time

  // Does the work that is due.
  void Tick(Now now);
  // Returns the monotonic time of the next Tick that has work.
  int64_t NextDeadline() const;

  // ---- the end of a turn, and its outputs

  void EndTurn(Now now);
  // The sessions that have something for the driver, each once. Valid until the next input.
  std::span<Session* const> touched() const { return clients_.touched(); }
  void ClearTouched() { clients_.ClearTouched(); }
  // The members that have output, each once. The output is whole frames.
  std::span<const cluster::NodeId> touched_peers() const;
  std::string TakePeerOutput(cluster::NodeId peer);
  std::vector<cluster::Gossip::Datagram> TakeDatagrams();

 private:
  std::unique_ptr<Calls> NewCalls();
  CoreParts PartsOfCore();
  TurnParts NewTurnParts();
  BlockSession::Parts PartsOfBlocks();
  void AdvanceCalls(Now now);
  storage::Result<cluster::Replica::Committed> Commit(Now now);

  // A part refers only to those before it. Invoker and Dispatcher reach all through parts_,
  // and turn_.
  ServerOptions options_;
  cluster::Replica replica_;
  ClusterKeys cluster_keys_;
  TlsContext tls_;
  Telemetry telemetry_;
  Clients clients_;
  Executor executor_;
  Member member_;
  std::unique_ptr<Calls> calls_;
  ClusterCalls* cluster_calls_;  // the same on a node with peers
  AccessControl access_;
  Lifecycle lifecycle_;
  Pauses pauses_;
  SpaceLimits space_;
  RemoteSubscribers subscribers_;
  Traces traces_;
  Invoker invoker_;
  BlockRunner blocks_;
  SharedFunctions functions_;
  std::unique_ptr<SpanningBlocks> spanning_;  // on a node with peers
  Scripts scripts_;
  Transactions transactions_;
  Dispatcher dispatcher_;
  Upkeep upkeep_;
  TurnParts turn_;
  std::unique_ptr<Features> features_;
  Parts parts_;

  int64_t next_inspection_us_ = 0;
  cluster::Ahead ahead_;  // scratch, reused
};

}  // namespace cartwheel::server
