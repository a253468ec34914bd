// SCAN, KEYS, RANDOMKEY, DBSIZE, FLUSHDB, FLUSHALL, SWAPDB.
#include <array>
#include <utility>

#include "server/blocks/block_runner.h"
#include "server/calls/calls.h"
#include "server/calls/cluster_calls.h"
#include "server/client/session.h"
#include "server/commands/operator_log.h"
#include "server/features/backup/backups.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/member.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

void WalkKeyspace(CommandContext& context, Calls& calls, Backups& backups) {
  auto request = ParseKeyspaceRequest(context.command, context.args);
  if (!request) return context.reply.Error(request.error());
  if (request->Flushes()) {
    if (const std::string why = backups.flushes.WhyNot(context.session); !why.empty())
      return context.reply.Error(why);
    LogOperatorsCommand(context);
    backups.office.NoteFlush();
  }
  calls.Walk(context.session, context.command, *std::move(request), context.now);
}

void SwapDb(CommandContext& context, const Config& config, BlockRunner& blocks,
            ClusterCalls* cluster_calls) {
  Session& session = context.session;
  const auto pair = ParseDatabasePair(context.args.subspan(1), config.databases);
  if (!pair) return context.reply.Error(pair.error());
  LogOperatorsCommand(context);
  if (session.view != nullptr) {
    const auto swapped = blocks.Swap(*pair);
    return swapped ? context.reply.Ok() : context.reply.Error(swapped.error());
  }
  const std::array<std::string_view, 6> args = {
      kSwapBlock.name, "", "1", kSwapBlock.name, context.args[1], context.args[2]};
  if (cluster_calls == nullptr) {
    const BlockRunner::Options options{
        .database = session.database, .protocol = session.protocol, .keys = std::nullopt};
    context.reply.Raw(blocks.Run(kSwapBlock, args, options, context.now)->reply.bytes);
    return blocks.WriteAlone(context.now);
  }
  cluster_calls->of_clients().Begin(session, kSwapBlock, args, &context.command, context.now);
  cluster_calls->AwaitAll(session);
}

}  // namespace cartwheel::server
