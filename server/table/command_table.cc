#include <algorithm>
#include <array>
#include <charconv>

#include "server/table/acl_rows.h"
#include "server/table/bitmap_rows.h"
#include "server/table/bloom_rows.h"
#include "server/table/cluster_rows.h"
#include "server/table/command.h"
#include "server/table/connection_rows.h"
#include "server/table/dyn_rows.h"
#include "server/table/field_expiry_rows.h"
#include "server/table/generic_rows.h"
#include "server/table/geo_rows.h"
#include "server/table/hash_rows.h"
#include "server/table/hyperloglog_rows.h"
#include "server/table/json_rows.h"
#include "server/table/list_rows.h"
#include "server/table/observe_rows.h"
#include "server/table/pubsub_rows.h"
#include "server/table/scripting_rows.h"
#include "server/table/search_rows.h"
#include "server/table/sentinel_rows.h"
#include "server/table/server_rows.h"
#include "server/table/set_rows.h"
#include "server/table/sorted_set_rows.h"
#include "server/table/stream_rows.h"
#include "server/table/string_rows.h"
#include "server/table/transactions_rows.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

template <size_t... kSizes>
constexpr auto Concatenate(const Command (&... groups)[kSizes]) {
  std::array<Command, (kSizes + ...)> rows;
  auto end = rows.begin();
  ((end = std::copy(std::begin(groups), std::end(groups), end)), ...);
  return rows;
}

constexpr auto kRows = Concatenate(
    kStringRows, kBitmapRows, kHashRows, kFieldExpiryRows, kListRows, kSetRows, kSortedSetRows,
    kGeoRows, kHyperLogLogRows, kStreamRows, kJsonRows, kBloomRows, kSearchRows, kGenericRows,
    kTransactionRows, kPubSubRows, kConnectionRows, kClusterRows, kScriptingRows, kAclRows,
    kServerRows, kObserveRows, kSentinelRows, kDynRows);

constexpr bool StatesOrdering(const Command& row) {
  const bool runs_on_keys = row.parse != nullptr || row.program != Program::kNone;
  const bool states = row.ordering != Ordering::kNone || row.ordering_of != nullptr;
  return states == (runs_on_keys && !row.HasFlag(kReadOnly));
}
static_assert(std::ranges::all_of(kRows, StatesOrdering),
              "a command that writes keys says how a cluster orders it, and no other does");

constexpr bool IsSubcommandOf(std::string_view name, std::string_view container) {
  return name.size() > container.size() && name.starts_with(container) &&
         name[container.size()] == '|';
}

constexpr bool IsSubcommandName(std::string_view name) {
  return name.contains('|');
}

// For each row the number of rows behind it that are its subcommands.
constexpr auto kSubcommandCounts = [] {
  std::array<uint8_t, kRows.size()> counts{};
  for (size_t i = 0; i < kRows.size(); ++i) {
    size_t next = i + 1;
    while (next < kRows.size() && IsSubcommandOf(kRows[next].name, kRows[i].name)) ++next;
    counts[i] = static_cast<uint8_t>(next - i - 1);
  }
  return counts;
}();

// `lower` is in lower case already.
constexpr bool EqualsLower(std::string_view lower, std::string_view text) {
  if (lower.size() != text.size()) return false;
  for (size_t i = 0; i < lower.size(); ++i) {
    if (lower[i] != Lower(text[i])) return false;
  }
  return true;
}

constexpr size_t kLongestName =
    std::ranges::max(kRows, {}, [](const Command& row) { return row.name.size(); }).name.size();

// FNV-1a. The bit that tells upper from lower case does not count.
constexpr uint32_t Hash(std::string_view name) {
  uint32_t hash = 2166136261U;
  for (char c : name) hash = (hash ^ (static_cast<uint8_t>(c) | 0x20U)) * 16777619U;
  return hash ^ (hash >> 15);
}

// Open addressing with linear probing over the commands that are no subcommands; a slot holds a
// row's index plus one, 0 when it is free. Four times as many slots as names: nearly every probe is
// the first.
constexpr size_t kIndexSlots = 1024;
constexpr auto kIndex = [] {
  std::array<uint16_t, kIndexSlots> slots{};
  for (size_t i = 0; i < kRows.size(); ++i) {
    if (IsSubcommandName(kRows[i].name)) continue;
    size_t slot = Hash(kRows[i].name) % kIndexSlots;
    while (slots[slot] != 0) slot = (slot + 1) % kIndexSlots;
    slots[slot] = static_cast<uint16_t>(i + 1);
  }
  return slots;
}();

// None if what says their number does not fit the arguments: the command refuses them.
void KeyIndexesByCount(const KeyPositions& keys, Args args, std::vector<size_t>& indexes) {
  const auto count_at = static_cast<size_t>(keys.count_at);
  const auto step = static_cast<size_t>(keys.counted_step);
  if (args.size() <= count_at) return;
  const std::string_view text = args[count_at];
  size_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  if (error != std::errc() || end != text.data() + text.size()) return;
  if (count > (args.size() - count_at - 1) / step) return;
  for (size_t i = 0; i < count; ++i) indexes.push_back(count_at + 1 + i * step);
}

