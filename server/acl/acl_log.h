// What this node has refused, and to whom. The newest entry is the first.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "server/acl/selector.h"

namespace cartwheel::server {

class AclLog {
 public:
  struct Entry {
    Denial::Reason reason;
    std::string_view context;  // a literal: "toplevel", "multi" or "lua"
    std::string object;
    std::string user;
    std::string client;
    int64_t at_us;  // monotonic, of the last time
    int64_t count = 1;
  };
  // Of a name or key in an entry.
  static constexpr size_t kMostBytes = 1024;

  // The same refusal within a minute is only counted.
  void Add(Entry entry, size_t most_entries);
  void Clear() { entries_.clear(); }
  const std::deque<Entry>& entries() const { return entries_; }

 private:
  std::deque<Entry> entries_;
};

}  // namespace cartwheel::server
