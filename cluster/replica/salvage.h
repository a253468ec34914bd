// Makes the records of a store fit together again after its log had holes.
//
// Each record is still a true, earlier state of its key. But the writes of one batch belong
// together, and a later batch builds on an earlier one: pages may lack their root, a record its
// entry in the expiry index or the actors that it names, and the counts are of other records.
#pragma once

#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

// Reads every record. For the start, before any actor gets a number. The next commit stores what
// it changes.
void Salvage(PageStore& pages);

}  // namespace cartwheel::cluster
