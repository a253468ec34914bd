// Who listens to which channel. Deliveries go to subscribers of the channel in the order of their
// ids, then to those of matching patterns in the order of the patterns, as messages in the
// subscribers' outputs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/wire/client_news.h"
#include "server/client/session.h"

namespace cartwheel::server {

// Whether a subscriber to this name may get keyspace notifications.
bool MayHearOfKeys(cluster::ChannelKind kind, std::string_view name);

class PubSub {
 public:
  using Kind = cluster::ChannelKind;
  using Changes = std::set<std::pair<Kind, std::string>>;

  // False when nothing changed: subscribed already, or not subscribed.
  bool Subscribe(Session& session, Kind kind, std::string_view name);
  bool Unsubscribe(Session& session, Kind kind, std::string_view name);
  void UnsubscribeAll(Session& session);

  // Appends the message to every receiver's output and calls `delivered` for each; returns their
  // number.
  size_t Publish(std::string_view channel, std::string_view message,
                 const std::function<void(Session&)>& delivered);
  // The same for one client alone, if it listens.
  static void PublishTo(Session& session, std::string_view channel, std::string_view message);
  size_t PublishShard(std::string_view channel, std::string_view message,
                      const std::function<void(Session&)>& delivered);

  // How many receivers a message has that is published now.
  size_t ReceiverCount(Kind kind, std::string_view channel) const;

  // Names with at least one subscriber that match the glob pattern, or all, ascending. `*` is not
  // all: it does not match the empty name, as in Redis.
  std::vector<std::string_view> ActiveChannels(Kind kind,
                                               std::optional<std::string_view> pattern) const;
  size_t SubscriberCount(Kind kind, std::string_view name) const;
  bool has_key_listeners() const { return key_listeners_ > 0; }
  size_t pattern_count() const { return patterns_.size(); }
  size_t channel_count() const { return channels_.size(); }
  size_t shard_channel_count() const { return shard_channels_.size(); }

  // After TrackChanges, TakeChanges returns the names that have gained or lost a subscriber since
  // its last call.
  void TrackChanges() { tracks_changes_ = true; }
  bool has_changes() const { return !changes_.empty(); }
  Changes TakeChanges() { return std::exchange(changes_, {}); }

  // Whether clients of Sentinel find their server by it. No client may publish there.
  static bool IsChannelOfSentinel(std::string_view channel);

 private:
  using Subscribers = std::map<SessionId, Session*>;
  using Directory = std::map<std::string, Subscribers, std::less<>>;

  Directory& DirectoryOf(Kind kind);
  const Directory& DirectoryOf(Kind kind) const;
  static std::set<std::string, std::less<>>& NamesOf(Session& session, Kind kind);

  Directory channels_;
  Directory patterns_;
  Directory shard_channels_;
  size_t key_listeners_ = 0;  // subscriptions for which MayHearOfKeys
  bool tracks_changes_ = false;
  Changes changes_;
};

}  // namespace cartwheel::server
