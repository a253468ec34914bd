// The settings that go with a call in a cluster, besides its command and arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/record/hlc.h"
#include "cluster/record/session_context.h"
#include "resp/reply_writer.h"

namespace cartwheel::server {

struct CallOptions {
  cluster::Database database = 0;
  resp::Protocol protocol = resp::Protocol::kResp2;
  cluster::Levels levels;
  // What the client's connection has seen, and where the dots of its writes are noted. Each is
  // nullptr, or outlives the call unless Forget is called.
  cluster::SessionContext* session = nullptr;
  cluster::OwnWrites* writes = nullptr;
  // The monotonic time from which on the call changes nothing, because no client waits any more.
  int64_t until_us = INT64_MAX;
  // The next three are as in cluster::Forward. `stamp` is the time of a plain SET's versions.
  std::optional<std::string> user{};
  bool follows = false;
  cluster::Hlc stamp{};
  // The coordinator of the first attempt, if this is the second one of a plain SET
  // (second_attempt.h).
  cluster::NodeId lost_at = cluster::kNoNode;

  // The connection is gone. The call goes on, for no client.
  void Forget(const cluster::SessionContext& gone) {
    if (session == &gone) session = nullptr;
    if (writes == &gone.writes()) writes = nullptr;
  }
};

}  // namespace cartwheel::server
