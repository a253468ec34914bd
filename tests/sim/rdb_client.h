// Fetches an RDB file from one node, as redis-cli --rdb does.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "tests/sim/cluster.h"

namespace cartwheel::sim {

class RdbClient {
 public:
  // The strings, and of each list its items one behind the other.
  using Keys = std::map<std::string, std::string>;

  // `cluster` outlives it.
  RdbClient(Cluster& cluster, Host node);
  ~RdbClient() { cluster_.CloseLocally(node_, connection_); }
  RdbClient(const RdbClient&) = delete;
  RdbClient& operator=(const RdbClient&) = delete;

  // Returns nullopt unless the whole file has come.
  std::optional<Keys> Take();
  Host node() const { return node_; }

 private:
  Cluster& cluster_;
  Host node_;
  ConnectionId connection_;
};

}  // namespace cartwheel::sim
