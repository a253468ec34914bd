#include "server/search/expression.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "server/search/argument_reader.h"
#include "server/search/search_limits.h"
#include "server/search/words.h"
#include "server/text/text.h"

namespace cartwheel::server {

// Precedence climbing. After an error the text is empty, so each loop ends.
class ExpressionParser {
 public:
  using Kind = Expression::Kind;

  ExpressionParser(std::string_view text, const Expression::Properties& properties)
      : size_(text.size()), rest_(text), properties_(properties) {}

  OrError<Expression> Whole() {
    Binary(0);
    if (!Trimmed(rest_).empty()) FailHere();
    if (!error_.empty()) return std::unexpected(std::move(error_));
    return std::move(expression_);
  }

 private:
  struct Operator {
    std::string_view text;
    Kind kind;
    int level;
  };
  static constexpr int kComparison = 2;
  static constexpr int kPower = 5;
  static constexpr Operator kOperators[] = {
      {"||", Kind::kOr, 0},      {"&&", Kind::kAnd, 1},     {"==", Kind::kEqual, 2},
      {"!=", Kind::kUnequal, 2}, {"<=", Kind::kAtMost, 2},  {">=", Kind::kAtLeast, 2},
      {"<", Kind::kLess, 2},     {">", Kind::kGreater, 2},  {"+", Kind::kAdd, 3},
      {"-", Kind::kSubtract, 3}, {"*", Kind::kMultiply, 4}, {"/", Kind::kDivide, 4},
      {"%", Kind::kModulo, 4},   {"^", Kind::kPower, 5}};

  size_t Binary(int least_level) {
    size_t left = Unary();
    for (bool has_compared = false;;) {
      SkipSpace();
      const auto* const next = std::ranges::find_if(
          kOperators, [this](const Operator& each) { return rest_.starts_with(each.text); });
      if (next == std::end(kOperators) || next->level < least_level) return left;
      if (next->level == kComparison && std::exchange(has_compared, true)) return FailHere();
      rest_.remove_prefix(next->text.size());
      const size_t right = Nested(next->level == kPower ? kPower : next->level + 1);
      left = Add({.kind = next->kind, .operands = {left, right}});
    }
  }

  size_t Nested(int least_level) {
    if (++depth_ > kMostQueryLevels) Fail("ERR an expression can have at most 128 levels");
    const size_t part = error_.empty() ? Binary(least_level) : 0;
    --depth_;
    return part;
  }

  size_t Unary() {
    SkipSpace();
    if (const auto number = TakeNumber()) return Add({.constant = *number});
    if (Take('!')) return Add({.kind = Kind::kNot, .operands = {Nested(kPower + 1)}});
    if (Take('-')) return Add({.kind = Kind::kNegate, .operands = {Nested(kPower + 1)}});
    if (Take('@')) return Property();
    if (rest_.starts_with('"') || rest_.starts_with('\'')) return Add({.constant = TakeText()});
    if (!Take('(')) return Named();
    const size_t inner = Nested(0);
    return Take(')') ? inner : FailHere();
  }

  size_t Property() {
    const std::string name = TakeName();
    if (name.empty()) return FailHere();
    const OrError<size_t> column = properties_(name);
    return column ? Add({.kind = Kind::kColumn, .column = *column}) : Fail(column.error());
  }

  size_t Named() {
    const std::string name = TakeName();
    if (name.empty()) return FailHere();
    if (!Take('(')) {
      if (EqualsIgnoreCase(name, "null")) return Add({.constant = SearchValue::Null{}});
      return Fail(fmt::format("ERR Unknown symbol '{}'", Cited(name)));
    }
    Expression::Part call{.kind = Kind::kCall, .function = FindExpressionFunction(name)};
    if (call.function == nullptr)
      return Fail(fmt::format("ERR Unknown function name '{}'", Cited(name)));
    if (!Take(')')) {
      do call.operands.push_back(Nested(0));
      while (Take(','));
      if (!Take(')')) return FailHere();
    }
    if (call.operands.size() < call.function->least || call.operands.size() > call.function->most)
      return Fail(fmt::format("ERR Invalid number of arguments for function '{}'", Cited(name)));
    return Add(std::move(call));
  }

  std::optional<double> TakeNumber() {
    const std::string_view text = rest_.substr(rest_.starts_with('+') ? 1 : 0);
    double number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    const std::string_view behind = text.substr(static_cast<size_t>(end - text.data()));
    if (error != std::errc() || std::isnan(number) || (!behind.empty() && IsWordByte(behind[0])))
      return std::nullopt;
    rest_ = behind;
    return number;
  }

  std::string TakeName() {
    std::string name;
    while (!rest_.empty() && (IsWordByte(rest_[0]) || rest_[0] == '\\')) name += TakeEscaped();
    return name;
  }

  std::string TakeText() {
    const char quote = TakeEscaped();
    std::string text;
    while (!rest_.empty() && rest_[0] != quote) text += TakeEscaped();
    if (!Take(quote)) FailHere();
    return text;
  }

  char TakeEscaped() {
    if (rest_.size() > 1 && rest_[0] == '\\' && !IsWordByte(rest_[1])) rest_.remove_prefix(1);
    return std::exchange(rest_, rest_.substr(1))[0];
  }

  bool Take(char c) {
    SkipSpace();
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  void SkipSpace() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
  }

