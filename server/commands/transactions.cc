// MULTI, EXEC, DISCARD, WATCH, UNWATCH.
#include "server/blocks/transactions.h"

#include "server/calls/calls.h"
#include "server/client/clients.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

void Multi(CommandContext& context) {
  if (context.session.transaction.is_open) {
    context.reply.Error("ERR MULTI calls can not be nested");
    return;
  }
  context.session.transaction.is_open = true;
  context.reply.Ok();
}

void Exec(CommandContext& context, Transactions& transactions) {
  Session& session = context.session;
  if (!session.transaction.is_open) {
    context.reply.Error("ERR EXEC without MULTI");
    return;
  }
  transactions.Exec(session, context.now);
}

void Discard(CommandContext& context, Clients& clients) {
  if (!context.session.transaction.is_open) {
    context.reply.Error("ERR DISCARD without MULTI");
    return;
  }
  clients.ResetTransaction(context.session);
  context.reply.Ok();
}

void Watch(CommandContext& context, Calls& calls) {
  Session& session = context.session;
  if (session.transaction.is_open) {
    context.reply.Error("ERR WATCH inside MULTI is not allowed");
    return;
  }
  calls.Watch(session, context.command, context.args.subspan(1), context.now);
}

void Unwatch(CommandContext& context, Clients& clients) {
  clients.watches().UnwatchAll(context.session);
  context.reply.Ok();
}

}  // namespace cartwheel::server
