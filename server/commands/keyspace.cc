// SCAN, KEYS, RANDOMKEY, DBSIZE, FLUSHDB, FLUSHALL.
#include <utility>

#include "server/calls/calls.h"
#include "server/client/session.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

void WalkKeyspace(CommandContext& context, Calls& calls) {
  auto request = ParseKeyspaceRequest(context.command, context.args);
  if (!request) return context.reply.Error(request.error());
  calls.Walk(context.session, context.command, *std::move(request), context.now);
}

}  // namespace cartwheel::server
