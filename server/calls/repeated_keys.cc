#include "server/calls/repeated_keys.h"

#include <algorithm>
#include <cstdint>

#include "server/ops/repeats.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Takes a line, or a string with its two lines. A reply that is cut off gives what it has.
std::string_view TakeEncodedValue(std::string_view& rest) {
  constexpr std::string_view kEnd = "\r\n";
  const std::string_view line = rest.substr(0, rest.find(kEnd));
  const int64_t length = line.starts_with('$') ? ParseInteger(line.substr(1)).value_or(-1) : -1;
  const size_t body = length < 0 ? 0 : static_cast<size_t>(length) + kEnd.size();
  const std::string_view value = rest.substr(0, line.size() + kEnd.size() + body);
  rest.remove_prefix(value.size());
  return value;
}

}  // namespace

std::vector<size_t> WithoutRepeatedKeys(Args mget, std::vector<std::string_view>& once) {
  const Args keys = mget.subspan(1);
  once.assign(keys.begin(), keys.end());
  std::ranges::sort(once);
  const auto [end, last] = std::ranges::unique(once);
  once.erase(end, last);
  std::vector<size_t> places;
  if (once.size() == keys.size()) {
    once.clear();
    return places;
  }
  places.reserve(keys.size());
  for (const std::string_view key : keys)
    places.push_back(static_cast<size_t>(std::ranges::lower_bound(once, key) - once.begin()));
  once.insert(once.begin(), mget[0]);
  return places;
}

Reply WithRepeatedValues(std::string_view reply, std::span<const size_t> places,
                         resp::Protocol protocol) {
  TakeEncodedValue(reply);  // the length of the array
  std::vector<std::string_view> values(std::ranges::max(places) + 1);
  for (std::string_view& value : values) value = TakeEncodedValue(reply);
  if (RepeatsTooMuch(
          places.size(), [&](size_t i) { return places[i]; },
          [&](size_t i) { return values[places[i]].size(); })) {
    return ErrorReply(kRepeatsTooMuch);
  }
  Reply whole;
  resp::ReplyWriter writer(whole.bytes, protocol);
  writer.Array(places.size());
  for (const size_t place : places) writer.Raw(values[place]);
  return whole;
}

}  // namespace cartwheel::server
