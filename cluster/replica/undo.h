// Puts records back as their before-images (open_keys.h) have them, with all that follows from a
// record: counts, expiries, trees, and the directory and order of a large collection.
#pragma once

#include <span>

#include "cluster/replica/open_keys.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

// The oldest image of a record comes first, and is the one that counts. None of the keys is open.
// The caller corrects the received dots. These changes are stored on a full disk too.
void Undo(PageStore& pages, std::span<const BeforeImage> images);

}  // namespace cartwheel::cluster
