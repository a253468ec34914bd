// Commands to whoever runs the server: clock, saving, stopping, roles, memory.
#include <algorithm>
#include <cstdint>
#include <expected>
#include <string>

#include "cluster/replica/replica.h"
#include "server/calls/calls.h"
#include "server/client/clients.h"
#include "server/commands/modules.h"
#include "server/config/config.h"
#include "server/features/sentinel/sentinel.h"
#include "server/features/transfer/exporter.h"
#include "server/features/transfer/saves.h"
#include "server/features/transfer/transfers.h"
#include "server/invoke/lifecycle.h"
#include "server/invoke/remote_subscribers.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"
#include "server/text/timeout_argument.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kSaveRuns = "ERR Background save already in progress";

struct ShutdownOptions {
  bool save = false;
  bool force = false;
  bool now = false;
};

// The error is the reply.
std::expected<ShutdownOptions, std::string_view> ParseShutdownOptions(Args options) {
  bool save = false;
  bool no_save = false;
  bool abort = false;
  bool force = false;
  bool now = false;
  for (std::string_view option : options) {
    if (EqualsIgnoreCase(option, "save")) {
      save = true;
    } else if (EqualsIgnoreCase(option, "nosave")) {
      no_save = true;
    } else if (EqualsIgnoreCase(option, "abort")) {
      abort = true;
    } else if (EqualsIgnoreCase(option, "force")) {
      force = true;
    } else if (EqualsIgnoreCase(option, "now")) {
      now = true;
    } else {
      return std::unexpected(kSyntaxError);
    }
  }
  if ((save && no_save) || (abort && options.size() > 1)) return std::unexpected(kSyntaxError);
  if (abort) return std::unexpected("ERR No shutdown in progress.");
  return ShutdownOptions{.save = save, .force = force, .now = now};
}

bool FlushRuns(cluster::Replica& replica) {
  return replica.engine().persistence().flush_running;
}

}  // namespace

void Time(CommandContext& context) {
  context.reply.Array(2);
  context.reply.BulkInteger(context.now.unix_s());
  context.reply.BulkInteger(context.now.unix_us % 1'000'000);
}

void LastSave(CommandContext& context, Saves& saves) {
  context.reply.Integer(saves.last_save_unix_ms() / 1000);
}

void Save(CommandContext& context, const Config& config, Saves& saves, Transfers& transfers) {
  if (config.rdb_file.empty()) return saves.FlushAfterTurn(context.session, AfterSave::kReply);
  if (transfers.exporter.is_saving()) return context.reply.Error(kSaveRuns);
  transfers.exporter.Save(&context.session, context.now);
}

void BgSave(CommandContext& context, const Config& config, cluster::Replica& replica, Saves& saves,
            Transfers& transfers) {
  const Args args = context.args;
  if (args.size() > 2 || (args.size() == 2 && !EqualsIgnoreCase(args[1], "schedule"))) {
    context.reply.Error(kSyntaxError);
    return;
  }
  const bool exports = !config.rdb_file.empty();
  const bool runs = exports ? transfers.exporter.is_saving() : FlushRuns(replica);
  if (runs && args.size() == 1) return context.reply.Error(kSaveRuns);
  exports ? transfers.exporter.Save(nullptr, context.now) : saves.StartFlush(context.now);
  context.reply.SimpleString(runs || context.session.exec.is_running ? "Background saving scheduled"
                                                                     : "Background saving started");
}

// A flush is what makes the log short.
void BgRewriteAof(CommandContext& context, cluster::Replica& replica, Saves& saves) {
  const bool runs = FlushRuns(replica);
  saves.StartFlush(context.now);
  context.reply.SimpleString(runs || context.session.exec.is_running
                                 ? "Background append only file rewriting scheduled"
                                 : "Background append only file rewriting started");
}

