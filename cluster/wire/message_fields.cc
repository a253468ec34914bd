#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {

// A Seen is encoded as a container without versions, elements and resets.
MessageReader& MessageReader::Value(Seen& seen) {
  if (rest_.starts_with(kEmptyContainer)) {
    rest_.remove_prefix(kEmptyContainer.size());
    if (!seen.empty() || !seen.counter.empty() || !seen.element_counters.empty()) seen = {};
    return *this;
  }
  Container container;
  Value(container);
  std::optional<Seen> read = SeenIn(std::move(container));
  if (!read) return Require(false);
  seen = *std::move(read);
  return *this;
}

}  // namespace cartwheel::cluster
