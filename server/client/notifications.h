// The keyspace notifications of this turn, until its commit has made them true.
//
// Operations tell their own events. Expiry and eviction come from the feed, in their place between
// those. Nothing is gathered while no client of the cluster listens.
#pragma once

#include <cstdint>
#include <utility>

#include "cluster/replica/change_feed.h"
#include "server/client/pub_sub.h"
#include "server/config/config.h"
#include "server/ops/key_event.h"

namespace cartwheel::server {

class Notifications {
 public:
  // All arguments must outlive this object.
  Notifications(const Config& config, const PubSub& pub_sub, const cluster::ChangeFeed& feed)
      : config_(config), pub_sub_(pub_sub), feed_(feed), position_(feed.end()) {}

  // Returns the classes of events that are to be told, or 0.
  uint32_t wanted() const {
    const uint32_t classes = config_.notify_keyspace_events;
    if ((classes & (kKeyspaceChannels | kKeyeventChannels)) == 0) return 0;
    return pub_sub_.has_key_listeners() || has_listeners_elsewhere_ ? classes : 0;
  }
  void SetListenersElsewhere(bool has_any) { has_listeners_elsewhere_ = has_any; }

  // Call once the changes that they tell of are made.
  void Add(Notices notices);
  // Call in every turn, after the commit.
  Notices Take() {
    ReadFeed();
    return std::exchange(notices_, {});
  }

 private:
  void ReadFeed();

  const Config& config_;
  const PubSub& pub_sub_;
  const cluster::ChangeFeed& feed_;
  cluster::ChangeFeed::Position position_;
  bool has_listeners_elsewhere_ = false;
  Notices notices_;
};

}  // namespace cartwheel::server
