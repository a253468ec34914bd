#include "cluster/wire/protocol.h"

namespace cartwheel::cluster {

std::optional<std::string> WhyNoCommonProtocol(Protocol oldest, Protocol newest) {
  if (newest < kOldestProtocol)
    return "runs release 0.3 or an earlier one; upgrade all members to 0.4 first";
  if (oldest <= kNewestProtocol) return std::nullopt;
  return "speaks protocol " + std::to_string(oldest) + " to " + std::to_string(newest) +
         ", this node " + std::to_string(kOldestProtocol) + " to " +
         std::to_string(kNewestProtocol);
}

}  // namespace cartwheel::cluster
