// When an owner may answer reads from its own replica (docs/terms-and-leases.md: L1 to L4).
//
// The owner asks the other owners what they have received, for each team that clients read. If it
// has all that R-1 of them name, their answers are the rest of a quorum read, asked in advance.
// Later writes wait for this owner (write_quorum.h), or their coordinator revokes its lease.
//
// Time is monotonic microseconds. An answer ages from the moment of its question.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/members/peers.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/owner_talk.h"

namespace cartwheel::cluster {

class ReadLeases {
 public:
  struct Options {
    Levels levels;  // of the cluster
    int64_t holds_for_us = 250'000;
    int64_t ask_every_us = 80'000;      // so two answers in a row may be of no use
    int64_t wanted_for_us = 1'000'000;  // after the last read of a team
  };

  // All outlive it.
  ReadLeases(Replica& store, const Ring& ring, Peers& peers, NodeId self, const Options& options)
      : store_(store), ring_(ring), peers_(peers), self_(self), options_(options) {}

  // While disabled, this node's writes wait for W copies only. So the other owners lose their
  // leases.
  void SetEnabled(bool enabled);
  // Another R or W ends all leases: they rest on R answers, and on writes that wait for their
  // holder.
  void SetLevels(const Levels& levels);

  // Whether this replica may answer a read with these levels alone. `now_us` must be read after the
  // request has come. If the read needs a lease, this node asks for that of the team from now on.
  bool Allows(Partition partition, const Levels& levels, int64_t now_us);

  // Returns the partitions that keep this owner from a lease that it has asked for.
  std::vector<Partition> Unconfirmed() const;

  // Whether all owners are known to have these writes, so that no later read can show less.
  bool IsEverywhere(Partition partition, const Context& context) const;

  // Awaits says whether a write with these levels waits for a healthy owner. PassOver revokes the
  // lease of an owner for which a write stops waiting.
  bool Awaits(NodeId owner, Partition partition, const Levels& levels) const;
  void PassOver(NodeId owner);
  uint64_t passed_over() const { return passed_over_; }

  void On(NodeId from, const LeaseRequest& message, Time now);
  void On(NodeId from, const LeaseReply& message, Time now);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const { return wanted_.empty() ? INT64_MAX : next_round_us_; }
  // The answers count no more: a link has changed, or this node has taken writes back.
  void Forget();
  void RingChanged();

 private:
  // For each actor, the number up to which writes are received.
  using Bases = boost::container::small_vector<Dot, 3>;

  struct Lease {
    int64_t alone_until_us = 0;
    int64_t wanted_until_us = 0;  // 0: it is not in `wanted_`
  };
  struct Question {
    Partition partition;
    int confirmations_missing;
    int answers_missing;
    Bases common;                        // writes that this owner and all answers have
    std::vector<ReceivedDots> not_here;  // answers that named writes on their way
  };
  struct Round {
    uint64_t number;
    int64_t asked_us;
    std::vector<NodeId> awaited;
    std::vector<Question> questions;       // by partition
    std::map<size_t, size_t> unconfirmed;  // how many partitions lack confirmations, by team
  };

  bool IsRead(Partition partition) const;
  uint64_t DigestOfReceived(Partition partition);
  void BeginRound(int64_t now_us);
  void Ask(int64_t now_us);
  void Confirm(Round& round, Question& question, int64_t asked_us);
  void ConfirmArrived(Round& round);

  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  NodeId self_;
  Options options_;
  bool enabled_ = true;
  std::vector<Lease> leases_{kPartitions};  // by team
  // By partition: the number up to which every owner has received the writes of each actor.
  std::vector<Bases> everywhere_{kPartitions};
  std::vector<size_t> wanted_;  // teams
  std::deque<Round> rounds_;    // whose answers would still count
  uint64_t last_round_ = 0;
  int64_t next_round_us_ = 0;
  int64_t not_before_us_ = 0;  // no lease counts before then, since one was revoked
  uint64_t passed_over_ = 0;
  std::string encoded_;  // scratch, reused
};

}  // namespace cartwheel::cluster
