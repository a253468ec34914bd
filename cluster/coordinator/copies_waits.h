// WAIT and WAITAOF. This class runs the waits of this node's clients for copies of their writes. It
// also answers other nodes that ask, for their clients, which writes this node has.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/copies_wait.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/request_table.h"
#include "cluster/coordinator/routing.h"
#include "cluster/record/own_writes.h"

namespace cartwheel::cluster {

struct WaitDone {
  RequestId id{};
  size_t replicas = 0;
  bool has_copy = false;  // there is at least one copy; `replicas` does not count that first copy
};

class CopiesWaits {
 public:
  // Everything that the arguments refer to must outlive this object.
  CopiesWaits(const NodeContext& context, const Routing& routing,
              const CopiesWait::Options& options, bool has_disk)
      : context_(context), routing_(routing), options_(options), has_disk_(has_disk) {}

  RequestId Begin(const OwnWrites& writes, const CopiesWait::Terms& terms, Time now);
  // Ends a wait early, so that TakeDone never reports it. Returns how many copies besides the first
  // one are known to hold the writes.
  size_t End(RequestId id);
  std::optional<WaitDone> TakeDone();
  size_t size() const { return table_.size(); }

  void On(NodeId from, const AskReceived& message, Time now);
  // Returns false if the answer belongs to no wait that is under way.
  bool On(NodeId from, const ReceivedReply& message, Time now);
  void PeerDown(NodeId peer, Time now);
  void OnTime(Time now);
  int64_t NextDeadline() const { return table_.NextDeadline(); }
  void Committed() { table_.DropNeedlessDeadlines(); }

 private:
  struct Request : RequestHead {
    explicit Request(CopiesWait wait) : quorum(std::move(wait)) {}
    bool IsOver() const { return quorum.IsOver(); }

    CopiesWait quorum;
  };

  void Pump(Request& request, Time now);
  std::vector<Partition> AnswerTo(const AskReceived& question) const;

  NodeContext context_;
  const Routing& routing_;
  CopiesWait::Options options_;
  bool has_disk_;
  RequestTable<Request> table_;
};

}  // namespace cartwheel::cluster
