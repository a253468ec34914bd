// The *steps* that the rows of a search go through, and their run in slices.
//
// Each owner runs the steps up to the first one that needs all rows, and that one for its own rows.
// The gateway runs that one again for the rows of all owners, and then the others. A node without
// peers is both.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "server/search/budget.h"
#include "server/search/expression.h"
#include "server/search/reducer.h"

namespace cartwheel::server {

struct ApplyStep {
  Expression expression;
  size_t column;
  std::string name;
};
struct FilterStep {
  Expression expression;
};
// SORTBY and LIMIT. Its last keys tell all rows apart, and a missing value comes last.
struct ArrangeStep {
  struct Key {
    size_t column;
    bool is_descending = false;
  };
  std::vector<Key> keys{};
  uint64_t offset = 0;
  uint64_t count = 0;
};
// Its rows come in the order of their groups.
struct GroupStep {
  std::vector<size_t> by{};  // columns
  std::vector<Reducer> reducers{};
};
using SearchStep = std::variant<ApplyStep, FilterStep, ArrangeStep, GroupStep>;

// Rows, with the memory that they take.
class RowQueue {
 public:
  bool empty() const { return rows_.empty(); }
  size_t size() const { return rows_.size(); }
  size_t memory_bytes() const { return bytes_; }
  void Push(SearchRow row);
  SearchRow Pop();

 private:
  std::deque<SearchRow> rows_;
  size_t bytes_ = 0;
};

class Aggregation {
 public:
  enum class Role : uint8_t { kOwner, kGateway };

  // `steps` must outlive this object. Each row has so many columns.
  Aggregation(std::span<const SearchStep> steps, size_t columns, Role role);

  void Add(SearchRow row, Budget& budget) { Pass(0, std::move(row), budget); }
  // Counts rows that exist, whether they are added or not. The first `skipped` ones are not.
  void Count(uint64_t total, uint64_t skipped);
  // Call after the last row, until it returns true.
  bool Finish(Budget& budget);

  // How many rows there are without LIMIT.
  uint64_t total() const { return total_ - std::min(total_, filtered_); }
  RowQueue& rows() { return rows_; }
  // Once there is an error, which is a reply, no row is taken.
  const std::string& error() const { return error_; }

 private:
  // What a step that needs all rows has of them.
  struct Held {
    std::vector<SearchRow> heap;    // the last row first
    std::vector<SearchRow> sorted;  // the first row last
    uint64_t passed = 0;
    std::map<SearchRow, std::vector<ReducerState>> groups;
  };

  void Pass(size_t step, SearchRow row, Budget& budget);
  void Hold(const ArrangeStep& arrange, Held& held, SearchRow row, Budget& budget);
  void HoldEach(size_t step, const SearchRow& row, Budget& budget);
  void Hold(const GroupStep& group, Held& held, SearchRow key, const SearchRow& row, bool merges,
            Budget& budget);
  bool Release(const ArrangeStep& arrange, Held& held, Budget& budget);
  bool Release(const GroupStep& group, Held& held, Budget& budget);

  std::span<const SearchStep> steps_;
  size_t columns_;
  Role role_;
  std::vector<Held> held_;  // for each step
  size_t finished_ = 0;     // steps
  size_t held_bytes_ = 0;
  uint64_t total_ = 0;
  uint64_t filtered_ = 0;
  uint64_t skipped_ = 0;
  RowQueue rows_;
  std::string error_;
};

}  // namespace cartwheel::server
