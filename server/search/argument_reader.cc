#include "server/search/argument_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/text/text.h"

namespace cartwheel::server {

std::string Cited(std::string_view words) {
  constexpr size_t kMostBytes = 100;
  std::string cited(words.substr(0, kMostBytes));
  std::ranges::replace_if(cited, [](unsigned char c) { return c < ' ' || c == 0x7f; }, '?');
  return words.size() > kMostBytes ? cited + "..." : cited;
}

bool ArgumentReader::Take(std::string_view keyword) {
  if (empty() || !EqualsIgnoreCase(rest_[0], keyword)) return false;
  rest_ = rest_.subspan(1);
  return true;
}

std::string_view ArgumentReader::Word(std::string_view option) {
  if (!empty()) return std::exchange(rest_, rest_.subspan(1))[0];
  Fail(fmt::format("Bad arguments for {}: Expected an argument, but none provided", option));
  return {};
}

uint64_t ArgumentReader::Integer(std::string_view option, uint64_t least, uint64_t most) {
  const std::string_view word = Word(option);
  const int64_t integer = ParseInteger(word).value_or(-1);
  if (std::cmp_greater_equal(integer, least) && std::cmp_less_equal(integer, most))
    return static_cast<uint64_t>(integer);
  const std::string limit = most == INT64_MAX ? "on" : fmt::format("to {}", most);
  Fail(fmt::format("Bad arguments for {}: `{}` is no integer from {} {}", option, Cited(word),
                   least, limit));
  return least;
}

double ArgumentReader::Number(std::string_view option) {
  const std::string_view word = Word(option);
  const auto number = ParseDouble(word);
  if (!number) Fail(fmt::format("Bad arguments for {}: `{}` is no number", option, Cited(word)));
  return number.value_or(0);
}

Args ArgumentReader::Counted(std::string_view option) {
  const uint64_t count = Integer(option);
  if (count <= rest_.size()) return std::exchange(rest_, rest_.subspan(count)).first(count);
  Fail(fmt::format("Bad arguments for {}: Expected {} arguments, but got {}", option, count,
                   rest_.size()));
  return {};
}

void ArgumentReader::FailWith(std::string reply) {
  if (ok()) error_ = std::move(reply);
  rest_ = {};
}

void ArgumentReader::FailAsUnknown(std::string_view where) {
  Fail(fmt::format("Unknown argument `{}` for {}", Cited(Word(where)), where));
}

void ArgumentReader::FailAsMissing(std::string_view feature) {
  Fail(fmt::format("Cartwheel has no {}", feature));
}

}  // namespace cartwheel::server
