// Tracks whether the process is loading data, serving, or shutting down.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/client/clients.h"
#include "server/peers/member.h"
#include "server/text/now.h"

namespace cartwheel::server {

class ClusterCalls;

class Lifecycle {
 public:
  // All arguments must outlive this object. `calls` is nullptr on a node without peers.
  Lifecycle(Member& member, const ClusterCalls* calls, const Clients& clients)
      : member_(member), calls_(calls), clients_(clients) {}

  // While --import runs, clients get LOADING.
  bool is_loading() const { return is_loading_; }
  void set_loading(bool is_loading) { is_loading_ = is_loading; }

  // Begins the shutdown, for SIGTERM, SIGINT or SHUTDOWN: no further client request runs. A node
  // with peers first finishes the commands under way (availability.h), unless `at_once` is set.
  void RequestShutdown(std::string_view why, bool at_once = false);
  bool is_stopping() const { return phase_ != Phase::kServes; }
  // Called at the end of each turn: during a shutdown, checks whether the commands under way have
  // finished. It does not wait for a paused script.
  void Drain(bool has_paused_script, Now now);
  // Once this is true, the event loop sends the remaining output and ends the process.
  bool may_stop() const { return phase_ == Phase::kMayStop; }

 private:
  enum class Phase : uint8_t { kServes, kDrains, kMayStop };

  Member& member_;
  const ClusterCalls* calls_;
  const Clients& clients_;
  Phase phase_ = Phase::kServes;
  bool is_loading_ = false;
};

}  // namespace cartwheel::server
