#include "server/search/aggregation.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "server/search/argument_reader.h"
#include "server/search/search_limits.h"

namespace cartwheel::server {
namespace {

bool NeedsAllRows(const SearchStep& step) {
  return std::holds_alternative<ArrangeStep>(step) || std::holds_alternative<GroupStep>(step);
}

std::span<const SearchStep> StepsOf(Aggregation::Role role, std::span<const SearchStep> all) {
  const auto shared = std::ranges::find_if(all, NeedsAllRows);
  if (role == Aggregation::Role::kGateway) return {shared, all.end()};
  return {all.begin(), shared == all.end() ? shared : shared + 1};
}

auto OrderOf(const ArrangeStep& arrange) {
  return [&arrange](const SearchRow& a, const SearchRow& b) {
    for (const auto [column, is_descending] : arrange.keys) {
      if (a[column].is_missing() != b[column].is_missing()) return b[column].is_missing();
      if (const auto order = a[column] <=> b[column]; order != 0)
        return is_descending ? order > 0 : order < 0;
    }
    return false;
  };
}

size_t NanosecondsInTree(size_t size) {
  return 100 + 60 * static_cast<size_t>(std::bit_width(size));
}

}  // namespace

void RowQueue::Push(SearchRow row) {
  bytes_ += MemoryBytesOf(row);
  rows_.push_back(std::move(row));
}

SearchRow RowQueue::Pop() {
  SearchRow row = std::move(rows_.front());
  rows_.pop_front();
  bytes_ -= MemoryBytesOf(row);
  return row;
}

Aggregation::Aggregation(std::span<const SearchStep> steps, size_t columns, Role role)
    : steps_(StepsOf(role, steps)), columns_(columns), role_(role), held_(steps_.size()) {}

void Aggregation::Count(uint64_t total, uint64_t skipped) {
  total_ += total;
  skipped_ += skipped;
}

void Aggregation::Pass(size_t step, SearchRow row, Budget& budget) {
  budget.Spend(50 + 20 * columns_);
  for (; step < steps_.size() && error_.empty() && !NeedsAllRows(steps_[step]); ++step) {
    const auto* const apply = std::get_if<ApplyStep>(&steps_[step]);
    const Expression& expression =
        apply != nullptr ? apply->expression : std::get<FilterStep>(steps_[step]).expression;
    OrError<SearchValue> value = expression.Evaluate(row);
    budget.Spend(60 * expression.size() + (value ? value->memory_bytes() : 0));
    if (!value) {
      error_ = std::move(value.error());
    } else if (apply == nullptr) {
      if (!Expression::IsTrue(*value)) return void(++filtered_);
    } else if (value->is_missing()) {
      error_ =
          "ERR Could not find the value for a parameter name, consider using EXISTS if applicable, "
          "for " +
          Cited(apply->name);
    } else {
      row[apply->column] = *std::move(value);
      if (MemoryBytesOf(row) > kMostSearchBytes) error_ = kTooLargeSearch;
    }
  }
  if (!error_.empty()) return;
  if (step == steps_.size()) {
    rows_.Push(std::move(row));
  } else if (const auto* const arrange = std::get_if<ArrangeStep>(&steps_[step])) {
    Hold(*arrange, held_[step], std::move(row), budget);
  } else {
    HoldEach(step, row, budget);
  }
  if (held_bytes_ + rows_.memory_bytes() > kMostSearchBytes) error_ = kTooLargeSearch;
}

void Aggregation::Hold(const ArrangeStep& arrange, Held& held, SearchRow row, Budget& budget) {
  budget.Spend(NanosecondsInTree(held.heap.size()));
  held_bytes_ += MemoryBytesOf(row);
  held.heap.push_back(std::move(row));
  std::ranges::push_heap(held.heap, OrderOf(arrange));
  if (held.heap.size() <= arrange.offset + arrange.count) return;
  std::ranges::pop_heap(held.heap, OrderOf(arrange));
  held_bytes_ -= MemoryBytesOf(held.heap.back());
  held.heap.pop_back();
}

// A row with a list is in the group of each of its values.
void Aggregation::HoldEach(size_t step, const SearchRow& row, Budget& budget) {
  const GroupStep& group = std::get<GroupStep>(steps_[step]);
  const bool merges = role_ == Role::kGateway && step == 0;
  const auto values_of = [&](size_t column) {
    const SearchValue::List* const list = merges ? nullptr : row[column].list();
    return list == nullptr || list->empty() ? std::span(&row[column], 1) : std::span(*list);
  };
  size_t groups = 1;
  for (const size_t column : group.by)
    groups = std::min(groups * values_of(column).size(), kMostGroupsOfRow + 1);
  if (groups > kMostGroupsOfRow) return void(error_ = "ERR a row can be in at most 10000 groups");
  for (size_t i = 0; i < groups && held_bytes_ <= kMostSearchBytes; ++i) {
    SearchRow key;
    key.reserve(group.by.size());
    for (size_t rest = i; const size_t column : group.by) {
      const std::span<const SearchValue> values = values_of(column);
      const SearchValue& value = values[std::exchange(rest, rest / values.size()) % values.size()];
      key.push_back(value.is_missing() ? SearchValue::Null{} : value);
    }
    Hold(group, held_[step], std::move(key), row, merges, budget);
  }
}

void Aggregation::Hold(const GroupStep& group, Held& held, SearchRow key, const SearchRow& row,
                       bool merges, Budget& budget) {
  budget.Spend(NanosecondsInTree(held.groups.size()) + 150 * group.reducers.size());
  const auto [at, is_new] = held.groups.try_emplace(std::move(key), group.reducers.size());
  if (is_new)
    held_bytes_ += MemoryBytesOf(at->first) + sizeof(ReducerState) * (1 + group.reducers.size());
  for (size_t i = 0; i < group.reducers.size(); ++i) {
    const Reducer& reducer = group.reducers[i];
    const size_t grown = merges ? at->second[i].Merge(reducer, row[reducer.result])
                                : at->second[i].Add(reducer, row);
    budget.Spend(4 * grown);
    held_bytes_ += grown;
  }
}

bool Aggregation::Finish(Budget& budget) {
  for (; finished_ < steps_.size() && error_.empty(); ++finished_) {
    const auto* const arrange = std::get_if<ArrangeStep>(&steps_[finished_]);
    const auto* const group = std::get_if<GroupStep>(&steps_[finished_]);
    if (arrange != nullptr && !Release(*arrange, held_[finished_], budget)) return false;
    if (group != nullptr && !Release(*group, held_[finished_], budget)) return false;
  }
  return true;
}

bool Aggregation::Release(const ArrangeStep& arrange, Held& held, Budget& budget) {
  for (; !held.heap.empty(); held.heap.pop_back()) {
    if (budget.is_spent()) return false;
    budget.Spend(NanosecondsInTree(held.heap.size()));
    std::ranges::pop_heap(held.heap, OrderOf(arrange));
    held.sorted.push_back(std::move(held.heap.back()));
  }
  const uint64_t offset =
      role_ == Role::kOwner ? 0 : arrange.offset - std::min(arrange.offset, skipped_);
  for (; !held.sorted.empty(); held.sorted.pop_back(), ++held.passed) {
    if (budget.is_spent()) return false;
    held_bytes_ -= MemoryBytesOf(held.sorted.back());
    if (held.passed >= offset) Pass(finished_ + 1, std::move(held.sorted.back()), budget);
  }
  return true;
}

bool Aggregation::Release(const GroupStep& group, Held& held, Budget& budget) {
  if (held.passed == 0) total_ = held.groups.size(), filtered_ = 0;
  for (; !held.groups.empty(); ++held.passed) {
    if (budget.is_spent()) return false;
    auto node = held.groups.extract(held.groups.begin());
    held_bytes_ -= std::min(held_bytes_, MemoryBytesOf(node.key()) +
                                             sizeof(ReducerState) * (1 + group.reducers.size()));
    SearchRow row(columns_);
    for (size_t i = 0; i < group.by.size(); ++i) row[group.by[i]] = std::move(node.key()[i]);
    for (size_t i = 0; i < group.reducers.size(); ++i) {
      const Reducer& reducer = group.reducers[i];
      row[reducer.result] = role_ == Role::kOwner ? node.mapped()[i].State(reducer)
                                                  : node.mapped()[i].Result(reducer);
    }
    budget.Spend(200 + MemoryBytesOf(row));
    Pass(finished_ + 1, std::move(row), budget);
  }
  return true;
}

}  // namespace cartwheel::server
