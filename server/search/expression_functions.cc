#include "server/search/expression_functions.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <ctime>
#include <string>

#include "server/search/words.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using Operands = SearchValue::List;
using Evaluated = OrError<SearchValue>;

// Without a limit, a few calls that each double a text would take all memory.
constexpr size_t kMostFormattedBytes = 16 << 20;

std::unexpected<std::string> Expects(std::string_view what) {
  return std::unexpected("expects " + std::string(what));
}

bool AreTexts(const Operands& operands) {
  return std::ranges::all_of(operands, [](const auto& each) { return each.text() != nullptr; });
}

template <auto kOf>
Evaluated OfNumber(const Operands& operands) {
  return kOf(operands[0].AsNumber().value_or(NAN));
}

// ---- texts

template <int (*kChange)(int)>
Evaluated InCase(const Operands& operands) {
  if (!AreTexts(operands)) return SearchValue::Null{};
  std::string text = *operands[0].text();
  for (char& c : text) c = c < 0 ? c : static_cast<char>(kChange(c));
  return text;
}

Evaluated LengthOfText(const Operands& operands) {
  if (!AreTexts(operands)) return Expects("a string");
  return static_cast<double>(operands[0].text()->size());
}

Evaluated StartsWith(const Operands& operands) {
  if (!AreTexts(operands)) return Expects("strings");
  return operands[0].text()->starts_with(*operands[1].text()) ? 1.0 : 0.0;
}

