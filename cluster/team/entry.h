// An entry of a team's log: the writes of some decisions, in their order.
//
//   u8 is whole, bytes names, bodies
//   a name:  u8 database, bytes key, varint number of dots, of each: u64 actor, varint number;
//            varint number of page ranges, of each: u64 first, u64 last
//   a body:  u8 form, bytes
//
// An entry is *whole* if every body is a whole copy, which any replica can merge. An owner whose
// replica has the writes needs only the names to make a whole entry again. The entry of decisions
// that change nothing has no bytes.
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
  PageRanges pages;  // in which items have changed
  Form form = Form::kCopy;
  std::string_view body{};  // in its form in a message; empty if the entry has only names

  bool operator==(const LoggedWrite&) const = default;
};

class EntryWriter {
 public:
  void Add(const KeyRef& ref, const DotList& dots, const PageRanges& pages, LoggedWrite::Form form,
           std::string_view body);
  // Returns the entry, and begins the next one.
  std::string Take();

 private:
  std::string names_;
  std::string bodies_;
  bool is_whole_ = true;
};

// Appends the writes, which borrow from the entry. Returns false if the entry is ill-formed.
bool ParseEntry(std::string_view entry, std::vector<LoggedWrite>& writes);

// These two take an entry that is well-formed. NamesOfEntry returns the entry without its bodies.
// An entry that has only names is not whole.
bool IsWholeEntry(std::string_view entry);
std::string_view NamesOfEntry(std::string_view entry);

}  // namespace cartwheel::cluster
