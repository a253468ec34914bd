// Lists of dots that stand for a state of a key: a replica that has received them knows that state.
#pragma once

#include "cluster/record/container.h"
#include "cluster/record/context.h"
#include "cluster/record/dot_list.h"

namespace cartwheel::cluster {

// Returns the last dot of each interval in `session`, the context that a connection has seen of a
// key. A replica that has received these writes knows all that the connection has seen, because the
// context that came with each write covers the rest of the write's interval.
DotList SessionDots(const Context& session);
// Returns the dots of the container's versions and elements. It leaves out writes that only the
// context covers: a replica notes those as received when their own copies arrive.
DotList DotsOfVersions(const Container& container);
// Returns the dots that a replica has received once it has merged this container: SessionDots of
// its context and DotsOfVersions. For the root of a large collection, returns only DotsOfVersions.
DotList DotsShownBy(const Container& container);

}  // namespace cartwheel::cluster
