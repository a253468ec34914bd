#include "server/json/json_path.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "server/json/json_tree.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr auto kEndsName = [] {
  std::array<bool, 256> ends{};
  for (const char c : std::string_view(".[]()<>=!'\"|& \t\r\n"))
    ends[static_cast<uint8_t>(c)] = true;
  return ends;
}();

// Each function returns false at the first byte that does not fit.
class PathParser {
 public:
  PathParser(JsonPath& path, const JsonRules& rules)
      : path_(path), rest_(path.text), is_of_valkey_(rules.is_of_valkey) {}

  bool Whole() {
    if (rest_.empty()) return is_of_valkey_;
    if (!path_.is_legacy) rest_.remove_prefix(1);
    if (path_.is_legacy && rest_ == ".") return true;
    if (!rest_.empty() && !IsAtStep() && !Name(path_.steps)) return false;
    return Steps(path_.steps) && rest_.empty();
  }
  JsonError Error() const {
    if (nesting_ > JsonPath::kMostNesting)
      return {"LIMIT", fmt::format("the path nests more than {} filters and parentheses",
                                   JsonPath::kMostNesting)};
    return {"SYNTAXERR",
            fmt::format("syntax error at byte {} of the path '{}'",
                        path_.text.size() - rest_.size() + 1, ShownInError(path_.text, 100))};
  }

 private:
  using enum JsonStep::Kind;

  bool IsAtStep() const { return rest_.starts_with('.') || rest_.starts_with('['); }
  bool IsAtQuote() const { return rest_.starts_with('"') || rest_.starts_with('\''); }
  void SkipSpace() {
    while (!rest_.empty() && static_cast<uint8_t>(rest_[0]) <= ' ') rest_.remove_prefix(1);
  }
  bool Take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  bool TakeWord(std::string_view word) {
    SkipSpace();
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }

  bool Steps(JsonSteps& steps) {
    while (IsAtStep()) {
      if (Take('.') && Take('.')) {
        steps.push_back({kDescendants});
        if (rest_.empty() && is_of_valkey_) break;
      }
      const size_t before = steps.size();
      if (Take('[') ? Selector(steps) && TakeWord("]") : Name(steps)) continue;
      steps.resize(before);
      return false;
    }
    return true;
  }
  bool Name(JsonSteps& steps) {
    const std::string_view name(
        rest_.begin(), std::ranges::find_if(rest_, [](uint8_t c) { return kEndsName[c]; }));
    rest_.remove_prefix(name.size());
    if (!name.empty()) steps.push_back({.kind = name == "*" ? kChildren : kName, .name = name});
    return !name.empty();
  }
  bool Selector(JsonSteps& steps) {
    if (TakeWord("*")) {
      steps.push_back({kChildren});
      return true;
    }
    if (Take('?'))
      return Joined(JsonFilter::Kind::kAny, steps.emplace_back(JsonStep{kFilter}).filter);
    for (bool is_in_union = false;; is_in_union = true) {
      SkipSpace();
      JsonStep& step = steps.emplace_back(JsonStep{IsAtQuote() ? kName : kIndex, is_in_union});
      const bool is_read = step.kind == kName ? Quoted(step.name) : Integer(step.index);
      if (step.kind == kIndex && !is_in_union && TakeWord(":")) return Slice(step);
      if (!is_read || !TakeWord(",")) return is_read;
    }
  }
  bool Slice(JsonStep& step) {
    step.kind = kSlice;
    Integer(step.end);
    if (TakeWord(":")) Integer(step.stride);
    return step.stride > 0 || (step.stride < 0 && is_of_valkey_);
  }
  bool Integer(int64_t& number) {
    SkipSpace();
    const auto [end, error] =
        std::from_chars(rest_.begin() + (rest_.starts_with('+') ? 1 : 0), rest_.end(), number);
    if (error == std::errc()) rest_ = {end, rest_.end()};
    return error == std::errc();
  }
  // The escapes are those of JSON, and \'. Any other backslash stands for itself, as a regular
  // expression needs it.
  bool Quoted(std::string_view& text) {
    size_t end = 1;
    while (end < rest_.size() && rest_[end] != rest_[0]) end += rest_[end] == '\\' ? 2 : 1;
    if (end >= rest_.size()) return false;
    text = rest_.substr(1, end - 1);
    rest_.remove_prefix(end + 1);
    if (!text.contains('\\')) return true;
    std::string json = "\"";
    for (size_t i = 0; i < text.size(); ++i) {
      if (text[i] == '"') {
        json += '\\';
      } else if (text[i] == '\\') {
        if (text[++i] != '\'')
          json += std::string_view(R"("\/bfnrtu)").contains(text[i]) ? "\\" : "\\\\";
      }
      json += text[i];
    }
    if (!Leaf(json + '"', text)) return false;
    text.remove_prefix(1);
    return true;
  }
  bool Leaf(std::string_view json, std::string_view& text) {
    const auto tree = ParseJsonTree(json, {});
    if (!tree || !tree->is_string()) return false;
    text = path_.strings.emplace_front(TextOfTree(*tree));
    return true;
  }

