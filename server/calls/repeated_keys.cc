#include "server/calls/repeated_keys.h"

#include <algorithm>

#include "resp/reply_values.h"
#include "server/ops/repeats.h"

namespace cartwheel::server {

std::vector<size_t> WithoutRepeatedKeys(Args mget, Args behind_keys,
                                        std::vector<std::string_view>& once) {
  const Args keys = mget.subspan(1, mget.size() - 1 - behind_keys.size());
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
  once.insert(once.end(), behind_keys.begin(), behind_keys.end());
  return places;
}

Reply WithRepeatedValues(std::string_view reply, std::span<const size_t> places,
                         resp::Protocol protocol) {
  resp::ReplyValues once(reply);
  std::vector<std::string_view> values(std::ranges::max(places) + 1);
  for (std::string_view& value : values) value = once.TakeEncoded();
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
