// An expression of APPLY and FILTER, such as `@price * 2 > 10 && exists(@name)`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "server/search/expression_functions.h"
#include "server/search/search_value.h"
#include "server/text/or_error.h"

namespace cartwheel::server {

class Expression {
 public:
  // Returns the column of a property. Errors here are whole replies.
  using Properties = std::function<OrError<size_t>(std::string_view name)>;

  static OrError<Expression> Parse(std::string_view text, const Properties& properties);

  // The result is missing if it depends on a field that the document lacks.
  OrError<SearchValue> Evaluate(const SearchRow& row) const { return Evaluate(parts_.back(), row); }
  // Missing counts as false.
  static bool IsTrue(const SearchValue& value);
  size_t size() const { return parts_.size(); }

 private:
  friend class ExpressionParser;

  enum class Kind : uint8_t {
    kConstant,
    kColumn,
    kCall,
    kNot,
    kNegate,
    kOr,
    kAnd,
    kEqual,
    kUnequal,
    kAtMost,
    kAtLeast,
    kLess,
    kGreater,
    kAdd,
    kSubtract,
    kMultiply,
    kDivide,
    kModulo,
    kPower
  };
  struct Part {
    Kind kind = Kind::kConstant;
    std::vector<size_t> operands{};  // earlier parts
    SearchValue constant{};
    size_t column = 0;
    const ExpressionFunction* function = nullptr;
  };

  OrError<SearchValue> Evaluate(const Part& part, const SearchRow& row) const;
  OrError<SearchValue> EvaluateLogic(const Part& part, const SearchRow& row) const;
  OrError<SearchValue> EvaluateCall(const Part& part, const SearchRow& row) const;
  static OrError<SearchValue> Compare(Kind kind, const SearchValue& a, const SearchValue& b);
  static OrError<SearchValue> Calculate(Kind kind, const SearchValue& a, const SearchValue& b);

  std::vector<Part> parts_;  // the last one is the whole
};

}  // namespace cartwheel::server
