// Tag rules give keys a hash tag that they do not spell, so that keys which are used together have
// one slot (docs/members.md). The rules are a part of the topology.
//
// A change of the rules gives keys other stored names (stored_name.h). It goes through the store in
// batches, and the members agree on each step (docs/internals/retagging.md).
// Invariant: a key that is not paused exists under no other name than Tagging::StoredNameOf.
//
// All functions take either name of a key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/base/scan_place.h"
#include "cluster/base/stored_name.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

inline constexpr size_t kMaxTagRules = 256;
inline constexpr size_t kMaxTagRuleBytes = 128;  // of a pattern, and of a tag
inline constexpr size_t kMaxPinnedBytes = 32UL << 10;
inline constexpr Database kAnyDatabase = kMaxDatabases;

struct TagRule {
  // "*" stands for any bytes, as few as possible. So does "{*}", whose bytes are then the tag.
  std::string pattern;
  std::string tag{};  // without this and "{*}", the keys stay where their names put them
  Database database = kAnyDatabase;

  // Returns the key's tag, which may be empty, or nullopt if the rule does not fit.
  std::optional<std::string_view> Match(const KeyRef& ref) const;
  bool HasSameKeys(const TagRule& other) const {
    return pattern == other.pattern && database == other.database;
  }
  // Returns "" for a valid rule.
  std::string_view WhyInvalid() const;
  bool operator==(const TagRule&) const = default;
};

// A key that could not be moved, and keeps the tag that it had.
struct PinnedKey {
  Database database = 0;
  std::string client_name;
  std::string tag;

  bool operator==(const PinnedKey&) const = default;
};

struct TagRules {
  std::vector<TagRule> rules;       // the first one that fits counts
  std::vector<PinnedKey> pinned{};  // sorted by database and name

  // Returns "" if no rule gives the key a tag, as for any key with a tag of its own.
  std::string_view TagOf(const KeyRef& ref) const;
  std::string StoredNameOf(const KeyRef& ref) const;
  // Takes the key's stored name. Returns false if kMaxPinnedBytes leaves no room for it.
  bool Pin(const KeyRef& stored);
  bool empty() const { return rules.empty() && pinned.empty(); }
  bool operator==(const TagRules&) const = default;
};

struct Retagging {
  // The numbers are stored.
  enum class Step : uint8_t {
    kRests = 0,   // there is no batch
    kPauses = 1,  // the keys of the batch are paused, and have their old names
    kMoves = 2,   // they are paused, and get their new names; the batch has to end
  };

  TagRules next;
  Step step = Step::kRests;
  // The batch, as places of old names. The keys before `from` have their new names.
  ScanPlace from = 0;
  ScanPlace until = 0;
  std::string trouble{};      // why no batch has moved for some time; printable ASCII
  bool is_cancelled = false;  // at kMoves: it turns round after this batch
  // Set if it has turned round, so that `next` are the former rules. Keys whose names by these
  // rules are at this place or behind have never moved.
  std::optional<ScanPlace> turned_at{};

  bool operator==(const Retagging&) const = default;
};

struct Tagging {
  TagRules current;
  std::optional<Retagging> change;
  // Both numbers are 0 while empty().
  uint64_t epoch = 0;    // that of the record which has last changed this object
  uint64_t batches = 0;  // how many have moved

  bool empty() const { return current.empty() && !change; }
  bool has_pause() const { return change && change->step != Retagging::Step::kRests; }

  struct Found {
    std::string_view tag;  // of a paused key: the old one
    bool is_paused = false;
  };
  Found Find(const KeyRef& ref) const;
  std::string StoredNameOf(const KeyRef& ref) const;
  bool IsPaused(const KeyRef& ref) const { return has_pause() && Find(ref).is_paused; }
  // Whether a command may use this stored name now.
  bool Serves(const KeyRef& stored) const;

  // The states after each step of `change`. AfterPause gives the batch up.
  Tagging WithPause(ScanPlace until) const;
  Tagging AfterPause() const;
  Tagging AfterMove() const;
  // Returns the state in which the keys get their former names back, at once or after this batch.
  Tagging Cancelled() const;

  bool operator==(const Tagging&) const = default;
};

// The Take functions accept any bytes, and leave `in` failed if these are ill-formed.
void AppendRules(const std::vector<TagRule>& rules, ByteWriter& out);
std::vector<TagRule> TakeRules(ByteReader& in);
void AppendTagging(const Tagging& tagging, ByteWriter& out);
Tagging TakeTagging(ByteReader& in);

}  // namespace cartwheel::cluster
