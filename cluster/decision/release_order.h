// Makes the teams whose terms this node holds release their entries in the order of a client's
// calls. The entries leave at once, so such calls share a round trip although their logs differ.
//
// The calls of one turn make a *tie*. It *holds* the later teams' entries from that turn on, until
// the entries that it *awaits* could be released and all earlier ties have ended. So entries that
// wait for each other are released together.
#pragma once

#include <boost/container/small_vector.hpp>
#include <deque>
#include <functional>

#include "cluster/base/time.h"
#include "cluster/team/team_log.h"

namespace cartwheel::cluster {

class OwnTeam;

class ReleaseOrder {
 public:
  // What `later` adds from this turn on is released no sooner than all that `earlier` has now.
  void Add(OwnTeam& earlier, OwnTeam& later);
  void Forget(const OwnTeam& team);

  bool empty() const { return ties_.empty(); }
  void ForEachTeam(const std::function<void(OwnTeam&)>& visit) const;
  // Call once in each turn, before the teams release entries.
  void EndTies(Time now);
  // Returns the last entry of the team that no tie holds.
  LogIndex LastFreeOf(const OwnTeam& team) const;

 private:
  struct Mark {
    OwnTeam* team;
    Term term;
    LogIndex index;
  };
  using Marks = boost::container::small_vector<Mark, 2>;
  struct Tie {
    Marks awaited;  // the last such entry of each team
    Marks held;     // the entry before the first such one
  };

  std::deque<Tie> ties_;
  bool is_last_of_this_turn_ = false;
};

}  // namespace cartwheel::cluster
