// This owner's lease in one team, under which it answers reads from its own replica.
//
// A lease belongs to a term, and needs the grants of a majority that includes the holder. While it
// lasts, no entry is released that this owner has not applied. The owner asks for it only while
// clients read.
//
// A follower reads only the partitions that are *settled*: it had exactly the holder's dots there,
// and has changed nothing since but by applying each entry of the log.
#pragma once

#include <cstdint>
#include <deque>

#include "cluster/decision/team_context.h"
#include "cluster/team/team_log.h"

namespace cartwheel::cluster {

class OwnLease {
 public:
  // The state of this owner that the lease depends on.
  struct Owner {
    const TeamLog& log;
    const TeamId& linked;  // the other owners that answer
    const PartitionSet& serving;
  };

  // `context` and `team` must outlive this object.
  OwnLease(const TeamContext& context, const TeamId& team) : context_(context), team_(team) {}

  // Notes that a client reads. Returns true if the lease was not wanted before, so that Advance has
  // to be called.
  bool Want(int64_t now_us);
  // Whether the lease was not wanted until a moment ago, and its first question is under way.
  bool IsComing(int64_t now_us) const {
    return now_us < wanted_us_ + context_.options.late_us && !Lasts(now_us) &&
           (ask_us_ == 0 || !rounds_.empty());
  }
  // `now_us` must be taken from the clock after the request has arrived.
  bool Lasts(int64_t now_us) const;
  // Whether a majority has granted a question that was asked at `since_us` or later. That shows,
  // without trust in any clock, that no later term had released anything by then.
  bool IsConfirmedSince(int64_t since_us) const;
  // Makes the next Advance ask, unless a question since `since_us` is under way. Returns whether
  // so.
  bool AskAgain(int64_t since_us);
  bool IsSettled(Partition partition) const { return settled_[partition]; }
  // Call when the replica has changed in the partition by anything but an entry.
  void Unsettle(Partition partition);

  // Call after each input of the team. Returns when it has to be called next.
  int64_t Advance(const Owner& owner, int64_t now_us);
  // Returns the partitions in which this replica has dots that the holder lacks.
  PartitionSet On(NodeId from, LeaseGrant grant);
  // Ends the lease. Returns the round up to which grants are ignored.
  uint64_t End(int64_t now_us);
  // Ends the lease, and settles nothing any more. Call when the log is loaded or this owner
  // resigns.
  void Forget();

 private:
  struct Round {
    int64_t asked_us = 0;
    TeamId awaited{};
    size_t grants = 1;  // with this owner's own
    NodeId holder = kNoNode;
    LogIndex end = 0;
    TellReceived words{};  // of the partitions in which this replica had no more than the holder
  };

  void Ask(const Owner& owner, int64_t now_us);
  void Settle(Round& round, const Owner& owner, int64_t now_us);
  void GiveUpForGood(const Owner& owner, int64_t now_us);

  const TeamContext& context_;
  const TeamId& team_;
  Term term_ = kNoTerm;
  uint64_t rewrites_ = 0;  // of the log, which are how a follower skips entries
  int64_t until_us_ = 0;
  PartitionSet settled_;
  std::deque<Round> rounds_;  // the questions that can still give a lease
  int64_t wanted_us_ = 0;     // since when
  int64_t read_us_ = 0;       // the last read; 0 if the lease is not wanted
  int64_t ask_us_ = 0;
  int64_t asked_again_for_us_ = 0;
  int64_t ended_us_ = 0;        // no question has this time, or an earlier one
  int64_t pause_us_ = 0;        // between two questions, while the lease or a partition is missing
  int64_t lacks_since_us_ = 0;  // since when this replica lacks dots of the holder
  bool has_given_up_ = false;
};

}  // namespace cartwheel::cluster
