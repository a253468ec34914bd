#include "server/ops/stream_groups.h"

#include <algorithm>
#include <map>
#include <vector>

#include "cluster/base/stored_name.h"
#include "server/ops/collection_value.h"
#include "server/ops/repeats.h"
#include "server/ops/stream.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Returns nullopt, with the error replied, unless the key is a stream with this group.
std::optional<StreamGroup> CheckGroup(std::string_view name, Stream& stream, const OpInput& in,
                                      OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return std::nullopt;
  const auto group = stream.FindGroup(name);
  if (!group) out.reply.Error(NoSuchKeyOrGroup(in.keys[0].key, name));
  return group;
}

// CREATE and SETID.
void PlaceGroup(const XGroupOp& op, std::optional<StreamGroup> group, Stream& stream, Lane lane,
                OpOutput& out) {
  const bool creates = op.action == XGroupOp::Action::kCreate;
  const auto id = op.argument == "$" ? stream.head().last_id
                  : creates          ? ParseStreamId(op.argument)
                                     : ParseStreamIdOrEnd(op.argument);
  if (!id) return out.reply.Error(kInvalidStreamId);
  if (creates && group) return out.reply.Error("BUSYGROUP Consumer Group name already exists");
  const StreamGroup placed{op.group, group ? group->number : 0, *id, op.entries_read};
  stream.Create();
  creates ? stream.CreateGroup(placed, lane) : stream.PutGroup(placed);
  out.Tell({kStreamEvents, creates ? "xgroup-create" : "xgroup-setid"});
  out.reply.Ok();
}

void ReplyPendingSummary(const StreamGroup& group, Stream& stream, resp::ReplyWriter& reply) {
  const auto consumers = stream.CountPendingByConsumer(group);
  const auto count = static_cast<int64_t>(stream.CountPending(group));
  const IdRange ids = count == 0 ? IdRange{} : stream.PendingIds(group);
  reply.Array(4);
  reply.Integer(count);
  for (const StreamId id : {ids.first, ids.last})
    count == 0 ? reply.Null() : ReplyStreamId(id, reply);
  count == 0 ? reply.NullArray() : reply.Array(consumers.size());
  for (const auto& [name, entries] : consumers) {
    reply.Array(2);
    reply.Bulk(name);
    reply.BulkInteger(static_cast<int64_t>(entries));
  }
}

bool IsIdle(const PendingEntry& pending, int64_t least_idle_ms, int64_t now_ms) {
  return least_idle_ms == 0 || now_ms - pending.delivered_ms >= least_idle_ms;
}

void ReplyClaimed(const Claim& claim, std::span<const StreamEntry> entries,
                  resp::ReplyWriter& reply) {
  reply.Array(entries.size());
  for (const StreamEntry& entry : entries)
    claim.only_ids ? ReplyStreamId(entry.id, reply) : ReplyEntry(entry, reply);
}

PendingEntry Claimed(const Claim& claim, PendingEntry pending, int64_t at_ms) {
  pending.consumer = claim.consumer;
  pending.delivered_ms = at_ms;
  pending.deliveries += claim.only_ids || pending.deliveries == INT64_MAX ? 0 : 1;
  return pending;
}

void SeeClaimer(const Claim& claim, bool has_claimed, const StreamGroup& group, Stream& stream,
                const OpInput& in, OpOutput& out) {
  SeeConsumer(stream.FindConsumer(group, claim.consumer),
              {claim.consumer, in.now_ms, has_claimed ? in.now_ms : -1}, group, stream, 0, out);
}

int64_t TimeOfDelivery(const XClaimOp& op, int64_t now_ms) {
  if (op.time_ms < 0 || op.time_ms > now_ms) return now_ms;
  return op.is_idle_time ? now_ms - op.time_ms : op.time_ms;
}

}  // namespace

std::string NoSuchKeyOrGroup(std::string_view key, std::string_view group) {
  return "NOGROUP No such key '" + std::string(ShownInError(cluster::ClientNameOf(key))) +
         "' or consumer group '" + std::string(ShownInError(group)) + "'";
}

std::string NoSuchGroup(std::string_view key, std::string_view group) {
  return "NOGROUP No such consumer group '" + std::string(ShownInError(group)) +
         "' for key name '" + std::string(ShownInError(cluster::ClientNameOf(key))) + "'";
}

uint64_t MostDeliveredTo(std::string_view consumer) {
  return kMostRepeatedBytes / std::max<size_t>(consumer.size(), 1) + 1;
}

void SeeConsumer(const std::optional<StreamConsumer>& before, StreamConsumer now,
                 const StreamGroup& group, Stream& stream, size_t key, OpOutput& out) {
  if (!before) out.Tell({kStreamEvents, "xgroup-createconsumer"}, key);
  if (before && now.active_ms == -1) now.active_ms = before->active_ms;
  if (!before || before->seen_ms != now.seen_ms || before->active_ms != now.active_ms)
    stream.PutConsumer(group, now);
}

void Apply(const XGroupOp& op, const OpInput& in, OpOutput& out) {
  using enum XGroupOp::Action;
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  if (!in.values[0] && !op.creates_stream) {
    return out.reply.Error(
        "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to "
        "use the MKSTREAM option to create an empty stream automatically.");
  }
  Stream stream(*in.collections[0]);
  const auto group = stream.FindGroup(op.group);
  if (!group && op.action != kCreate && op.action != kDestroy)
    return out.reply.Error(NoSuchGroup(in.keys[0].key, op.group));
  if (!op.error.empty()) return out.reply.Error(op.error);
  if (op.action == kCreate || op.action == kSetId)
    return PlaceGroup(op, group, stream, in.lane, out);
  if (op.action == kDestroy) {
    if (group) stream.DestroyGroup(*group);
    return out.ReplyCount(group ? 1 : 0, {kStreamEvents, "xgroup-destroy"});
  }
  const auto consumer = stream.FindConsumer(*group, op.argument);
  if (op.action == kCreateConsumer) {
    if (!consumer) SeeConsumer(consumer, {op.argument, in.now_ms}, *group, stream, 0, out);
    return out.reply.Integer(consumer ? 0 : 1);
  }
  if (consumer) out.Tell({kStreamEvents, "xgroup-delconsumer"});
  out.reply.Integer(consumer ? static_cast<int64_t>(stream.DeleteConsumer(*group, op.argument))
                             : 0);
}

