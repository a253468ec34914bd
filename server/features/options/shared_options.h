// The options that all members of a cluster have alike, so that CONFIG SET at one node is enough.
//
// The value that was set last holds. A node tells it to its peers at once, and those of
// notify-keyspace-events and dyn-read-only also to each node whose link comes up. A value from the
// configuration is older than any that a client has set.
#pragma once

#include <span>
#include <string_view>

#include "cluster/wire/client_news.h"
#include "server/config/config.h"
#include "server/features/options/option_changes.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "server/text/replicated_register.h"

namespace cartwheel::server {

std::span<const std::string_view> NamesOfSharedOptions();

class SharedOptions final : public TurnPart {
 public:
  // All arguments must outlive this object.
  SharedOptions(const Config& config, const Member& member, OptionChanges& changes);

  // A client has set these options. Returns whether the peers are told of one.
  bool NoteSet(Args names_and_values, Now now);

  void PeerUp(cluster::NodeId peer, Now now) override;
  void On(cluster::NodeId from, const cluster::TellOption& told, Now now);

 private:
  void Tell(cluster::NodeId peer, const LatestValue& option) const;

  const Config& config_;
  const Member& member_;
  OptionChanges& changes_;
  // Only the times, which are 0 for a default value. The values are those of `config_`.
  ReplicatedRegister<LatestValue> options_;
};

}  // namespace cartwheel::server
