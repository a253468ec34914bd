// For each key, the forwarded writes that have not run yet, in the order of their arrival. A write
// that follows an earlier one of its client's pipeline waits until it is the first of its line.
//
// The database is no part of a key here, since MOVE changes a key in two databases.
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
  // The key must have a line.
  bool IsFirst(std::string_view key, uint64_t call) const {
    return *lines_.find(key)->second.begin() == call;
  }
  // Later calls have larger ids.
  void Add(std::string_view key, uint64_t call) { lines_[std::string(key)].insert(call); }
  // Returns the call that is now the first of the line, if `call` was the first before.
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
