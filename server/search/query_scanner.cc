#include "server/search/query_scanner.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/search/argument_reader.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Returns the place of the first of the signs that no backslash protects, or the size.
size_t FindUnprotected(std::string_view text, std::string_view signs) {
  size_t at = 0;
  while (at < text.size() && !signs.contains(text[at])) at += text[at] == '\\' ? 2 : 1;
  return std::min(at, text.size());
}

bool IsProtected(std::string_view text, size_t at) {
  size_t backslashes = 0;
  while (backslashes < at && text[at - 1 - backslashes] == '\\') ++backslashes;
  return backslashes % 2 == 1;
}

}  // namespace

std::string WithoutBackslashes(std::string_view text) {
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size() && (!IsWordByte(text[i + 1]) || text[i + 1] == '_'))
      ++i;
    plain += text[i];
  }
  return plain;
}

// An apostrophe behind a word, as in "it's", begins no quotation.
bool QueryScanner::IsAtQuote() const {
  return rest_.starts_with('"') || (rest_.starts_with('\'') && options_.dialect > 1 &&
                                    rest_.size() != end_of_word_ && rest_.substr(1).contains('\''));
}

bool QueryScanner::HasMeaning() const {
  return IsWordByte(rest_[0]) || std::string_view("(){}[]|-~*%@$:;").contains(rest_[0]) ||
         (rest_[0] == '\\' && rest_.size() > 1) || rest_.starts_with("=>") || IsAtQuote();
}

char QueryScanner::Peek() {
  while (!rest_.empty() && !HasMeaning()) rest_.remove_prefix(1);
  return rest_.empty() ? '\0' : rest_[0];
}

bool QueryScanner::IsAt(std::string_view signs) {
  return Peek() != 0 && EqualsIgnoreCase(rest_.substr(0, signs.size()), signs);
}

bool QueryScanner::Take(std::string_view signs) {
  if (!IsAt(signs)) return false;
  rest_.remove_prefix(signs.size());
  return true;
}

void QueryScanner::Expect(std::string_view signs) {
  if (!Take(signs)) Fail();
}

bool QueryScanner::IsAtWord() {
  return IsWordByte(Peek()) || Peek() == '\\';
}

void QueryScanner::SkipSpace() {
  rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
}

bool QueryScanner::TakeNext(std::string_view signs) {
  SkipSpace();
  if (!rest_.starts_with(signs)) return false;
  rest_.remove_prefix(signs.size());
  return true;
}

bool QueryScanner::TakeAdjacent(char sign) {
  if (!rest_.starts_with(sign)) return false;
  rest_.remove_prefix(1);
  return true;
}

std::string_view QueryScanner::TakeQuotation() {
  SkipSpace();
  const size_t end = rest_.empty() ? 0 : 1 + FindUnprotected(rest_.substr(1), rest_.substr(0, 1));
  if (end == rest_.size()) return Fail(), "";
  return std::exchange(rest_, rest_.substr(end + 1)).substr(1, end - 1);
}

std::string QueryScanner::TakeName() {
  std::string name;
  while (!rest_.empty() && (IsWordByte(rest_[0]) || (rest_[0] == '\\' && rest_.size() > 1))) {
    TakeAdjacent('\\');
    name += std::exchange(rest_, rest_.substr(1))[0];
  }
  end_of_word_ = rest_.size();
  return name;
}

std::string_view QueryScanner::TakeParameter() {
  if (options_.dialect == 1) Fail("Syntax error: parameters need DIALECT 2,");
  const std::string name = TakeName();
  const auto found = options_.parameters.find(name);
  if (found != options_.parameters.end()) return found->second;
  FailWith("ERR No such parameter `" + Cited(name) + '`');
  return {};
}

std::string QueryScanner::TakeValue() {
  std::string value = TakeNext("(") ? "(" : "";
  const bool is_negated = TakeNext("-$");
  if (is_negated || TakeNext("+$") || TakeNext("$")) {
    const std::string_view parameter = TakeParameter();
    if (!is_negated) return value.append(parameter);
    if (parameter.starts_with('-')) return value.append(parameter.substr(1));
    return value.append("-").append(parameter.substr(parameter.starts_with('+') ? 1 : 0));
  }
  const size_t end = FindUnprotected(rest_, " \t\r\n,;()[]{}|");
  if (end == 0) Fail();
  return value + WithoutBackslashes(std::exchange(rest_, rest_.substr(end)).substr(0, end));
}

std::vector<std::string> QueryScanner::TakeBracket() {
  constexpr size_t kMostWords = 32;
  std::vector<std::string> words;
  while (ok() && !TakeNext("]")) {
    words.push_back(TakeValue());
    TakeNext(",");
    if (words.size() > kMostWords) Fail();
  }
  return words;
}

QueryScanner::Tag QueryScanner::TakeTag() {
  using enum TermPattern::Kind;
  SkipSpace();
  if (options_.dialect > 1 && rest_.starts_with("w'")) {
    rest_.remove_prefix(1);
    return {std::string(TakeQuotation()), kWildcard};
  }
  const bool has_star_before = TakeAdjacent('*');
  Tag tag;
  bool has_star_behind = false;
  if (options_.dialect > 1 && (IsAtQuote() || rest_.starts_with('$'))) {
    tag.text =
        TakeAdjacent('$') ? std::string(TakeParameter()) : WithoutBackslashes(TakeQuotation());
    has_star_behind = TakeAdjacent('*');
  } else {
    const std::string_view all = rest_.substr(0, FindUnprotected(rest_, "|{}"));
    size_t end = all.size();
    while (end > 0 && Trimmed(all.substr(end - 1, 1)).empty() && !IsProtected(all, end - 1)) --end;
    has_star_behind = end > 0 && all[end - 1] == '*' && !IsProtected(all, end - 1);
    if (end == 0 && !has_star_before) return Fail(), tag;
    tag.text = WithoutBackslashes(all.substr(0, end - (has_star_behind ? 1 : 0)));
    rest_.remove_prefix(all.size());
  }
  if (has_star_before || has_star_behind)
    tag.kind = !has_star_before ? kPrefix : has_star_behind ? kInfix : kSuffix;
  return tag;
}

void QueryScanner::Fail(std::string_view why) {
  FailWith(fmt::format("{} at offset {} near {}", why, size_ - rest_.size(),
                       rest_.empty() ? "the end" : Cited(rest_.substr(0, rest_.find(' ', 1)))));
}

void QueryScanner::FailWith(std::string reply) {
  if (ok()) error_ = std::move(reply);
  rest_ = {};
}

}  // namespace cartwheel::server
