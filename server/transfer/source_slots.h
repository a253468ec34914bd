// The slots of a source that is one primary of a Redis Cluster.
//
// A key that moves is a DEL in the stream of one primary and a RESTORE in that of another. The two
// imports know nothing of each other's order. So an import is right only if the slots of its source
// have stood still from before the snapshot until the end of the cutover.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace cartwheel::server {

inline constexpr std::string_view kSlotsMove =
    "slots of the source have moved or are moving, which an import cannot follow. Finish the "
    "resharding, delete the imported keys, and begin again";

class SourceSlots {
 public:
  // Takes the source's reply to CLUSTER NODES; the first one says what has to stay. Returns why the
  // import cannot be right, or "".
  std::string Check(std::string_view cluster_nodes);

 private:
  std::optional<std::string> first_;
};

}  // namespace cartwheel::server
