// What this node knows of each member, for the metrics and the console.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cartwheel::server {

struct Parts;

struct MemberFacts {
  std::string id;
  std::string address;  // for other nodes
  std::string zone;
  std::string region;  // empty in a cluster of one region
  bool is_self = false;
  bool is_up = false;
  uint64_t partitions = 0;
  uint64_t hints = 0;  // that this node keeps for it
  // As it has told last; nullopt in a cluster with a fixed list.
  std::optional<uint64_t> keys{};
  std::optional<uint64_t> bytes{};
  std::string name{};  // its address for clients
  // "waits" for CLUSTER COMMIT, "joins", "leaves", "gone", or "".
  std::string_view change{};
  bool is_coordinator = false;  // of all keys
  std::optional<int64_t> down_since_ms{};
  bool is_given_up = false;  // by this node
};

// Returns nothing for a node that is in no cluster.
std::vector<MemberFacts> FactsOfMembers(const Parts& parts);

}  // namespace cartwheel::server
