// Which linked members have fallen silent, for the log: one line when a member is taken for lost,
// one when it is back. Links that break have lines of their own.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/base/node_id.h"

namespace cartwheel::server {

class SilenceWatch {
 public:
  // A shorter silence is not worth a line.
  static constexpr int64_t kPatienceUs = 2'000'000;

  struct Line {
    cluster::NodeId node;
    bool warning;      // else a notice
    std::string text;  // follows the name of the node
  };
  // `answers`: whether each linked member does. Time is monotonic.
  std::vector<Line> Observe(const std::map<cluster::NodeId, bool>& answers, int64_t now_us);

 private:
  struct Silent {
    int64_t since_us;
    bool told = false;
  };
  std::map<cluster::NodeId, Silent> silent_;
};

}  // namespace cartwheel::server
