// What a node of a cluster does with the operations that its clients send it: it runs those whose
// keys it coordinates, and passes the others on to who does ("Dynamo", section 4.5: any node
// takes any request). And it runs what other gateways pass on to it. A read goes on to the next
// node should the one that it was passed on to be lost or silent; a write does not, as that one may
// have done it. It does nothing any more once the client has been told that this is uncertain: the
// client may have written something else since (Forwarder).
//
// An operation whose keys have several coordinators is taken apart where its parts are independent
// (MGET, MSET, DEL ...) and put together again; any other (RENAME, BITOP ...) is run here.
#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "cluster/coordinator/node.h"
#include "cluster/members/cluster_clock.h"
#include "cluster/ring/topology.h"
#include "server/client/session.h"
#include "server/peers/availability.h"
#include "server/peers/awaited_keys.h"
#include "server/peers/clock_watch.h"
#include "server/peers/cluster_options.h"
#include "server/peers/coordination.h"
#include "server/peers/decision_attempts.h"
#include "server/peers/forwarder.h"
#include "server/peers/key_waits.h"
#include "server/peers/keyspace_walk.h"
#include "server/peers/long_replies.h"
#include "server/peers/origin.h"
#include "server/peers/remembered_replies.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Gateway {
 public:
  using Place = ReplyPlace;
  struct Answer {
    Place place;
    Reply reply;
  };

  // All outlive it.
  Gateway(cluster::Replica& store, ChangedKeys& changed_keys, Executor& executor,
          const Config& config, const ClusterOptions& options);
  ~Gateway();

  // Begins an operation for a client. True: it is an update, whose session's next request must wait
  // for its reply.
  bool Begin(Place place, const Command& command, Args args, const Coordination::Terms& terms,
             Now now);
  // Returns the other node to which Begin would forward this write, if that node runs it after the
  // earlier such writes of its key when Terms::follows says so. Otherwise it returns kNoNode.
  cluster::NodeId KeepsOrderOf(const Command& command, Args args, cluster::Database database);
  // As Coordination's.
  bool ReadAlone(const Command& command, Args args, const Coordination::Terms& terms, Now now,
                 resp::ReplyWriter reply);
  // Begins one operation of its kind for each key, whose reply is an array.
  void BeginForEach(Place place, const Command& command, Args args,
                    const Coordination::Terms& terms, Now now) {
    Scatter(place, command, args, terms, now);
  }
  // Blocks whose keys this node coordinates, for the server to run: as Coordination has them.
  std::optional<Coordination::Block> NextBlock(Now now) {
    return coordination_.NextBlock(TimeOf(now));
  }
  // Returns the node whose client has sent the block.
  cluster::NodeId GatewayOf(CallId id) const {
    const auto origin = origins_.find(id);
    const auto* const peer =
        origin == origins_.end() ? nullptr : std::get_if<ForPeer>(&origin->second);
    return peer == nullptr ? options_.self : peer->gateway;
  }
  void OnPagesReady() { coordination_.OnPagesReady(); }
  bool MayUse(CallId id, const cluster::KeyRef& ref, Now now) {
    return coordination_.MayUse(id, ref, TimeOf(now));
  }
  void EndBlock(CallId id, Reply reply, const KeyView& view, std::span<const StoredKey> undeclared,
                Now now) {
    coordination_.EndBlock(id, std::move(reply), view, undeclared, TimeOf(now));
  }
  void FailBlock(CallId id, std::string_view error) { coordination_.FailBlock(id, error); }
  void AddKeys(CallId id, std::span<const StoredKey> keys, Now now) {
    coordination_.AddKeys(id, keys, TimeOf(now));
  }
  // Begins a walk over the keyspace, whose session's next request must wait for its reply. `random`
  // as KeyspaceWalk's.
  void BeginWalk(Place place, const KeyspaceRequest& request, const Coordination::Terms& terms,
                 uint64_t random, Now now);
  // Begins to wait until owners hold what the session has written, which must have been answered.
  // Its next request must wait for the reply: how many do, less one.
  void BeginWait(Place place, const cluster::SessionContext& session,
                 const cluster::CopiesWait::Terms& terms, Now now);
  // The session waits no longer: it is told what is known by now or, unless that is empty, the
  // error. False: it did not wait.
  bool EndWait(SessionId session, std::string_view error);
  // Begins a blocking command, whose reply comes when it has taken something, or at the end of its
  // time. The session's next request must wait for it.
  void BeginKeyWait(Place place, const Command& command, Args args,
                    const Coordination::Terms& terms, Now now);
  // A collection that has expired here: if this node decides about it, it goes everywhere, unless
  // other owners know of a later expiry.
  void DeleteExpired(const cluster::KeyRef& ref, cluster::ExpireAt expire_at, Now now);
  // Begins to find out whether all owners of each partition hold the same. The session's next
  // request must wait for the reply, a text for people.
  void BeginVerify(Place place, resp::Protocol protocol, bool with_keys, Now now);
  // The session is gone: what it has begun goes on, for nobody.
  void Forget(const cluster::SessionContext& session);

  // Other members or other owners from now on; nullptr: this node is in no cluster any more, and
  // nothing is to be begun.
  void SetTopology(const cluster::Topology* topology, Now now);
  void PeerUp(cluster::NodeId peer, Now now, uint64_t capabilities);
  void PeerDown(cluster::NodeId peer, Now now);
  // The process of a peer that is down has ended, so it runs no forwarded command any more.
  void PeerGone(cluster::NodeId peer, Now now);
  // A turn of this node has lasted so long, and the answers of its peers had to wait.
  void OnLongTurn(int64_t length_us, int64_t now_us);
  // A large frame of the peer has been arriving for so long, and all else on its link had to wait.
  void OnLongFrame(cluster::NodeId peer, int64_t length_us, Now now);
  void OnMessage(cluster::NodeId from, const cluster::Message& message, Now now);
  void OnTime(Now now);
  int64_t NextDeadline() const;
  // What became of the turn's commit.
  void Committed(bool committed, bool durable, Now now);
  // Replies that have become known, in order.
  std::vector<Answer> TakeReplies(Now now);

  Availability& availability() { return availability_; }
  // Whether no peer and no client waits for a command that this node has begun.
  bool HasDrained() const;

  cluster::Node& node() { return node_; }
  const cluster::Node& node() const { return node_; }
  const ClusterOptions& options() const { return options_; }
  // The turn has changed something here, be it for clients or for other nodes.
  bool uncommitted() const { return node_.has_staged() || executor_.uncommitted(); }
  // Operations of this node's clients, or their parts: those whose keys it coordinates, and those
  // that needed a second hop.
  struct Hops {
    uint64_t coordinated_here = 0;
    uint64_t passed_on = 0;
  };
  const Coordination::Counts& counts() const { return coordination_.counts(); }
  const Hops& hops() const { return hops_; }
  size_t calls_under_way() const { return coordination_.calls_under_way() + forwarder_.size(); }

  // The time by which keys expire: the cluster's, should this node's clock be wrong. What it is
  // given may be such a time already.
  Now ClusterTime(Now now) const;
  const ClockWatch& clock_watch() const { return clock_watch_; }
  // Commands that came from other nodes after their window of time, and did nothing.
  uint64_t late_commands() const { return coordination_.late_commands(); }

 private:
  // An operation in parts, one a key.
  struct Gatherer {
    Origin origin;
    resp::Protocol protocol;
    const Command* command;
    std::vector<Reply> replies;
    size_t missing;
    bool uncommitted = false;
  };
  struct Walk {
    Place place;
    Coordination::Terms terms;
    KeyspaceWalk walk;
    std::vector<Reply> replies;  // about keys
    size_t missing = 0;
    bool uncommitted = false;
  };
  struct Wait {
    Place place;
    const cluster::SessionContext* session;
  };
  struct Verifying {
    Place place;
    resp::Protocol protocol;
  };

  cluster::NodeId CoordinatorOf(const Command& command, Ordering ordering,
                                const cluster::KeyRef& ref);
  void BeginDecision(DecisionAttempts::Client client, const Command& command, Args args,
                     const Coordination::Terms& terms, Now now);
  void Attempt(uint64_t decision, Now now);
  bool NeedsSessionHere(Args args, const Coordination::Terms& terms);
  void Scatter(const Origin& origin, const Command& command, Args args,
               const Coordination::Terms& terms, Now now);
  void BeginAt(cluster::NodeId coordinator, const Origin& origin, const Command& command, Args args,
               const Coordination::Terms& terms, Now now, const cluster::Seen* seen = nullptr);
  void ForwardTo(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                 Args args, const Coordination::Terms& terms, Now now);
  void OnForward(cluster::NodeId from, const cluster::Forward& message, Now now);
  void OnForwardReply(cluster::NodeId from, const cluster::ForwardReply& message, Now now);
  // `call`: of this node, whose gateway hears of more than the reply.
  void Deliver(const Origin& origin, Reply reply, Now now,
               const Coordination::Finished* call = nullptr);
  void DeliverToPeer(const ForPeer& peer, Reply reply, const Coordination::Finished* call);
  cluster::ForwardReply MessageOf(cluster::NodeId to, uint64_t sequence, const Reply& reply) const;
  void DeliverPart(const ForGatherer& part, Reply reply, Now now);
  void OnListed(const cluster::Node::ListDone& done, Now now);
  void OnAnsweredAbout(const ForWalk& key, Reply reply, Now now);
  void Go(uint64_t walk, KeyspaceWalk::Step step, Now now);
  void Ask(uint64_t walk, const KeyspaceWalk::Ask& ask, Now now);
  void EndWalk(uint64_t walk, Reply reply);
  void OnWaited(cluster::RequestId id, size_t replicas);
  void OnVerified(const cluster::Node::VerifyDone& done);
  std::string_view WhyTooLong(Args args) const;
  void NoteWork(cluster::NodeId peer, int64_t worked_us, Now now);
  void TellOfSlowCalls(cluster::NodeId gateway, Now now);
  // ---- key waits
  bool DoForKeyWaits(Now now);
  void Do(KeyWaits::Try& output, Now now);
  void Do(KeyWaits::Tell& output, Now now);
  void Do(KeyWaits::Ended& output, Now now);
  void HearOfKeyWaits(cluster::NodeId from, const cluster::Message& message, Now now);
  void WakeFor(const cluster::KeyRef& ref, Now now);
  void DeliverLost(Now now);
  void SendElsewhere(const Forwarder::Call& call, Now now);
  void LoseLongReplies(Now now, cluster::NodeId down);
  bool TakeEvents(Now now);
  cluster::Time TimeOf(Now now) const;
  void TellClocks(cluster::NodeId peer, Now now);
  void OnClocks(cluster::NodeId from, const cluster::Clocks& message, Now now);

  ClusterOptions options_;
  cluster::Replica& store_;
  ChangedKeys& changed_keys_;
  cluster::ClusterClock clock_;
  ClockWatch clock_watch_;
  cluster::Node node_;
  Executor& executor_;
  Coordination coordination_;
  boost::unordered_flat_map<CallId, Origin> origins_;
  Forwarder forwarder_{node_, clock_, options_};
  LongReplySender long_sender_;
  LongReplyReceiver long_receiver_;
  std::map<cluster::NodeId, RememberedReplies> remembered_;
  std::map<uint64_t, Gatherer> gatherers_;
  std::map<uint64_t, Walk> walks_;
  std::map<cluster::RequestId, uint64_t> listings_;  // the walk that waits for each
  std::map<cluster::RequestId, Wait> waits_;
  std::map<cluster::RequestId, Verifying> verifying_;
  Availability availability_{node_.peers()};
  KeyWaits key_waits_;
  DecisionAttempts attempts_;
  AwaitedKeys awaited_keys_{changed_keys_};
  uint64_t next_gatherer_ = 1;  // or walk
  int64_t long_turn_ended_us_ = INT64_MIN;
  Hops hops_;
  std::vector<Answer> replies_;
  std::vector<size_t> key_indexes_;  // scratch, reused
};

}  // namespace cartwheel::server