Evaluated CountOccurrences(const Operands& operands) {
  if (!AreTexts(operands)) return Expects("strings");
  const std::string& text = *operands[0].text();
  const std::string& part = *operands[1].text();
  double count = 0;
  for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

// An offset or a length below 0 counts from the end. An offset outside the text gives nothing.
Evaluated Substring(const Operands& operands) {
  if (operands[0].text() == nullptr || operands[1].number() == nullptr ||
      operands[2].number() == nullptr)
    return Expects("a string and two numbers");
  const auto size = static_cast<double>(operands[0].text()->size());
  const auto within = [](double number, double most) {
    return std::isnan(number)
               ? 0
               : std::clamp(std::trunc(number) + (number <= -1 ? most : 0), 0.0, most);
  };
  const double offset = *operands[1].number() < -size ? size : within(*operands[1].number(), size);
  const double length = within(*operands[2].number(), size - offset);
  return operands[0].text()->substr(static_cast<size_t>(offset), static_cast<size_t>(length));
}

std::string TextOf(const SearchValue& value) {
  if (value.text() != nullptr) return *value.text();
  return value.number() != nullptr ? FormatSearchNumber(*value.number()) : "(null)";
}

Evaluated Format(const Operands& operands) {
  if (operands[0].text() == nullptr) return Expects("a string");
  const std::string& format = *operands[0].text();
  std::string text;
  size_t next = 1;
  for (size_t i = 0; i < format.size(); ++i) {
    const bool is_plain = format[i] != '%';
    i += is_plain ? 0 : 1;
    if (is_plain || format[i] == '%') {
      text += format[i];
    } else if (format[i] != 's' || next == operands.size()) {
      return Expects("only %% and %s, and an argument for each %s");
    } else {
      text += TextOf(operands[next++]);
    }
    if (text.size() > kMostFormattedBytes) return Expects("a result of at most 16 MiB");
  }
  return text;
}

Evaluated Split(const Operands& operands) {
  constexpr size_t kMostParts = 1024;
  if (!AreTexts(operands)) return Expects("strings");
  const std::string_view separators = operands.size() > 1 ? operands[1].text()->c_str() : ",";
  const std::string_view stripped = operands.size() > 2 ? operands[2].text()->c_str() : " ";
  SearchValue::List parts;
  for (std::string_view rest = *operands[0].text(); !rest.empty();) {
    std::string_view part = rest.substr(0, rest.find_first_of(separators));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
    part.remove_prefix(std::min(part.find_first_not_of(stripped), part.size()));
    part = part.substr(0, part.find_last_not_of(stripped) + 1);
    if (!part.empty()) parts.emplace_back(std::string(part));
    if (parts.size() > kMostParts) return Expects("at most 1024 parts");
  }
  return parts;
}

Evaluated ToNumber(const Operands& operands) {
  const auto number = operands[0].AsNumber();
  return number ? Evaluated(*number) : Expects("a number, or a string that spells one");
}

// ---- times, in seconds since 1970 and in UTC

std::optional<std::tm> DateOf(const SearchValue& value) {
  constexpr double kYear10000 = 253'402'300'800;
  const double seconds = value.AsNumber().value_or(-1);
  if (std::isnan(seconds) || seconds < 0 || seconds >= kYear10000) return std::nullopt;
  const auto whole = static_cast<time_t>(seconds);
  std::tm date{};
  gmtime_r(&whole, &date);
  return date;
}

template <int std::tm::* kPart, int kOffset = 0>
Evaluated PartOfDate(const Operands& operands) {
  const auto date = DateOf(operands[0]);
  return date ? SearchValue(static_cast<double>(*date.*kPart + kOffset)) : SearchValue::Null{};
}

// Of the minute, hour, day or month.
template <int kLevel>
Evaluated BeginningOf(const Operands& operands) {
  auto date = DateOf(operands[0]);
  if (!date) return SearchValue::Null{};
  date->tm_sec = 0;
  if (kLevel > 0) date->tm_min = 0;
  if (kLevel > 1) date->tm_hour = 0;
  if (kLevel > 2) date->tm_mday = 1;
  return static_cast<double>(timegm(&*date));
}

Evaluated FormatDate(const Operands& operands) {
  if (operands.size() > 1 && operands[1].text() == nullptr) return Expects("a format");
  const auto date = DateOf(operands[0]);
  char text[1024];
  const char* const format = operands.size() > 1 ? operands[1].text()->c_str() : "%FT%TZ";
  const size_t size = date ? std::strftime(text, sizeof(text), format, &*date) : 0;
  return size == 0 ? SearchValue::Null{} : SearchValue(std::string(text, size));
}

Evaluated ParseDate(const Operands& operands) {
  if (!AreTexts(operands)) return Expects("strings");
  std::tm date{};
  if (strptime(operands[0].text()->c_str(), operands[1].text()->c_str(), &date) == nullptr)
    return SearchValue::Null{};
  return static_cast<double>(timegm(&date));
}

// ---- places

// Each place is a text or two numbers. The result is in meters.
Evaluated DistanceOfPlaces(const Operands& operands) {
  std::vector<GeoPlace> places;
  for (size_t i = 0; i < operands.size(); ++i) {
    auto place = operands[i].text() != nullptr ? ParsePlace(*operands[i].text()) : std::nullopt;
    if (!place && i + 1 < operands.size()) {
      place = {operands[i].AsNumber().value_or(NAN), operands[i + 1].AsNumber().value_or(NAN)};
      ++i;
    }
    if (!place) return NAN;
    places.push_back(*place);
  }
  return places.size() == 2 ? std::round(DistanceBetween(places[0], places[1]) * 100) / 100 : NAN;
}

constexpr ExpressionFunction kExpressionFunctions[] = {
    {"exists", 1, 1, nullptr},
    {"case", 3, 3, nullptr},
    {"abs", 1, 1, OfNumber<[](double x) { return std::abs(x); }>},
    {"ceil", 1, 1, OfNumber<[](double x) { return std::ceil(x); }>},
    {"exp", 1, 1, OfNumber<[](double x) { return std::exp(x); }>},
    {"floor", 1, 1, OfNumber<[](double x) { return std::floor(x); }>},
    {"log", 1, 1, OfNumber<[](double x) { return std::log(x); }>},
    {"log2", 1, 1, OfNumber<[](double x) { return std::log2(x); }>},
    {"sqrt", 1, 1, OfNumber<[](double x) { return std::sqrt(x); }>},
    {"contains", 2, 2, CountOccurrences},
    {"format", 1, SIZE_MAX, Format},
    {"lower", 1, 1, InCase<tolower>},
    {"upper", 1, 1, InCase<toupper>},
    {"split", 1, 3, Split},
    {"startswith", 2, 2, StartsWith},
    {"strlen", 1, 1, LengthOfText},
    {"substr", 3, 3, Substring},
    {"to_number", 1, 1, ToNumber},
    {"to_str", 1, 1, [](const Operands& operands) { return Evaluated(TextOf(operands[0])); }},
    {"minute", 1, 1, BeginningOf<0>},
    {"hour", 1, 1, BeginningOf<1>},
    {"day", 1, 1, BeginningOf<2>},
    {"month", 1, 1, BeginningOf<3>},
    {"dayofweek", 1, 1, PartOfDate<&std::tm::tm_wday>},
    {"dayofmonth", 1, 1, PartOfDate<&std::tm::tm_mday>},
    {"dayofyear", 1, 1, PartOfDate<&std::tm::tm_yday>},
    {"monthofyear", 1, 1, PartOfDate<&std::tm::tm_mon>},
    {"year", 1, 1, PartOfDate<&std::tm::tm_year, 1900>},
    {"timefmt", 1, 2, FormatDate},
    {"parsetime", 2, 2, ParseDate},
    {"geodistance", 2, 4, DistanceOfPlaces}};

}  // namespace

const ExpressionFunction* FindExpressionFunction(std::string_view name) {
  const auto* const found = std::ranges::find_if(
      kExpressionFunctions, [name](const auto& each) { return EqualsIgnoreCase(each.name, name); });
  return found == std::end(kExpressionFunctions) ? nullptr : found;
}

std::optional<GeoPlace> ParsePlace(std::string_view text) {
  text = Trimmed(text);
  const size_t separator = text.find(text.contains(',') ? ',' : ' ');
  if (separator == std::string_view::npos) return std::nullopt;
  const auto longitude = ParseDouble(Trimmed(text.substr(0, separator)));
  const auto latitude = ParseDouble(Trimmed(text.substr(separator + 1)));
  if (!longitude || !latitude || !IsOnMap({*longitude, *latitude})) return std::nullopt;
  return GeoPlace{*longitude, *latitude};
}

}  // namespace cartwheel::server
