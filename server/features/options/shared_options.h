// The options that all members of a cluster have alike, so that CONFIG SET at one node is enough.
//
// The value that was set last holds. A node tells it to its peers at once, and to each node whose
// link comes up. A value of the configuration counts as set at the start at which it is new.
// Otherwise it is older than any that a client has set.
//
//   "filed options"   for each shared option: bytes name, bytes value in the configuration, bytes
//                     value in use
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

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
  SharedOptions(const Config& config, storage::Engine& engine, const Member& member,
                OptionChanges& changes, Now now);

  // A client has set these options. Returns whether the peers are told of one.
  bool NoteSet(Args names_and_values, Now now);

  void PeerUp(cluster::NodeId peer, Now now) override;
  void On(cluster::NodeId from, const cluster::TellOption& told, Now now);
  void Inspect(Now now) override;
  void BeforeCommit(Now now) override;
  void AfterCommit(const storage::Error* failure, Now now) override;

 private:
  std::string ValueOf(std::string_view name) const;
  std::string Filed() const;
  void Tell(cluster::NodeId peer, const LatestValue& option) const;

  const Config& config_;
  storage::Engine& engine_;
  const Member& member_;
  OptionChanges& changes_;
  // Only the times, which are 0 for a default value. The values are those of `config_`.
  ReplicatedRegister<LatestValue> options_;
  std::vector<std::string> configured_;  // the values at the start
  std::string filed_;                    // the record for the store
  bool is_stored_ = true;
};

}  // namespace cartwheel::server
