#include "cluster/record/chunked_value.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/base/sip_hash.h"
#include "cluster/record/string_bytes.h"

namespace cartwheel::cluster {
namespace {

constexpr Series kSeriesOfString{.number = 1, .first = 0, .end = UINT64_MAX};

Series SeriesOf(const LayerHead& head) {
  return {head.series, head.layer.bits_at(), head.layer.end()};
}

}  // namespace

ChunkedValue::ChunkedValue(Collection& items) : items_(&items) {
  if (!is_filter()) return;
  items.Range(0, items.CountBefore(std::string_view("\0\0\0\1", 4), /*with_equal=*/false),
              [this](const Item& item) {
                if (auto head = LayerHead::Of(item)) heads_.push_back(*std::move(head));
              });
  std::ranges::sort(heads_, {}, [](const LayerHead& head) {
    return std::tuple(head.ordinal, head.layer.capacity, head.series);
  });
  uint64_t at = BloomLayout::kFirstLayerAt;
  for (LayerHead& head : heads_) {
    head.layer.at = at;
    at = head.layer.end();
  }
  length_ = heads_.empty() ? 0 : at;
}

Value ChunkedValue::Shown(Value collection) {
  collection.type = ShownType(collection.type);
  collection.chunks = this;
  return collection;
}

// ---- reading

uint64_t ChunkedValue::length() {
  if (!length_) length_ = Chunks(*items_, kSeriesOfString).End();
  return *length_;
}

BloomLayout ChunkedValue::layout() const {
  BloomLayout layout;
  for (const LayerHead& head : heads_) layout.layers.push_back(head.layer);
  if (!heads_.empty()) layout.expansion = heads_.back().expansion;
  return layout;
}

void ChunkedValue::Read(uint64_t offset, std::span<char> part) {
  if (!is_filter()) return Chunks(*items_, kSeriesOfString).Read(offset, part);
  auto head = std::ranges::upper_bound(heads_, offset, {},
                                       [](const LayerHead& each) { return each.layer.end(); });
  for (; head != heads_.end() && !part.empty(); ++head) {
    const auto take_until = [&](uint64_t end) {
      const std::span<char> taken = part.first(std::min(part.size(), end - offset));
      part = part.subspan(taken.size());
      offset += taken.size();
      return taken;
    };
    if (const uint64_t bits_at = head->layer.bits_at(); offset < bits_at) {
      std::string before;
      if (head == heads_.begin()) ByteWriter(before).U64(heads_.back().expansion);
      head->layer.AppendHead(before);
      const size_t from = before.size() - (bits_at - offset);
      const std::span<char> taken = take_until(bits_at);
      before.copy(taken.data(), taken.size(), from);
    }
    const uint64_t from = offset;
    Chunks(*items_, SeriesOf(*head)).Read(from, take_until(head->layer.end()));
  }
  std::ranges::fill(part, 0);
}

void ChunkedValue::ForEachPart(uint64_t first, uint64_t end, const EachPart& each) {
  if (!is_filter()) return Chunks(*items_, kSeriesOfString).ForEachPart(first, end, each);
  if (first >= std::min(end, length())) return;
  std::string all(std::min(end, length()) - first, '\0');
  Read(first, all);
  each(first, all);
}

std::string WholeBytesOf(Collection& chunks) {
  ChunkedValue value(chunks);
  return WholeBytesOf(value.Shown({.type = chunks.type(), .bytes = {}}));
}

// ---- writing

// Gives `heads` the counts and the new layers of `layout`. Layers that two nodes create at once get
// different series, and so stay apart.
void ChunkedValue::FollowLayout(const BloomLayout& layout, ActorId writer, Heads& heads) {
  for (size_t i = 0; i < layout.layers.size(); ++i) {
    const BloomLayer& layer = layout.layers[i];
    if (i == heads.size()) {
      LayerHead head{.ordinal = heads.empty() ? 0 : heads.back().ordinal + 1,
                     .expansion = layout.expansion,
                     .layer = layer};
      head.layer.items = 0;
      std::string shape = head.Encode();
      ByteWriter(shape).U64(std::to_underlying(writer));
      head.series = static_cast<SeriesNumber>(SipHash13(shape));
      while (head.series == 0 || std::ranges::contains(heads, head.series, &LayerHead::series))
        ++head.series;
      heads.push_back(std::move(head));
    }
    if (layer.items > heads[i].layer.items)
      heads[i].AddItems(writer, layer.items - heads[i].layer.items);
  }
}

// The layers that a filter had before belong to no writer. So they are one layer again if two nodes
// do this at once.
ElementsChange ChunkedValue::Of(const Value& before, const Splices& splices, ActorId writer) {
  Splices all = before.unstored == nullptr ? Splices() : *before.unstored;
  all.Join(splices);
  Value after = before;
  after.unstored = &all;
  const bool is_filter = before.type == Type::kBloom;
  auto whole = ElementsChange::Replacing(is_filter ? Type::kChunkedFilter : Type::kChunkedString,
                                         before.expire_at);
  if (!is_filter) {
    whole.Append({});
    Chunks::Append(after, {kSeriesOfString.number, 0, LengthOf(after)}, whole);
    return whole;
  }
  Heads heads;
  FollowLayout(BloomLayout(before), ActorId{}, heads);
  FollowLayout(BloomLayout(after), writer, heads);
  for (const LayerHead& head : heads) whole.Append({head.Name(), head.Encode()});
  for (const LayerHead& head : heads) Chunks::Append(after, SeriesOf(head), whole);
  return whole;
}

void ChunkedValue::Splice(const Splices& splices, ActorId writer) {
  const std::vector<storage::Splice> list = splices.List();
  if (!is_filter()) return void(Chunks(*items_, kSeriesOfString).Write(list));
  Value after = Shown({.type = items_->type(), .bytes = {}});
  after.unstored = &splices;
  FollowLayout(BloomLayout(after), writer, heads_);
  for (const LayerHead& head : heads_) {
    if (Chunks(*items_, SeriesOf(head)).Write(list)) items_->PutOwned(head.Name(), head.Encode());
  }
}

}  // namespace cartwheel::cluster
