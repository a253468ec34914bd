// Takes a command of this node's client. It answers a read from this replica if it may, lets a
// blocking command wait, and gives any other one to the client's pipeline.
#pragma once

#include "server/calls/blocking.h"
#include "server/calls/pipelines.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class ClientCallDispatcher {
 public:
  struct Parts {
    Member& member;
    Clients& clients;
    Router& router;
    Pipelines& pipelines;
    BlockedClientTable& waits;
    UnreleasedReads& unreleased;
    CallResults& results;
  };
  // The parts must outlive this object.
  explicit ClientCallDispatcher(const Parts& parts)
      : member_(parts.member),
        clients_(parts.clients),
        router_(parts.router),
        pipelines_(parts.pipelines),
        waits_(parts.waits),
        unreleased_(parts.unreleased),
        results_(parts.results) {}

  // See Calls::HoldIfNeeded.
  bool HoldIfNeeded(Session& session, const Command& command, Args args);
  // The statistics count the call as one of `counted_as`, or not at all if that is nullptr.
  void Begin(Session& session, const Command& command, Args args, const Command* counted_as,
             Now now);

 private:
  void DelayReply(Session& session, size_t begin, const Command* counted_as, cluster::Time now);

  Member& member_;
  Clients& clients_;
  Router& router_;
  Pipelines& pipelines_;
  BlockedClientTable& waits_;
  UnreleasedReads& unreleased_;
  CallResults& results_;
  StoredArgs stored_{member_.tagging()};
  LocalRead local_read_;  // scratch, reused
};

}  // namespace cartwheel::server
