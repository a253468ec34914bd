// The last values that a plain command hid or superseded although they were concurrent with the one
// that it showed or wrote, newest first: where an application loses sight of a sibling, and should
// use DYN.GET and DYN.SET.
//
// What happens to a value again, as a hidden one is hidden by every GET, counts on its entry.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/item_siblings.h"
#include "cluster/record/siblings.h"

namespace cartwheel::server {

enum class ConflictKind : uint8_t {
  kHidden,      // a read showed another sibling
  kSuperseded,  // a write whose client had not asked for it replaced it
};
std::string_view NameOf(ConflictKind kind);

class ConflictLog {
 public:
  struct Entry {
    uint64_t id = 0;
    ConflictKind kind = ConflictKind::kHidden;
    cluster::Database database = 0;
    std::string key;                    // cut like the arguments in SLOWLOG
    std::optional<std::string> item{};  // of a collection: the field or member, cut likewise
    cluster::SiblingHead value;         // the one that was hidden or superseded
    cluster::Dot shown = {};            // of the sibling that is shown
    int64_t first_unix_ms = 0;
    int64_t last_unix_ms = 0;
    uint64_t times = 0;
  };

  // All of `siblings` but the first, which is the one that is shown. Returns how many new entries
  // that makes. Keeps `max_entries`.
  size_t Note(ConflictKind kind, const cluster::KeyRef& ref,
              std::span<const cluster::SiblingHead> siblings, int64_t now_ms, uint64_t max_entries,
              std::optional<std::string_view> item = std::nullopt);
  // The same of an item of a collection, if a command has shown or replaced it.
  size_t NoteItem(const cluster::KeyRef& ref, const cluster::ItemSiblings& item, int64_t now_ms,
                  uint64_t max_entries);
  void Clear() { entries_.clear(); }
  // A key has got many siblings: tells the operator, at most once a second. Time is monotonic.
  void WarnOfSiblings(const cluster::KeyRef& ref, size_t siblings, int64_t now_us);
  const std::deque<Entry>& entries() const { return entries_; }

 private:
  Entry* Find(ConflictKind kind, const cluster::SiblingHead& value);

  uint64_t next_id_ = 0;
  int64_t next_warning_us_ = 0;
  std::deque<Entry> entries_;
};

}  // namespace cartwheel::server
