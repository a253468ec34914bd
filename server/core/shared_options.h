// The options that all members of a cluster have alike, so that CONFIG SET at one node is enough.
//
// The value that was set last holds. A node tells it to its peers at once, and those of
// notify-keyspace-events and dyn-read-only also to each node whose link comes up. A value from the
// configuration is older than any that a client has set.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "cluster/wire/client_news.h"
#include "server/config/config.h"
#include "server/core/option_changes.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class SharedOptions {
 public:
  // All arguments must outlive this object.
  SharedOptions(const Config& config, const Member& member, OptionChanges& changes);

  // A client has set these options. Returns whether the peers are told of one.
  bool NoteSet(Args names_and_values, Now now);

  void PeerUp(cluster::NodeId peer) const;
  void On(const cluster::TellOption& told, Now now);

 private:
  using Version = std::pair<uint64_t, cluster::NodeId>;  // the time is 0 for the default value

  void Tell(cluster::NodeId peer, std::string_view name, Version version) const;

  const Config& config_;
  const Member& member_;
  OptionChanges& changes_;
  std::map<std::string_view, Version> versions_;
};

}  // namespace cartwheel::server
