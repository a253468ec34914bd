// Keeps the state of each member: whether it is linked, and its *news*, which is what the member
// has last said of itself (MemberNews). It also sends this node's own news.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/agreed_topology.h"
#include "cluster/members/membership_context.h"
#include "cluster/ring/moves.h"

namespace cartwheel::cluster {

class MemberStateTable {
 public:
  // The figures that this node reports about itself. MemberNews explains the fields.
  struct Report {
    bool drained = false;
    uint64_t keys = 0;
    uint64_t bytes = 0;
    std::vector<Partition> arrived{};  // ascending
    std::string trouble{};
  };

  // Both arguments outlive this object.
  MemberStateTable(MembershipContext& context, const AgreedTopology& agreed)
      : context_(context), agreed_(agreed), own_news_{.epoch = agreed.epoch()} {}

  // --- This node's news

  // Sets whether this node holds any keys, as of the last commit. A change is sent to all linked
  // members.
  void SetHoldsKeys(bool holds_keys);
  bool HoldsKeys() const { return own_news_.holds_keys; }
  // Call this in every turn. The report must describe the node under the topology of the last Adopt
  // output that the caller has carried out.
  void SetReport(const Report& report);
  // Call this when a new record of the topology is stored. It removes the partitions that have a
  // new epoch from `arrived` in this node's news. If any partition has a new epoch, it also resets
  // `drained` and `trouble`.
  void FollowStored();
  void TellAll();

  // --- The other members

  void PeerUp(NodeId node);
  void PeerDown(NodeId node);
  void SetNews(NodeId from, const MemberNews& news);
  // Sets the members that are linked but do not answer. A stopped process, for example, keeps its
  // links open.
  void SetSilent(std::set<NodeId> silent) { silent_ = std::move(silent); }
  void ForgetPeers() { peers_.clear(); }

  // Returns the last news of a member, or nullptr if the member has sent none. `node` may be this
  // node.
  const MemberNews* NewsOf(NodeId node) const;
  bool IsLinked(NodeId node) const;
  // Members that are marked as `gone` do not count.
  bool AreAllLinked() const;
  std::vector<NodeId> Linked() const;
  // Whether the member is linked and has sent its news. This node itself always counts as reached.
  bool IsReached(NodeId node) const;
  std::set<NodeId> MembersAway() const;
  // Returns this node, and the linked members that are not silent and not marked as `gone` in the
  // topology.
  std::set<NodeId> Answering() const;
  MemberStates StatesOfMembers() const;
  bool SomebodyHoldsKeys() const;
  // Whether all members have said that they hold no keys, so that other owners would need no data
  // moved. The member `without` and the members that are marked as `gone` do not count.
  bool IsKnownEmpty(NodeId without = kNoNode) const;

  // --- The voters

  // Returns the *proposer*, the member that should propose changes of the topology. It is the first
  // voter that is this node or is linked with it; voters that report no trouble are preferred.
  // Returns kNoNode if there is no such voter, or if this node is in no cluster.
  NodeId Proposer() const;
  bool CanPropose() const {
    return agreed_.IsReadyToPropose() && Proposer() == context_.options.self;
  }
  // ReachesMajority says whether a majority of the voters is linked. MissesMajority says whether
  // fewer than a majority answer. Both can be true at once, since a linked voter may be silent.
  bool ReachesMajority() const;
  bool MissesMajority() const;
  // Returns one line that names the voters that do not answer.
  std::string WhyNoMajority() const;

 private:
  struct Peer {
    bool linked = false;
    std::optional<MemberNews> news;
  };

  void TellNews(NodeId to);
  void TellThroughThird();
  void MergePassedNews(const MemberNews& news);

  MembershipContext& context_;
  const AgreedTopology& agreed_;
  MemberNews own_news_;
  boost::container::flat_map<NodeId, Peer> peers_;
  std::set<NodeId> silent_;
};

}  // namespace cartwheel::cluster
