// The sliced writes that have outlasted the window of their cluster::Forward. The gateway may have
// told its client UNCERTAIN by now. So such a call writes its next slice only in a new window,
// which the gateway gives if it still waits. A node that has relayed the call asks its own sender.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"
#include "server/config/config.h"

namespace cartwheel::server {

class WindowWaits {
 public:
  // Both references must outlive this object.
  WindowWaits(cluster::Node& node, const Config& config) : node_(node), config_(config) {}

  // Asks the node that has forwarded the call for a new window.
  void Ask(const CoordinatedCall& call);
  // As Ask. The call then waits for the window, for `dyn-deadline` at most.
  void Await(const CoordinatedCall& call, cluster::Time now);
  // Call when a waiting call has got a new `options.until_us`.
  void OnWindow(const CoordinatedCall& call, cluster::Time now);

  struct Due {
    CallId call;
    bool has_window;
  };
  std::vector<Due> TakeDue(cluster::Time now);
  int64_t NextDeadline() const;
  void Postpone(int64_t by_us);

 private:
  struct Wait {
    int64_t until_us;
    bool has_window = false;

    int64_t due_us() const { return has_window ? 0 : until_us; }
  };

  cluster::Node& node_;
  const Config& config_;
  std::map<CallId, Wait> waits_;
};

}  // namespace cartwheel::server
