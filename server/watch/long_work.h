// How far this node's work in the background is: moves, partitions that are filled, flushes, an
// import, an export.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cluster/ring/topology.h"
#include "server/text/progress.h"

namespace cartwheel::server {

struct Parts;

class LongWork {
 public:
  explicit LongWork(const Parts& parts) : parts_(parts) {}

  // Looks at the server, a few times a second at most.
  void Look(int64_t now_us);
  // Valid until the server's next input.
  std::vector<const Progress*> UnderWay() const;

 private:
  // Work of which only the rest is known. Its total is the largest rest so far.
  struct Countdown {
    std::optional<Progress> progress;
    uint64_t total = 0;

    void Update(const char* what, uint64_t left, int64_t now_us);
  };

  uint64_t CopiesToMove(const cluster::Topology& topology);

  const Parts& parts_;
  int64_t next_us_ = 0;
  Countdown moves_;
  Countdown filling_;
  std::optional<Progress> flush_;
  uint64_t flushes_ = 0;
  // The partitions that each member is to hold, and the members for which that was worked out.
  std::map<cluster::NodeId, int64_t> target_;
  std::vector<cluster::Member> target_of_;
  uint8_t target_n_ = 0;
};

}  // namespace cartwheel::server
