#include "server/stats/conflict_log.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "cluster/base/stored_name.h"
#include "server/json/json_item.h"
#include "server/text/config_text.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

constexpr size_t kMaxKeyBytes = 128;
// Among how many of the newest entries a value is looked for: a read of a key with siblings must
// not get slower with the length of the log.
constexpr size_t kSearched = 128;

std::string Shorten(std::string_view key) {
  std::string shown(key.substr(0, kMaxKeyBytes));
  if (key.size() > kMaxKeyBytes) {
    shown += "... (" + std::to_string(key.size() - kMaxKeyBytes) + " more bytes)";
  }
  return shown;
}

}  // namespace

std::string_view NameOf(ConflictKind kind) {
  return kind == ConflictKind::kHidden ? "hidden" : "superseded";
}

// A dot names a value of one key.
ConflictLog::Entry* ConflictLog::Find(ConflictKind kind, const cluster::SiblingHead& value) {
  const auto end =
      entries_.begin() + static_cast<std::ptrdiff_t>(std::min(kSearched, entries_.size()));
  const auto found = std::find_if(entries_.begin(), end, [&](const Entry& entry) {
    return entry.kind == kind && entry.value.value_dot == value.value_dot;
  });
  return found == end ? nullptr : &*found;
}

size_t ConflictLog::Note(ConflictKind kind, const cluster::KeyRef& ref,
                         std::span<const cluster::SiblingHead> siblings, int64_t now_ms,
                         uint64_t max_entries, std::optional<std::string_view> item) {
  size_t added = 0;
  for (size_t i = 1; i < siblings.size(); ++i) {
    Entry* known = Find(kind, siblings[i]);
    if (known == nullptr) {
      known = &entries_.emplace_front(Entry{.id = next_id_++,
                                            .kind = kind,
                                            .database = ref.database,
                                            .key = Shorten(cluster::ClientNameOf(ref.key)),
                                            .item = item.transform(Shorten),
                                            .value = siblings[i],
                                            .first_unix_ms = now_ms});
      ++added;
    }
    known->shown = siblings[0].value_dot;
    known->last_unix_ms = now_ms;
    ++known->times;
  }
  while (entries_.size() > max_entries) entries_.pop_back();
  return added;
}

// The versions of a set's member are all alike, and those of a chunk unite. An item of a list has
// no name that a client knows.
size_t ConflictLog::NoteItem(const cluster::KeyRef& ref, const cluster::ItemSiblings& item,
                             int64_t now_ms, uint64_t max_entries) {
  const cluster::Type type = item.versions.front().type;
  if (type == cluster::Type::kSet || cluster::IsChunked(type) ||
      (!item.was_shown && !item.was_replaced))
    return 0;
  std::optional<std::string_view> name = type == cluster::Type::kList ? "" : item.name();
  if (type == cluster::Type::kJson) name = NameOfJsonConflict(item.versions);
  if (!name) return 0;
  std::vector<cluster::SiblingHead> heads;
  heads.reserve(item.versions.size());
  for (const cluster::Element& version : item.versions) {
    heads.push_back({.value_dot = version.dot, .hlc = version.hlc, .bytes = version.value.size()});
  }
  return Note(item.was_replaced ? ConflictKind::kSuperseded : ConflictKind::kHidden, ref, heads,
              now_ms, max_entries, name);
}

void ConflictLog::WarnOfSiblings(const cluster::KeyRef& ref, size_t siblings, int64_t now_us) {
  constexpr int64_t kPeriodUs = 1'000'000;
  if (now_us < next_warning_us_) return;
  next_warning_us_ = now_us + kPeriodUs;
  LogWarning("key " + QuoteWord(cluster::ClientNameOf(ref.key).substr(0, kMaxKeyBytes)) +
             " of database " + std::to_string(ref.database) + " has " + std::to_string(siblings) +
             " concurrent values: whoever writes it should read them with DYN.GET and give its "
             "CONTEXT to DYN.SET");
}

}  // namespace cartwheel::server
