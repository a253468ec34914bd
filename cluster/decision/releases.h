// Decides for the holder of a term up to which entry its log is *released*: a majority has applied
// the entry, and each other owner has too, or has no lease. No exact reply shows an entry earlier.
//
// Entries also wait for a follower without a lease while that keeps up, so that it does not fall
// behind. A follower that is late is *passed over*: its lease is revoked, and it gets no new one.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>

#include "cluster/decision/lease_grants.h"
#include "cluster/team/team_log.h"

namespace cartwheel::cluster {

class Releases {
 public:
  // All references must outlive this object, which lasts for one term.
  Releases(const TeamContext& context, const TeamId& team, const TeamId& others,
           const LeaseGrants& grants);

  // Returns the index of the last entry that may be released now, and revokes the leases that keep
  // later ones back.
  LogIndex Advance(const TeamLog& log, int64_t now_us);
  // Returns when Advance has to be called next.
  int64_t next_us() const { return next_us_; }
  void Postpone(int64_t by_us);

  // Whether the follower may get a lease. If so, entries wait for it from now on.
  bool Admit(NodeId node, const TeamLog& log, int64_t now_us);

  // The entries up to by_majority() last even if the term ends. They are released at
  // leases_end_us() at the latest. Both are as of the last Advance.
  LogIndex by_majority() const { return by_majority_; }
  int64_t leases_end_us() const { return leases_end_us_; }

 private:
  struct Follower {
    bool is_passed_over = true;
    LogIndex applied = 0;
    // An entry that the majority had at `awaited_us`, and this follower lacked; 0 if it has come.
    LogIndex awaited = 0;
    int64_t awaited_us = 0;
    int64_t revoke_us = 0;  // when the next RevokeLease may be sent
  };

  void Follow(NodeId node, Follower& follower, LogIndex applied, int64_t now_us);
  bool HoldsBack(NodeId node, Follower& follower, Term term, int64_t now_us);

  const TeamContext& context_;
  const TeamId& team_;
  const LeaseGrants& grants_;
  boost::container::flat_map<NodeId, Follower> followers_;
  LogIndex by_majority_ = 0;
  int64_t leases_end_us_ = 0;
  int64_t next_us_ = INT64_MAX;
};

}  // namespace cartwheel::cluster