  bool Joined(JsonFilter::Kind kind, const JsonFilter*& filter) {
    const bool is_any = kind == JsonFilter::Kind::kAny;
    std::vector<const JsonFilter*> parts;
    do {
      if (!(is_any ? Joined(JsonFilter::Kind::kAll, filter) : Nested(filter))) return false;
      parts.push_back(filter);
    } while (TakeWord(is_any ? "||" : "&&"));
    if (parts.size() > 1)
      filter = &path_.filters.emplace_front(JsonFilter{.kind = kind, .parts = std::move(parts)});
    return true;
  }
  bool Nested(const JsonFilter*& filter) {
    if (++nesting_ > JsonPath::kMostNesting || !Condition(filter)) return false;
    --nesting_;
    return true;
  }
  bool Condition(const JsonFilter*& filter) {
    static constexpr std::string_view kSigns[] = {
        "==", "!=", "<=", ">=", "=~", "<", ">"};  // by JsonFilter::Kind
    if (TakeWord("(")) return Joined(JsonFilter::Kind::kAny, filter) && TakeWord(")");
    JsonFilter& made = path_.filters.emplace_front();
    filter = &made;
    if (Take('!')) {
      made.kind = JsonFilter::Kind::kNot;
      return Nested(made.parts.emplace_back());
    }
    if (!Operand(made.left)) return false;
    const auto* const sign =
        std::ranges::find_if(kSigns, [this](std::string_view each) { return TakeWord(each); });
    made.kind = static_cast<JsonFilter::Kind>(sign - kSigns);
    return made.kind == JsonFilter::Kind::kExists || Operand(made.right);
  }
  bool Operand(JsonFilter::Operand& operand) {
    operand.is_from_root = TakeWord("$");
    if (operand.is_from_root || Take('@')) return Steps(operand.steps);
    if (IsAtQuote()) {
      if (!Quoted(operand.literal)) return false;
      operand.literal = path_.strings.emplace_front('"' + std::string(operand.literal));
      return true;
    }
    const std::string_view word(rest_.begin(), std::ranges::find_if(rest_, [](uint8_t c) {
                                  return c != '.' && kEndsName[c];
                                }));
    if (!Leaf(word, operand.literal)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }

  JsonPath& path_;
  std::string_view rest_;
  bool is_of_valkey_;
  int nesting_ = 0;
};

}  // namespace

JsonPath::JsonPath(std::string_view path, const JsonRules& rules)
    : text(path), is_legacy(IsLegacy(path, rules)) {
  if (path.size() > kMostBytes) {
    error = {"LIMIT", "the path is longer than " + std::to_string(kMostBytes) + " bytes"};
  } else if (PathParser parser(*this, rules); !parser.Whole()) {
    error = parser.Error();
  }
}

bool JsonPath::IsLegacy(std::string_view path, const JsonRules& rules) {
  return !path.starts_with('$') ||
         (path.size() > 1 && path[1] != '.' && path[1] != '[' && !rules.is_of_valkey);
}

bool JsonPath::has_descent() const {
  return std::ranges::count(steps, JsonStep::Kind::kDescendants, &JsonStep::kind) > 0;
}

bool JsonPath::is_static() const {
  return std::ranges::all_of(steps, [](const JsonStep& step) {
    return step.kind <= JsonStep::Kind::kIndex && !step.is_in_union;
  });
}

}  // namespace cartwheel::server