// The last STORE or STOREDIST counts. What follows other options is no option.
void KeyIndexOfStore(size_t options_at, Args args, std::vector<size_t>& indexes) {
  size_t found = 0;
  for (size_t i = options_at; i + 1 < args.size(); ++i) {
    const std::string_view option = args[i];
    if (EqualsIgnoreCase(option, "store") || EqualsIgnoreCase(option, "storedist")) found = ++i;
    if (EqualsIgnoreCase(option, "limit")) i += 2;
    for (const std::string_view with_value : {"by", "get", "count"}) {
      if (EqualsIgnoreCase(option, with_value)) ++i;
    }
  }
  if (found != 0) indexes.push_back(found);
}

}  // namespace

std::span<const Command> CommandTable() {
  return kRows;
}

const Command* FindCommand(std::string_view name) {
  if (name.size() > kLongestName) return nullptr;
  for (size_t slot = Hash(name) % kIndexSlots; kIndex[slot] != 0; slot = (slot + 1) % kIndexSlots) {
    const Command& row = kRows[kIndex[slot] - 1];
    if (EqualsLower(row.name, name)) return &row;
  }
  return nullptr;
}

const Command* FindSubcommand(const Command& container, std::string_view name) {
  for (const Command& row : SubcommandsOf(container)) {
    if (EqualsLower(row.name.substr(container.name.size() + 1), name)) return &row;
  }
  return nullptr;
}

bool IsContainer(const Command& command) {
  return kSubcommandCounts[IndexOf(command)] != 0;
}

std::span<const Command> SubcommandsOf(const Command& command) {
  return {&command + 1, kSubcommandCounts[IndexOf(command)]};
}

size_t IndexOf(const Command& command) {
  return static_cast<size_t>(&command - kRows.data());
}

// As Redis derives them: server.c, setImplicitACLCategories.
uint32_t AclCategoriesOf(const Command& command) {
  uint32_t acl = command.acl;
  if (command.flags & kWrite) acl |= kAclWrite;
  if ((command.flags & kReadOnly) && !(acl & kAclScripting)) acl |= kAclRead;
  if (command.flags & kAdmin) acl |= kAclAdmin | kAclDangerous;
  if (command.flags & kPubSub) acl |= kAclPubSub;
  if (command.flags & kBlocking) acl |= kAclBlocking;
  return acl | (command.flags & kFast ? kAclFast : kAclSlow);
}

bool ArityMatches(const Command& command, size_t arg_count) {
  if (command.arity >= 0) return arg_count == static_cast<size_t>(command.arity);
  return arg_count >= static_cast<size_t>(-command.arity);
}

void KeyIndexesOf(const Command& command, Args args, std::vector<size_t>& indexes) {
  indexes.clear();
  const KeyPositions& keys = command.keys;
  if (keys.count_at != 0) {
    if (keys.first != 0 && args.size() > 1) indexes.push_back(1);
    return KeyIndexesByCount(keys, args, indexes);
  }
  if (keys.streams_at != 0) {
    const StreamsClause clause = FindStreamsClause(args);
    for (size_t i = 0; i < clause.keys; ++i) indexes.push_back(clause.first_key + i);
  }
  if (keys.first == 0 || (keys.flags & kKeyNotKey)) return;
  const auto count = static_cast<int64_t>(args.size());
  int64_t last = keys.last < 0 ? count + keys.last : keys.last;
  if (last >= count) return;
  for (int64_t i = keys.first; i <= last; i += keys.step) {
    indexes.push_back(static_cast<size_t>(i));
  }
  if (keys.options_at != 0) KeyIndexOfStore(static_cast<size_t>(keys.options_at), args, indexes);
}

const Command* FindByFullName(std::string_view name) {
  size_t bar = name.find('|');
  const Command* command = FindCommand(name.substr(0, bar));
  if (command == nullptr || bar == std::string_view::npos) return command;
  return FindSubcommand(*command, name.substr(bar + 1));
}

const Command* FindByArgs(Args args) {
  const Command* command = FindCommand(args[0]);
  if (command == nullptr || args.size() == 1 || !IsContainer(*command)) return command;
  return FindSubcommand(*command, args[1]);
}

uint32_t KeyFlagsAt(const Command& command, Args args, size_t n) {
  if (command.keys.flags_of != nullptr) return command.keys.flags_of(args);
  if (n > 0 && command.keys.options_at != 0) return kKeyOw | kKeyUpdate;  // of STORE
  return n > 0 && command.keys.flags_of_rest != 0 ? command.keys.flags_of_rest : command.keys.flags;
}

}  // namespace cartwheel::server
