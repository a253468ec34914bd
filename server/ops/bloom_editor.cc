#include "server/ops/bloom_editor.h"

#include <algorithm>
#include <cmath>
#include <ranges>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/record/string_bytes.h"

namespace cartwheel::server {

// Each layer has half the error of the one before it, so their sum stays below the wanted one.
std::string_view BloomEditor::Create(const BloomShape& shape) {
  cluster::ByteWriter(copy_).U64(layout_.expansion = shape.expansion);
  return AddLayer(shape.capacity, shape.expansion == 0 ? shape.error : shape.error / 2);
}

// The constants are ln 2 and its square, with the digits that give Redis's sizes.
std::string_view BloomEditor::AddLayer(uint64_t capacity, double error) {
  const double bits_per_item = -std::log(error) / 0.480453013918201;
  const double bits = static_cast<double>(capacity) * bits_per_item;
  if (bits / 8 + static_cast<double>(value_.bytes.size() + 2 * cluster::BloomLayer::kHeadBytes) >
      static_cast<double>(most_bytes_))
    return "ERR the filter would be larger than proto-max-bulk-len";
  CopyWhole();
  const cluster::BloomLayer layer{
      .capacity = capacity,
      .bits = (std::max<uint64_t>(static_cast<uint64_t>(bits), 1) + 63) / 64 * 64,
      .hashes = static_cast<uint64_t>(std::ceil(0.693147180559945 * bits_per_item)),
      .error = error,
      .bits_per_item = bits_per_item,
      .at = copy_.size()};
  layer.AppendHead(copy_);
  value_.bytes = copy_.append(layer.bytes(), '\0');
  layout_.layers.push_back(layer);
  return "";
}

uint64_t BloomEditor::ItemsIn(const cluster::BloomLayer& layer) const {
  if (value_.is_plain()) return layer.items;
  char bytes[sizeof(uint64_t)];
  Read(layer.at, bytes);
  return cluster::LoadLittle<sizeof(bytes)>(bytes);
}

uint64_t BloomEditor::Items() const {
  uint64_t items = 0;
  for (const cluster::BloomLayer& layer : layout_.layers) items += ItemsIn(layer);
  return items;
}

bool BloomEditor::MayHave(std::string_view item) const {
  return IsInAny({layout_.layers.data(), layout_.layers.size()}, BloomHash::Of(item));
}

bool BloomEditor::IsInAny(std::span<const cluster::BloomLayer> layers, BloomHash hash) const {
  for (const cluster::BloomLayer& layer : std::views::reverse(layers)) {
    BloomProbes probes(hash, layer);
    uint64_t set = 0;
    while (set < layer.hashes && IsSet(probes.Next())) ++set;
    if (set == layer.hashes) return true;
  }
  return false;
}

// Looks at the last layer. It fetches all bytes first, so that the cache misses overlap. A splice
// also hashes the 32 bytes around it (spliced_record.h), which may be in two cache lines.
void BloomEditor::FindUnset(BloomHash hash, Bits& unset) const {
  const cluster::BloomLayer layer = layout_.layers.back();
  unset.resize(layer.hashes, boost::container::default_init);
  BloomProbes probes(hash, layer);
  const std::string_view bytes = value_.bytes;
  for (uint64_t& bit : unset) {
    bit = probes.Next();
    __builtin_prefetch(&bytes[bit / 8 & ~uint64_t{31}]);
    __builtin_prefetch(&bytes[std::min(bit / 8 | 31, bytes.size() - 1)]);
  }
  // A branch on each bit would go the wrong way half of the time.
  size_t count = 0;
  for (const uint64_t bit : unset) {
    unset[count] = bit;
    count += IsSet(bit) ? 0 : 1;
  }
  unset.resize(count, boost::container::default_init);
}

std::expected<bool, std::string_view> BloomEditor::Add(std::string_view item) {
  // A copy of so many bytes costs as much as an item's splices.
  constexpr uint64_t kBytesForSplices = 4096;
  const BloomHash hash = BloomHash::Of(item);
  Bits unset;
  FindUnset(hash, unset);
  if (unset.empty() || IsInAny({layout_.layers.data(), layout_.layers.size() - 1}, hash))
    return false;
  if (const cluster::BloomLayer& last = layout_.layers.back(); ItemsIn(last) >= last.capacity) {
    const std::string_view error =
        layout_.expansion == 0 ? "ERR non scaling filter is full"
                               : AddLayer(last.capacity * layout_.expansion, last.error / 2);
    if (!error.empty()) return std::unexpected(error);
    FindUnset(hash, unset);
  }
  if (value_.bytes.size() <= ++added_ * kBytesForSplices) CopyWhole();
  cluster::BloomLayer& layer = layout_.layers.back();
  char items[sizeof(uint64_t)];
  cluster::StoreLittle<sizeof(items)>(layer.items = ItemsIn(layer) + 1, items);
  Write(layer.at, {items, sizeof(items)});
  Set(unset);
  return true;
}

// Splices are cheapest in ascending order.
void BloomEditor::Set(Bits& bits) {
  std::ranges::sort(bits);
  for (const uint64_t bit : bits) {
    const auto byte = static_cast<char>(ByteAt(bit / 8) | 1 << bit % 8);
    Write(bit / 8, {&byte, 1});
  }
}

void BloomEditor::Read(uint64_t offset, std::span<char> part) const {
  cluster::ReadPart(value_, offset, part);
  splices_.WriteOver(offset, part);
}

inline bool BloomEditor::IsSet(uint64_t bit) const {
  return (ByteAt(bit / 8) >> bit % 8 & 1) != 0;
}

inline uint8_t BloomEditor::ByteAt(uint64_t offset) const {
  if (value_.is_plain() && splices_.empty()) return static_cast<uint8_t>(value_.bytes[offset]);
  char byte = value_.bytes[offset];
  if (!value_.is_plain()) value_.unstored->WriteOver(offset, {&byte, 1});
  splices_.WriteOver(offset, {&byte, 1});
  return static_cast<uint8_t>(byte);
}

void BloomEditor::Write(uint64_t offset, std::string_view bytes) {
  copy_.empty() ? splices_.Write(offset, bytes) : void(bytes.copy(&copy_[offset], bytes.size()));
}

void BloomEditor::CopyWhole() {
  if (!copy_.empty()) return;
  for (cluster::BloomLayer& layer : layout_.layers) layer.items = ItemsIn(layer);
  copy_ = value_.is_plain() ? std::string(value_.bytes) : cluster::WholeBytesOf(value_);
  if (!splices_.empty()) std::exchange(splices_, {}).ApplyTo(copy_);
  value_.bytes = copy_;
  value_.unstored = nullptr;
}

cluster::Change BloomEditor::TakeChange() {
  constexpr cluster::Type kType = cluster::Type::kBloom;
  if (!copy_.empty()) return cluster::Change::PutOwned(std::move(copy_), value_.expire_at, kType);
  return splices_.empty() ? cluster::Change()
                          : cluster::Change::Splice(std::move(splices_), value_.expire_at, kType);
}

}  // namespace cartwheel::server
