#include "storage/expiry_layer.h"

#include <algorithm>
#include <utility>

#include "storage/check.h"
#include "storage/key_order.h"

namespace cartwheel::storage {
namespace {

constexpr size_t kTimeBytes = 6;
// Keys of this length stand in the order of their bytes (key_order.h).
constexpr size_t kLongestExpiryKey = 256;
// A chunk grows in small steps, since most stay as large as they are after a millisecond.
constexpr size_t kMostItemsInChunk = 256;
constexpr size_t kItemsOfGrowth = 32;

}  // namespace

std::string_view ExpiryLayer::RecordKeyIn(std::string_view key) {
  const bool fits = key.size() >= sizeof(Item::prefix) && key.size() <= kLongestExpiryKey;
  return fits ? key.substr(kTimeBytes) : std::string_view();
}

std::string ExpiryLayer::KeyOf(uint64_t prefix, const Entry& record) {
  std::string key(kTimeBytes, '\0');
  for (size_t i = 0; i < kTimeBytes; ++i) key[i] = static_cast<char>(prefix >> (56 - 8 * i));
  return key.append(record.key().view());
}

// ---- searching

// Most new items belong into the last chunk.
ExpiryLayer::Position ExpiryLayer::FirstNot(const auto& is_before) const {
  const bool is_near_end = chunks_.size() > 1 && is_before(chunks_.end()[-2].last);
  const auto chunk = std::ranges::partition_point(is_near_end ? chunks_.end() - 1 : chunks_.begin(),
                                                  chunks_.end(), is_before, &Chunk::last);
  if (chunk == chunks_.end()) return End();
  // An earlier chunk is not in the processor's cache, and the search would miss it step by step.
  constexpr size_t kItemsInLine = 64 / sizeof(Item);
  for (size_t i = 0; !is_near_end && i < chunk->items.size(); i += kItemsInLine)
    __builtin_prefetch(&chunk->items[i]);
  const auto item = std::ranges::partition_point(chunk->items, is_before);
  return {static_cast<size_t>(chunk - chunks_.begin()),
          static_cast<size_t>(item - chunk->items.begin())};
}

ExpiryLayer::Position ExpiryLayer::From(Item item) const {
  return FirstNot([this, item](Item each) {
    if (each.prefix != item.prefix) [[likely]]
      return each.prefix < item.prefix;
    return each.ordinal != item.ordinal &&
           RecordOf(each).key().view() < RecordOf(item).key().view();
  });
}

ExpiryLayer::Position ExpiryLayer::From(std::string_view key) const {
  return FirstNot([this, key, prefix = SortedRuns::PrefixOf(key)](Item each) {
    if (each.prefix != prefix) return each.prefix < prefix;
    return key.size() > kTimeBytes && RecordOf(each).key().view() < key.substr(kTimeBytes);
  });
}

ExpiryLayer::Position ExpiryLayer::Next(Position at) const {
  return at.item + 1 < chunks_[at.chunk].items.size() ? Position{at.chunk, at.item + 1}
                                                      : Position{at.chunk + 1, 0};
}

bool ExpiryLayer::Has(std::string_view key) const {
  const Position at = From(key);
  return at != End() && KeyOf(At(at)) == key;
}

// ---- changes

void ExpiryLayer::Add(Item item) {
  Check(!Names(item.ordinal), "a record has one item");
  constexpr size_t kOrdinalsOfGrowth = 4096;
  if (item.ordinal >= is_named_.size()) is_named_.resize(item.ordinal + kOrdinalsOfGrowth);
  is_named_[item.ordinal] = true;
  ++size_;
  if (chunks_.empty()) return chunks_.push_back({item, {item}});
  Position at = From(item);
  if (at == End()) at = {chunks_.size() - 1, chunks_.back().items.size()};
  auto& [last, items] = chunks_[at.chunk];
  if (items.size() == items.capacity()) items.reserve(items.size() + kItemsOfGrowth);
  items.insert(items.begin() + static_cast<ptrdiff_t>(at.item), item);
  last = items.back();
  if (items.size() == kMostItemsInChunk) Split(at.chunk);
}

void ExpiryLayer::Split(size_t chunk) {
  Chunk& upper = chunks_[chunk];
  const auto middle = upper.items.begin() + kMostItemsInChunk / 2;
  Chunk lower{middle[-1], {upper.items.begin(), middle}};
  upper.items = std::vector<Item>(middle, upper.items.end());
  chunks_.insert(chunks_.begin() + static_cast<ptrdiff_t>(chunk), std::move(lower));
}

bool ExpiryLayer::Remove(Item item) {
  if (!Names(item.ordinal)) return false;
  const Position at = From(item);
  if (at == End() || At(at).ordinal != item.ordinal || At(at).prefix != item.prefix) return false;
  is_named_[item.ordinal] = false;
  --size_;
  auto& [last, items] = chunks_[at.chunk];
  items.erase(items.begin() + static_cast<ptrdiff_t>(at.item));
  if (items.empty()) {
    chunks_.erase(chunks_.begin() + static_cast<ptrdiff_t>(at.chunk));
    return true;
  }
  last = items.back();
  if (items.capacity() > items.size() + 2 * kItemsOfGrowth) items.shrink_to_fit();
  return true;
}

std::vector<ExpiryLayer::Item> ExpiryLayer::RemoveRange(std::string_view begin,
                                                        std::string_view end) {
  std::vector<Item> items;
  const Position stop = end.empty() ? End() : From(end);
  for (Position at = From(begin); at != stop; at = Next(at)) items.push_back(At(at));
  if (items.size() < size_) {
    for (const Item item : items) Remove(item);
    return items;
  }
  chunks_.clear();
  is_named_.clear();
  size_ = 0;
  return items;
}

// ---- cursors

class ExpiryLayer::MergedCursor final : public Cursor {
 public:
  MergedCursor(const ExpiryLayer& layer, std::unique_ptr<Cursor> below)
      : layer_(layer), below_(std::move(below)), at_(layer.End()) {}

  void StopAt(std::string_view end) override {
    end_ = end;
    below_->StopAt(end);
  }
  void Seek(std::string_view key) override {
    below_->Seek(key);
    MoveTo(layer_.From(key));
  }
  void Next() override {
    if (!is_at_item_) {
      below_->Next();
      return Settle();
    }
    if (below_->Valid() && below_->key() == key_) below_->Next();
    MoveTo(layer_.Next(at_));
  }
  bool Valid() const override { return is_at_item_ || below_->Valid(); }
  std::string_view key() const override { return is_at_item_ ? key_ : below_->key(); }
  std::string_view value() const override { return is_at_item_ ? "" : below_->value(); }

 private:
  // The cursor below may end at `end_`, so a later item could pass over its keys.
  void MoveTo(Position at) {
    at_ = at;
    if (at_ != layer_.End()) key_ = layer_.KeyOf(layer_.At(at_));
    if (!end_.empty() && !KeyOrder()(key_, end_)) at_ = layer_.End();
    Settle();
  }
  void Settle() {
    is_at_item_ = at_ != layer_.End() && !(below_->Valid() && KeyOrder()(below_->key(), key_));
  }

  const ExpiryLayer& layer_;
  std::unique_ptr<Cursor> below_;
  Position at_;
  std::string key_;  // of the item at `at_`
  std::string end_;
  bool is_at_item_ = false;
};

std::unique_ptr<Cursor> ExpiryLayer::Over(std::unique_ptr<Cursor> below) const {
  if (empty()) return below;
  return std::make_unique<MergedCursor>(*this, std::move(below));
}

}  // namespace cartwheel::storage
