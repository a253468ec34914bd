#include "cluster/record/page_range.h"

#include <algorithm>

#include <xxhash.h>

#include "cluster/base/encoding.h"
#include "cluster/base/sip_hash.h"
#include "cluster/record/stream_item.h"

namespace cartwheel::cluster {
namespace {

// The elements of an array, whose id is odd, keep their order among the tiebreaks too.
[[gnu::noinline]] ItemPlace PlaceByName(Type type, std::string_view name) {
  constexpr size_t kWord = sizeof(uint64_t);
  const ItemPlace first = type == Type::kJson            ? kFirstJsonPlace
                          : type == Type::kChunkedFilter ? kFirstFilterPlace
                                                         : kFirstStringPlace;
  char bytes[3 * kWord] = {};
  name.copy(bytes + kWord - kCoarseBytesOfJson, kCoarseBytesOfJson + 2 * kWord);
  const uint64_t id = LoadBig<kWord>(bytes);
  if (type != Type::kJson) return ItemPlace(first.coarse + id);
  const bool is_long_member = id % 2 == 0 && name.size() > kCoarseBytesOfJson + kWord;
  return ItemPlace(first.coarse + id, LoadBig<kWord>(bytes + kWord),
                   is_long_member ? SipHash13(name) : LoadBig<kWord>(bytes + 2 * kWord));
}

// The items without a text are the first of their kinds, and so get no tiebreak.
[[gnu::noinline]] ItemPlace PlaceInStream(std::string_view name) {
  using enum StreamPart;
  ItemPlace place = PlaceOfStreamItem(name);
  const StreamPart part = PartOfStreamItem(name);
  if ((part == kGroup || part == kConsumer || part == kProducer) &&
      !ReadStreamName(name).text.empty())
    place.tiebreak = SipHash13(name);
  return place;
}

}  // namespace

ItemPlace ItemPlaceOf(Type type, std::string_view name, ItemOrder order) {
  constexpr int kLeftOut = 64 - kPlaceBitsOfItem;
  if (type >= Type::kStream)
    return type == Type::kStream ? PlaceInStream(name) : PlaceByName(type, name);
  if (type == Type::kList) return std::max(ItemPlace(order >> kLeftOut), kFirstListPlace);
  return ItemPlace(QuarterOf(type).first.coarse | XXH3_64bits(name.data(), name.size()) >> kLeftOut,
                   SipHash13(name));
}

ScanPlace ScanPlaceOfItem(std::string_view name) {
  return (XXH3_64bits(name.data(), name.size()) >> (64 - kScanBitsOfItem)) + 1;
}

}  // namespace cartwheel::cluster
