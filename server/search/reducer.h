// What REDUCE makes of the rows of one group. Owners reduce their own rows, and the gateway merges
// their states. No result but a sum's last digits depends on the order of the rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

#include "server/search/search_value.h"

namespace cartwheel::server {

struct Reducer {
  enum class Kind : uint8_t {
    kCount,
    kSum,
    kMin,
    kMax,
    kAverage,
    kDeviation,
    kCountDistinct,
    kCountDistinctRoughly,  // it is exact too
    kList,
    kFirst,
    kQuantile,
    kSample
  };
  static constexpr std::string_view kNames[] = {"count",
                                                "sum",
                                                "min",
                                                "max",
                                                "avg",
                                                "stddev",
                                                "count_distinct",
                                                "count_distinctish",
                                                "tolist",
                                                "first_value",
                                                "quantile",
                                                "random_sample"};

  Kind kind = Kind::kCount;
  size_t result = 0;  // a column, as are the next two
  size_t input = 0;
  size_t by = 0;  // kFirst takes the row with the least value here; kSample goes by its hash
  bool is_descending = false;
  double amount = 0;  // the quantile, or the size of the sample
};

class ReducerState {
 public:
  // Both return by about how many bytes the state has grown.
  size_t Add(const Reducer& reducer, const SearchRow& row);
  // Accepts any value.
  size_t Merge(const Reducer& reducer, const SearchValue& state);
  SearchValue State(const Reducer& reducer) const;
  SearchValue Result(const Reducer& reducer) const;

 private:
  size_t AddValue(const Reducer& reducer, const SearchValue& value);
  void AddNumbers(const Reducer& reducer, double count, double value, double squares);
  size_t Keep(const Reducer& reducer, SearchValue value);

  // Of the rows or numbers so far: their sum, least, greatest or mean, and the sum of the squares
  // of their distances from the mean.
  double count_ = 0;
  double value_ = 0;
  double squares_ = 0;
  // Distinct values, numbers, or pairs of a rank and a value.
  std::multiset<SearchValue> kept_;
};

}  // namespace cartwheel::server
