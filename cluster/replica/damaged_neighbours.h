// Recognizes records whose store key is damaged, beside a failed search of the data file.
//
// Such a record keeps its place in the file, but cannot be found under its right key. Without this
// check, the key would look like one that does not exist.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "storage/engine.h"

namespace cartwheel::cluster {

struct DamagedNeighbour {
  std::string store_key;  // as it is stored
  size_t bytes = 0;       // the size of the store key plus the record
  // Whether this is the record that was sought: its checksum is right under the sought key.
  bool is_sought = false;
  // Whether the damage has put the store key out of order. Such a record misleads the search for
  // other keys, and a flush may fail to find and delete it.
  bool is_out_of_order = false;
};

// `neighbours` are from the failed search for the store key `sought`. Returns those that are
// damaged, unless they have been replaced or deleted since the last flush.
std::vector<DamagedNeighbour> DamagedAmong(const storage::Neighbours& neighbours,
                                           std::string_view sought, storage::Engine& engine);

}  // namespace cartwheel::cluster
