// Chooses the cluster that this node is in.
//
// A node in no cluster joins the first one that answers. If none does, the node whose own address
// stands first in its cluster-join list creates one (founding.h). So nodes that start together with
// one list make one cluster, whatever their order. An empty cluster of one gives way to another
// cluster.
//
// A member that was taken out keeps the record that says so. It stays out, also after a restart,
// until an operator tells it to join. Only the node of a cache joins again by itself, without keys.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "cluster/members/admission.h"
#include "cluster/members/agreed_topology.h"
#include "cluster/members/asked_addresses.h"
#include "cluster/members/founding.h"
#include "cluster/members/own_address.h"
#include "cluster/members/roster.h"

namespace cartwheel::cluster {

class Joiner {
 public:
  // Another cluster at an address that this node asks. Neither cluster gives way to the other.
  struct OtherCluster {
    NodeAddress at;
    uint64_t cluster_id = 0;
    uint64_t members = 0;
  };

  // All outlive it.
  Joiner(MembershipContext& context, AgreedTopology& agreed, const Roster& roster,
         AskedAddresses& addresses, const OwnAddress& own_address, Admission& admission);

  // --- Creating a cluster

  // Whether the node has created a cluster that does not serve yet.
  bool waits_for_owners() const { return founding_.waits(); }
  // Makes a node that waits for others begin without them. Returns false if it does not wait.
  bool BeginAlone();
  void OnTime(int64_t now_us);

  // --- Joining one

  // Returns the id of the cluster that the node asks to join, or 0.
  uint64_t wanted_cluster() const { return wanted_ ? wanted_->cluster_id : 0; }
  // A node at an asked address has answered for a cluster, and this node is in none, ...
  void OnCluster(const NodeAddress& to, const JoinReply& reply, int64_t now_us);
  // ... or in another one.
  void OnForeignCluster(const NodeAddress& to, const JoinReply& reply, int64_t now_us);
  // Another node asks this one, which is alone in its cluster.
  void MeetBack(const JoinRequest& request, const NodeAddress& address);
  // Returns why no cluster could let this node in, as one line, or nothing.
  std::string WhyNotJoin() const;

  // --- Leaving one

  // The node of a cache drops its keys, and joins that cluster.
  void GiveWay(const OtherCluster& other, int64_t now_us);
  // Another record is stored. `is_ended`: it has taken this node out.
  void FollowStored(bool is_ended);
  // Returns whether the next Adopt drops the keys.
  bool TakeDropsKeys() { return std::exchange(drops_keys_, false); }

  // --- Two clusters, of which neither gives way

  std::optional<OtherCluster> FindOtherCluster() const;
  // Returns one line that tells an operator how to make them one.
  std::string HowToBecomeOne(const OtherCluster& other) const;
  // Returns why CLUSTER MEET with the address would fail as far as this node knows, or nothing.
  std::string WhyNotMeet(const NodeAddress& address) const;

 private:
  struct Wanted {
    uint64_t cluster_id = 0;
    NodeAddress at;  // of the node that has answered for it last
    int64_t heard_us = 0;
  };

  bool HasGivenUpWanted(int64_t now_us) const;
  Founding::Listed Listed() const;
  void Create();
  void OpenDue(int64_t now_us);
  void SayWhoIsAwaited(int64_t now_us);
  bool IsOld(const JoinReply& reply) const;
  void Join(const NodeAddress& to, const JoinReply& reply);
  void Abandon(uint64_t for_cluster, const NodeAddress& at, int64_t now_us);
  void EndMembership();

  MembershipContext& context_;
  AgreedTopology& agreed_;
  const Roster& roster_;
  AskedAddresses& addresses_;
  const OwnAddress& own_address_;
  Admission& admission_;
  Founding founding_;
  std::optional<int64_t> started_us_;
  bool said_who_is_awaited_ = false;
  std::optional<Wanted> wanted_;
  uint64_t keeps_keys_ = 0;  // a cluster of one that holds keys, and so does not give way
  bool drops_keys_ = false;
};

}  // namespace cartwheel::cluster
