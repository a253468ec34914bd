// Runs the commands that ask the owners about their copies: WAIT, WAITAOF and CLUSTER VERIFY.
#pragma once

#include <map>
#include <string_view>

#include "cluster/coordinator/node.h"
#include "server/calls/origin.h"

namespace cartwheel::server {

class WaitAndVerifyCalls {
 public:
  // Both references must outlive this object.
  WaitAndVerifyCalls(cluster::Node& node, CallResults& results) : node_(node), results_(results) {}

  // Begins a WAIT or WAITAOF, which waits until enough owners hold the session's writes. Call it
  // only when all these writes have their replies. The reply counts the owners that hold the
  // writes, without the first one, as Redis does not count its primary.
  void BeginWait(ReplyPlace place, const cluster::SessionContext& session,
                 const cluster::CopiesWait::Terms& terms, cluster::Time now);
  // Ends the session's wait: with `error`, or with the count so far if `error` is empty. Returns
  // false if the session does not wait.
  bool EndWait(SessionId session, std::string_view error);
  // Begins CLUSTER VERIFY, which finds out whether all owners of each partition hold the same data.
  // The reply is a report in plain text.
  void BeginVerify(ReplyPlace place, resp::Protocol protocol, bool with_keys, cluster::Time now);
  void Forget(const cluster::SessionContext& session);

  void On(const cluster::WaitDone& done);
  void On(const cluster::ClusterVerifyService::Done& done);

 private:
  struct Wait {
    ReplyPlace place;
    const cluster::SessionContext* session;
    bool is_on_disk = false;  // true for WAITAOF, false for WAIT
  };
  struct Verifying {
    ReplyPlace place;
    resp::Protocol protocol;
  };

  cluster::Node& node_;
  CallResults& results_;
  std::map<cluster::RequestId, Wait> waits_;
  std::map<cluster::RequestId, Verifying> verifying_;
};

}  // namespace cartwheel::server
