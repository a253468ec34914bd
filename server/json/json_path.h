// A parsed path into a JSON document (docs/types.md). It is a JSONPath such as $..a[?(@.b>1)], or a
// *legacy* path such as .a.b, for which commands reply with one value.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <forward_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/json/json_rules.h"

namespace cartwheel::server {

struct JsonFilter;

struct JsonStep {
  enum class Kind : uint8_t { kName, kIndex, kSlice, kChildren, kDescendants, kFilter };
  Kind kind = Kind::kName;
  bool is_in_union = false;  // it begins where the step before it begins, as the 1 in [0,1]
  std::string_view name{};
  int64_t index = 0;  // also where a slice begins
  int64_t end = INT64_MAX;
  int64_t stride = 1;
  const JsonFilter* filter = nullptr;
};
using JsonSteps = boost::container::small_vector<JsonStep, 4>;

struct JsonFilter {
  enum class Kind : uint8_t {
    kEqual,
    kUnequal,
    kAtMost,
    kAtLeast,
    kMatches,
    kLess,
    kGreater,
    kExists,
    kNot,
    kAll,
    kAny
  };
  struct Operand {
    std::string_view literal{};  // the text of a value; without one it is a path
    bool is_from_root = false;
    JsonSteps steps{};
  };
  Kind kind = Kind::kExists;
  Operand left{};
  Operand right{};
  std::vector<const JsonFilter*> parts{};  // of the last three kinds
};

struct JsonPath {
  static constexpr size_t kMostBytes = 128 << 10;
  static constexpr int kMostNesting = 32;  // of filters and parentheses

  // Accepts any bytes, which must outlive the path.
  JsonPath(std::string_view path, const JsonRules& rules);
  JsonPath(const JsonPath&) = delete;
  JsonPath& operator=(const JsonPath&) = delete;

  static bool IsLegacy(std::string_view path, const JsonRules& rules);
  bool is_root() const { return steps.empty() && !error; }
  bool has_descent() const;
  // Whether it matches one value at most.
  bool is_static() const;

  std::string_view text;
  bool is_legacy;
  JsonSteps steps;  // up to the error
  std::optional<JsonError> error;
  // What the steps point to.
  std::forward_list<JsonFilter> filters;
  std::forward_list<std::string> strings;
};

}  // namespace cartwheel::server
