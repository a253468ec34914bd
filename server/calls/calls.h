// The interface that takes a client's command to the data. LocalCalls implements it for a node
// without peers, and ClusterCalls for a member of a cluster.
//
// Each function that runs a command produces exactly one reply. It either writes the reply at once,
// or reserves a place in the session's ReplyQueue and fills that place later.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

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
  // Runs WAIT. The reply is the number of owners that have the session's writes, not counting the
  // first copy. It is given when that number reaches `replicas`, or when the time reaches
  // `until_us`.
  virtual void AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now now) = 0;
  // Runs WAITAOF, which is like WAIT but counts only copies that are on a disk. The reply reports
  // the first copy apart from the others. With `needs_one` the command waits for that first copy.
  virtual void AwaitDisks(Session& session, bool needs_one, size_t replicas, int64_t until_us,
                          Now now) = 0;

  // Serves the blocked clients whose keys have changed.
  virtual void ServeBlocked(Now now) = 0;
  // Ends the session's blocking command if that command waits for other nodes. The reply is
  // `error`, or that of a timeout if `error` is empty. Returns false if the session has no such
  // command.
  virtual bool Unblock(const Session& session, std::string_view error) = 0;
  // Call before the session is destroyed. Its commands that have begun go on, without a reply.
  virtual void Forget(const Session& session) = 0;

  // Whether a sliced write (sliced_write.h) is unfinished. Each call of WriteSlice
  // does one slice of that work.
  virtual bool has_slices() const = 0;
  virtual void WriteSlice(Now now) = 0;
  // Call when work on large collections (page_work.h) has ended, so that waiting commands go on.
  virtual void OnPagesReady() = 0;
  // Call when the Reaper has found an expired collection in this node's replica. If this node
  // coordinates the key, it deletes the collection at all owners, unless one of them knows of a
  // later expiry.
  virtual void DeleteExpired(const cluster::Reaper::ExpiredCollection& expired, Now now) = 0;
  // Call when the FieldReaper has found expired fields of a hash. If this node coordinates the key,
  // it removes these fields.
  virtual void DeleteExpiredFields(const cluster::FieldReaper::Expired& expired, Now now) = 0;

  // ---- inputs of the turn. The defaults do nothing, which suits LocalCalls: its calls have no
  // timers here, and need not hear of the commit.

  virtual void Tick(Now /*now*/) {}
  virtual int64_t NextDeadline() const { return INT64_MAX; }
  virtual void Committed(bool /*committed*/, Now /*now*/) {}

  // `on_flush` is called when a client of this node has flushed database 0.
  void TellFlushes(std::function<void(Now)> on_flush) { on_flush_ = std::move(on_flush); }
  void NoteFlush(WalkKind kind, cluster::Database selected, Now now) const {
    if (on_flush_ && (kind == WalkKind::kFlushAll || (kind == WalkKind::kFlushDb && selected == 0)))
      on_flush_(now);
  }

 private:
  std::function<void(Now)> on_flush_;
};

}  // namespace cartwheel::server
