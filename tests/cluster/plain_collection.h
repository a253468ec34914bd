// A Collection as plainly as it can be written: a vector in order. Others are held against it, and
// operations are tested on it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/record/collection.h"

namespace cartwheel::cluster {

class PlainCollection : public Collection {
 public:
  struct Owned {
    std::string name;
    std::string value;
    double score = 0;
    ExpireAt expire_at = kNoExpiry;

    bool operator==(const Owned&) const = default;
  };

  explicit PlainCollection(Type type, std::vector<Owned> items = {}) : type_(type) {
    for (Owned& item : items) Place(std::move(item));
  }

  const std::vector<Owned>& items() const { return items_; }

  Type type() const override { return type_; }
  uint64_t size() const override { return items_.size(); }
  std::string_view Keep(std::string bytes) override { return kept_.emplace_back(std::move(bytes)); }

  std::optional<Item> Find(std::string_view name) override {
    const auto found = Look(name);
    return found == items_.end() ? std::nullopt : std::optional(Show(*found));
  }
  std::optional<uint64_t> RankOf(std::string_view name) override {
    const auto found = Look(name);
    if (found == items_.end()) return std::nullopt;
    return static_cast<uint64_t>(found - items_.begin());
  }
  void Put(const Item& item) override {
    Owned owned{std::string(item.name), std::string(item.value), item.score, item.expire_at};
    const auto found = Look(item.name);
    if (found != items_.end() && type_ != Type::kSortedSet) {
      *found = std::move(owned);
      return;
    }
    if (found != items_.end()) items_.erase(found);
    Place(std::move(owned));
  }
  bool Remove(std::string_view name) override {
    const auto found = Look(name);
    if (found == items_.end()) return false;
    items_.erase(found);
    return true;
  }
  void AddInteger(std::string_view name, int64_t delta) override {
    const auto found = Find(name);
    const int64_t before = found ? std::stoll(std::string(found->value)) : 0;
    const std::string sum = std::to_string(before + delta);
    Put({.name = name, .value = sum, .expire_at = found ? found->expire_at : kNoExpiry});
  }
  void AddScore(std::string_view name, double delta) override {
    const auto found = Find(name);
    Put({.name = name, .score = (found ? found->score : 0) + delta});
  }
  void Expire(std::string_view name, ExpireAt expire_at) override {
    Look(name)->expire_at = expire_at;
  }
  // In their order, which changes only while nobody looks.
  ScanPlace Scan(ScanPlace from, size_t count, const Each& each) override {
    Range(from, count, each);
    return from + count >= size() ? 0 : from + count;
  }

  void Range(uint64_t first, uint64_t count, const Each& each) override {
    for (uint64_t i = first; i < size() && count > 0; ++i, --count) each(Show(items_[i]));
  }
  void RangeBack(uint64_t first, uint64_t count, const Each& each) override {
    if (first >= size()) return;
    for (uint64_t i = first + 1; i > 0 && count > 0; --i, --count) each(Show(items_[i - 1]));
  }
  Item At(uint64_t rank) override { return Show(items_.at(rank)); }
  void Erase(uint64_t first, uint64_t count) override {
    const auto begin = items_.begin() + static_cast<ptrdiff_t>(first);
    items_.erase(begin, begin + static_cast<ptrdiff_t>(count));
  }

  void EraseEach(std::span<const uint64_t> ranks) override {
    for (size_t i = ranks.size(); i > 0; --i) Erase(ranks[i - 1], 1);
  }

  uint64_t CountBelow(double score, bool with_equal) override {
    return static_cast<uint64_t>(std::ranges::count_if(items_, [&](const Owned& item) {
      return item.score < score || (with_equal && item.score == score);
    }));
  }
  uint64_t CountBefore(std::string_view member, bool with_equal) override {
    return static_cast<uint64_t>(std::ranges::count_if(items_, [&](const Owned& item) {
      return item.name < member || (with_equal && item.name == member);
    }));
  }

  void Insert(uint64_t rank, std::span<const std::string_view> values) override {
    auto at = items_.begin() + static_cast<ptrdiff_t>(rank);
    for (const std::string_view value : values) {
      at = items_.insert(at, {.name = {}, .value = std::string(value)}) + 1;
    }
  }
  void Replace(uint64_t rank, std::string_view value) override { items_.at(rank).value = value; }

 private:
  std::vector<Owned>::iterator Look(std::string_view name) {
    return std::ranges::find(items_, name, &Owned::name);
  }
  static Item Show(const Owned& owned) {
    return {.name = owned.name,
            .value = owned.value,
            .score = owned.score,
            .expire_at = owned.expire_at};
  }
  void Place(Owned item) {
    auto at = items_.end();
    if (type_ == Type::kSortedSet) {
      at = std::ranges::find_if(items_, [&](const Owned& other) {
        return std::tie(item.score, item.name) < std::tie(other.score, other.name);
      });
    }
    items_.insert(at, std::move(item));
  }

  Type type_;
  std::vector<Owned> items_;
  std::deque<std::string> kept_;
};

}  // namespace cartwheel::cluster
