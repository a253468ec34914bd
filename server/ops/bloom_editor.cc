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
  layout_.expansion = shape.expansion;
  return AddLayer(shape.capacity, shape.expansion == 0 ? shape.error : shape.error / 2);
}

void BloomEditor::Create(const cluster::BloomLayout& layout) {
  layout_.expansion = layout.expansion;
  for (const cluster::BloomLayer& layer : layout.layers) AppendLayer(layer);
}

// The constants are ln 2 and its square, with the digits that give Redis's sizes.
std::string_view BloomEditor::AddLayer(uint64_t capacity, double error) {
  const double bits_per_item = -std::log(error) / 0.480453013918201;
  const double bits = static_cast<double>(capacity) * bits_per_item;
  if (bits / 8 + static_cast<double>(layout_.end() + 2 * cluster::BloomLayer::kHeadBytes) >
      static_cast<double>(limits_.most_bytes))
    return "ERR the filter would be larger than proto-max-bulk-len";
  AppendLayer({.capacity = capacity,
               .bits = (std::max<uint64_t>(static_cast<uint64_t>(bits), 1) + 63) / 64 * 64,
               .hashes = static_cast<uint64_t>(std::ceil(0.693147180559945 * bits_per_item)),
               .error = error,
               .bits_per_item = bits_per_item});
  return "";
}

void BloomEditor::AppendLayer(cluster::BloomLayer layer) {
  layer.at = layout_.end();
  std::string head;
  if (layout_.layers.empty()) cluster::ByteWriter(head).U64(layout_.expansion);
  layer.AppendHead(head);
  layout_.layers.push_back(layer);
  if (StaysPlain()) {
    CopyWhole();
    copy_.resize(layer.end());
    value_.bytes = copy_;
  } else if (!copy_.empty()) {
    value_.bytes = {};
    splices_.Write(0, std::exchange(copy_, {}));
  }
  Write(layer.bits_at() - head.size(), head);
  Write(layer.end() - 1, {"\0", 1});
}

uint64_t BloomEditor::Items() const {
  uint64_t items = 0;
  for (const cluster::BloomLayer& layer : layout_.layers) items += layer.items;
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

// Looks at the last layer. Of a plain filter it fetches all bytes first, so that the cache misses
// overlap. A splice also hashes the 32 bytes around it (spliced_record.h), in up to two cache
// lines.
void BloomEditor::FindUnset(BloomHash hash, Bits& unset) const {
  const cluster::BloomLayer layer = layout_.layers.back();
  unset.resize(layer.hashes, boost::container::default_init);
  BloomProbes probes(hash, layer);
  const std::string_view bytes = value_.bytes;
  for (Bit& bit : unset) {
    bit.number = probes.Next();
    if (bit.number / 8 >= bytes.size()) continue;
    __builtin_prefetch(&bytes[bit.number / 8 & ~uint64_t{31}]);
    __builtin_prefetch(&bytes[std::min(bit.number / 8 | 31, bytes.size() - 1)]);
  }
  // A branch on each bit would go the wrong way half of the time.
  size_t count = 0;
  for (uint64_t i = 0; i < layer.hashes; ++i) {
    const uint64_t bit = unset[i].number;
    const uint8_t byte = ByteAt(bit / 8);
    unset[count] = {bit, byte};
    count += (byte >> bit % 8 & 1) != 0 ? 0 : 1;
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
  if (const cluster::BloomLayer& last = layout_.layers.back(); last.items >= last.capacity) {
    const std::string_view error =
        layout_.expansion == 0 ? "ERR non scaling filter is full"
                               : AddLayer(last.capacity * layout_.expansion, last.error / 2);
    if (!error.empty()) return std::unexpected(error);
    FindUnset(hash, unset);
  }
  if (layout_.end() <= ++added_ * kBytesForSplices && StaysPlain()) CopyWhole();
  cluster::BloomLayer& layer = layout_.layers.back();
  char items[sizeof(uint64_t)];
  cluster::StoreLittle<sizeof(items)>(++layer.items, items);
  Write(layer.at, {items, sizeof(items)});
  Set(unset);
  return true;
}

// Splices are cheapest in ascending order.
void BloomEditor::Set(Bits& bits) {
  std::ranges::sort(bits, {}, &Bit::number);
  char byte = 0;
  for (size_t i = 0; i < bits.size(); ++i) {
    const uint64_t number = bits[i].number;
    if (i == 0 || bits[i - 1].number / 8 != number / 8) byte = static_cast<char>(bits[i].byte);
    byte = static_cast<char>(byte | 1 << number % 8);
    Write(number / 8, {&byte, 1});
  }
}

inline bool BloomEditor::IsSet(uint64_t bit) const {
  return (ByteAt(bit / 8) >> bit % 8 & 1) != 0;
}

inline uint8_t BloomEditor::ByteAt(uint64_t offset) const {
  if (value_.is_plain() && splices_.empty()) return static_cast<uint8_t>(value_.bytes[offset]);
  char byte = 0;
  cluster::ReadPart(value_, offset, {&byte, 1});
  splices_.WriteOver(offset, {&byte, 1});
  return static_cast<uint8_t>(byte);
}

void BloomEditor::Write(uint64_t offset, std::string_view bytes) {
  copy_.empty() ? splices_.Write(offset, bytes) : void(bytes.copy(&copy_[offset], bytes.size()));
}

bool BloomEditor::StaysPlain() const {
  return value_.chunks == nullptr && layout_.end() <= limits_.longest_plain;
}

void BloomEditor::CopyWhole() {
  if (!copy_.empty()) return;
  copy_ = value_.is_plain() ? std::string(value_.bytes) : cluster::WholeBytesOf(value_);
  if (!splices_.empty()) std::exchange(splices_, {}).ApplyTo(copy_);
  copy_.resize(layout_.end());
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
