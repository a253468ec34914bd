// The interface that takes a client's command to the data. LocalCalls implements it for a node
// without peers, and ClusterCalls for a member of a cluster.
//
// A function that takes a command gives it exactly one reply: it writes the reply at once, or
// reserves it in the session's ReplyQueue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "cluster/replica/field_reaper.h"
#include "cluster/replica/reaper.h"
#include "server/client/session.h"
#include "server/peers/keyspace_request.h"
#include "server/table/command.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Calls {
 public:
  virtual ~Calls() = default;

  // If the command cannot begin yet, makes the session wait and returns true.
  virtual bool HoldIfNeeded(Session& session, const Command& command, Args args) = 0;

  // Runs a command on keys.
  virtual void Run(Session& session, const Command& command, Args args, Now now) = 0;
  // Runs a command on a whole database, such as SCAN, DBSIZE or FLUSHDB.
  virtual void Walk(Session& session, const Command& command, KeyspaceRequest request, Now now) = 0;
  virtual void Watch(Session& session, const Command& command, Args keys, Now now) = 0;
  // WAIT: replies with the number of other owners that have the session's writes, as soon as that
  // number reaches `replicas` or the time reaches `until_us`.
  virtual void AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now now) = 0;
  // WAITAOF: the same for copies that are on a disk, with the first one counted apart.
  virtual void AwaitDisks(Session& session, bool needs_one, size_t replicas, int64_t until_us,
                          Now now) = 0;

  // Serves the blocked clients whose keys have changed.
  virtual void ServeBlocked(Now now) = 0;
  // Ends the session's command that is blocked at other nodes: with `error`, or as if it had timed
  // out if `error` is empty. Returns false if the session has no such command.
  virtual bool Unblock(const Session& session, std::string_view error) = 0;
  // Call before the session is destroyed. Its commands that have begun go on, without a reply.
  virtual void Forget(const Session& session) = 0;

  // Whether a COPY, RENAME or MOVE of a large collection is unfinished. Each call of WorkOnCopy
  // does one slice of that work.
  virtual bool has_copies() const = 0;
  virtual void WorkOnCopy(Now now) = 0;
  // Call when work on large collections (page_work.h) has ended, so that waiting commands go on.
  virtual void OnPagesReady() = 0;
  // The Reaper has found a collection that has expired here. If this node coordinates the key, it
  // deletes the collection at all owners, unless one of them knows of a later expiry.
  virtual void DeleteExpired(const cluster::Reaper::ExpiredCollection& expired, Now now) = 0;
  // The FieldReaper has found these fields. If this node coordinates the key, it removes them.
  virtual void DeleteExpiredFields(const cluster::FieldReaper::Expired& expired, Now now) = 0;

  // ---- the turn. Without peers no call has a timer, or outlives the commit.

  virtual void Tick(Now /*now*/) {}
  virtual int64_t NextDeadline() const { return INT64_MAX; }
  virtual void Committed(bool /*committed*/, Now /*now*/) {}
};

}  // namespace cartwheel::server
