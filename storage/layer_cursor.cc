#include "storage/layer_cursor.h"

#include <utility>

#include "storage/key_order.h"

namespace cartwheel::storage {

LayerCursor::LayerCursor(const Layer& layer, std::unique_ptr<Cursor> below, Gaps* gaps)
    : layer_(layer), gaps_(gaps), entry_(layer), below_(std::move(below)) {}

void LayerCursor::StopAt(std::string_view end) {
  end_ = end;
  below_->StopAt(end);
}

void LayerCursor::Seek(std::string_view key) {
  entry_.Seek(key);
  below_->Seek(key);
  rest_deleted_ = false;
  Settle();
}

void LayerCursor::Next() {
  if (source_ == Source::kLayer) {
    entry_.Next();
  } else {
    below_->Next();
  }
  Settle();
}

std::string_view LayerCursor::key() const {
  return source_ == Source::kLayer ? entry_.key() : below_->key();
}

std::string_view LayerCursor::value() const {
  return source_ == Source::kLayer ? entry_.entry().value() : below_->value();
}

// Leaves the cursor below on a key that no range covers.
void LayerCursor::SkipDeletedBelow() {
  while (!layer_.ranges().empty() && AtBelow()) {
    const auto* range = layer_.ranges().Covering(below_->key());
    if (range == nullptr) return;
    rest_deleted_ = range->second.end.empty();
    if (!rest_deleted_) below_->Seek(range->second.end);
  }
}

// Shows the smaller of both keys; of equal ones the layer's.
void LayerCursor::Settle() {
  constexpr size_t kMany = 32;  // deleted keys in a row, which is when gaps begin to pay
  const Entry* first_deleted = nullptr;
  size_t deleted = 0;
  for (;;) {
    SkipDeletedBelow();
    if (!AtEntry()) {
      source_ = AtBelow() ? Source::kBelow : Source::kNone;
      break;
    }
    const Entry& entry = entry_.entry();
    if (AtBelow() && KeyOrder()(below_->key(), entry_.key())) {
      source_ = Source::kBelow;
      break;
    }
    if (!entry.is_tombstone()) {
      if (AtBelow() && below_->key() == entry_.key()) below_->Next();
      source_ = Source::kLayer;
      break;
    }
    if (first_deleted == nullptr) first_deleted = &entry;
    if (gaps_ != nullptr && ++deleted % kMany == 0 && JumpOver(entry_.key())) continue;
    if (AtBelow() && below_->key() == entry_.key()) below_->Next();
    entry_.Next();
  }
  if (deleted >= kMany) gaps_->Learn(first_deleted->key(), Valid() ? key() : end_);
}

// False: no gap is known there.
bool LayerCursor::JumpOver(std::string_view deleted) {
  const std::string* const end = gaps_->EndOf(deleted);
  if (end == nullptr) return false;
  if (end->empty()) {
    entry_.SeekEnd();
    rest_deleted_ = true;
  } else {
    entry_.Seek(*end);
    below_->Seek(*end);
  }
  return true;
}

}  // namespace cartwheel::storage
