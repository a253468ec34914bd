// DYN.KEYINFO, DYN.CONFLICTS, DYN.QUORUM: what an operator looks at.
#include <algorithm>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/base/mac.h"
#include "cluster/base/node_name.h"
#include "cluster/base/slot.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/siblings.h"
#include "cluster/record/string_bytes.h"
#include "cluster/replica/replica.h"
#include "server/client/session.h"
#include "server/client/telemetry.h"
#include "server/execute/stored_items.h"
#include "server/ops/encodings.h"
#include "server/ops/version_text.h"
#include "server/peers/member.h"
#include "server/peers/node_driver.h"
#include "server/table/handlers.h"
#include "server/table/quorum_request.h"
#include "server/table/reply_fields.h"
#include "server/text/damaged_record.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kDefaultConflicts = 10;

std::string_view StateOf(const cluster::Container& container, bool shown) {
  if (shown) return "live";
  if (!container.versions.empty() || container.HoldsCollection()) return "expired";
  return container.context.empty() ? "absent" : "deleted";
}

std::string VersionText(const cluster::Version& version, const cluster::Version* winner,
                        int64_t now_ms) {
  std::string text = fmt::format("{} written at {}, {} bytes, expires {}", TextOf(version.dot),
                                 TextOf(version.hlc), cluster::LengthOf(version),
                                 ExpiryText(version.expire_at, now_ms));
  if (version.value_dot != version.dot) text += ", value of " + TextOf(version.value_dot);
  if (&version == winner) text += ", shown";
  return text;
}

void ReplyConflict(resp::ReplyWriter& reply, const ConflictLog::Entry& entry) {
  reply.Map(entry.item ? 11 : 10);
  AddInteger(reply, "id", entry.id);
  AddText(reply, "what", NameOf(entry.kind));
  AddInteger(reply, "db", entry.database);
  AddText(reply, "key", entry.key);
  AddText(reply, "dot",
          fmt::format("{} written at {}", TextOf(entry.value.value_dot), TextOf(entry.value.hlc)));
  AddInteger(reply, "bytes", entry.value.bytes);
  AddText(reply, "shown", TextOf(entry.shown));
  AddInteger(reply, "times", entry.times);
  AddInteger(reply, "first_ms", static_cast<uint64_t>(entry.first_unix_ms));
  AddInteger(reply, "last_ms", static_cast<uint64_t>(entry.last_unix_ms));
  if (entry.item) AddText(reply, "item", *entry.item);
}

std::string InForce(const cluster::Levels& levels) {
  return fmt::format("N={} R={} W={} PR={} PW={} DW={}", levels.n, levels.r, levels.w, levels.pr,
                     levels.pw, levels.dw);
}

// In the order in which they coordinate. Their ids are decimal here, as programs have read them
// from the beginning; "owner_ids" has them as they are shown elsewhere.
void ReplyOwners(CommandContext& context, const Member& member, const cluster::KeyRef& ref) {
  context.reply.Bulk("owners");
  if (!member.has_peers()) {
    context.reply.Array(1);
    return context.reply.Bulk("this node");
  }
  const cluster::Node& node = member.node();
  const auto owners = node.routing().OwnersInOrder(ref);
  context.reply.Array(owners.size());
  for (const cluster::NodeId owner : owners) {
    const bool self = owner == node.self();
    const char* const state = self ? "this node" : node.peers().IsHealthy(owner) ? "up" : "down";
    context.reply.Bulk(fmt::format("node {} ({})", static_cast<uint64_t>(owner), state));
  }
}

void ReplyOwnerIds(CommandContext& context, const Member& member, const cluster::KeyRef& ref) {
  context.reply.Bulk("owner_ids");
  if (!member.has_peers()) return context.reply.Array(0);
  const auto owners = member.node().routing().OwnersInOrder(ref);
  context.reply.Array(owners.size());
  for (const cluster::NodeId owner : owners) context.reply.Bulk(cluster::Text(owner));
}

void ReplyLevels(resp::ReplyWriter& reply, const cluster::Levels& levels, size_t owners,
                 bool has_regions, bool orders_by_key) {
  reply.Map((has_regions ? 10 : 7) + (orders_by_key ? 1 : 0));
  AddInteger(reply, "n", levels.n);
  AddInteger(reply, "r", levels.r);
  AddInteger(reply, "w", levels.w);
  AddInteger(reply, "pr", levels.pr);
  AddInteger(reply, "pw", levels.pw);
  AddInteger(reply, "dw", levels.dw);
  AddText(reply, "in_force", InForce(levels.Over(owners)));
  if (orders_by_key) AddText(reply, "order", "key");
  if (!has_regions) return;
  AddInteger(reply, "regions", levels.regions);
  AddText(reply, "decide", levels.decides_locally ? "local" : "home");
  AddText(reply, "write", levels.writes_in_home ? "home" : "local");
}

}  // namespace

