// Knows the state of each member, from its link and from its news (MemberNews).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/agreed_topology.h"
#include "cluster/members/membership_context.h"
#include "cluster/ring/moves.h"

namespace cartwheel::cluster {

class Roster {
 public:
  // What this node has to say of itself, as in MemberNews.
  struct Report {
    bool drained = false;
    uint64_t keys = 0;
    uint64_t bytes = 0;
    std::vector<Partition> arrived{};  // ascending
    std::string trouble{};
  };

  // Both outlive it.
  Roster(MembershipContext& context, const AgreedTopology& agreed)
      : context_(context), agreed_(agreed), own_news_{.epoch = agreed.epoch()} {}

  // --- This node's news

  // As of the last commit.
  void SetHoldsKeys(bool holds_keys);
  bool HoldsKeys() const { return own_news_.holds_keys; }
  // Call this in every turn. The report is about the topology of the last Adopt carried out.
  void SetReport(const Report& report);
  // Call this when another record is stored. Partitions with a new epoch leave `arrived`. If there
  // are any with a new epoch, `drained` and `trouble` are reset too.
  void FollowStored();
  void TellAll();

  // --- The other members

  void PeerUp(NodeId node);
  void PeerDown(NodeId node);
  void SetNews(NodeId node, const MemberNews& news) { peers_[node].news = news; }
  // These members are linked and do not answer: a stopped process keeps its links.
  void SetSilent(std::set<NodeId> silent) { silent_ = std::move(silent); }
  void SetOfRelease03(NodeId node, bool is_of_it) { peers_[node].is_of_release_03 = is_of_it; }
  void ForgetPeers() { peers_.clear(); }

  // Returns the last news of a member, which may be this node, or nullptr if it has told none.
  const MemberNews* NewsOf(NodeId node) const;
  bool IsLinked(NodeId node) const;
  std::vector<NodeId> Linked() const;
  // A member is reached if it is linked and has told its news.
  bool IsReached(NodeId node) const;
  std::set<NodeId> MembersAway() const;
  // Returns this node, and the linked members that are neither silent nor gone.
  std::set<NodeId> Answering() const;
  MemberStates StatesOfMembers() const;
  bool SomebodyHoldsKeys() const;
  // Whether all members have told that they hold no keys, so that nothing would have to move.
  // `without`, and the members that are gone, do not count.
  bool IsKnownEmpty(NodeId without = kNoNode) const;

  // --- The voters

  // Returns the member that proposes changes as this node sees it, or kNoNode if none is linked.
  NodeId Proposer() const;
  bool CanPropose() const {
    return agreed_.IsReadyToPropose() && Proposer() == context_.options.self;
  }
  // ReachesMajority: a majority of the voters is linked. MissesMajority: fewer than a majority
  // answer. Both can be true, since a linked voter may be silent.
  bool ReachesMajority() const;
  bool MissesMajority() const;
  // Returns one line that names the voters that do not answer.
  std::string WhyNoMajority() const;

 private:
  struct Peer {
    bool linked = false;
    std::optional<MemberNews> news;
    bool is_of_release_03 = false;
  };

  void TellNews(NodeId to);

  MembershipContext& context_;
  const AgreedTopology& agreed_;
  MemberNews own_news_;
  std::map<NodeId, Peer> peers_;
  std::set<NodeId> silent_;
};

}  // namespace cartwheel::cluster
