// The commands of the order world, and what their replies allow in the end. No reply excuses more
// than its own command: every effect has a name, and no command destroys one that it does not name.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/order_history.h"
#include "tests/sim/rdb_client.h"

namespace cartwheel::sim {

class OrderLedger {
 public:
  struct Command {
    Caller::Words words;
    std::function<void(const resp::Reply&)> on_reply;
  };

  // Each key begins with `prefix`. With `spans` the keys may be of several teams.
  OrderLedger(uint64_t seed, std::string prefix, bool spans, size_t copies)
      : random_(seed), prefix_(std::move(prefix)), spans_(spans), copies_(copies) {}

  Command Next();
  // A script that writes, on one to three chains.
  Command NextBlock() { return Block(/*writes=*/true); }
  // MSET, a script or MGET on two keys that only these write, alike. Each `round` has its own keys.
  // With `spans` also blocks on the chains and plain reads of them, which need a healthy cluster.
  Command NextOnPair(size_t round);
  // Sets so many keys that no other command uses.
  Command NextFilling(size_t keys);
  // An RDB file counts as a block that reads all chains. The result takes the file's keys.
  std::function<void(RdbClient::Keys)> NextFile();

  // What the replies so far have shown to be wrong.
  const Violations& violations() const { return violations_; }
  // Reads all keys at one node, after all faults have healed.
  Violations CheckKeys(Caller& caller) const;
  Violations CheckListing(Caller& caller) const;

 private:
  using Outcome = ChainBlock::Outcome;

  Command Block(bool writes);
  Command ReadChain();
  Command Push();
  Command Move();
  Command OnFlag();
  Outcome OutcomeOf(const resp::Reply& reply);
  Violations CheckJobs(Caller& caller) const;

  Random random_;
  const std::string prefix_;
  const bool spans_;
  const size_t copies_;
  const bool reads_majority_ = spans_ && random_.Percent(20);
  int64_t clock_ = 0;  // counts calls and replies
  std::vector<ChainBlock> blocks_;
  std::map<std::string, Outcome> jobs_;  // of their pushes
  size_t flags_ = 0;                     // each is set once
  std::set<std::string> deleted_flags_;
  std::map<std::string, bool> must_exist_;  // false once a DEL was sent
  Violations violations_;
};

}  // namespace cartwheel::sim