  size_t Add(Expression::Part part) {
    if (expression_.parts_.size() == kMostExpressionParts)
      return Fail("ERR an expression can have at most 1024 parts");
    expression_.parts_.push_back(std::move(part));
    return expression_.parts_.size() - 1;
  }

  size_t FailHere() {
    return Fail(fmt::format("Syntax error at offset {} near '{}'", size_ - rest_.size(),
                            Cited(rest_.substr(0, rest_.find(' ')))));
  }

  size_t Fail(std::string error) {
    if (error_.empty()) error_ = std::move(error);
    rest_ = {};
    return 0;
  }

  size_t size_;
  std::string_view rest_;
  const Expression::Properties& properties_;
  Expression expression_;
  int depth_ = 0;
  std::string error_;
};

OrError<Expression> Expression::Parse(std::string_view text, const Properties& properties) {
  return ExpressionParser(text, properties).Whole();
}

bool Expression::IsTrue(const SearchValue& value) {
  if (value.number() != nullptr) return *value.number() != 0;
  if (value.text() != nullptr) return !value.text()->empty();
  return value.list() != nullptr && !value.list()->empty();
}

OrError<SearchValue> Expression::Evaluate(const Part& part, const SearchRow& row) const {
  if (part.kind == Kind::kConstant) return part.constant;
  if (part.kind == Kind::kColumn) return row[part.column];
  if (part.kind == Kind::kCall) return EvaluateCall(part, row);
  if (part.kind == Kind::kOr || part.kind == Kind::kAnd) return EvaluateLogic(part, row);
  OrError<SearchValue> a = Evaluate(parts_[part.operands[0]], row);
  if (!a || a->is_missing()) return a;
  if (part.kind == Kind::kNot) return IsTrue(*a) ? 0.0 : 1.0;
  if (part.kind == Kind::kNegate) return Calculate(Kind::kSubtract, 0.0, *a);
  OrError<SearchValue> b = Evaluate(parts_[part.operands[1]], row);
  if (!b || b->is_missing()) return b;
  return part.kind < Kind::kAdd ? Compare(part.kind, *a, *b) : Calculate(part.kind, *a, *b);
}

OrError<SearchValue> Expression::EvaluateLogic(const Part& part, const SearchRow& row) const {
  const bool decisive = part.kind == Kind::kOr;
  for (const size_t operand : part.operands) {
    OrError<SearchValue> value = Evaluate(parts_[operand], row);
    if (!value) return value;
    if (IsTrue(*value) == decisive) return decisive ? 1.0 : 0.0;
  }
  return decisive ? 0.0 : 1.0;
}

OrError<SearchValue> Expression::EvaluateCall(const Part& part, const SearchRow& row) const {
  const ExpressionFunction& function = *part.function;
  if (function.call == nullptr) {
    OrError<SearchValue> condition = Evaluate(parts_[part.operands[0]], row);
    if (!condition) return condition;
    if (part.operands.size() == 1) return condition->is_missing() ? 0.0 : 1.0;
    return Evaluate(parts_[part.operands[IsTrue(*condition) ? 1 : 2]], row);
  }
  SearchValue::List arguments;
  for (const size_t operand : part.operands) {
    OrError<SearchValue> value = Evaluate(parts_[operand], row);
    if (!value || value->is_missing()) return value;
    arguments.push_back(*std::move(value));
  }
  return function.call(arguments).transform_error([&function](const std::string& error) {
    return fmt::format("ERR function '{}' {}", function.name, error);
  });
}

// A list stands for its first value. Null comes before all else, and a number makes the other side
// a number.
OrError<SearchValue> Expression::Compare(Kind kind, const SearchValue& a, const SearchValue& b) {
  const auto first_of = [](const SearchValue& value) {
    return value.list()->empty() ? SearchValue::Null{} : value.list()->front();
  };
  if (a.list() != nullptr) return Compare(kind, first_of(a), b);
  if (b.list() != nullptr) return Compare(kind, a, first_of(b));
  std::partial_ordering order = a <=> b;
  if (a.has_value() && b.has_value() && (a.number() != nullptr || b.number() != nullptr)) {
    const auto x = a.AsNumber();
    const auto y = b.AsNumber();
    if ((!x || !y) && kind != Kind::kEqual && kind != Kind::kUnequal)
      return std::unexpected("ERR Error converting string '" + Cited(*(x ? b : a).text()) +
                             "' to number");
    order = x && y ? *x <=> *y : std::partial_ordering::unordered;
  }
  const bool holds = kind == Kind::kEqual     ? order == 0
                     : kind == Kind::kUnequal ? order != 0
                     : kind == Kind::kAtMost  ? order <= 0
                     : kind == Kind::kAtLeast ? order >= 0
                     : kind == Kind::kLess    ? order < 0
                                              : order > 0;
  return holds ? 1.0 : 0.0;
}

OrError<SearchValue> Expression::Calculate(Kind kind, const SearchValue& a, const SearchValue& b) {
  const auto x = a.AsNumber();
  const auto y = b.AsNumber();
  if (!x || !y) return std::unexpected("ERR Invalid numeric value in an expression");
  switch (kind) {
    case Kind::kAdd: return *x + *y;
    case Kind::kSubtract: return *x - *y;
    case Kind::kMultiply: return *x * *y;
    case Kind::kDivide: return *x / *y;
    case Kind::kModulo: return std::fmod(*x, *y);
    default: return std::pow(*x, *y);
  }
}

}  // namespace cartwheel::server
