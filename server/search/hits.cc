#include "server/search/hits.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "storage/check.h"

namespace cartwheel::server {

bool Hits::IsBefore(const Hit& a, const Hit& b) const {
  const Rank& x = a.rank;
  const Rank& y = b.rank;
  if (x.number() < y.number()) return !is_descending_;
  if (x.number() > y.number()) return is_descending_;
  if (x.is_missing() != y.is_missing()) return y.is_missing();
  if (x.other() != nullptr || y.other() != nullptr) {
    const auto order = x.other() != nullptr && y.other() != nullptr ? *x.other() <=> *y.other()
                                                                    : x.value() <=> y.value();
    if (order != 0) return is_descending_ ? order > 0 : order < 0;
  }
  return index_->KeyOf(a.document) < index_->KeyOf(b.document);
}

void Hits::Offer(Hit hit, Budget& budget) {
  storage::Check(in_heap_ == kept_.size() && most_ > 0, "hits are offered before they are sorted");
  const auto is_before = [this](const Hit& a, const Hit& b) { return IsBefore(a, b); };
  budget.Spend(30);
  if (kept_.size() == most_) {
    has_dropped_ = true;
    if (!IsBefore(hit, kept_.front())) return;
    std::ranges::pop_heap(kept_, is_before);
    bytes_ -= sizeof(Hit) + kept_.back().rank.memory_bytes();
    kept_.pop_back();
  }
  budget.Spend(25 * static_cast<size_t>(std::bit_width(kept_.size())));
  bytes_ += sizeof(Hit) + hit.rank.memory_bytes();
  kept_.push_back(std::move(hit));
  std::ranges::push_heap(kept_, is_before);
  in_heap_ = kept_.size();
  worst_number_ = kept_.size() == most_ ? kept_.front().rank.number() : NAN;
}

bool Hits::Sort(Budget& budget) {
  if (has_dropped_ && !border_)
    border_ = {Rank(kept_.front().rank.value()), kept_.front().document, false, 0};
  for (; in_heap_ > 1; --in_heap_) {
    if (budget.is_spent()) return false;
    budget.Spend(40 * static_cast<size_t>(std::bit_width(in_heap_)));
    std::ranges::pop_heap(std::span(kept_).first(in_heap_),
                          [this](const Hit& a, const Hit& b) { return IsBefore(a, b); });
  }
  return true;
}

const Hit* Hits::Best() const {
  const Hit* const next = taken_ < kept_.size() ? &kept_[taken_] : nullptr;
  return !put_back_.empty() && (next == nullptr || IsBefore(put_back_.front(), *next))
             ? put_back_.data()
             : next;
}

bool Hits::IsBest(const Hit& hit) const {
  const Hit* const other = Best() != nullptr ? Best() : border_ ? &*border_ : nullptr;
  return other == nullptr || !IsBefore(*other, hit);
}

std::optional<Hit> Hits::TakeBest() {
  if (Best() == nullptr) return std::nullopt;
  if (Best() != put_back_.data()) return std::move(kept_[taken_++]);
  std::ranges::pop_heap(put_back_, [this](const Hit& a, const Hit& b) { return IsBefore(b, a); });
  Hit best = std::move(put_back_.back());
  put_back_.pop_back();
  return best;
}

void Hits::PutBack(Hit hit) {
  if (border_ && IsBefore(*border_, hit)) return;
  put_back_.push_back(std::move(hit));
  std::ranges::push_heap(put_back_, [this](const Hit& a, const Hit& b) { return IsBefore(b, a); });
}

}  // namespace cartwheel::server
