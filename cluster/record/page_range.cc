#include "cluster/record/page_range.h"

#include <xxhash.h>

namespace cartwheel::cluster {

ItemPlace ItemPlaceOf(Type type, std::string_view name, ItemOrder order) {
  const uint64_t bits = type == Type::kList ? order : XXH3_64bits(name.data(), name.size());
  return RangeOfType(type).first | bits >> (64 - kPlaceBitsOfItem);
}

ScanPlace ScanPlaceOfItem(std::string_view name) {
  return (XXH3_64bits(name.data(), name.size()) >> (64 - kScanBitsOfItem)) + 1;
}

}  // namespace cartwheel::cluster
