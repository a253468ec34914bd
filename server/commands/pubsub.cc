// SUBSCRIBE and its relatives. Confirmations are pushes: one for each name, in the order given.
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/client/clients.h"
#include "server/invoke/remote_subscribers.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/member.h"
#include "server/peers/node_driver.h"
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

void SubscribeEach(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers,
                   ChannelKind kind, std::string_view what) {
  subscribers.AwaitPeers(context.session, context.now);
  bool is_first = true;
  for (std::string_view name : context.args.subspan(1)) {
    clients.pub_sub().Subscribe(context.session, kind, name);
    Confirm(context, kind, what, name, std::exchange(is_first, false));
  }
}

void UnsubscribeEach(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers,
                     ChannelKind kind, std::string_view what,
                     const std::set<std::string, std::less<>>& current) {
  subscribers.AwaitPeers(context.session, context.now);
  std::vector<std::string> names(context.args.begin() + 1, context.args.end());
  if (names.empty()) names.assign(current.begin(), current.end());
  bool is_first = true;
  for (const std::string& name : names) {
    clients.pub_sub().Unsubscribe(context.session, kind, name);
    Confirm(context, kind, what, name, std::exchange(is_first, false));
  }
  if (names.empty()) Confirm(context, kind, what, std::nullopt, true);
}

void PublishAs(CommandContext& context, Clients& clients, const Member& member,
               const RemoteSubscribers& subscribers, ChannelKind kind) {
  const std::string_view channel = context.args[1];
  const std::string_view message = context.args[2];
  if (kind == ChannelKind::kChannel && PubSub::IsChannelOfSentinel(channel))
    return context.reply.Error("ERR this channel has the events of Sentinel, and takes no others");
  if (member.has_peers()) {
    if (channel.size() + message.size() > kMaxReplicatedBytes)
      return context.reply.Error(kTooLongToReplicate);
    member.node().peers().outbox().SendToAll(cluster::Published{
        .shard = kind == ChannelKind::kShard, .channel = channel, .message = message});
  }
  const size_t receivers =
      clients.Publish(kind, channel, message) + subscribers.ReceiversElsewhere(kind, channel);
  context.reply.Integer(static_cast<int64_t>(receivers));
}

void ReplyNames(CommandContext& context, const RemoteSubscribers& subscribers, ChannelKind kind) {
  if (context.args.size() > 3) return ReplyTooManyArguments(context);
  std::optional<std::string_view> pattern;
  if (context.args.size() > 2) pattern = context.args[2];
  const auto names = subscribers.ActiveNames(context.session, kind, pattern);
  context.reply.Array(names.size());
  for (std::string_view name : names) context.reply.Bulk(name);
}

void ReplyCounts(CommandContext& context, const RemoteSubscribers& subscribers, ChannelKind kind) {
  const Args names = context.args.subspan(2);
  context.reply.Array(2 * names.size());
  for (std::string_view name : names) {
    context.reply.Bulk(name);
    context.reply.Integer(
        static_cast<int64_t>(subscribers.SubscriberCount(context.session, kind, name)));
  }
}

}  // namespace

void Subscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers) {
  SubscribeEach(context, clients, subscribers, ChannelKind::kChannel, "subscribe");
}
void PSubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers) {
  SubscribeEach(context, clients, subscribers, ChannelKind::kPattern, "psubscribe");
}
void SSubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers) {
  if (context.session.exec.is_running) {
    context.reply.Error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
    return;
  }
  SubscribeEach(context, clients, subscribers, ChannelKind::kShard, "ssubscribe");
}

void Unsubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers) {
  UnsubscribeEach(context, clients, subscribers, ChannelKind::kChannel, "unsubscribe",
                  context.session.subscriptions.channels);
}
void PUnsubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers) {
  UnsubscribeEach(context, clients, subscribers, ChannelKind::kPattern, "punsubscribe",
                  context.session.subscriptions.patterns);
}
void SUnsubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers) {
  UnsubscribeEach(context, clients, subscribers, ChannelKind::kShard, "sunsubscribe",
                  context.session.subscriptions.shard_channels);
}

void Publish(CommandContext& context, Clients& clients, const Member& member,
             const RemoteSubscribers& subscribers) {
  PublishAs(context, clients, member, subscribers, ChannelKind::kChannel);
}

void SPublish(CommandContext& context, Clients& clients, const Member& member,
              const RemoteSubscribers& subscribers) {
  PublishAs(context, clients, member, subscribers, ChannelKind::kShard);
}

void PubSubChannels(CommandContext& context, const RemoteSubscribers& subscribers) {
  ReplyNames(context, subscribers, ChannelKind::kChannel);
}
void PubSubShardChannels(CommandContext& context, const RemoteSubscribers& subscribers) {
  ReplyNames(context, subscribers, ChannelKind::kShard);
}
void PubSubNumSub(CommandContext& context, const RemoteSubscribers& subscribers) {
  ReplyCounts(context, subscribers, ChannelKind::kChannel);
}
void PubSubShardNumSub(CommandContext& context, const RemoteSubscribers& subscribers) {
  ReplyCounts(context, subscribers, ChannelKind::kShard);
}
void PubSubNumPat(CommandContext& context, const RemoteSubscribers& subscribers) {
  const auto patterns =
      subscribers.ActiveNames(context.session, ChannelKind::kPattern, std::nullopt);
  context.reply.Integer(static_cast<int64_t>(patterns.size()));
}

}  // namespace cartwheel::server
