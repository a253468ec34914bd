#include "cluster/record/page_range.h"

#include <algorithm>

#include <xxhash.h>

#include "cluster/base/encoding.h"
#include "cluster/record/stream_item.h"

namespace cartwheel::cluster {
namespace {

[[gnu::noinline]] ItemPlace PlaceOfJsonItem(std::string_view name) {
  char bytes[2 * sizeof(uint64_t)] = {};
  name.copy(bytes + sizeof(uint64_t) - kCoarseBytesOfJson, kCoarseBytesOfJson + sizeof(uint64_t));
  return ItemPlace(kFirstJsonPlace.coarse | LoadBig<8>(bytes),
                   LoadBig<8>(bytes + sizeof(uint64_t)));
}

}  // namespace

ItemPlace ItemPlaceOf(Type type, std::string_view name, ItemOrder order) {
  constexpr int kLeftOut = 64 - kPlaceBitsOfItem;
  if (type >= Type::kStream)
    return type == Type::kStream ? PlaceOfStreamItem(name) : PlaceOfJsonItem(name);
  if (type == Type::kList) return std::max(ItemPlace(order >> kLeftOut), kFirstListPlace);
  return ItemPlace(QuarterOf(type).first.coarse |
                   XXH3_64bits(name.data(), name.size()) >> kLeftOut);
}

ScanPlace ScanPlaceOfItem(std::string_view name) {
  return (XXH3_64bits(name.data(), name.size()) >> (64 - kScanBitsOfItem)) + 1;
}

}  // namespace cartwheel::cluster
