// A node's membership as the server has it: what cluster::Membership knows is stored with the
// turn's commit, what it says to members goes over their links, what it asks of others is the
// shell's to do.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/members/membership.h"
#include "cluster/replica/replica.h"
#include "cluster/wire/message.h"
#include "server/peers/membership_options.h"
#include "server/peers/node_driver.h"
#include "server/text/now.h"

namespace cartwheel::server {

class MembershipDriver {
 public:
  // All outlive it.
  MembershipDriver(const MembershipOptions& options, uint64_t seed, cluster::Replica& store,
                   NodeDriver& node);
  ~MembershipDriver();

  // False: it is in no cluster yet, or in one that does not serve yet, and no client's operation
  // may be done.
  bool formed() const { return membership_.is_open(); }
  // While it is not: the error that clients get.
  std::string WhyUnformed() const;
  const cluster::Membership& membership() const { return membership_; }

  // --- Inputs: as cluster::Membership's

  // Not empty: why it would come to nothing, and nothing is done.
  std::string Meet(const cluster::NodeAddress& address);
  std::string WhyNotJoin();
  std::string Request(const cluster::MemberChange& change, Now now);
  void ProposeTagging(uint64_t epoch, const cluster::Tagging& next, int64_t now_us) {
    membership_.ProposeTagging(epoch, next, now_us);
    wants_turn_ = true;
  }
  void SetLearnt(std::vector<cluster::TagRule> rules) {
    membership_.admission().SetLearnt(std::move(rules));
  }
  void SetLevels(const cluster::Levels& levels) { membership_.SetLevels(levels); }
  std::expected<std::vector<std::string>, std::string> LossesOfRecovery(Now now);
  std::string Recover(Now now);
  cluster::JoinReply OnRequest(const cluster::JoinRequest& request, const std::string& from_host,
                               Now now);
  void Replied(const cluster::NodeAddress& to, const cluster::JoinReply& reply, Now now);
  void NotAnswered(const cluster::NodeAddress& to, Now now);
  void PeerUp(cluster::NodeId peer) { membership_.PeerUp(peer); }
  void PeerDown(cluster::NodeId peer) { membership_.PeerDown(peer); }
  // Messages that are not about it are passed over.
  void OnMessage(cluster::NodeId from, const cluster::Message& message, Now now);
  void OnTime(Now now);
  int64_t NextDeadline() const;

  // --- The end of a turn

  // What has changed goes into the turn's batch. Where it could not be stored it waits a while:
  // otherwise no turn of a node whose disk is full could be committed, and it would fall silent.
  void Stage(Now now);
  // Another topology goes to the node; what follows from it is in the next turn's batch. True:
  // there was one.
  bool Committed(bool committed, Now now);
  // For the shell: whom to ask, ...
  std::vector<cluster::Membership::Ask> TakeAsks() { return std::exchange(asks_, {}); }
  // ... who has been found at another place, ...
  std::vector<cluster::NodeId> TakeFound() { return membership_.places().TakeFound(); }
  // ... and whether the topology has changed.
  bool TakeAdopted() { return std::exchange(adopted_, false); }

 private:
  bool HoldsKeys() const;
  void TellWhoIsSilent();
  bool IsOfTwin(const cluster::JoinRequest& request, Now now) const;
  cluster::MemberStateTable::Report ReportOf(Now now);
  void Carry(cluster::Membership::Output&& output, Now now);

  cluster::Membership membership_;
  cluster::Replica& store_;
  NodeDriver& node_;
  std::vector<cluster::Membership::Ask> asks_;
  bool adopted_ = false;
  bool wants_turn_ = false;
  bool held_back_ = false;   // what has changed is not in the turn's batch
  bool has_staged_ = false;  // it is in that batch
  bool was_full_ = false;
  int64_t stage_pause_us_ = 0;  // 0 unless the last commit with the membership has failed
  int64_t stage_not_before_us_ = 0;
  uint64_t peer_changes_ = 0;                // PeerHealth::changes() at the last commit
  std::vector<cluster::Partition> arrived_;  // as the last commit left it
  // How much the store takes, which costs something to find out, and when that is due again.
  uint64_t bytes_ = 0;
  int64_t next_bytes_us_ = 0;
};

}  // namespace cartwheel::server
