// Makes a store consistent again after the replay has skipped damaged parts of its log.
//
// Each record is still a state that its key really had. But later batches depend on the skipped
// ones. So pages may lack their root, a record may lack its entry in the expiry index or name an
// actor that is unknown, and the counts may not match the records.
#pragma once

#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

// Reads every record, and repairs what is inconsistent. Call it while the node starts, before a new
// actor is added to a partition's table of actors. The next commit stores the repairs.
void Salvage(PageStore& pages);

}  // namespace cartwheel::cluster
