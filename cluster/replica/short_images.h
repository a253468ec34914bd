// Shortens the before-images of long records that have mostly stayed the same, as after EXPIRE or a
// SET that changes a few bytes. The engine logs such a change as a patch, and a whole image would
// be many times as much.
#pragma once

#include "cluster/replica/open_keys.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

// Replaces such images by the splicings that lead back from the records in `engine`. So call it
// before any record of `images` changes again.
void ShortenImages(storage::Engine& engine, BeforeImages::Taken& images);

}  // namespace cartwheel::cluster
