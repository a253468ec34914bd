// Restores records from their before-images (open_keys.h). It also restores all that depends on a
// record: counts, expiries, Merkle trees, and the directory and order index of a large collection.
#pragma once

#include <span>

#include "cluster/replica/open_keys.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

// Restores the records in `images`. If a record has several images, the oldest must come first.
// None of the keys may still be open. The caller has to correct the received
// dots. The restored records are stored on a full disk too.
void Undo(PageStore& pages, std::span<const BeforeImage> images);

}  // namespace cartwheel::cluster
