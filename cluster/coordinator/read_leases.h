// Decides when an owner may answer reads from its own replica (docs/terms-and-leases.md: L1 to L4).
//
// For each team whose keys clients read, the owner regularly asks the other owners which writes
// they have received. If it has all writes that R-1 of them name, it gets a lease: their answers
// are like those of a quorum read, asked in advance. Later writes wait for this owner
// (write_quorum.h), or else their coordinator revokes its lease.
//
// Times are in microseconds of the monotonic clock. A lease lasts from the moment at which the
// question was sent, not from the arrival of the answers.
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
    Levels levels;  // the cluster's default levels
    int64_t holds_for_us = 250'000;
    // The time between two rounds of questions. It is less than a third of holds_for_us, so a lease
    // lasts even if two rounds in a row do not renew it.
    int64_t ask_every_us = 80'000;
    int64_t wanted_for_us = 1'000'000;  // how long after a team's last read its lease is renewed
  };

  // `store`, `ring` and `peers` must outlive this object.
  ReadLeases(Replica& store, const Ring& ring, Peers& peers, NodeId self, const Options& options)
      : store_(store), ring_(ring), peers_(peers), self_(self), options_(options) {}

  // While leases are disabled, this node uses none, and its writes wait for W copies only. The
  // other owners could then miss these writes, so disabling also revokes their leases.
  void SetEnabled(bool enabled);
  // Sets the cluster's default levels. A change of R or W ends the leases of this node and of its
  // peers, because R and W decide how many answers a lease needs and which writes wait for its
  // holder.
  void SetLevels(const Levels& levels);

  // Whether this replica may answer a read with these levels without asking other nodes. `now_us`
  // must be taken from the clock after the request has arrived. If the read needs a lease, the call
  // also makes this node ask for the team's lease, and renew it for wanted_for_us.
  bool Allows(Partition partition, const Levels& levels, int64_t now_us);
  // The same for a read of all partitions. The cluster must be one team.
  bool AllowsAll(const Levels& levels, int64_t now_us);

  // Returns the partitions for which too few owners have confirmed that this node lacks no write.
  // These partitions keep this node from getting a lease that it has asked for.
  std::vector<Partition> Unconfirmed() const;

  // Whether all owners are known to have received the writes in `context`. If so, no later read can
  // miss these writes, whichever owner answers it.
  bool IsEverywhere(Partition partition, const Context& context) const;

  // Awaits says whether a write with these levels must wait for the healthy `owner`, because that
  // owner may have a lease. PassOver revokes the lease of `owner`; call it when a write stops
  // waiting for that owner.
  bool Awaits(NodeId owner, Partition partition, const Levels& levels) const;
  void PassOver(NodeId owner);
  uint64_t passed_over() const { return passed_over_; }

  void On(NodeId from, const LeaseRequest& message, Time now);
  void On(NodeId from, const LeaseReply& message, Time now);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const { return wanted_.empty() ? INT64_MAX : next_round_us_; }
  // Drops this node's leases and all answers of other owners. Call when a link goes up or down, or
  // when this node has taken writes back.
  void Forget();
  void RingChanged();

 private:
  // For each actor, the number up to which all its writes have been received.
  using Bases = boost::container::small_vector<Dot, 3>;

  struct Lease {
    int64_t alone_until_us = 0;
    int64_t wanted_until_us = 0;  // until when to renew the lease; 0 if not in wanted_
  };
  struct Question {
    Partition partition;
    int confirmations_missing;
    int answers_missing;
    Bases common;                        // the writes that this owner and all answering owners have
    std::vector<ReceivedDots> not_here;  // answers that name writes which have not arrived here yet
  };
  struct Round {
    uint64_t number;
    int64_t asked_us;
    std::vector<NodeId> awaited;
    std::vector<Question> questions;       // sorted by partition
    std::map<size_t, size_t> unconfirmed;  // for each team, how many partitions lack confirmations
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
  std::vector<Lease> leases_{kPartitions};  // indexed by the number of the team
  // Indexed by partition. For each actor, the number up to which every owner has received the
  // actor's writes.
  std::vector<Bases> everywhere_{kPartitions};
  std::vector<size_t> wanted_;  // the teams whose leases this node asks for
  std::deque<Round> rounds_;    // the recent rounds, whose answers can still give a lease
  uint64_t last_round_ = 0;
  int64_t next_round_us_ = 0;
  int64_t not_before_us_ = 0;  // after a revocation, this node uses no lease before this time
  uint64_t passed_over_ = 0;
  std::string encoded_;  // a temporary buffer, kept so that its memory is reused
};

}  // namespace cartwheel::cluster
