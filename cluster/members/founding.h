// When a node that expects others creates a cluster, and when that cluster begins to serve.
//
// A node whose disk was lost looks like one that starts for the first time. If it created a cluster
// while the others are still down, there would be two, and the keys of the first one would be gone
// for the clients of the second. So a node creates a cluster when another one, or W of them, answer
// that they are in none, too: so many disks are not lost at once. And a cluster serves when W
// owners exist: a key that is written earlier would have a single copy.
//
// Neither is waited for without end: a node alone is to be of use, and some systems start the next
// node only when the first one serves. An operator can end the wait at once.
#pragma once

#include <cstddef>
#include <cstdint>

namespace cartwheel::cluster {

class Founding {
 public:
  struct Options {
    int64_t look_us = 2'000'000;   // the least wait for listed nodes, which may be in a cluster
    int64_t wait_us = 60'000'000;  // for nodes that do not come
    size_t enough = 2;             // nodes that are in no cluster, with this one
  };
  // What the nodes in this node's list (the option cluster-join) have answered so far.
  struct Listed {
    size_t nodes = 0;       // with this one
    size_t in_none = 0;     // those that are in no cluster, this node included
    bool tried = false;     // each address has answered, or failed to answer
    bool is_first = false;  // this node is the one that creates a cluster
  };

  explicit Founding(const Options& options) : options_(options) {}

  void Started(int64_t now_us) {
    if (started_us_ < 0) started_us_ = now_us;
  }
  // An operator wants no other node to be waited for.
  void BeginAlone() { alone_ = true; }
  bool MayCreate(const Listed& listed, int64_t now_us) const;
  // A cluster that this node has created does not serve before there are so many owners.
  void Created(size_t owners_needed);
  void Abandoned() { owners_needed_ = 0; }
  void SetOwners(size_t owners) {
    if (owners >= owners_needed_) owners_needed_ = 0;
  }
  // The cluster does not serve yet.
  bool waits() const { return owners_needed_ > 0; }
  // Returns true once, when the wait is over. The cluster then serves with too few owners.
  bool GivesUp(int64_t now_us);
  // How long the other nodes are still waited for.
  int64_t LeftUs(int64_t now_us) const;

 private:
  bool IsOver(int64_t now_us) const { return alone_ || LeftUs(now_us) == 0; }

  Options options_;
  int64_t started_us_ = -1;
  size_t owners_needed_ = 0;  // 0: the cluster serves, or another node has created it
  bool alone_ = false;
};

}  // namespace cartwheel::cluster
