#include "server/features/transfer/item_commands.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <unordered_map>
#include <vector>

#include <fmt/format.h>

#include "server/features/transfer/talk.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {
namespace {

using cluster::StreamPart;

struct NamedChanges {
  std::vector<cluster::Item> written;  // new, or with another value; in the order of pages
  std::vector<std::string_view> removed;
};

NamedChanges ChangesByName(ChangedRuns runs) {
  NamedChanges changes;
  for (const ChangedRun& run : runs) {
    std::unordered_map<std::string_view, uint64_t, storage::NameHash> left;
    for (const ChangedRun::Known& each : run.before) left.emplace(each.name, each.digest);
    for (const ChangedRun::Present& each : run.after) {
      const auto known = left.extract(each.name);
      if (!known || known.mapped() != each.digest) changes.written.push_back(each.item());
    }
    for (const ChangedRun::Known& each : run.before) {
      if (left.erase(each.name) != 0) changes.removed.push_back(each.name);
    }
  }
  return changes;
}

// From `rank` on, so many items of a list give way to others.
struct ListSplice {
  uint64_t rank = 0;
  uint64_t removed = 0;
  std::span<const ChangedRun::Present> added;
};

ListSplice SpliceOf(const ChangedRun& run) {
  std::span before(run.before);
  std::span after(run.after);
  uint64_t rank = run.rank;
  while (!before.empty() && !after.empty() && before.front().digest == after.front().digest) {
    before = before.subspan(1);
    after = after.subspan(1);
    ++rank;
  }
  while (!before.empty() && !after.empty() && before.back().digest == after.back().digest) {
    before = before.first(before.size() - 1);
    after = after.first(after.size() - 1);
  }
  return {rank, before.size(), after};
}

// LREM and LINSERT find their place by a value, so the marker stands there for a moment.
void AppendInnerSplice(std::string_view key, const ListSplice& splice, cluster::Collection& list,
                       std::string_view marker, std::string& out) {
  const auto set = [&](uint64_t offset, std::string_view value) {
    AppendRequest({"LSET", key, std::to_string(splice.rank + offset), value}, out);
  };
  const uint64_t added = splice.added.size();
  for (uint64_t i = 0; i < splice.removed; ++i) set(i, i < added ? splice.added[i].value : marker);
  if (splice.removed > added)
    AppendRequest({"LREM", key, std::to_string(splice.removed - added), marker}, out);
  if (added <= splice.removed) return;
  set(splice.removed, marker);
  for (const ChangedRun::Present& each : splice.added.subspan(splice.removed))
    AppendRequest({"LINSERT", key, "BEFORE", marker, each.value}, out);
  set(added, list.At(splice.rank + added).value);
}

// Redis claims only an entry that it has, and deletes a consumer with its pending entries. So
// entries are added first, and everything is removed last.
class StreamCommands {
 public:
  StreamCommands(std::string_view key, const StreamOutline& before, Stream& stream)
      : key_(key), before_(before), after_(OutlineOf(stream)), stream_(stream) {}

  std::optional<std::string> For(const NamedChanges& changes) {
    if (!std::ranges::includes(after_.groups, before_.groups)) return std::nullopt;
    for (const std::string_view name : changes.removed) {
      const cluster::StreamName read = cluster::ReadStreamName(name);
      if (read.part == StreamPart::kEntry) removed_entries_.insert(read.id);
    }
    for (const bool of_entries : {true, false}) {
      for (const cluster::Item& item : changes.written) {
        const bool is_entry = cluster::PartOfStreamItem(item.name) == StreamPart::kEntry;
        if (is_entry == of_entries && !Write(item)) return std::nullopt;
      }
    }
    for (const std::string_view name : changes.removed) RemoveFromGroup(name);
    RemoveEntries();
    const StreamHead head = stream_.head();
    AppendRequest({"XSETID", key_, FormatStreamId(head.last_id), "ENTRIESADDED",
                   std::to_string(std::max(head.entries_added, stream_.length())), "MAXDELETEDID",
                   FormatStreamId(head.max_deleted_id)},
                  out_);
    return std::move(out_);
  }

 private:
  bool Write(const cluster::Item& item) {
    const cluster::StreamName name = cluster::ReadStreamName(item.name);
    if (name.part == StreamPart::kEntry) return Add(EntryIn(item));
    if (name.part == StreamPart::kGroup) Put(GroupIn(item));
    const auto group = after_.groups.find(name.group);
    if (group == after_.groups.end()) return true;
    if (name.part == StreamPart::kConsumer)
      AppendRequest({"XGROUP", "CREATECONSUMER", key_, group->second, name.text}, out_);
    return name.part != StreamPart::kPending || Claim(group->second, PendingIn(item));
  }

