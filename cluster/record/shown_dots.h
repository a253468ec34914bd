// The writes by which a replica shows that it knows a state of a key.
#pragma once

#include "cluster/record/container.h"
#include "cluster/record/context.h"
#include "cluster/record/dot_list.h"

namespace cartwheel::cluster {

// The writes by which a replica shows that it knows everything that a session has seen of a key:
// the last one of each interval. A replica that received that write received the beginning of the
// interval in the write's context.
DotList SessionDots(const Context& session);
// Returns the dots of the container's versions and elements. Writes that only its context covers
// arrive with their own copies.
DotList DotsOfVersions(const Container& container);
// Returns SessionDots of the context together with DotsOfVersions; for a root only the latter.
DotList DotsShownBy(const Container& container);

}  // namespace cartwheel::cluster