void WaitAof(CommandContext& context, const Config& config, Calls& calls) {
  const auto local = ParseInteger(context.args[1]);
  const auto replicas = ParseInteger(context.args[2]);
  const auto until_us = ParseTimeoutMs(context.args[3], context.now);
  if (!local) return context.reply.Error(kNotInteger);
  if (*local < 0 || *local > 1)
    return context.reply.Error("ERR value is out of range, value must between 0 and 1");
  if (!replicas || *replicas < 0)
    return context.reply.Error("ERR value is out of range, must be positive");
  if (!until_us) return context.reply.Error(until_us.error());
  if (*local == 1 && config.memory_only())
    return context.reply.Error(
        "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.");
  if (context.session.is_script()) return context.reply.Raw(IntegerPairReply(0, 0).bytes);
  calls.AwaitDisks(context.session, *local == 1, static_cast<size_t>(*replicas),
                   *until_us == context.now.monotonic_us ? INT64_MAX : *until_us, context.now);
}

// Answers nothing when it stops: clients see the connection close. Only SAVE flushes before: the
// log has everything, and replaying it at the next start takes about a second, while a flush may
// take longer than a service manager waits before it kills.
void Shutdown(CommandContext& context, Lifecycle& lifecycle, Saves& saves) {
  const auto options = ParseShutdownOptions(context.args.subspan(1));
  if (!options) {
    context.reply.Error(options.error());
    return;
  }
  if (options->save) {
    using enum AfterSave;
    saves.FlushAfterTurn(context.session, options->force ? kShutDownAnyway : kShutDown);
    return;
  }
  lifecycle.RequestShutdown("SHUTDOWN from " + context.session.endpoint.address, options->now);
}

void Role(CommandContext& context, Transfers& transfers, Sentinel& sentinel) {
  if (context.session.is_of_sentinel) {
    const std::vector<std::string> names = sentinel.names();
    context.reply.Array(2);
    context.reply.Bulk("sentinel");
    context.reply.Array(names.size());
    for (const std::string& name : names) context.reply.Bulk(name);
    return;
  }
  const auto& replicas = transfers.replicas.all();
  context.reply.Array(3);
  context.reply.Bulk("master");
  context.reply.Integer(static_cast<int64_t>(transfers.replicas.offset()));
  context.reply.Array(replicas.size());
  for (const RedisReplicas::Replica& replica : replicas) {
    context.reply.Array(3);
    context.reply.Bulk(replica.host);
    context.reply.BulkInteger(replica.port);
    context.reply.BulkInteger(static_cast<int64_t>(replica.acknowledged));
  }
}

void ModuleList(CommandContext& context) {
  resp::ReplyWriter& reply = context.reply;
  reply.Array(std::size(kBuiltInModules));
  for (const BuiltInModule& each : kBuiltInModules) {
    reply.Map(4);
    reply.Bulk("name");
    reply.Bulk(each.name);
    reply.Bulk("ver");
    reply.Integer(BuiltInModule::kVersion);
    reply.Bulk("path");
    reply.Bulk("");
    reply.Bulk("args");
    reply.Array(0);
  }
}

void Wait(CommandContext& context, Calls& calls) {
  const auto replicas = ParseInteger(context.args[1]);
  if (!replicas) {
    context.reply.Error(kNotInteger);
    return;
  }
  const auto until_us = ParseTimeoutMs(context.args[2], context.now);
  if (!until_us) {
    context.reply.Error(until_us.error());
    return;
  }
  // No replica has the writes of a script before its end.
  if (context.session.is_script()) return context.reply.Integer(0);
  const bool for_ever = *until_us == context.now.monotonic_us;
  const int64_t ends_us = for_ever ? INT64_MAX : *until_us;
  calls.AwaitCopies(context.session, static_cast<size_t>(std::max<int64_t>(*replicas, 0)), ends_us,
                    context.now);
}

// Answers nothing when the client monitors already, as Redis.
void Monitor(CommandContext& context, Clients& clients, const Member& member,
             RemoteSubscribers& subscribers) {
  if (context.session.exec.is_running) {
    context.reply.Error("ERR MONITOR isn't allowed for DENY BLOCKING client");
    return;
  }
  if (context.session.monitoring) return;
  // A client that adds up monitors every node, and should see each command once.
  const auto scope =
      member.AddsUp(context.session) ? Monitors::Scope::kThisNode : Monitors::Scope::kAllNodes;
  clients.monitors().Add(context.session, scope);
  subscribers.AwaitPeers(context.session, context.now);
  context.reply.Ok();
}

}  // namespace cartwheel::server
