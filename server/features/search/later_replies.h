// Keeps a client waiting for the reply to its command, on a node with or without peers.
#pragma once

#include <string>
#include <utility>

#include "server/calls/reply_delivery.h"
#include "server/calls/session_parts.h"
#include "server/client/clients.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class LaterReplies {
 public:
  // All references must outlive this object.
  LaterReplies(Clients& clients, Telemetry& telemetry, const Member& member)
      : clients_(clients), member_(member), delivery_(clients, telemetry) {}

  // A script cannot wait, nor can a transaction whose commands share a turn.
  bool MayWait(const Session& session) const {
    return !session.is_script() && (!session.exec.is_running || member_.has_peers());
  }
  ReplyPlace Await(Session& session, const Command& command) {
    const ReplyPlace place = Reserve(session, &command);
    clients_.Hold(session, AwaitsCalls{kNoReply});
    return place;
  }
  bool IsAwaited(ReplyPlace place) const { return clients_.Find(place.session) != nullptr; }
  // Does nothing if the client is gone.
  void Give(ReplyPlace place, std::string bytes, Now now) {
    Session* const session = clients_.Find(place.session);
    if (session == nullptr) return;
    const Status status = bytes.starts_with('-') ? Status::kError : Status::kDone;
    delivery_.Give(*session, place.reply,
                   {std::move(bytes), {.status = status}, member_.HasUncommitted()}, now);
  }

 private:
  Clients& clients_;
  const Member& member_;
  ReplyDelivery delivery_;
};

}  // namespace cartwheel::server
