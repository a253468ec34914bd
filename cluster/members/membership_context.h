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
#include "cluster/base/halt_watch.h"
#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/base/rendezvous.h"
#include "cluster/members/founding.h"
#include "cluster/members/join.h"
#include "cluster/members/register.h"
#include "cluster/ring/topology.h"
#include "cluster/wire/member_messages.h"

namespace cartwheel::cluster {

class MembershipContext {
 public:
  struct Options {
    NodeId self = kNoNode;
    uint64_t boot_nonce = 0;  // new for every start
    std::vector<NodeAddress>
        seeds;               // are asked for their cluster; without any the node creates one
    NodeAddress address;     // where others reach this node; an empty host is found out
    std::string listens_at;  // the host, or empty if it listens at all of them
    std::string zone;
    std::string region{kDefaultRegion};
    uint32_t weight = 1;
    uint8_t n = 3;  // the copies of a key, in a cluster that this node creates
    AutoCommit auto_commit = AutoCommit::kWhenEmpty;
    RingHash ring_hash = RingHashInUse();
    bool is_cache = false;  // data are in memory only, so a node that starts again is a new one
    Levels levels;          // the least that clients ask for, as in MoveOptions
    size_t moves_at_once = 256;  // as in MoveOptions
    int64_t ask_every_us = 100'000;
    int64_t ask_timeout_us = 1'000'000;
    // A member that misses another one, and a node that was refused, ask less often.
    int64_t look_every_us = 1'000'000;
    Founding::Options founding;
    int64_t news_every_us = 2'000'000;
    int64_t gather_us = 200'000;      // nodes that ask within this time are let in together
    int64_t move_every_us = 100'000;  // between two steps of the moves
    // Every step makes each member sync several times, which its clients wait for. So a step with
    // fewer partitions than moves_per_step waits so long for others that are under way.
    int64_t gather_moves_us = 1'000'000;
    size_t moves_per_step = 64;
    // Moves that make no progress for so long are halted, ...
    int64_t move_stuck_us = 60'000'000;
    HaltWatch::Options halts;  // ... and go on later
    Register::Options reg;
  };

  // The caller connects to the address and sends the request. Replied or NotAnswered follows.
  struct Ask {
    NodeAddress to;
    JoinRequest request;
  };
  // Talk, Tell and PassOn go over the link to a member.
  struct Talk {
    NodeId to;
    RegisterMessage message;
  };
  struct Tell {
    NodeId to;
    MemberNews news;
  };
  // A request to join for the proposer, or the place at which a member was found.
  struct PassOn {
    NodeId to;
    JoinRequest request;  // its address is complete
  };
  // The topology is this one from here on. Without one the node is in no cluster any more: it has
  // left an empty cluster for another one, or was taken out.
  struct Adopt {
    std::optional<Topology> topology;
    bool drops_keys = false;  // the node of a cache is going to join anew, which it does empty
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
  // After a failed commit only the node's own news and its notices still hold.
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
