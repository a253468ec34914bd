// The way from a client's command to the data. LocalCalls is that of a node without peers, and
// ClusterCalls that of a member.
//
// A function that takes a command gives it exactly one reply: it writes the reply at once, or
// reserves it in the session's ReplyQueue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "server/client/session.h"
#include "server/peers/keyspace_request.h"
#include "server/table/command.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Calls {
 public:
  virtual ~Calls() = default;

  // Returns whether the command has to wait before it may begin. The session is then held.
  virtual bool HoldIfNeeded(Session& session, const Command& command, Args args) = 0;

  // A command on keys.
  virtual void Run(Session& session, const Command& command, Args args, Now now) = 0;
  // A command on a whole database.
  virtual void Walk(Session& session, const Command& command, KeyspaceRequest request, Now now) = 0;
  virtual void Watch(Session& session, const Command& command, Args keys, Now now) = 0;
  // WAIT: replies how many other owners have the session's writes, once there are `replicas` or at
  // `until_us`.
  virtual void AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now now) = 0;

  // Serves the blocked clients whose keys have changed.
  virtual void ServeBlocked(Now now) = 0;
  // Ends a command that is blocked at other nodes, as if its time were over or with the error.
  // Returns false if the session has none.
  virtual bool Unblock(const Session& session, std::string_view error) = 0;
  // The session is about to be destroyed. What it has begun goes on, for no client.
  virtual void Forget(const Session& session) = 0;

  // Large copies that only WorkOnCopy moves on, by one slice a call.
  virtual bool has_copies() const = 0;
  virtual void WorkOnCopy(Now now) = 0;
  // Work on large collections has ended that commands may wait for.
  virtual void OnPagesReady() = 0;
};

}  // namespace cartwheel::server
