// Keeps the addresses at which this node asks for a cluster (join.h), and the last answer of each.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/membership_context.h"

namespace cartwheel::cluster {

class AskedAddresses {
 public:
  enum class Found : uint8_t { kNothing, kSelf, kUnformed, kCluster };
  struct Target {
    int64_t next_us = 0;
    uint64_t nonce = 0;  // of the question under way, or 0
    Found found = Found::kNothing;
    bool tried = false;
    NodeId node = kNoNode;  // the node that has answered the last question
    int64_t over_us = -1;   // when that question was over, answered or not
    std::string told;       // the last complaint about this address in the log
    // The cluster of the node there, unless that is this node's cluster or none.
    uint64_t other_cluster = 0;
    uint64_t other_members = 0;

    // Returns whether the complaint is another one than the last, so that it is logged once.
    bool IsNews(const std::string& complaint) {
      return std::exchange(told, complaint) != complaint;
    }
  };

  // `context` outlives this object. The first addresses are the seeds (the option cluster-join).
  explicit AskedAddresses(MembershipContext& context);

  std::map<NodeAddress, Target>& all() { return targets_; }
  const std::map<NodeAddress, Target>& all() const { return targets_; }
  // Returns nullptr if the address is not asked.
  Target* Find(const NodeAddress& address);
  const Target* Find(const NodeAddress& address) const;
  // From here on exactly these addresses are asked.
  void Keep(const std::vector<NodeAddress>& wanted);
  void AskAt(const NodeAddress& address, int64_t at_us) { targets_[address].next_us = at_us; }
  // Logs once why the node at the address does not let this node in.
  void TellRefusal(const NodeAddress& at, const std::string& reason);

  // The node at the address and this node are to be in one cluster (CLUSTER MEET). The address may
  // also be the new one of a member to which this node has no link.
  void Meet(const NodeAddress& address);
  const std::vector<NodeAddress>& met() const { return met_; }
  void SetMet(std::vector<NodeAddress> met) { met_ = std::move(met); }
  bool WasMet(const NodeAddress& address) const;
  // Whether an operator has named the address, as a seed or by Meet.
  bool WasGiven(const NodeAddress& address) const;
  // Returns the seeds at which no node answers.
  std::vector<NodeAddress> Unanswered() const;

 private:
  MembershipContext& context_;
  std::map<NodeAddress, Target> targets_;
  std::vector<NodeAddress> met_;
};

}  // namespace cartwheel::cluster
