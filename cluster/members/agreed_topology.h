// Keeps the record that the members have agreed on (register.h). That record holds the topology.
//
// The *known* record is the latest one that this node can read. The *stored* record is the known
// one as of the last commit, and only that one is acted on outside of the membership.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "cluster/members/former_members.h"
#include "cluster/members/membership_context.h"
#include "cluster/members/register.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

class AgreedTopology {
 public:
  struct Known {
    Record record;
    Topology topology;
    uint64_t number = 0;  // tells two records apart without a look at their bytes
  };

  // `stored` is the last result of TakeState, and `former` was stored with it. The chosen record in
  // `stored` must decode as a topology.
  AgreedTopology(MembershipContext& context, const std::optional<Register::State>& stored,
                 FormerMembers former);

  // --- The known record

  bool has_record() const { return register_.has_value(); }
  const Known& known() const;
  bool is_member() const { return has_record() && !is_taken_out(); }
  bool is_taken_out() const { return known_ && !IsIn(known_->topology); }
  bool IsSingle() const { return is_member() && known_->topology.members.size() == 1; }
  // Whether this node, of a cache, is going to join again because a recovery has left it out.
  bool joins_again() const { return joins_again_; }
  const FormerMembers& former() const { return former_; }

  // --- The stored record

  bool has_stored() const { return stored_.has_value(); }
  const Known& stored() const;
  // Returns nullptr if the node is in no cluster.
  const Topology* topology() const {
    return stored_ && IsIn(stored_->topology) ? &stored_->topology : nullptr;
  }
  uint64_t epoch() const { return stored_ ? stored_->record.epoch : 0; }
  // The node is in a cluster, and has not decided in this turn to leave it.
  bool is_formed() const { return topology() != nullptr && is_member(); }
  bool IsStoredLatest() const {
    return stored_ && register_ && stored_->record == register_->chosen();
  }

  // --- Changes

  // The node creates or joins a cluster with this record, or gives its cluster up.
  void Begin(Record record);
  void Abandon();
  bool IsReadyToPropose() const {
    return is_member() && IsStoredLatest() && !register_->is_proposing();
  }
  void Propose(Topology next, int64_t now_us);
  // The record of a recovery holds without the agreement of the voters.
  void Impose(const Record& record, int64_t now_us);
  // Takes a later record of this cluster from a request or a reply, which have proved the secret.
  void Learn(NodeId from, const std::string& bytes, int64_t now_us);
  // `node` has the record of `epoch`. Asks `node` for that record if it is later than this node's.
  void HeardOf(NodeId node, uint64_t epoch);
  // Asks `node` for its record, which is later than this node's but of an unknown epoch.
  void HeardOfLater(NodeId node);
  void On(NodeId from, const RegisterMessage& message, int64_t now_us);
  void NoteFormerAnswer(const NodeAddress& at, const JoinReply& reply);
  void SetRoundTrip(int64_t round_trip_us);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const { return register_ ? register_->NextDeadline() : INT64_MAX; }

  struct Events {
    bool has_lost_proposal = false;  // it is not known whether the voters have agreed
    bool has_joined_again = false;
  };
  // Call this after each input. It turns the register's messages into outputs, and makes the
  // register's chosen record the known one.
  Events Settle();

  // --- The end of a turn

  bool TakeChanged();
  std::optional<Register::State> TakeState() const;
  // The turn is committed. Returns whether the stored record is another one now.
  bool Committed();

 private:
  bool IsIn(const Topology& topology) const {
    return FindMember(topology, context_.options.self) != nullptr;
  }
  void Drain();
  bool Decode();
  void FollowRecovery(const Topology& next, uint64_t epoch);

  MembershipContext& context_;
  std::optional<Register> register_;
  std::optional<Known> known_;
  std::optional<Known> stored_;
  FormerMembers former_;
  Events events_;
  uint64_t records_known_ = 0;
  uint64_t undecodable_epoch_ = 0;  // of a record that a later release wrote
  bool changed_ = false;
  bool has_abandoned_ = false;  // since the last commit
  bool joins_again_ = false;
};

}  // namespace cartwheel::cluster
