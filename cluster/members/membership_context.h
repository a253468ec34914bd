// What the parts of membership.h share: the options, the outputs and the random numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/base/auto_commit.h"
#include "cluster/base/levels.h"
#include "cluster/base/move_backoff.h"
#include "cluster/base/node_id.h"
#include "cluster/base/rendezvous.h"
#include "cluster/members/founding.h"
#include "cluster/members/join.h"
#include "cluster/members/paxos_register.h"
#include "cluster/ring/topology.h"
#include "cluster/wire/member_messages.h"

namespace cartwheel::cluster {

class MembershipContext {
 public:
  struct Options {
    NodeId self = kNoNode;
    uint64_t boot_nonce = 0;  // a number that is new for every start of the node
    // The addresses at which the node asks for a cluster. Without any, it creates a cluster.
    std::vector<NodeAddress> seeds;
    // Where other nodes reach this node. If the host is empty, OwnAddress finds it out.
    NodeAddress address;
    std::string listens_at;  // the host that the node is bound to; empty if it is bound to all
    std::string zone;
    std::string region{kDefaultRegion};
    uint32_t weight = 1;
    uint8_t n = 3;  // the number of copies of each key, if this node creates the cluster
    AutoCommit auto_commit = AutoCommit::kWhenEmpty;
    RingHash ring_hash = RingHashInUse();
    // Whether the data are in memory only. Such a node is a new node after each restart.
    bool is_cache = false;
    Levels levels;               // the smallest R and W that clients ask for (MoveOptions::levels)
    size_t moves_at_once = 256;  // the value for MoveOptions::at_once
    int64_t ask_every_us = 100'000;
    int64_t ask_timeout_us = 1'000'000;
    // The longer pause between two questions to an address. It holds for a member that looks for
    // another member, and for a node that a cluster has refused.
    int64_t look_every_us = 1'000'000;
    Founding::Options founding;
    int64_t news_every_us = 2'000'000;
    // Nodes that ask to join within this time are let in by one change of the topology.
    int64_t gather_us = 200'000;
    int64_t move_every_us = 100'000;  // the least time between two steps of the moves
    // Every step of the moves makes each member sync several times, and its clients wait for the
    // syncs. So a step that has fewer than moves_per_step partitions waits for other moves that are
    // under way, until this time has passed since the last step.
    int64_t gather_moves_us = 1'000'000;
    size_t moves_per_step = 64;
    // Moves that make no progress for this time are halted.
    int64_t move_stuck_us = 60'000'000;
    MoveBackoff::Options halts;  // the pauses after which halted moves begin again
    PaxosRegister::Options reg;
  };

  // Tells the caller to connect to the address and send the request. The caller then reports the
  // result with Membership::Replied or Membership::NotAnswered.
  struct Ask {
    NodeAddress to;
    JoinRequest request;
  };
  // Talk, Tell and PassOn are messages that the caller sends over the link to the member `to`.
  struct Talk {
    NodeId to;
    RegisterMessage message;
  };
  struct Tell {
    NodeId to;
    MemberNews news;
  };
  // Passes a node's request on to the proposer (member_state_table.h), or tells a member the
  // address at which another member was found (address_spreader.h).
  struct PassOn {
    NodeId to;
    JoinRequest request;  // the host in its `address` is filled in
  };
  // Tells the caller to use this topology from now on. If `topology` is nullopt, the node is in no
  // cluster any more: it has left its cluster for another one, or was taken out.
  struct Adopt {
    std::optional<Topology> topology;
    // Whether the node has to delete all its keys. A node of a cache does so before it joins anew.
    bool drops_keys = false;
  };
  struct Notice {
    std::string text;  // one line for the log
    bool warning = false;
  };
  using Output = std::variant<Ask, Talk, Tell, PassOn, Adopt, Notice>;

  MembershipContext(Options its_options, uint64_t seed)
      : options(std::move(its_options)), random_state_(seed) {}

  void Add(Output output) { outputs_.push_back(std::move(output)); }
  void Say(std::string text, bool warning = false) { Add(Notice{std::move(text), warning}); }
  // Drops the outputs that must not be carried out after a failed commit. Only the node's own news
  // (Tell) and its lines for the log (Notice) stay.
  void TakeBackOutputs() {
    std::erase_if(outputs_, [](const Output& output) {
      return !std::holds_alternative<Tell>(output) && !std::holds_alternative<Notice>(output);
    });
  }
  std::vector<Output> TakeOutputs() { return std::exchange(outputs_, {}); }

  // Never returns 0.
  uint64_t Random() {
    uint64_t number = 0;
    while (number == 0) number = NextRandom(random_state_);
    return number;
  }

  Options options;

 private:
  uint64_t random_state_;
  std::vector<Output> outputs_;
};

inline constexpr const char* kInNoCluster = "this node is in no cluster";

}  // namespace cartwheel::cluster