  bool Add(const StreamEntry& entry) {
    const std::string id = FormatStreamId(entry.id);
    std::vector<std::string_view> args = {"XADD", key_, id};
    entry.ForEachText([&args](std::string_view text) { args.push_back(text); });
    AppendRequest(args, out_);
    return entry.id > before_.last_id;
  }

  void Put(const StreamGroup& group) {
    AppendRequest(
        {"XGROUP", before_.groups.contains(group.number) ? "SETID" : "CREATE", key_, group.name,
         FormatStreamId(group.last_id), "ENTRIESREAD", std::to_string(group.entries_read)},
        out_);
  }

  bool Claim(std::string_view group, const PendingEntry& pending) {
    AppendRequest({"XCLAIM", key_, group, pending.consumer, "0", FormatStreamId(pending.id), "TIME",
                   std::to_string(pending.delivered_ms), "RETRYCOUNT",
                   std::to_string(pending.deliveries), "FORCE", "JUSTID"},
                  out_);
    return removed_entries_.contains(pending.id) || stream_.FindEntry(pending.id);
  }

  void RemoveFromGroup(std::string_view item) {
    const cluster::StreamName name = cluster::ReadStreamName(item);
    const auto group = after_.groups.find(name.group);
    if (group == after_.groups.end()) return;
    if (name.part == StreamPart::kPending)
      AppendRequest({"XACK", key_, group->second, FormatStreamId(name.id)}, out_);
    if (name.part == StreamPart::kConsumer)
      AppendRequest({"XGROUP", "DELCONSUMER", key_, group->second, name.text}, out_);
  }

  // What is trimmed does not count as deleted.
  void RemoveEntries() {
    const auto first = stream_.FirstEntry();
    const StreamId first_id = first ? first->id : kLastStreamId;
    const auto inner = removed_entries_.lower_bound(first_id);
    if (inner != removed_entries_.begin())
      AppendRequest({"XTRIM", key_, "MINID", FormatStreamId(first_id)}, out_);
    for (auto id = inner; id != removed_entries_.end(); ++id)
      AppendRequest({"XDEL", key_, FormatStreamId(*id)}, out_);
  }

  std::string_view key_;
  const StreamOutline& before_;
  const StreamOutline after_;
  Stream& stream_;
  std::set<StreamId> removed_entries_;
  std::string out_;
};

}  // namespace

std::string CommandsForNamedItems(std::string_view key, cluster::Type type, ChangedRuns runs) {
  using enum cluster::Type;
  const NamedChanges changes = ChangesByName(runs);
  std::string out;
  for (const cluster::Item& item : changes.written) {
    if (type == kSet) AppendRequest({"SADD", key, item.name}, out);
    if (type == kSortedSet)
      AppendRequest({"ZADD", key, fmt::format("{}", item.score), item.name}, out);
    if (type == kHash) AppendRequest({"HSET", key, item.name, item.value}, out);
    if (item.expire_at == cluster::kNoExpiry) continue;
    AppendRequest({"HPEXPIREAT", key, std::to_string(item.expire_at), "FIELDS", "1", item.name},
                  out);
  }
  std::string_view removes = "HDEL";
  if (type != kHash) removes = type == kSet ? "SREM" : "ZREM";
  for (const std::string_view name : changes.removed) AppendRequest({removes, key, name}, out);
  return out;
}

std::string CommandsForList(std::string_view key, ChangedRuns runs, cluster::Collection& list,
                            std::string_view marker) {
  std::string out;
  AppendRequest({"MULTI"}, out);
  for (const ChangedRun& run : runs) {
    const ListSplice splice = SpliceOf(run);
    const std::string removed = std::to_string(splice.removed);
    if (splice.rank == 0) {
      if (splice.removed > 0) AppendRequest({"LPOP", key, removed}, out);
      for (size_t i = splice.added.size(); i > 0; --i)
        AppendRequest({"LPUSH", key, splice.added[i - 1].value}, out);
    } else if (splice.rank + splice.added.size() == list.size()) {
      if (splice.removed > 0) AppendRequest({"RPOP", key, removed}, out);
      for (const auto& each : splice.added) AppendRequest({"RPUSH", key, each.value}, out);
    } else {
      AppendInnerSplice(key, splice, list, marker, out);
    }
  }
  AppendRequest({"EXEC"}, out);
  return out;
}

StreamOutline OutlineOf(Stream& stream) {
  StreamOutline outline{.last_id = stream.head().last_id};
  for (const StreamGroup& group : stream.Groups()) outline.groups.emplace(group.number, group.name);
  return outline;
}

std::optional<std::string> CommandsForStream(std::string_view key, ChangedRuns runs,
                                             const StreamOutline& before, Stream& stream) {
  return StreamCommands(key, before, stream).For(ChangesByName(runs));
}

}  // namespace cartwheel::server
