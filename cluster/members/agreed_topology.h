// Keeps the record that the members have agreed on (paxos_register.h). That record holds the
// topology.
//
// The *known* record is the latest agreed record that this node has and can decode. The *stored*
// record is the one that was known at the last commit. Code outside of Membership acts only on the
// stored record.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/former_members.h"
#include "cluster/members/membership_context.h"
#include "cluster/members/paxos_register.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

class AgreedTopology {
 public:
  struct Known {
    Record record;
    Topology topology;
    // A local serial number, to tell two records apart without comparing their bytes.
    uint64_t number = 0;
  };

  // `stored` is the result of TakeState that was last committed, and `former` was committed with
  // it. The chosen record in `stored` must decode as a topology.
  AgreedTopology(MembershipContext& context, const std::optional<PaxosRegister::State>& stored,
                 FormerMembers former);

  // --- The known record

  bool has_record() const { return register_.has_value(); }
  const Known& known() const;
  bool is_member() const { return has_record() && !is_taken_out(); }
  bool is_taken_out() const { return known_ && !IsIn(known_->topology); }
  bool IsSingle() const { return is_member() && known_->topology.members.size() == 1; }
  // Whether a recovery has left this node out, and the node is going to join again by itself. Only
  // the node of a cache, which keeps its data in memory only, does so.
  bool joins_again() const { return joins_again_; }
  const FormerMembers& former() const { return former_; }

  // --- The stored record

  bool has_stored() const { return stored_.has_value(); }
  const Known& stored() const;
  // Returns the stored topology, or nullptr if there is none or this node is no member in it.
  const Topology* topology() const {
    return stored_ && IsIn(stored_->topology) ? &stored_->topology : nullptr;
  }
  uint64_t epoch() const { return stored_ ? stored_->record.epoch : 0; }
  // Whether this node is a member by both the stored and the known record. So it is in a cluster,
  // and has not left that cluster in this turn.
  bool is_formed() const { return topology() != nullptr && is_member(); }
  bool IsStoredLatest() const {
    return stored_ && register_ && stored_->record == register_->chosen();
  }

  // --- Changes

  // With Begin this node creates or joins the cluster that `record` describes. With Abandon it
  // leaves its cluster and forgets the record.
  void Begin(Record record);
  void Abandon();
  bool IsReadyToPropose() const {
    return is_member() && IsStoredLatest() && !register_->is_proposing();
  }
  // `answering` are the members that this node hears. Others do not replace a voter.
  void Propose(Topology next, const std::set<NodeId>& answering, int64_t now_us);
  // Whether a proposal would choose other voters, even if it changed nothing else.
  bool HasBetterVoters(const std::set<NodeId>& answering) const {
    return VotersAfter(known_->topology, answering) != known_->record.voters;
  }
  // Makes the record of a recovery (recovery.h) the chosen one, without the voters' agreement.
  void Impose(const Record& record, int64_t now_us);
  // Adopts the encoded record in `bytes` if it is of this cluster and later than this node's. It
  // comes from a JoinRequest or JoinReply, whose MAC has proved that `from` has the secret.
  void Learn(NodeId from, const std::string& bytes, int64_t now_us);
  // `node` has the record of `epoch`. Asks `node` for that record if it is later than this node's.
  void HeardOf(NodeId node, uint64_t epoch);
  // Asks `node` for its record. Call this if that record is known to be later than this node's, but
  // its epoch is not known.
  void HeardOfLater(NodeId node);
  void On(NodeId from, const RegisterMessage& message, int64_t now_us);
  void NoteFormerAnswer(const NodeAddress& at, const JoinReply& reply);
  void SetRoundTrip(int64_t round_trip_us);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const { return register_ ? register_->NextDeadline() : INT64_MAX; }

  struct Events {
    // A proposal of this node has timed out, and it is not known whether the voters have agreed.
    bool has_lost_proposal = false;
    bool has_joined_again = false;
  };
  // Call this after each input. It turns the register's messages into outputs, and makes the
  // register's chosen record the known one. Returns the events since the last call.
  Events Settle();

  // --- The end of a turn

  bool TakeChanged();
  std::optional<PaxosRegister::State> TakeState() const;
  // Call this after a successful commit: the known record becomes the stored one. Returns whether
  // the stored record has changed by that.
  bool Committed();

 private:
  bool IsIn(const Topology& topology) const {
    return FindMember(topology, context_.options.self) != nullptr;
  }
  std::vector<NodeId> VotersAfter(const Topology& next, const std::set<NodeId>& answering) const;
  void Drain();
  bool Decode();
  void FollowRecovery(const Topology& next, uint64_t epoch);

  MembershipContext& context_;
  std::optional<PaxosRegister> register_;
  std::optional<Known> known_;
  std::optional<Known> stored_;
  FormerMembers former_;
  Events events_;
  uint64_t records_known_ = 0;
  // The epoch of the last record that could not be decoded, so that the warning is logged once.
  uint64_t undecodable_epoch_ = 0;
  bool changed_ = false;
  bool has_abandoned_ = false;  // Abandon was called since the last commit
  bool joins_again_ = false;
};

}  // namespace cartwheel::cluster
