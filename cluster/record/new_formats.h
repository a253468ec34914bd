// What release 0.4 would misread in a record. A store that has held any of it says so in its counts
// (counts.h), and a file of a backup in its head. 0.4 then refuses to open them.
#pragma once

#include <string_view>

#include "cluster/record/element.h"
#include "cluster/record/page_range.h"

namespace cartwheel::cluster {

// Whether the item of a JSON document is a run or a hole of a packed array: the id with which its
// name begins is odd, and a 0 follows.
constexpr bool IsOfPackedArray(std::string_view name) {
  return name.size() > kCoarseBytesOfJson && name[kCoarseBytesOfJson - 1] % 2 != 0 &&
         name[kCoarseBytesOfJson] == 0;
}

inline bool HasNewFormat(const Element& element) {
  return element.type == Type::kJson && IsOfPackedArray(element.name);
}

}  // namespace cartwheel::cluster
