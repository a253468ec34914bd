#include "server/ops/streams.h"

#include <algorithm>
#include <expected>
#include <vector>

#include "server/ops/collection_value.h"
#include "server/ops/redis_dump.h"
#include "server/ops/stream.h"
#include "server/ops/stream_producers.h"

namespace cartwheel::server {
namespace {

constexpr Event kXTrimEvent{kStreamEvents, "xtrim"};

std::expected<StreamId, std::string_view> FirstIdToAdd(const XAddOp& op, StreamId last,
                                                       int64_t now_ms) {
  const std::optional<StreamId> next = IdAfter(last);
  if (!next)
    return std::unexpected(
        "ERR The stream has exhausted the last possible ID, unable to add more items");
  if (op.given == XAddOp::Given::kNothing)
    return std::max(*next, StreamId{static_cast<uint64_t>(now_ms), 0});
  if (op.given == XAddOp::Given::kMs && op.id.ms == next->ms) return *next;
  if (op.id > last) return op.id;
  return std::unexpected(
      "ERR The ID specified in XADD is equal or smaller than the target stream top item");
}

// A sequence number that the client leaves open is one of the lane.
std::expected<StreamId, std::string_view> IdToAdd(const XAddOp& op, StreamId last,
                                                  const OpInput& in) {
  auto id = FirstIdToAdd(op, last, in.now_ms);
  if (id && (op.given == XAddOp::Given::kNothing || op.given == XAddOp::Given::kMs))
    id->sequence = in.lane.From(id->sequence).value_or(id->sequence);
  return id;
}

bool IsReferenced(Stream& stream, std::span<const StreamGroup> groups, StreamId id) {
  return std::ranges::any_of(groups, [&](const StreamGroup& group) {
    return id > group.last_id || stream.FindPending(group, id);
  });
}

// Whether MAXLEN is sure to remove nothing. Counting the entries would read another page.
bool IsShortEnough(const Trim& trim, Stream& stream, const EncodingLimits& limits) {
  if (trim.by != Trim::By::kLength) return false;
  const uint64_t added = stream.head().entries_added;
  const uint64_t length = stream.most_length();
  if (length <= trim.most_entries) return true;
  return trim.is_approximate && trim.most_entries > 0 && added >= length &&
         length - trim.most_entries <= (added - trim.most_entries) % EntriesInNode(stream, limits);
}

// Returns how many of the first entries a trim is about. An approximate one ends where a node of
// Redis would, so most calls of XADD remove nothing.
uint64_t CountToTrim(const Trim& trim, Stream& stream, const EncodingLimits& limits) {
  const uint64_t length = stream.length();
  uint64_t count = length - std::min(length, trim.by == Trim::By::kLength
                                                 ? trim.most_entries
                                                 : stream.CountEntries({.first = trim.first_id}));
  if (!trim.is_approximate || count == 0) return count;
  constexpr uint64_t kNodesAtOnce = 100;
  constexpr uint64_t kMostAtOnce = 1'000'000;
  const uint64_t node = EntriesInNode(stream, limits);
  const uint64_t configured = limits.stream_entries == 0 ? kNodesAtOnce : limits.stream_entries;
  const uint64_t limit =
      trim.limit.value_or(std::min(configured, kMostAtOnce / kNodesAtOnce) * kNodesAtOnce);
  if (limit != 0) count = std::min(count, limit);
  if (count == length) return count;
  const uint64_t gone = std::max(stream.head().entries_added, length) - length;
  return count - std::min(count, (gone + count) % node);
}

// Returns how many entries went.
uint64_t TrimStream(const Trim& trim, Stream& stream, const EncodingLimits& limits) {
  if (trim.by == Trim::By::kNothing || IsShortEnough(trim, stream, limits)) return 0;
  const uint64_t count = CountToTrim(trim, stream, limits);
  const std::vector<StreamGroup> groups = trim.references == References::kKeep || count == 0
                                              ? std::vector<StreamGroup>()
                                              : stream.Groups();
  if (groups.empty()) {
    stream.TrimFirst(count);
    return count;
  }
  // MAXLEN goes on behind the entries that have to stay, up to the first that a group has not read.
  IdRange range;
  uint64_t candidates = count;
  if (trim.references == References::kAcknowledged) {
    range.last = std::ranges::min(groups, {}, &StreamGroup::last_id).last_id;
    for (const StreamGroup& group : groups)
      candidates += trim.by == Trim::By::kLength ? stream.CountPending(group) : 0;
  }
  uint64_t trimmed = 0;
  for (const StreamEntry& entry : stream.Entries(range, candidates)) {
    if (trim.references == References::kDelete) {
      for (const StreamGroup& group : groups) stream.RemovePending(group, entry.id);
    } else if (IsReferenced(stream, groups, entry.id)) {
      continue;
    }
    stream.Delete(entry.id, /*is_trimmed=*/true);
    if (++trimmed == count) break;
  }
  return trimmed;
}

// Replies, and returns the id of the new entry, or nullopt if the reply is an error.
std::optional<StreamId> AddEntryAndTrim(const XAddOp& op, const OpInput& in, OpOutput& out) {
  Stream stream(*in.collections[0]);
  const auto id = IdToAdd(op, stream.head().last_id, in);
  if (!id) {
    out.reply.Error(id.error());
    return std::nullopt;
  }
  if (!stream.HasRoomAt(*id)) {
    out.reply.Error("ERR the stream has too many entries with ids close to " + FormatStreamId(*id) +
                    "; trim it, or add an entry whose id has far more milliseconds");
    return std::nullopt;
  }
  stream.Add(*id, op.fields_and_values);
  out.Tell({kStreamEvents, "xadd"});
  if (TrimStream(op.trim, stream, in.encodings) > 0) out.Tell(kXTrimEvent);
  ReplyStreamId(*id, out.reply);
  return *id;
}

void AddEntryOnce(const XAddOp& op, const OpInput& in, OpOutput& out) {
  const std::string message = op.idempotence.size() == 1 ? MessageIdOf(op.fields_and_values)
                                                         : std::string(op.idempotence[1]);
  const MessageName name{op.idempotence[0], message};
  StreamProducers producers(*in.collections[0], in.now_ms);
  if (const auto known = producers.Find(name)) {
    producers.CountDuplicate();
    ReplyStreamId(*known, out.reply);
  } else if (const auto id = AddEntryAndTrim(op, in, out)) {
    producers.Remember(name, *id);
  }
}

// The replies of XDELEX and XACKDEL.
enum Deletion : int8_t { kNoSuchEntry = -1, kEntryDeleted = 1, kStillReferenced = 2 };

}  // namespace

std::optional<StreamIds> ParseStreamIds(Args texts, OpOutput& out) {
  StreamIds ids;
  for (const std::string_view text : texts) {
    const auto id = ParseStreamId(text);
    if (!id) {
      out.reply.Error(kInvalidStreamId);
      return std::nullopt;
    }
    ids.push_back(*id);
  }
  return ids;
}

uint64_t EntriesInNode(Stream& stream, const EncodingLimits& limits) {
  const uint64_t bytes =
      std::max<size_t>(stream.LastEntry().value_or(StreamEntry()).fields.size(), 1);
  const uint64_t by_bytes = limits.stream_bytes == 0 ? UINT32_MAX : limits.stream_bytes / bytes;
  const uint64_t by_count = limits.stream_entries == 0 ? UINT32_MAX : limits.stream_entries;
  return std::max<uint64_t>(std::min(by_bytes, by_count), 1);
}

void Apply(const XAddOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  if (!in.values[0] && !op.creates) return out.reply.Null();
  if (!op.idempotence.empty()) return AddEntryOnce(op, in, out);
  AddEntryAndTrim(op, in, out);
}

void Apply(const XTrimOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  Stream stream(*in.collections[0]);
  out.ReplyCount(TrimStream(op.trim, stream, in.encodings), kXTrimEvent);
}

void Apply(const XLenOp&, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  out.reply.Integer(static_cast<int64_t>(Stream(*in.collections[0]).length()));
}

void Apply(const XRangeOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  if (in.values[0] && op.most == 0) return out.reply.NullArray();
  const auto entries = Stream(*in.collections[0]).Entries(op.range, op.most, op.from_end);
  out.reply.Array(entries.size());
  for (const StreamEntry& entry : entries) ReplyEntry(entry, out.reply);
}

void Apply(const XDelOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  Stream stream(*in.collections[0]);
  const auto group = op.group ? stream.FindGroup(*op.group) : std::nullopt;
  const bool is_missing = !in.values[0] || (op.group && !group);
  const auto ids = is_missing ? StreamIds(op.ids.size()) : ParseStreamIds(op.ids, out);
  if (!ids) return;
  const References references = op.references.value_or(References::kKeep);
  const auto groups =
      references == References::kKeep ? std::vector<StreamGroup>() : stream.Groups();
  uint64_t deleted = 0;
  const auto remove = [&](StreamId id) {
    if (is_missing || (group && !stream.RemovePending(*group, id))) return kNoSuchEntry;
    if (references == References::kAcknowledged && IsReferenced(stream, groups, id))
      return kStillReferenced;
    for (const StreamGroup& each : groups) stream.RemovePending(each, id);
    const bool was_there = stream.Delete(id);
    deleted += was_there ? 1 : 0;
    return was_there || group ? kEntryDeleted : kNoSuchEntry;
  };
  if (op.references) out.reply.Array(ids->size());
  for (const StreamId id : *ids) {
    const Deletion deletion = remove(id);
    if (op.references) out.reply.Integer(deletion);
  }
  if (!op.references) out.reply.Integer(static_cast<int64_t>(deleted));
  if (deleted > 0) out.Tell({kStreamEvents, "xdel"});
}

void Apply(const XSetIdOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Error(kNoSuchKey);
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  Stream stream(*in.collections[0]);
  const StreamHead head = stream.head();
  if (op.last_id < head.max_deleted_id)
    return out.reply.Error(
        "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
  if (stream.LastEntry() && op.last_id < stream.LastEntry()->id)
    return out.reply.Error(
        "ERR The ID specified in XSETID is smaller than the target stream top item");
  if (op.entries_added && *op.entries_added < stream.length())
    return out.reply.Error(
        "ERR The entries_added specified in XSETID is smaller than the target stream length");
  stream.SetHead(
      {.last_id = op.last_id,
       .max_deleted_id = op.max_deleted_id == StreamId{} ? head.max_deleted_id : op.max_deleted_id,
       .entries_added = op.entries_added.value_or(head.entries_added)});
  out.Tell({kStreamEvents, "xsetid"});
  out.reply.Ok();
}

void Apply(const ExtendStreamOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  auto part = DecodePartOfStream(op.payload, in.max_string_bytes);
  if (!part) return out.reply.Error(part.error());
  cluster::Collection& items = *in.collections[0];
  for (const cluster::ElementsChange::Put& put : part->puts)
    items.Put(
        {.name = items.Keep(std::string(put.name)), .value = items.Keep(std::string(put.value))});
  out.Tell({kStreamEvents, "xadd"});
  out.reply.Ok();
}

}  // namespace cartwheel::server
