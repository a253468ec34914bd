// Decides when a node that expects other nodes creates a cluster, and when that cluster serves.
//
// A node whose disk was lost looks like one that starts for the first time. If it created a cluster
// while the others are still down, there would be two clusters, and the clients of the new one
// would not see the old keys. So a node creates a cluster only when all listed nodes, or W of them
// (at least two, itself included), are in no cluster: so many disks are rarely lost at once. And
// the new cluster serves only when it has W owners, or a key would get too few copies.
//
// Both waits end after Options::wait_us. A single node should be usable, and some systems start the
// next node only when the first one serves. An operator can end the waits at once.
#pragma once

#include <cstddef>
#include <cstdint>

namespace cartwheel::cluster {

class Founding {
 public:
  struct Options {
    // The shortest wait for listed nodes that do not answer, since they may be in a cluster.
    int64_t look_us = 2'000'000;
    int64_t wait_us = 60'000'000;  // the longest wait for the other nodes, counted from Started
    // How many nodes, this one included, must be in no cluster before one is created.
    size_t enough = 2;
  };
  // What the nodes in this node's list (the option cluster-join) have answered so far.
  struct Listed {
    size_t nodes = 0;       // how many nodes the list has, this node included
    size_t in_none = 0;     // how many of them are in no cluster, this node included
    bool tried = false;     // each address has been asked, and has answered or failed to
    bool is_first = false;  // this node is first in the list, so it creates the cluster
  };

  explicit Founding(const Options& options) : options_(options) {}

  void Started(int64_t now_us) {
    if (started_us_ < 0) started_us_ = now_us;
  }
  // Ends both waits, because an operator wants this node to begin without the others.
  void BeginAlone() { alone_ = true; }
  bool MayCreate(const Listed& listed, int64_t now_us) const;
  // Notes that this node has created a cluster, which waits until it has `owners_needed` owners.
  void Created(size_t owners_needed);
  void Abandoned() { owners_needed_ = 0; }
  void SetOwners(size_t owners) {
    if (owners >= owners_needed_) owners_needed_ = 0;
  }
  // Whether this node has created a cluster that still waits for owners, and so does not serve.
  bool waits() const { return owners_needed_ > 0; }
  // Returns true once, when the wait for owners has timed out or BeginAlone has ended it. The
  // cluster then serves with too few owners.
  bool GivesUp(int64_t now_us);
  // Returns how much longer this node waits for the other nodes.
  int64_t LeftUs(int64_t now_us) const;

 private:
  bool IsOver(int64_t now_us) const { return alone_ || LeftUs(now_us) == 0; }

  Options options_;
  int64_t started_us_ = -1;
  // How many owners the new cluster waits for; 0 if it serves, or this node has created none.
  size_t owners_needed_ = 0;
  bool alone_ = false;
};

}  // namespace cartwheel::cluster
