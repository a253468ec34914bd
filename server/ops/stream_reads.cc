#include "server/ops/stream_reads.h"

#include <algorithm>
#include <set>

#include "cluster/base/byte_fields.h"
#include "cluster/base/stored_name.h"
#include "resp/reply_values.h"
#include "server/ops/blocking_timeout.h"
#include "server/ops/collection_value.h"
#include "server/ops/parsers.h"
#include "server/ops/repeats.h"
#include "server/ops/stream_progress.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kNewEntries = ">";

// Returns false, with the error replied, if a key or an id is wrong. `of_first` gets the group of
// the first key.
bool CheckStreams(const XReadOp& op, const OpInput& in, OpOutput& out, StreamGroup& of_first) {
  for (size_t i = 0; i < in.keys.size(); ++i) {
    if (!CheckType(in.values[i], cluster::Type::kStream, out)) return false;
    const auto group = op.group ? Stream(*in.collections[i]).FindGroup(*op.group) : std::nullopt;
    if (group && i == 0) of_first = *group;
    const std::string error = op.group && !group ? NoSuchKeyOrGroup(in.keys[i].key, *op.group) +
                                                       " in XREADGROUP with GROUP option"
                                                 : WhyNotReadFrom(op, op.ids[i]);
    if (error.empty()) continue;
    out.reply.Error(error);
    return false;
  }
  return true;
}

// A stream that is named again counts with all of its bytes.
bool RepeatsStreamsTooMuch(const OpInput& in) {
  const auto bytes_of = [&in](size_t key) {
    if (const auto stored = in.collections[key]->stored_bytes()) return *stored;
    uint64_t bytes = 0;
    in.collections[key]->ForEach(
        [&bytes](const cluster::Item& item) { bytes += item.value.size(); });
    return bytes;
  };
  const auto name_of = [&in](size_t key) { return in.keys[key].key; };
  return in.keys.size() > 1 && AreRepeatsTooLong(in.keys.size(), name_of, bytes_of);
}

std::vector<StreamEntry> EntriesAfter(StreamId id, uint64_t most, Stream& stream) {
  const std::optional<StreamId> first = IdAfter(id);
  return first ? stream.Entries({.first = *first}, most) : std::vector<StreamEntry>();
}

void BeginEntriesOf(std::string_view key, size_t entries, resp::ReplyWriter& reply) {
  if (reply.protocol() == resp::Protocol::kResp2) reply.Array(2);
  reply.Bulk(cluster::ClientNameOf(key));
  reply.Array(entries);
}

// ReplyEntries, ReadAlone and ReadInGroup return whether they have replied something of the stream.
bool ReplyEntries(std::string_view key, std::span<const StreamEntry> entries,
                  resp::ReplyWriter& reply) {
  if (entries.empty()) return false;
  BeginEntriesOf(key, entries.size(), reply);
  for (const StreamEntry& entry : entries) ReplyEntry(entry, reply);
  return true;
}

bool ReadAlone(const XReadOp& op, size_t key, const OpInput& in, OpOutput& out) {
  Stream stream(*in.collections[key]);
  const std::string_view id = op.ids[key];
  if (id == "$") return false;
  return ReplyEntries(in.keys[key].key,
                      id == "+" ? stream.Entries({}, 1, /*from_end=*/true)
                                : EntriesAfter(*ParseStreamId(id), op.most, stream),
                      out.reply);
}

// The consumer's pending entries behind an id. They count as delivered once more.
void ReadHistory(const XReadOp& op, StreamId after, const StreamGroup& group, Stream& stream,
                 std::string_view key, const OpInput& in, OpOutput& out) {
  std::vector<PendingEntry> history;
  stream.ForEachPendingOf(group, op.consumer, {.first = *IdAfter(after)},
                          [&](const PendingEntry& pending) {
                            history.push_back(pending);
                            return history.size() < op.most;
                          });
  BeginEntriesOf(key, history.size(), out.reply);
  for (PendingEntry& pending : history) {
    const auto entry = stream.FindEntry(pending.id);
    if (!entry) {
      out.reply.Array(2);
      ReplyStreamId(pending.id, out.reply);
      out.reply.NullArray();
      continue;
    }
    ReplyEntry(*entry, out.reply);
    pending.delivered_ms = in.now_ms;
    pending.deliveries += pending.deliveries < INT64_MAX ? 1 : 0;
    stream.PutPending(group, pending);
  }
}