void DynKeyInfo(CommandContext& context, cluster::Replica& replica, const Member& member) {
  const std::string name =
      member.tagging().StoredNameOf({context.session.database, context.args[1]});
  const cluster::KeyRef ref{context.session.database, name};
  const int64_t now_ms = context.now.unix_ms();
  const size_t record_bytes = replica.RecordBytes(ref);
  resp::ReplyWriter& reply = context.reply;
  cluster::Loaded loaded;
  const auto found = replica.LoadContainer(ref, loaded);
  if (!found) return reply.Error(DamagedRecord(ref, found.error()));
  const cluster::Container& container = **found;
  const cluster::Version* winner = cluster::Winner(container, now_ms);
  std::string text;
  const size_t siblings = cluster::SiblingsOf(container, now_ms, text).size();
  const cluster::Slot slot = cluster::SlotOf(ref.key);
  const auto shown = cluster::ShownValue(container, now_ms, text);
  const cluster::Type type = shown ? shown->type : cluster::Type::kString;
  const cluster::LargeCollection* const large = replica.LargeOf(loaded);
  const bool has_md5 = cluster::RingHashInUse() == cluster::RingHash::kMd5;
  reply.Map(has_md5 ? 20 : 19);
  AddText(reply, "state", StateOf(container, shown.has_value()));
  AddInteger(reply, "slot", slot);
  AddInteger(reply, "partition", cluster::PartitionOf(slot));
  ReplyOwners(context, member, ref);
  AddInteger(reply, "siblings", siblings);
  reply.Bulk("versions");
  reply.Array(container.versions.size());
  for (const cluster::Version& version : container.versions) {
    reply.Bulk(VersionText(version, winner, now_ms));
  }
  AddText(reply, "counter", TextOf(container.counter));
  AddText(reply, "context", TextOf(container.context));
  AddText(reply, "hlc", winner == nullptr ? "none" : TextOf(winner->hlc));
  AddText(reply, "expires", ExpiryText(cluster::GoneAt(container), now_ms));
  AddInteger(reply, "record_bytes", record_bytes);
  ReplyOwnerIds(context, member, ref);
  AddText(reply, "type", shown ? NameOf(shown->type) : "none");
  AddInteger(reply, "items", CountItems(replica, loaded, type));
  AddInteger(reply, "items_with_siblings",
             large != nullptr ? 0 : OpenItems(replica, loaded, type)->siblings().size());
  AddInteger(reply, "elements", container.elements.size());
  AddInteger(reply, "pages", large == nullptr ? 0 : large->directory.pages());
  AddInteger(reply, "page_bytes", large == nullptr ? 0 : large->directory.bytes());
  AddInteger(reply, "index_bytes", large == nullptr ? 0 : large->memory_bytes());
  if (has_md5)
    AddText(reply, "md5",
            fmt::format("{:02x}", fmt::join(cluster::Md5(cluster::HashTag(ref.key)), "")));
}

void DynConflictsGet(CommandContext& context, Telemetry& telemetry) {
  const Args args = context.args;
  if (args.size() > 3) return ReplyTooManyArguments(context);
  const auto& entries = telemetry.conflicts().entries();
  const auto wanted = args.size() == 3 ? ParseInteger(args[2]) : kDefaultConflicts;
  if (!wanted || *wanted < -1) {
    context.reply.Error("ERR count should be greater than or equal to -1");
    return;
  }
  const size_t count =
      *wanted < 0 ? entries.size() : std::min(entries.size(), static_cast<size_t>(*wanted));
  context.reply.Array(count);
  for (size_t i = 0; i < count; ++i) ReplyConflict(context.reply, entries[i]);
}

void DynConflictsLen(CommandContext& context, Telemetry& telemetry) {
  context.reply.Integer(static_cast<int64_t>(telemetry.conflicts().entries().size()));
}

void DynConflictsReset(CommandContext& context, Telemetry& telemetry) {
  telemetry.conflicts().Clear();
  context.reply.Ok();
}

// Behind a DYN.QUORUM with a command stands that command alone: Server::Route.
void DynQuorum(CommandContext& context, const Member& member) {
  Session& session = context.session;
  if (session.command_levels) {
    context.reply.Error("ERR DYN.QUORUM cannot run DYN.QUORUM");
    return;
  }
  const auto request = ParseQuorumRequest(context.args, session.levels);
  if (!request) return context.reply.Error(request.error());
  if (!request->reset && !request->given) {
    const size_t owners = !member.has_peers() ? 1 : member.node().ring().copies();
    return ReplyLevels(context.reply, session.levels, owners,
                       member.has_peers() && member.node().ring().has_regions(),
                       session.order.is_by_key);
  }
  session.order.is_by_key =
      request->orders_by_key.value_or(session.order.is_by_key && !request->reset);
  session.levels = request->reset ? member.default_levels() : request->levels;
  if (request->reset || request->says_where_to_decide)
    session.has_chosen_where_to_decide = !request->reset;
  if (request->reset || request->says_where_to_write)
    session.has_chosen_where_to_write = !request->reset;
  context.reply.Ok();
}

}  // namespace cartwheel::server
