#include "server/client/pub_sub.h"

#include <algorithm>

#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using Delivered = std::function<void(Session&)>;

void Deliver(Session& session, std::string_view kind, std::string_view channel,
             std::string_view message) {
  resp::ReplyWriter push = session.push_writer();
  push.Push(3);
  push.Bulk(kind);
  push.Bulk(channel);
  push.Bulk(message);
}

void DeliverMatch(Session& session, std::string_view pattern, std::string_view channel,
                  std::string_view message) {
  resp::ReplyWriter push = session.push_writer();
  push.Push(4);
  push.Bulk("pmessage");
  push.Bulk(pattern);
  push.Bulk(channel);
  push.Bulk(message);
}

}  // namespace

bool MayHearOfKeys(cluster::ChannelKind kind, std::string_view name) {
  constexpr std::string_view kPrefix = "__key";
  if (kind == cluster::ChannelKind::kShard) return false;
  const size_t wildcard =
      kind == cluster::ChannelKind::kPattern ? name.find_first_of("*?[\\") : std::string_view::npos;
  return name.starts_with(kPrefix) ||
         (wildcard != std::string_view::npos && kPrefix.starts_with(name.substr(0, wildcard)));
}

PubSub::Directory& PubSub::DirectoryOf(Kind kind) {
  switch (kind) {
    case Kind::kChannel: return channels_;
    case Kind::kPattern: return patterns_;
    case Kind::kShard: break;
  }
  return shard_channels_;
}

const PubSub::Directory& PubSub::DirectoryOf(Kind kind) const {
  return const_cast<PubSub*>(this)->DirectoryOf(kind);
}

std::set<std::string, std::less<>>& PubSub::NamesOf(Session& session, Kind kind) {
  switch (kind) {
    case Kind::kChannel: return session.subscriptions.channels;
    case Kind::kPattern: return session.subscriptions.patterns;
    case Kind::kShard: break;
  }
  return session.subscriptions.shard_channels;
}

bool PubSub::Subscribe(Session& session, Kind kind, std::string_view name) {
  if (!NamesOf(session, kind).emplace(name).second) return false;
  if (session.is_of_sentinel) return true;  // it hears only what PublishTo tells it
  DirectoryOf(kind)[std::string(name)].emplace(session.id, &session);
  key_listeners_ += MayHearOfKeys(kind, name) ? 1 : 0;
  if (tracks_changes_) changes_.emplace(kind, name);
  return true;
}

bool PubSub::Unsubscribe(Session& session, Kind kind, std::string_view name) {
  auto& names = NamesOf(session, kind);
  auto own = names.find(name);
  if (own == names.end()) return false;
  if (session.is_of_sentinel) {
    names.erase(own);
    return true;
  }
  if (tracks_changes_) changes_.emplace(kind, name);
  key_listeners_ -= MayHearOfKeys(kind, name) ? 1 : 0;
  Directory& directory = DirectoryOf(kind);
  auto entry = directory.find(name);
  entry->second.erase(session.id);
  if (entry->second.empty()) directory.erase(entry);
  names.erase(own);
  return true;
}

void PubSub::UnsubscribeAll(Session& session) {
  for (Kind kind : {Kind::kChannel, Kind::kPattern, Kind::kShard}) {
    auto& names = NamesOf(session, kind);
    while (!names.empty()) Unsubscribe(session, kind, std::string(*names.begin()));
  }
}

bool PubSub::IsChannelOfSentinel(std::string_view channel) {
  constexpr std::string_view kEvents[] = {"switch-master",
                                          "sdown",
                                          "odown",
                                          "slave",
                                          "replica",
                                          "sentinel",
                                          "slave-reconf-done",
                                          "reboot",
                                          "failover-end",
                                          "convert-to-slave",
                                          "promoted-slave",
                                          "role-change"};
  return (channel.starts_with('+') || channel.starts_with('-')) &&
         std::ranges::find(kEvents, channel.substr(1)) != std::end(kEvents);
}

size_t PubSub::Publish(std::string_view channel, std::string_view message,
                       const Delivered& delivered) {
  size_t receivers = 0;
  if (auto exact = channels_.find(channel); exact != channels_.end()) {
    for (auto& [id, session] : exact->second) {
      Deliver(*session, "message", channel, message);
      delivered(*session);
      ++receivers;
    }
  }
  for (auto& [pattern, subscribers] : patterns_) {
    if (!GlobMatch(pattern, channel)) continue;
    for (auto& [id, session] : subscribers) {
      DeliverMatch(*session, pattern, channel, message);
      delivered(*session);
      ++receivers;
    }
  }
  return receivers;
}

void PubSub::PublishTo(Session& session, std::string_view channel, std::string_view message) {
  if (session.subscriptions.channels.contains(channel))
    Deliver(session, "message", channel, message);
  for (const std::string& pattern : session.subscriptions.patterns) {
    if (GlobMatch(pattern, channel)) DeliverMatch(session, pattern, channel, message);
  }
}

size_t PubSub::PublishShard(std::string_view channel, std::string_view message,
                            const Delivered& delivered) {
  auto exact = shard_channels_.find(channel);
  if (exact == shard_channels_.end()) return 0;
  for (auto& [id, session] : exact->second) {
    Deliver(*session, "smessage", channel, message);
    delivered(*session);
  }
  return exact->second.size();
}

size_t PubSub::ReceiverCount(Kind kind, std::string_view channel) const {
  size_t receivers = SubscriberCount(kind, channel);
  if (kind == Kind::kShard) return receivers;
  for (const auto& [pattern, subscribers] : patterns_) {
    if (GlobMatch(pattern, channel)) receivers += subscribers.size();
  }
  return receivers;
}

std::vector<std::string_view> PubSub::ActiveChannels(
    Kind kind, std::optional<std::string_view> pattern) const {
  std::vector<std::string_view> names;
  for (const auto& [name, subscribers] : DirectoryOf(kind)) {
    if (!pattern || GlobMatch(*pattern, name)) names.push_back(name);
  }
  return names;
}

size_t PubSub::SubscriberCount(Kind kind, std::string_view name) const {
  const Directory& directory = DirectoryOf(kind);
  auto found = directory.find(name);
  return found == directory.end() ? 0 : found->second.size();
}

}  // namespace cartwheel::server
