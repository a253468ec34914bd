// Puts the final reply of a call into its client's queue, and lets the client go on.
#pragma once

#include "server/client/clients.h"
#include "server/client/reply.h"
#include "server/client/telemetry.h"

namespace cartwheel::server {

class ReplyDelivery {
 public:
  // Both references must outlive this object.
  ReplyDelivery(Clients& clients, Telemetry& telemetry)
      : clients_(clients), telemetry_(telemetry) {}

  void Give(Session& session, ReplyId id, Reply&& reply, Now now);

 private:
  void EndBlocking(Session& session, bool found_item);

  Clients& clients_;
  Telemetry& telemetry_;
};

}  // namespace cartwheel::server
