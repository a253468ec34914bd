#include "cluster/record/layer_head.h"

#include <algorithm>
#include <bit>

#include "cluster/base/byte_fields.h"

namespace cartwheel::cluster {

std::optional<LayerHead> LayerHead::Of(const Item& item) {
  if (!IsName(item.name)) return std::nullopt;
  ByteReader in(item.value);
  LayerHead head{.series = static_cast<SeriesNumber>(LoadBig<8>(item.name.data())),
                 .ordinal = in.Varint(),
                 .expansion = in.Varint(),
                 .layer = {.capacity = in.Varint(),
                           .bits = in.Varint(),
                           .hashes = in.Varint(),
                           .error = std::bit_cast<double>(in.U64()),
                           .bits_per_item = std::bit_cast<double>(in.U64())}};
  while (in.ok() && !in.empty()) {
    head.counts.push_back({ActorId{in.U64()}, in.Varint()});
    head.layer.items += head.counts.back().items;
  }
  return in.ok() && head.layer.IsSound() ? std::optional(head) : std::nullopt;
}

std::string LayerHead::Name() const {
  std::string name(8, '\0');
  StoreBig<8>(series, name.data());
  return name;
}

std::string LayerHead::Encode() const {
  std::string value;
  value.reserve(64);
  ByteWriter out(value);
  out.Varint(ordinal).Varint(expansion);
  out.Varint(layer.capacity).Varint(layer.bits).Varint(layer.hashes);
  out.U64(std::bit_cast<uint64_t>(layer.error)).U64(std::bit_cast<uint64_t>(layer.bits_per_item));
  for (const Count& count : counts) out.U64(std::to_underlying(count.actor)).Varint(count.items);
  return value;
}

// A sibling that still has the count of an actor that is dropped here makes its items count twice.
void LayerHead::AddItems(ActorId actor, uint64_t items) {
  constexpr size_t kMostCounts = 16;
  const auto add = [this](ActorId to, uint64_t more) {
    const auto known = std::ranges::find(counts, to, &Count::actor);
    const uint64_t before = known == counts.end() ? 0 : known->items;
    if (known != counts.end()) counts.erase(known);
    counts.push_back({to, before + more});
  };
  layer.items += items;
  add(actor, items);
  while (counts.size() > kMostCounts) {
    const Count earliest = counts.front();
    counts.erase(counts.begin());
    add(ActorId{}, earliest.items);
  }
}

std::string UniteFilterItems(std::string_view name, std::string_view one, std::string_view other) {
  if (!LayerHead::IsName(name)) return UniteChunks(one, other);
  auto both = LayerHead::Of({name, one});
  const auto theirs = LayerHead::Of({name, other});
  if (!both || !theirs) return std::string(both ? one : other);
  for (const LayerHead::Count& count : theirs->counts) {
    const auto own = std::ranges::find(both->counts, count.actor, &LayerHead::Count::actor);
    own == both->counts.end() ? both->counts.push_back(count)
                              : void(own->items = std::max(own->items, count.items));
  }
  return both->Encode();
}

}  // namespace cartwheel::cluster
