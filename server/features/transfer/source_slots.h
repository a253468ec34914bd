// The primaries of a Redis Cluster and their slots, as CLUSTER NODES lists them.
#pragma once

#include <bitset>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "server/features/transfer/source_link.h"

namespace cartwheel::server {

using SlotSet = std::bitset<cluster::kSlotCount>;
// Adds the slots from one number to the other, if both are slots.
void AddSlots(std::string_view first, std::string_view last, SlotSet& slots);

struct Primary {
  std::string id;  // empty outside of a cluster
  SourceAddress address;
  SlotSet slots{};
  std::vector<std::string> replicas{};  // their ids
  bool is_asked = false;                // it has given the list
  bool moves_slots = false;             // known only of that one
};

struct ListedNodes {
  std::vector<Primary> primaries;  // without those that have failed and have no slots
  std::vector<SourceAddress> all;
};
// The addresses get the password and TLS of `asked`.
ListedNodes ParseClusterNodes(std::string_view text, const SourceAddress& asked);
// Returns `like` with the host and port of "HOST:PORT", or nullopt. An empty host stays as it is.
std::optional<SourceAddress> WithEndpoint(SourceAddress like, std::string_view endpoint);

inline constexpr std::string_view kSlotsMove =
    "slots of the source have moved or are moving, which the import of one primary cannot follow. "
    "Delete the imported keys, and import the whole cluster: add CLUSTER to DYN.IMPORT FROM";

// For the import of a single primary. A key that moves is a DEL in the stream of one primary and a
// RESTORE in that of another, and two imports know nothing of each other's order. So the slots have
// to stand still from before the snapshot until the end of the cutover.
class StillSlots {
 public:
  // Takes the source's reply to CLUSTER NODES; the first one says what has to stay. Returns why the
  // import cannot be right, or "".
  std::string Check(std::string_view cluster_nodes);

 private:
  std::optional<SlotSet> first_;
};

}  // namespace cartwheel::server
