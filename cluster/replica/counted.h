// Says which strings only their coordinator may remove when they have expired.
#pragma once

#include <algorithm>

#include "cluster/record/container.h"
#include "cluster/record/shown_value.h"

namespace cartwheel::cluster {

// Whether the key has increments, here or perhaps at another owner. An increment leaves the version
// and its expiry as they are. If an owner that has missed it dropped the version, the increment
// would be left, and would never expire.
inline bool MayBeCounted(const Container& container) {
  return container.counter.IsLive() ||
         std::ranges::any_of(container.versions,
                             [](const Version& each) { return IntegerIn(each.bytes).has_value(); });
}

}  // namespace cartwheel::cluster
