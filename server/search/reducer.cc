#include "server/search/reducer.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <utility>

#include "cluster/base/rendezvous.h"

namespace cartwheel::server {
namespace {

using ReducerKind = Reducer::Kind;

double RankInSample(const SearchValue& value) {
  std::string bytes;
  cluster::ByteWriter out(bytes);
  value.Encode(out);
  uint64_t hash = 0;
  for (const char c : bytes) hash = cluster::Mix(hash + static_cast<uint8_t>(c) + 1);
  return static_cast<double>(hash);
}

SearchValue SecondOf(const SearchValue& pair) {
  return pair.list() != nullptr && pair.list()->size() == 2 ? pair.list()->back() : SearchValue();
}

}  // namespace

size_t ReducerState::Add(const Reducer& reducer, const SearchRow& row) {
  const SearchValue& input = row[reducer.input];
  const SearchValue& by = row[reducer.by];
  if (reducer.kind == ReducerKind::kCount) return ++count_, 0;
  if (reducer.kind == ReducerKind::kFirst)
    return by.has_value() && !input.is_missing() ? Keep(reducer, SearchValue::List{by, input}) : 0;
  if (!input.has_value()) return 0;
  if (reducer.kind == ReducerKind::kSample)
    return Keep(reducer, SearchValue::List{RankInSample(by), input});
  const bool is_of_rows = reducer.kind == ReducerKind::kCountDistinct ||
                          reducer.kind == ReducerKind::kCountDistinctRoughly;
  if (input.list() == nullptr || is_of_rows) return AddValue(reducer, input);
  size_t bytes = 0;
  for (const SearchValue& each : *input.list()) bytes += AddValue(reducer, each);
  return bytes;
}

// As in Redis, a reducer of numbers passes over any other value.
size_t ReducerState::AddValue(const Reducer& reducer, const SearchValue& value) {
  if (reducer.kind > ReducerKind::kDeviation && reducer.kind != ReducerKind::kQuantile)
    return Keep(reducer, value);
  const std::optional<double> number = value.AsNumber();
  if (number && reducer.kind == ReducerKind::kQuantile) return Keep(reducer, *number);
  if (number) AddNumbers(reducer, 1, *number, 0);
  return 0;
}

// The deviation is merged as by Chan, Golub and LeVeque, 1979.
void ReducerState::AddNumbers(const Reducer& reducer, double count, double value, double squares) {
  if (count == 0) return;
  if (count_ == 0) {
    value_ = value;
  } else if (reducer.kind == ReducerKind::kMin || reducer.kind == ReducerKind::kMax) {
    value_ =
        reducer.kind == ReducerKind::kMin ? std::fmin(value_, value) : std::fmax(value_, value);
  } else if (reducer.kind == ReducerKind::kDeviation) {
    squares += (value - value_) * (value - value_) * count_ * count / (count_ + count);
    value_ += (value - value_) * count / (count_ + count);
  } else {
    value_ += value;
  }
  count_ += count;
  squares_ += squares;
}

size_t ReducerState::Keep(const Reducer& reducer, SearchValue value) {
  constexpr size_t kNodeOfSet = 48;
  if (reducer.kind <= ReducerKind::kList && kept_.contains(value)) return 0;
  const size_t bytes = kNodeOfSet + value.memory_bytes();
  kept_.insert(std::move(value));
  const double most = reducer.kind == ReducerKind::kFirst    ? 1
                      : reducer.kind == ReducerKind::kSample ? reducer.amount
                                                             : INFINITY;
  if (static_cast<double>(kept_.size()) <= most) return bytes;
  kept_.erase(reducer.is_descending ? kept_.begin() : std::prev(kept_.end()));
  return 0;
}

SearchValue ReducerState::State(const Reducer& reducer) const {
  return reducer.kind <= ReducerKind::kDeviation ? SearchValue::List{count_, value_, squares_}
                                                 : SearchValue::List(kept_.begin(), kept_.end());
}

size_t ReducerState::Merge(const Reducer& reducer, const SearchValue& state) {
  if (state.list() == nullptr) return 0;
  const SearchValue::List& parts = *state.list();
  size_t bytes = 0;
  if (reducer.kind > ReducerKind::kDeviation) {
    for (const SearchValue& each : parts) bytes += Keep(reducer, each);
  } else if (parts.size() == 3) {
    AddNumbers(reducer, parts[0].AsNumber().value_or(0), parts[1].AsNumber().value_or(0),
               parts[2].AsNumber().value_or(0));
  }
  return bytes;
}

SearchValue ReducerState::Result(const Reducer& reducer) const {
  const auto size = static_cast<double>(kept_.size());
  switch (reducer.kind) {
    case ReducerKind::kCount: return count_;
    case ReducerKind::kSum: return count_ == 0 ? NAN : value_;
    case ReducerKind::kMin: return count_ == 0 ? INFINITY : value_;
    case ReducerKind::kMax: return count_ == 0 ? -INFINITY : value_;
    case ReducerKind::kAverage: return count_ == 0 ? NAN : value_ / count_;
    case ReducerKind::kDeviation: return count_ < 2 ? 0 : std::sqrt(squares_ / (count_ - 1));
    case ReducerKind::kCountDistinct:
    case ReducerKind::kCountDistinctRoughly: return size;
    case ReducerKind::kList: return State(reducer);
    case ReducerKind::kFirst: return kept_.empty() ? SearchValue::Null{} : SecondOf(*kept_.begin());
    case ReducerKind::kQuantile:
      if (kept_.empty()) return NAN;
      return *std::next(kept_.begin(), static_cast<std::ptrdiff_t>(
                                           std::max(std::ceil(reducer.amount * size) - 1, 0.0)));
    case ReducerKind::kSample: break;
  }
  SearchValue::List sample;
  for (const SearchValue& each : kept_) sample.push_back(SecondOf(each));
  return sample;
}

}  // namespace cartwheel::server