struct IdleEntry {
  PendingEntry pending;
  StreamEntry entry;
};

// Returns what CLAIM takes, the longest idle first. A deleted entry stays pending, as in Redis.
std::vector<IdleEntry> FindIdleEntries(const XReadOp& op, uint64_t most, const StreamGroup& group,
                                       Stream& stream, int64_t now_ms) {
  std::vector<IdleEntry> found;
  if (!op.claims_after_ms) return found;
  stream.ForEachPendingByDelivery(group, [&](const PendingEntry& pending) {
    if (pending.IdleMs(now_ms) < *op.claims_after_ms) return false;
    if (const auto entry = stream.FindEntry(pending.id)) found.push_back({pending, *entry});
    return found.size() < most;
  });
  return found;
}

// With CLAIM each entry also has its idle time and the number of its earlier deliveries.
void ReplyWithClaimed(std::string_view key, std::span<const IdleEntry> claimed,
                      std::span<const StreamEntry> unread, int64_t now_ms,
                      resp::ReplyWriter& reply) {
  if (claimed.empty() && unread.empty()) return;
  BeginEntriesOf(key, claimed.size() + unread.size(), reply);
  for (const auto& [pending, entry] : claimed)
    ReplyEntry(entry, reply, {pending.IdleMs(now_ms), pending.deliveries});
  for (const StreamEntry& entry : unread) ReplyEntry(entry, reply, {0, 0});
}

bool ReadInGroup(const XReadOp& op, size_t key, const StreamGroup& of_first, const OpInput& in,
                 OpOutput& out) {
  // A key that is named twice has one collection.
  const auto first =
      static_cast<size_t>(std::ranges::find(in.keys, in.keys[key]) - in.keys.begin());
  Stream stream(*in.collections[first]);
  StreamGroup group = key == 0 ? of_first : stream.FindGroup(*op.group).value_or(StreamGroup());
  const auto consumer = stream.FindConsumer(group, op.consumer);
  const StreamId after = op.ids[key] == kNewEntries ? kLastStreamId : *ParseStreamId(op.ids[key]);
  if (after != kLastStreamId) {
    ReadHistory(op, after, group, stream, in.keys[key].key, in, out);
    SeeConsumer(consumer, {op.consumer, in.now_ms}, group, stream, first, out);
    return true;
  }
  const uint64_t most = std::min(op.most, MostDeliveredTo(op.consumer));
  const std::vector<IdleEntry> claimed = FindIdleEntries(op, most, group, stream, in.now_ms);
  const std::vector<StreamEntry> entries =
      EntriesAfter(group.last_id, most - claimed.size(), stream);
  const bool has_entries = !entries.empty();
  if (op.claims_after_ms) {
    ReplyWithClaimed(in.keys[key].key, claimed, entries, in.now_ms, out.reply);
  } else {
    ReplyEntries(in.keys[key].key, entries, out.reply);
  }
  StreamProgress progress(stream);
  for (const StreamEntry& entry : entries) progress.Deliver(entry.id, group);
  if (has_entries) stream.PutGroup(group);
  const bool is_active = (has_entries && op.keeps_pending) || !claimed.empty();
  SeeConsumer(consumer, {op.consumer, in.now_ms, is_active ? in.now_ms : -1}, group, stream, first,
              out);
  for (size_t i = 0; op.keeps_pending && i < entries.size(); ++i)
    stream.PutPending(group, {entries[i].id, op.consumer, in.now_ms, 1});
  for (const auto& [pending, entry] : claimed) {
    const int64_t deliveries = pending.deliveries + (pending.deliveries < INT64_MAX ? 1 : 0);
    stream.PutPending(group, {pending.id, op.consumer, in.now_ms, deliveries});
  }
  return has_entries || !claimed.empty();
}

