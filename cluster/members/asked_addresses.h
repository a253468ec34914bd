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
    uint64_t nonce = 0;  // the nonce of the question that waits for its answer, or 0 if none waits
    Found found = Found::kNothing;
    bool tried = false;
    NodeId node = kNoNode;  // the node that has answered the last question
    // When the last question ended, with or without an answer; -1 before that.
    int64_t over_us = -1;
    std::string told;  // the last warning about this address that was logged
    // The id and the size of the cluster of the node at this address. The id is 0 if that node is
    // in this node's cluster or in none, or if one of the two clusters is about to join the other.
    uint64_t other_cluster = 0;
    uint64_t other_members = 0;

    // Remembers the complaint, and returns whether it differs from the last one. The caller logs it
    // only then, so that the log does not repeat it.
    bool IsNews(const std::string& complaint) {
      return std::exchange(told, complaint) != complaint;
    }
  };

  // `context` outlives this object. The first addresses are the seeds (the option cluster-join).
  explicit AskedAddresses(MembershipContext& context);

  std::map<NodeAddress, Target>& all() { return targets_; }
  const std::map<NodeAddress, Target>& all() const { return targets_; }
  // Returns the state of the address, or nullptr if it is not among the asked addresses.
  Target* Find(const NodeAddress& address);
  const Target* Find(const NodeAddress& address) const;
  // Makes `wanted` the set of asked addresses. An address that was asked before keeps its state.
  void Keep(const std::vector<NodeAddress>& wanted);
  void AskAt(const NodeAddress& address, int64_t at_us) { targets_[address].next_us = at_us; }
  // Logs once why the node at the address does not let this node in.
  void TellRefusal(const NodeAddress& at, const std::string& reason);

  // Adds an address whose node should be in one cluster with this node, as CLUSTER MEET asks. Such
  // an address counts as *met*. It may also be the new address of a member to which this node has
  // no link.
  void Meet(const NodeAddress& address);
  const std::vector<NodeAddress>& met() const { return met_; }
  void SetMet(std::vector<NodeAddress> met) { met_ = std::move(met); }
  bool WasMet(const NodeAddress& address) const;
  // Whether the address is a seed, or was added by Meet or SetMet.
  bool WasGiven(const NodeAddress& address) const;
  // Returns the seeds at which no node answers.
  std::vector<NodeAddress> Unanswered() const;

 private:
  MembershipContext& context_;
  std::map<NodeAddress, Target> targets_;
  std::vector<NodeAddress> met_;
};

}  // namespace cartwheel::cluster
