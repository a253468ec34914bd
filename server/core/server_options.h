// What a Server is given at its start.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/record/identity.h"
#include "server/acl/user.h"
#include "server/config/config.h"
#include "server/peers/cluster_options.h"
#include "server/peers/membership_options.h"

namespace cartwheel::server {

struct ServerOptions {
  Config config;
  std::string run_id;      // 40 hex digits, new for every start
  std::string executable;  // path, for INFO
  int64_t pid = 0;
  bool has_manager = false;  // systemd, which started this process and is told when it is ready
  int io_threads = 1;        // with the main thread: the option, or the default for this machine
  bool has_helper_threads = true;  // else the files of backups are handled within the turn
  uint64_t seed = 0;               // of everything random: RANDOMKEY, cursors of choice
  // Nothing: a node without peers.
  std::optional<ClusterOptions> cluster;
  // Besides, of one whose members come and go.
  std::optional<MembershipOptions> members = {};
  // Microseconds of a monotonic clock, read around each command for SLOWLOG and command statistics.
  int64_t (*stopwatch_us)() = nullptr;
  cluster::Identity identity = {};  // what the context tokens of clients are bound to
  Users users = {};                 // of the configuration or the aclfile
};

}  // namespace cartwheel::server
