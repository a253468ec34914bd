// Serves the links that transfers have dialled to this server itself, each with an OwnClient.
#pragma once

#include <list>

#include "server/core/own_client.h"
#include "server/features/transfer/source_link.h"

namespace cartwheel::server {

class OwnLinks {
 public:
  explicit OwnLinks(Server& server) : server_(server) {}

  void TakeReplies(Now now);
  // Also takes the dialer's new links, and closes those that were dropped.
  void SendRequests(Dialer& dialer, Now now);

 private:
  struct Link {
    Link(Server& server, SourceLink& dialled, Now now)
        : link(dialled), client(server, dialled.address.host, now) {}
    SourceLink& link;
    OwnClient client;
  };

  Server& server_;
  std::list<Link> links_;
};

}  // namespace cartwheel::server
