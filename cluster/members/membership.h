// How a node comes to be a member of a cluster, and how the members agree on the topology. The
// parts of this class do that work. The class itself hands them their inputs and the time, and
// tells them of each commit.
//
// In each turn the caller first passes in the inputs, then stores TakeState() and commits, then
// calls Committed, and at last carries out the outputs. Time is monotonic microseconds and never
// goes back from call to call.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/members/change_driver.h"
#include "cluster/members/discovery.h"
#include "cluster/members/join_service.h"

namespace cartwheel::cluster {

class Membership {
 public:
  using Options = MembershipContext::Options;
  using Ask = MembershipContext::Ask;
  using Talk = MembershipContext::Talk;
  using Tell = MembershipContext::Tell;
  using PassOn = MembershipContext::PassOn;
  using Adopt = MembershipContext::Adopt;
  using Notice = MembershipContext::Notice;
  using Output = MembershipContext::Output;

  // `stored` and `former` are what the node had stored before this start (see AgreedTopology).
  // `seed` is a random number, which is new for every start of the node.
  Membership(const Options& options, const std::optional<PaxosRegister::State>& stored,
             uint64_t seed, FormerMembers former = {});
  Membership(const Membership&) = delete;
  Membership& operator=(const Membership&) = delete;

  // Returns the stored topology, or nullptr if the node is in no cluster.
  const Topology* topology() const { return agreed_.topology(); }
  // Whether the node is in a cluster that serves clients.
  bool is_open() const { return agreed_.is_formed() && !joiner_.waits_for_owners(); }

  // --- The parts

  const AgreedTopology& agreed() const { return agreed_; }
  MemberStateTable& roster() { return roster_; }
  const MemberStateTable& roster() const { return roster_; }
  AskedAddresses& addresses() { return addresses_; }
  const AskedAddresses& addresses() const { return addresses_; }
  AddressSpreader& places() { return places_; }
  const AddressSpreader& places() const { return places_; }
  const Joiner& joiner() const { return joiner_; }
  const MoveDriver& moves() const { return moves_; }
  const RecoveryDriver& recovery() const { return recovery_; }
  const ChangeDriver& changes() const { return changes_; }
  Admission& admission() { return admission_; }

  // --- From an operator. Request and Recover return why they refuse, or "" if they do not.

  // Begins a change of the members (ChangeDriver::Begin). But if this node still waits for others
  // to create a cluster with, a CommitPlan only makes it begin without them.
  std::string Request(const MemberChange& change, int64_t now_us);
  std::string Recover(int64_t now_us);
  void SetLevels(const Levels& levels) { context_.options.levels = levels; }

  // Proposes the next step of a Retagging, unless the known record has another step than that of
  // `epoch`, or another proposal is under way. The caller repeats it until the step has changed.
  void ProposeTagging(uint64_t epoch, const Tagging& next, int64_t now_us);

  // --- From other nodes

  // OnRequest and OnPassedOn call the functions of the same names in JoinService. Replied and
  // NotAnswered call those in Discovery.
  JoinReply OnRequest(const JoinRequest& request, const std::string& from_host, int64_t now_us);
  void OnPassedOn(const JoinRequest& request, int64_t now_us) {
    service_.OnPassedOn(request, now_us);
  }
  void Replied(const NodeAddress& to, const JoinReply& reply, int64_t now_us);
  void NotAnswered(const NodeAddress& to, int64_t now_us) { discovery_.NotAnswered(to, now_us); }
  void PeerUp(NodeId peer);
  void PeerDown(NodeId peer) { roster_.PeerDown(peer); }
  // If the news shows that the sender has a later record of the topology, asks the sender for that
  // record. This is needed because only the voters get a new record without asking.
  void OnNews(NodeId from, const MemberNews& news, int64_t now_us);
  // Asks `node` for its record of the topology. Call it when the messages of `node` show that its
  // record is later than this node's.
  void KnowsMore(NodeId node, int64_t now_us);
  void OnRegister(NodeId from, const RegisterMessage& message, int64_t now_us);

  // --- Time, and the end of a turn

  void SetLongestRoundTrip(int64_t round_trip_us) { agreed_.SetRoundTrip(round_trip_us); }
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  // TakeChanged says whether there is a state to store, and TakeState returns that state. The state
  // has to be on the disk, not only committed, before Committed(true).
  bool TakeChanged() { return agreed_.TakeChanged(); }
  std::optional<PaxosRegister::State> TakeState() const { return agreed_.TakeState(); }
  // Reports the result of the turn's commit. If the commit has failed, all outputs except Tell and
  // Notice are dropped, and the state still has to be stored by a later commit.
  void Committed(bool committed);
  std::vector<Output> TakeOutputs() { return context_.TakeOutputs(); }

 private:
  void Settle(int64_t now_us);
  Discovery::Parts parts() {
    return {agreed_, roster_, addresses_, own_address_, places_, admission_, joiner_};
  }

  // Each part uses only the parts that are declared above it.
  MembershipContext context_;
  AgreedTopology agreed_;
  MemberStateTable roster_{context_, agreed_};
  AskedAddresses addresses_{context_};
  OwnAddress own_address_{context_, agreed_, roster_, addresses_};
  AddressSpreader places_{context_, agreed_, roster_};
  Admission admission_{context_, agreed_, roster_, addresses_, own_address_};
  Joiner joiner_{context_, agreed_, roster_, addresses_, own_address_, admission_};
  Discovery discovery_{context_, parts()};
  MoveDriver moves_{context_, agreed_, roster_};
  RecoveryDriver recovery_{context_, agreed_, roster_, addresses_, admission_, joiner_, moves_};
  ChangeDriver changes_{context_, agreed_, roster_, recovery_};
  JoinService service_{context_, parts(), recovery_};
  int64_t next_news_us_ = 0;
};

}  // namespace cartwheel::cluster