ParseResult ParseXReadOption(Args option, bool has_group, XReadOp& op) {
  if (EqualsIgnoreCase(option[0], "noack")) {
    op.keeps_pending = false;
    if (has_group) return {};
    return Fail("ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.");
  }
  if (EqualsIgnoreCase(option[0], "group")) {
    op.group = option[1];
    op.consumer = option[2];
    if (has_group) return {};
    return Fail("ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.");
  }
  const auto number = ParseInteger(option[1]);
  if (EqualsIgnoreCase(option[0], "count")) {
    if (!number) return Fail(kNotInteger);
    op.most = *number > 0 ? static_cast<uint64_t>(*number) : UINT64_MAX;
    return {};
  }
  if (EqualsIgnoreCase(option[0], "claim")) {
    if (!has_group)
      return Fail(
          "ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.");
    if (!number) return Fail("ERR min-idle-time is not an integer or out of range");
    if (*number < 0) return Fail("ERR min-idle-time must be a positive integer");
    op.claims_after_ms = number;
    return {};
  }
  if (!number) return Fail("ERR timeout is not an integer or out of range");
  if (*number < 0) return Fail("ERR timeout is negative");
  if (*number > INT64_MAX - cluster::kMaxExpireAt) return Fail("ERR timeout is out of range");
  op.blocks = true;
  op.timeout_ms = std::min(*number, kLongestWaitMs);
  return {};
}

// Returns how many words the option at the front takes, or 0 if there is none.
size_t WordsOfXReadOption(Args rest) {
  const auto is = [rest](std::string_view name) { return EqualsIgnoreCase(rest[0], name); };
  const bool has_number = is("count") || is("block") || is("claim");
  const size_t words = has_number ? 2 : is("group") ? 3 : is("noack") ? 1 : 0;
  return words <= rest.size() ? words : 0;
}

ParseResult ParseXReadOf(Args args, bool has_group, OperationRequest& request) {
  XReadOp op;
  Args rest = args.subspan(1);
  for (size_t words = 0; !rest.empty() && (words = WordsOfXReadOption(rest)) > 0;
       rest = rest.subspan(words)) {
    if (auto parsed = ParseXReadOption(rest, has_group, op); !parsed) return parsed;
  }
  if (rest.size() < 2 || !EqualsIgnoreCase(rest[0], "streams")) return Fail(kSyntaxError);
  if (rest.size() % 2 == 0) {
    return Fail(has_group ? "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an "
                            "ID or '>' must be specified."
                          : "ERR Unbalanced 'xread' list of streams: for each stream key an ID or "
                            "'$' must be specified.");
  }
  if (has_group && !op.group) return Fail("ERR Missing GROUP option for XREADGROUP");
  op.ids = rest.last(rest.size() / 2);
  request.operation = op;
  return {};
}

}  // namespace

std::string WhyNotReadFrom(const XReadOp& op, std::string_view id) {
  if (op.group && (id == "$" || id == "+")) {
    return "ERR The " + std::string(id) +
           " ID is meaningless in the context of XREADGROUP: you want to read the history of this "
           "consumer by specifying a proper ID, or use the > ID to get new messages. The " +
           std::string(id) + " ID would just return an empty result set.";
  }
  if (!op.group && id == kNewEntries) {
    return "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> "
           "<consumer> option.";
  }
  const bool is_good = id == kNewEntries || id == "$" || id == "+" || ParseStreamId(id);
  return is_good ? "" : std::string(kInvalidStreamId);
}

ParseResult ParseXRead(Args args, const ParseContext&, OperationRequest& request) {
  return ParseXReadOf(args, /*has_group=*/false, request);
}

