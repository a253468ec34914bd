// Keeps a *line* for each key: the forwarded writes of the key that have not run yet, in the order
// of their arrival. A write that must follow an earlier write of its client's pipeline waits until
// it is the first in the line.
//
// Keys with the same name in different databases share one line, since MOVE changes a key in two
// databases.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace cartwheel::server {

class KeyLines {
 public:
  bool Has(std::string_view key) const { return lines_.contains(key); }
  // Whether `call` is the first in the key's line. That line must exist (see Has).
  bool IsFirst(std::string_view key, uint64_t call) const {
    return *lines_.find(key)->second.begin() == call;
  }
  // Adds `call` to the key's line. A line is sorted by id, so later calls must have larger ids.
  void Add(std::string_view key, uint64_t call) { lines_[std::string(key)].insert(call); }
  // Removes `call` from the key's line, in which it must be. Returns the new first call of the
  // line, or nullopt if `call` was not the first or the line is empty now.
  std::optional<uint64_t> Remove(std::string_view key, uint64_t call) {
    const auto line = lines_.find(key);
    const bool was_first = *line->second.begin() == call;
    line->second.erase(call);
    if (!line->second.empty())
      return was_first ? std::optional(*line->second.begin()) : std::nullopt;
    lines_.erase(line);
    return std::nullopt;
  }

 private:
  std::map<std::string, std::set<uint64_t>, std::less<>> lines_;
};

}  // namespace cartwheel::server
