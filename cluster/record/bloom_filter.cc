#include "cluster/record/bloom_filter.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/record/chunked_value.h"
#include "cluster/record/string_bytes.h"

namespace cartwheel::cluster {
namespace {

uint64_t BitsSetInEither(std::string_view a, std::string_view b) {
  uint64_t count = 0;
  size_t at = 0;
  for (; at + 8 <= a.size(); at += 8)
    count += static_cast<uint64_t>(std::popcount(LoadLittle<8>(&a[at]) | LoadLittle<8>(&b[at])));
  for (; at < a.size(); ++at)
    count += static_cast<uint64_t>(std::popcount(static_cast<uint8_t>(a[at] | b[at])));
  return count;
}

// Swamidass and Baldi, 2007.
double ItemsThatSet(uint64_t set, const BloomLayer& layer) {
  const auto bits = static_cast<double>(layer.bits);
  return -bits / static_cast<double>(layer.hashes) *
         std::log1p(-static_cast<double>(std::min(set, layer.bits - 1)) / bits);
}

struct LayerWithBits : BloomLayer {
  LayerWithBits(const BloomLayer& layer, std::string_view filter)
      : BloomLayer(layer), content(filter.substr(bits_at(), bytes())) {}

  std::string_view content;
};

// Returns about how many items the union of the layers has, or nullopt if they have to stay apart.
std::optional<uint64_t> ItemsOfUnion(const LayerWithBits& a, const LayerWithBits& b) {
  if (a.bits != b.bits || a.hashes != b.hashes) return std::nullopt;
  const uint64_t least = std::max(a.items, b.items);
  if (a.content == b.content) return least;
  const uint64_t in_fuller =
      std::max(BitsSetInEither(a.content, a.content), BitsSetInEither(b.content, b.content));
  const uint64_t in_both = BitsSetInEither(a.content, b.content);
  const auto more =
      static_cast<uint64_t>(std::round(ItemsThatSet(in_both, a) - ItemsThatSet(in_fuller, a)));
  const uint64_t items = std::min(least + more, a.items + b.items);
  return more == 0 || items <= a.capacity + a.capacity / 8 ? std::optional(items) : std::nullopt;
}

}  // namespace

bool BloomLayer::IsSound() const {
  constexpr uint64_t kMost = uint64_t{1} << 48;
  return items < kMost && capacity - 1 < kMost && bits - 1 < kMost && hashes - 1 < kMostHashes &&
         error > 0 && error < 1;
}

void BloomLayer::AppendHead(std::string& filter) const {
  ByteWriter(filter)
      .U64(items)
      .U64(capacity)
      .U64(bits)
      .U64(hashes)
      .U64(std::bit_cast<uint64_t>(error))
      .U64(std::bit_cast<uint64_t>(bits_per_item));
}

BloomLayout::BloomLayout(const Value& filter) {
  if (filter.chunks != nullptr && filter.unstored == nullptr) {
    *this = filter.chunks->layout();
    return;
  }
  const uint64_t length = LengthOf(filter);
  size_t at = kFirstLayerAt;
  if (length < at) return;
  char buffer[BloomLayer::kHeadBytes];
  const auto read = [&](size_t offset, size_t bytes) -> const char* {
    if (filter.is_plain()) return &filter.bytes[offset];
    ReadPart(filter, offset, {buffer, bytes});
    return buffer;
  };
  expansion = LoadLittle<8>(read(0, at));
  while (at + BloomLayer::kHeadBytes <= length) {
    const auto word = [head = read(at, BloomLayer::kHeadBytes)](size_t index) {
      return LoadLittle<8>(head + 8 * index);
    };
    const BloomLayer layer{word(0),
                           word(1),
                           word(2),
                           word(3),
                           std::bit_cast<double>(word(4)),
                           std::bit_cast<double>(word(5)),
                           at};
    if (!layer.IsSound()) break;
    layers.push_back(layer);
    at = layer.end();
  }
  if (at != length) layers.clear();
}

std::string UniteFilters(std::string ours, std::string_view theirs) {
  const BloomLayout of_ours(Value{.bytes = ours});
  const BloomLayout of_theirs(Value{.bytes = theirs});
  if (of_ours.layers.empty()) return std::string(theirs);
  std::vector<LayerWithBits> all;
  for (const BloomLayer& layer : of_ours.layers) all.emplace_back(layer, ours);
  for (const BloomLayer& layer : of_theirs.layers) {
    const LayerWithBits other(layer, theirs);
    std::optional<uint64_t> items;
    size_t into = 0;
    for (; into < of_ours.layers.size() && !items; ++into) items = ItemsOfUnion(all[into], other);
    if (!items) {
      all.push_back(other);
      continue;
    }
    LayerWithBits& own = all[into - 1];
    own.items = *items;
    std::ranges::transform(own.content, other.content, &ours[own.bits_at()],
                           [](char a, char b) { return static_cast<char>(a | b); });
  }
  // The layer with the most room comes last.
  std::ranges::sort(all, {}, [](const LayerWithBits& each) {
    return std::tuple(each.capacity, -each.error, ~each.items, each.content);
  });
  std::string both = ours.substr(0, sizeof(of_ours.expansion));
  both.reserve(ours.size());
  for (const LayerWithBits& layer : all) {
    layer.AppendHead(both);
    both += layer.content;
  }
  return both;
}

}  // namespace cartwheel::cluster
