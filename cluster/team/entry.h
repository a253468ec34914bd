// An entry of a team's log: the writes of some decisions, in their order. Each write has a *name*,
// which says what it has changed, and a *body*, which is its copy or delta.
//
//   u8 is whole, bytes names, bodies
//   a name:  u8 database, bytes key, varint number of dots, of each: u64 actor, varint number;
//            varint number of page ranges, of each: u64 first, u64 last
//   a body:  u8 form, bytes
//
// An entry is *whole* if every body is a full copy, which any replica can merge, and not a delta.
// An owner whose replica has the writes can build a whole entry from the names alone. If the
// decisions change nothing, their entry is the empty string.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/dot_list.h"
#include "cluster/record/page_range.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

struct LoggedWrite {
  enum class Form : uint8_t { kCopy, kDelta, kDeltaInPlace };

  KeyRef ref;
  DotList dots;
  PageRanges pages;  // the ranges of places in which the write has changed items
  Form form = Form::kCopy;
  // The copy or delta, encoded as in a message; empty if the entry has only names.
  std::string_view body{};

  bool operator==(const LoggedWrite&) const = default;
};

class EntryWriter {
 public:
  void Add(const KeyRef& ref, const DotList& dots, const PageRanges& pages, LoggedWrite::Form form,
           std::string_view body);
  // Returns the entry with the writes that were added since the last call, and begins a new entry.
  std::string Take();

 private:
  std::string names_;
  std::string bodies_;
  bool is_whole_ = true;
};

// Appends the entry's writes to `writes`. Their keys and bodies are views into `entry`. Returns
// false if the entry is ill-formed.
bool ParseEntry(std::string_view entry, std::vector<LoggedWrite>& writes);

// Both functions require a well-formed entry. NamesOfEntry returns the entry without its bodies.
// IsWholeEntry returns false for such an entry, which has only names.
bool IsWholeEntry(std::string_view entry);
std::string_view NamesOfEntry(std::string_view entry);

}  // namespace cartwheel::cluster