ParseResult ParseXReadGroup(Args args, const ParseContext&, OperationRequest& request) {
  return ParseXReadOf(args, /*has_group=*/true, request);
}

ParseResult ParseLastIds(Args, const ParseContext&, OperationRequest& request) {
  request.operation = LastIdsOp{};
  return {};
}

StreamsClause FindStreamsClause(Args args) {
  StreamsClause clause;
  size_t at = 1;
  for (size_t words = 0; at < args.size() && (words = WordsOfXReadOption(args.subspan(at))) > 0;
       at += words)
    clause.blocks |= EqualsIgnoreCase(args[at], "block");
  const size_t left = args.size() - at;
  if (left < 3 || left % 2 == 0 || !EqualsIgnoreCase(args[at], "streams")) return {};
  clause.first_key = at + 1;
  clause.keys = left / 2;
  return clause;
}

void Apply(const XReadOp& op, const OpInput& in, OpOutput& out) {
  StreamGroup of_first;
  if (!CheckStreams(op, in, out, of_first)) return;
  if (RepeatsStreamsTooMuch(in)) return out.reply.Error(kRepeatsTooMuch);
  const size_t begin = out.reply.size();
  size_t streams = 0;
  for (size_t i = 0; i < in.keys.size(); ++i)
    streams +=
        (op.group ? ReadInGroup(op, i, of_first, in, out) : ReadAlone(op, i, in, out)) ? 1 : 0;
  if (streams == 0) {
    out.waits = op.blocks && in.may_wait;
    return out.waits ? void() : out.reply.NullArray();
  }
  out.reply.InsertAt(begin, [streams](resp::ReplyWriter& head) {
    head.protocol() == resp::Protocol::kResp3 ? head.Map(streams) : head.Array(streams);
  });
}

// ---- waiting

void Apply(const LastIdsOp&, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, cluster::Type::kStream, out)) return;
  std::string ids;
  for (cluster::Collection* const items : in.collections) {
    const StreamId id = Stream(*items).head().last_id;
    cluster::ByteWriter(ids).U64(id.ms).U64(id.sequence);
  }
  out.reply.Bulk(ids);
}

bool NeedsLastIds(const XReadOp& op) {
  return !op.group && std::ranges::count(op.ids, "$") > 0;
}

void PinLastIds(std::string_view reply, size_t keys, std::vector<std::string>& args) {
  cluster::ByteReader in(resp::ReplyValues(reply).TakeText());
  for (std::string& id : std::span(args).last(keys)) {
    const StreamId last{in.U64(), in.U64()};
    if (id == "$") id = FormatStreamId(last);
  }
}

// A group needs no id. So the time of CLAIM travels as an id with the sequence number 1.
std::string AwaitedEntries::Encode() const {
  StreamId id = group ? StreamId{} : after;
  if (claims_after_ms) id = {static_cast<uint64_t>(*claims_after_ms), 1};
  std::string bytes;
  cluster::ByteWriter(bytes).U8(group ? 1 : 0).Varint(id.ms).Varint(id.sequence);
  return bytes.append(group.value_or(""));
}

AwaitedEntries AwaitedEntries::Decode(std::string_view bytes) {
  cluster::ByteReader in(bytes);
  const bool has_group = in.Flag();
  AwaitedEntries awaited{.after = {in.Varint(), in.Varint()}};
  if (has_group) awaited.group = in.Rest();
  if (has_group && awaited.after.sequence == 1)
    awaited.claims_after_ms = static_cast<int64_t>(std::min<uint64_t>(awaited.after.ms, INT64_MAX));
  return awaited;
}

// "+" waits only in an empty stream, for any entry.
AwaitedEntries AwaitedBy(const XReadOp& op, size_t key) {
  return {op.group, ParseStreamId(op.ids[key]).value_or(StreamId{}), op.claims_after_ms};
}

}  // namespace cartwheel::server