void Apply(const XAckOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  Stream stream(*in.collections[0]);
  const auto group = stream.FindGroup(op.group);
  if (!group) return out.reply.Integer(0);
  const auto ids = ParseStreamIds(op.ids, out);
  if (!ids) return;
  int64_t acknowledged = 0;
  for (const StreamId id : *ids) acknowledged += stream.RemovePending(*group, id) ? 1 : 0;
  out.reply.Integer(acknowledged);
}

void Apply(const XPendingOp& op, const OpInput& in, OpOutput& out) {
  Stream stream(*in.collections[0]);
  const auto group = CheckGroup(op.group, stream, in, out);
  if (!group) return;
  if (!op.most) return ReplyPendingSummary(*group, stream, out.reply);
  std::vector<PendingEntry> found;
  const auto take = [&](const PendingEntry& pending) {
    if (found.size() == *op.most) return false;
    if (IsIdle(pending, op.least_idle_ms, in.now_ms)) found.push_back(pending);
    return true;
  };
  op.consumer ? stream.ForEachPendingOf(*group, *op.consumer, op.range, take)
              : stream.ForEachPending(*group, op.range, take);
  out.reply.Array(found.size());
  for (const PendingEntry& pending : found) {
    out.reply.Array(4);
    ReplyStreamId(pending.id, out.reply);
    out.reply.Bulk(pending.consumer);
    out.reply.Integer(std::max<int64_t>(in.now_ms - pending.delivered_ms, 0));
    out.reply.Integer(pending.deliveries);
  }
}

// A pending entry that was deleted from the stream is pending no more once a claim meets it.
void Apply(const XClaimOp& op, const OpInput& in, OpOutput& out) {
  Stream stream(*in.collections[0]);
  auto group = CheckGroup(op.claim.group, stream, in, out);
  if (!group) return;
  if (!op.error.empty()) return out.reply.Error(op.error);
  const auto id_at = [&op](size_t i) { return *ParseStreamId(op.ids[i]); };
  const auto bytes_at = [&](size_t i) {
    return stream.FindEntry(id_at(i)).value_or(StreamEntry()).fields.size();
  };
  if (op.ids.size() > MostDeliveredTo(op.claim.consumer) ||
      (op.ids.size() > 1 && !op.claim.only_ids && RepeatsTooMuch(op.ids.size(), id_at, bytes_at)))
    return out.reply.Error(kRepeatsTooMuch);
  if (op.last_id > group->last_id) {
    group->last_id = op.last_id;
    stream.PutGroup(*group);
  }
  std::vector<StreamEntry> claimed;
  for (const std::string_view text : op.ids) {
    const StreamId id = *ParseStreamId(text);
    const auto entry = stream.FindEntry(id);
    if (!entry) {
      stream.RemovePending(*group, id);
      continue;
    }
    const auto pending = stream.FindPending(*group, id);
    if (pending ? !IsIdle(*pending, op.claim.least_idle_ms, in.now_ms) : !op.forces) continue;
    PendingEntry taken =
        Claimed(op.claim, pending.value_or(PendingEntry{.id = id, .deliveries = 1}),
                TimeOfDelivery(op, in.now_ms));
    if (op.deliveries >= 0) taken.deliveries = op.deliveries;
    stream.PutPending(*group, taken);
    claimed.push_back(*entry);
  }
  SeeClaimer(op.claim, !claimed.empty(), *group, stream, in, out);
  ReplyClaimed(op.claim, claimed, out.reply);
}

void Apply(const XAutoClaimOp& op, const OpInput& in, OpOutput& out) {
  constexpr uint64_t kLooksForEach = 10;
  Stream stream(*in.collections[0]);
  const auto group = CheckGroup(op.claim.group, stream, in, out);
  if (!group) return;
  std::vector<PendingEntry> taken;
  std::vector<StreamEntry> claimed;
  std::vector<StreamId> deleted;
  StreamId next;
  uint64_t looks = 0;
  const uint64_t most = std::min<uint64_t>(op.most, MostDeliveredTo(op.claim.consumer));
  stream.ForEachPending(*group, {.first = op.first}, [&](const PendingEntry& pending) {
    if (looks++ == most * kLooksForEach || claimed.size() + deleted.size() == most) {
      next = pending.id;
      return false;
    }
    const auto entry = stream.FindEntry(pending.id);
    if (!entry) {
      deleted.push_back(pending.id);
    } else if (IsIdle(pending, op.claim.least_idle_ms, in.now_ms)) {
      taken.push_back(Claimed(op.claim, pending, in.now_ms));
      claimed.push_back(*entry);
    }
    return true;
  });
  for (const PendingEntry& pending : taken) stream.PutPending(*group, pending);
  for (const StreamId id : deleted) stream.RemovePending(*group, id);
  SeeClaimer(op.claim, !claimed.empty(), *group, stream, in, out);
  out.reply.Array(3);
  ReplyStreamId(next, out.reply);
  ReplyClaimed(op.claim, claimed, out.reply);
  out.reply.Array(deleted.size());
  for (const StreamId id : deleted) ReplyStreamId(id, out.reply);
}

}  // namespace cartwheel::server
