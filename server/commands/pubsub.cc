// SUBSCRIBE and its relatives. Confirmations are pushes: one for each name, in the order given.
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/client/clients.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/gateway.h"
#include "server/peers/member.h"
#include "server/table/handlers.h"

namespace cartwheel::server {
namespace {

using ChannelKind = PubSub::Kind;

// Redis counts channels and patterns together, shard channels by themselves.
int64_t CountAfter(const Session& session, ChannelKind kind) {
  return static_cast<int64_t>(kind == ChannelKind::kShard
                                  ? session.subscriptions.shard_channels.size()
                                  : session.subscriptions.count());
}

// A null name: there was nothing to unsubscribe from. A push, so CLIENT REPLY OFF does not stop it.
// In a transaction the first one is the command's element of EXEC's reply, an array like others, as
// clients take pushes out of whatever they stand in; the rest follows behind that reply.
void Confirm(CommandContext& context, ChannelKind kind, std::string_view what,
             std::optional<std::string_view> name, bool is_first) {
  Session& session = context.session;
  const bool is_element = session.exec.is_running && is_first;
  const bool follows = !is_element && (session.exec.is_running || session.silent());
  resp::ReplyWriter reply = follows ? session.push_writer() : context.reply;
  is_element ? reply.Array(3) : reply.Push(3);
  reply.Bulk(what);
  name ? reply.Bulk(*name) : reply.Null();
  reply.Integer(CountAfter(session, kind));
}

void SubscribeEach(CommandContext& context, Clients& clients, ChannelKind kind,
                   std::string_view what) {
  bool is_first = true;
  for (std::string_view name : context.args.subspan(1)) {
    clients.pub_sub().Subscribe(context.session, kind, name);
    Confirm(context, kind, what, name, std::exchange(is_first, false));
  }
}

void UnsubscribeEach(CommandContext& context, Clients& clients, ChannelKind kind,
                     std::string_view what, const std::set<std::string, std::less<>>& current) {
  std::vector<std::string> names(context.args.begin() + 1, context.args.end());
  if (names.empty()) names.assign(current.begin(), current.end());
  bool is_first = true;
  for (const std::string& name : names) {
    clients.pub_sub().Unsubscribe(context.session, kind, name);
    Confirm(context, kind, what, name, std::exchange(is_first, false));
  }
  if (names.empty()) Confirm(context, kind, what, std::nullopt, true);
}

void PublishAs(CommandContext& context, Clients& clients, const Member& member, ChannelKind kind) {
  const std::string_view channel = context.args[1];
  const std::string_view message = context.args[2];
  if (member.has_peers()) {
    if (channel.size() + message.size() > kMaxReplicatedBytes)
      return context.reply.Error(kTooLongToReplicate);
    member.gateway()->node().peers().SendToAll(cluster::Published{
        .shard = kind == ChannelKind::kShard, .channel = channel, .message = message});
  }
  // The reply counts the subscribers of this node alone, as Redis Cluster does.
  const size_t receivers = clients.Publish(kind, channel, message);
  context.reply.Integer(static_cast<int64_t>(receivers));
}

void ReplyNames(CommandContext& context, Clients& clients, ChannelKind kind) {
  if (context.args.size() > 3) return ReplyTooManyArguments(context);
  std::optional<std::string_view> pattern;
  if (context.args.size() > 2) pattern = context.args[2];
  const auto names = clients.pub_sub().ActiveChannels(kind, pattern);
  context.reply.Array(names.size());
  for (std::string_view name : names) context.reply.Bulk(name);
}

void ReplyCounts(CommandContext& context, Clients& clients, ChannelKind kind) {
  const Args names = context.args.subspan(2);
  context.reply.Array(2 * names.size());
  for (std::string_view name : names) {
    context.reply.Bulk(name);
    context.reply.Integer(static_cast<int64_t>(clients.pub_sub().SubscriberCount(kind, name)));
  }
}

}  // namespace

void Subscribe(CommandContext& context, Clients& clients) {
  SubscribeEach(context, clients, ChannelKind::kChannel, "subscribe");
}
void PSubscribe(CommandContext& context, Clients& clients) {
  SubscribeEach(context, clients, ChannelKind::kPattern, "psubscribe");
}
void SSubscribe(CommandContext& context, Clients& clients) {
  if (context.session.exec.is_running) {
    context.reply.Error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
    return;
  }
  SubscribeEach(context, clients, ChannelKind::kShard, "ssubscribe");
}

void Unsubscribe(CommandContext& context, Clients& clients) {
  UnsubscribeEach(context, clients, ChannelKind::kChannel, "unsubscribe",
                  context.session.subscriptions.channels);
}
void PUnsubscribe(CommandContext& context, Clients& clients) {
  UnsubscribeEach(context, clients, ChannelKind::kPattern, "punsubscribe",
                  context.session.subscriptions.patterns);
}
void SUnsubscribe(CommandContext& context, Clients& clients) {
  UnsubscribeEach(context, clients, ChannelKind::kShard, "sunsubscribe",
                  context.session.subscriptions.shard_channels);
}

void Publish(CommandContext& context, Clients& clients, const Member& member) {
  PublishAs(context, clients, member, ChannelKind::kChannel);
}

void SPublish(CommandContext& context, Clients& clients, const Member& member) {
  PublishAs(context, clients, member, ChannelKind::kShard);
}

void PubSubChannels(CommandContext& context, Clients& clients) {
  ReplyNames(context, clients, ChannelKind::kChannel);
}
void PubSubShardChannels(CommandContext& context, Clients& clients) {
  ReplyNames(context, clients, ChannelKind::kShard);
}
void PubSubNumSub(CommandContext& context, Clients& clients) {
  ReplyCounts(context, clients, ChannelKind::kChannel);
}
void PubSubShardNumSub(CommandContext& context, Clients& clients) {
  ReplyCounts(context, clients, ChannelKind::kShard);
}
void PubSubNumPat(CommandContext& context, Clients& clients) {
  context.reply.Integer(static_cast<int64_t>(clients.pub_sub().pattern_count()));
}

}  // namespace cartwheel::server
