// What release 0.4 would misread in a record. A store that has held any of it says so in its counts
// (counts.h). 0.4 then refuses to open it.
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
  return IsChunked(element.type) || (element.type == Type::kJson && IsOfPackedArray(element.name));
}

// Whether a page may not begin at this place in 0.4, which knows no second hash of a name.
constexpr bool IsNewBorder(ItemPlace border) {
  return border.tiebreak != 0 || (border.fine != 0 && border >= kFirstListPlace);
}

constexpr bool HasNewBorder(PageRange range) {
  return IsNewBorder(range.first) || IsNewBorder(range.last.next());
}

}  // namespace cartwheel::cluster
