// Whether the process is still loading, serves, or is on its way to stop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/client/clients.h"
#include "server/peers/member.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Lifecycle {
 public:
  // Both outlive it.
  Lifecycle(Member& member, const Clients& clients) : member_(member), clients_(clients) {}

  // While --import runs, clients get LOADING.
  bool is_loading() const { return is_loading_; }
  void set_loading(bool is_loading) { is_loading_ = is_loading; }

  // SIGTERM, SIGINT and SHUTDOWN: no further request of a client runs. A node with peers first ends
  // the commands under way (availability.h), unless it is to stop `at_once`.
  void RequestShutdown(std::string_view why, bool at_once = false);
  bool is_stopping() const { return phase_ != Phase::kServes; }
  // At the end of each turn. A paused script is not waited for.
  void Drain(bool has_paused_script, Now now);
  // The driver sends what is left, and ends the process.
  bool may_stop() const { return phase_ == Phase::kMayStop; }

 private:
  enum class Phase : uint8_t { kServes, kDrains, kMayStop };

  Member& member_;
  const Clients& clients_;
  Phase phase_ = Phase::kServes;
  bool is_loading_ = false;
};

}  // namespace cartwheel::server
