// Takes the values out of a reply that a ReplyWriter has encoded.
// A node needs it for replies that come from another node, since those travel as the bytes
// for the client. A reply that is cut off gives what it has.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "resp/integer.h"

namespace cartwheel::resp {

class ReplyValues {
 public:
  explicit ReplyValues(std::string_view reply) : rest_(reply) {}

  // Returns the next value as it is encoded, or nothing at the end. It skips the heads of arrays.
  std::string_view TakeEncoded() {
    while (rest_.starts_with('*')) Take(Line().size() + kEnd.size());
    const std::string_view line = Line();
    const int64_t length = line.starts_with('$') ? ParseInteger(line.substr(1)).value_or(-1) : -1;
    const size_t body = length < 0 ? 0 : static_cast<size_t>(length) + kEnd.size();
    return Take(line.size() + kEnd.size() + body);
  }

  // Returns the next value as it is encoded, with all the values that it contains.
  std::string_view TakeNested() {
    const std::string_view all = rest_;
    for (size_t missing = 1; missing > 0 && !rest_.empty(); --missing) {
      const char type = rest_[0];
      Take(1);
      const int64_t number = ParseInteger(Line()).value_or(-1);
      Take(Line().size() + kEnd.size());
      if (number < 0) continue;
      const size_t count = std::min(static_cast<size_t>(number), rest_.size());
      if (type == '$' || type == '=') Take(count + kEnd.size());
      if (type == '*' || type == '~') missing += count;
      if (type == '%') missing += 2 * count;
    }
    return all.substr(0, all.size() - rest_.size());
  }

  // Returns the text of the next value if that is a string, and otherwise nothing.
  std::string_view TakeText() {
    std::string_view value = TakeEncoded();
    if (!value.ends_with(kEnd)) return {};
    value.remove_suffix(kEnd.size());
    if (value.starts_with('+')) return value.substr(1);
    const size_t head = value.find(kEnd);
    return value.starts_with('$') && head != std::string_view::npos
               ? value.substr(head + kEnd.size())
               : std::string_view();
  }

 private:
  static constexpr std::string_view kEnd = "\r\n";

  std::string_view Line() const { return rest_.substr(0, rest_.find(kEnd)); }
  std::string_view Take(size_t bytes) {
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  std::string_view rest_;
};

}  // namespace cartwheel::resp
