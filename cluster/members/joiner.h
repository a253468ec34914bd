// Chooses the cluster that this node is in.
//
// A node in no cluster joins the first cluster of which a member answers. If none does, the node
// whose own address is first in its cluster-join list creates one (founding.h). So nodes that start
// with the same list make one cluster, in whatever order they start. A node that is alone in its
// cluster and holds no keys *gives way* to another cluster: it gives up its own and joins that one.
//
// A member that was taken out keeps the record that says so. It stays out, also after a restart,
// until an operator tells it to join. Only the node of a cache that a recovery has left out joins
// again by itself, after it has dropped its keys.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "cluster/members/admission.h"
#include "cluster/members/agreed_topology.h"
#include "cluster/members/asked_addresses.h"
#include "cluster/members/founding.h"
#include "cluster/members/member_state_table.h"
#include "cluster/members/own_address.h"

namespace cartwheel::cluster {

class Joiner {
 public:
  // Another cluster at an address that this node asks. Neither cluster gives way to the other.
  struct OtherCluster {
    NodeAddress at;
    uint64_t cluster_id = 0;
    uint64_t members = 0;
  };

  // All arguments must outlive this object.
  Joiner(MembershipContext& context, AgreedTopology& agreed, const MemberStateTable& roster,
         AskedAddresses& addresses, const OwnAddress& own_address, Admission& admission);

  // --- Creating a cluster

  // Whether the node has created a cluster that does not serve yet.
  bool waits_for_owners() const { return founding_.waits(); }
  // Ends this node's wait for other nodes (founding.h), so that it creates a cluster and serves
  // without them. Returns false if this node is not waiting.
  bool BeginAlone();
  void OnTime(int64_t now_us);

  // --- Joining a cluster

  // Returns the id of the cluster that this node asks to join, or 0 if it has chosen none.
  uint64_t wanted_cluster() const { return wanted_ ? wanted_->cluster_id : 0; }
  // Handles the reply of a node that is in a cluster, while this node is a member of none.
  void OnCluster(const NodeAddress& to, const JoinReply& reply, int64_t now_us);
  // Handles the reply of a node that is in another cluster than the one that this node is in.
  void OnForeignCluster(const NodeAddress& to, const JoinReply& reply, int64_t now_us);
  // Call this for a request that comes while this node is alone in its cluster. If the sender is
  // alone in another cluster, or invites this node, this node begins to ask at `address` too.
  void MeetBack(const JoinRequest& request, const NodeAddress& address);
  // Returns why this node cannot join any cluster, as one line, or an empty string if it can.
  std::string WhyNotJoin() const;

  // --- Leaving a cluster

  // Makes this node give up its cluster, drop its keys and join `other`. Only for a cache's node.
  void GiveWay(const OtherCluster& other, int64_t now_us);
  // Call this when a new record has been stored. `is_ended` says that this record has taken this
  // node out of the cluster.
  void FollowStored(bool is_ended);
  // Returns whether this node has to drop its keys with the next MembershipContext::Adopt, and
  // clears that flag.
  bool TakeDropsKeys() { return std::exchange(drops_keys_, false); }

  // --- Two clusters, of which neither gives way

  std::optional<OtherCluster> FindOtherCluster() const;
  // Returns one line that tells an operator how to make one cluster of this cluster and `other`.
  std::string HowToBecomeOne(const OtherCluster& other) const;
  // Returns why CLUSTER MEET with the address would fail, or an empty string if this node knows no
  // reason.
  std::string WhyNotMeet(const NodeAddress& address) const;

 private:
  struct Wanted {
    uint64_t cluster_id = 0;
    NodeAddress at;  // the address of the node of that cluster that has answered last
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
  const MemberStateTable& roster_;
  AskedAddresses& addresses_;
  const OwnAddress& own_address_;
  Admission& admission_;
  Founding founding_;
  std::optional<int64_t> started_us_;
  bool said_who_is_awaited_ = false;
  std::optional<Wanted> wanted_;
  // The id of another cluster whose only member holds keys, and so does not give way; or 0.
  uint64_t keeps_keys_ = 0;
  bool drops_keys_ = false;
};

}  // namespace cartwheel::cluster
