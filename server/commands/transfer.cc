// DYN.IMPORT, and the part of the replication protocol that `redis-cli --rdb` speaks.
#include <string>

#include "server/client/session.h"
#include "server/core/exporter.h"
#include "server/core/importer.h"
#include "server/core/transfers.h"
#include "server/peers/member.h"
#include "server/peers/membership_driver.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kOnlyRdb =
    "ERR this server has no Redis replicas; redis-cli --rdb fetches a snapshot";

void ReplyIfRefused(CommandContext& context, const std::string& why) {
  if (!why.empty()) context.reply.Error("ERR " + why);
}

// Returns false after the error reply.
bool MayTransfer(CommandContext& context, const Member& member) {
  if (!member.is_formed()) context.reply.Error(member.driver()->WhyUnformed());
  return member.is_formed();
}

}  // namespace

void DynImportFrom(CommandContext& context, const Member& member, Transfers& transfers) {
  const Args args = context.args;
  const auto port = ParseInteger(args[3]);
  if (!IsHost(args[2])) return context.reply.Error("ERR the host is neither a name nor an address");
  if (port < 1 || port > UINT16_MAX)
    return context.reply.Error("ERR the port must be from 1 to 65535");
  SourceAddress address{.host = std::string(args[2]), .port = static_cast<int>(*port)};
  for (size_t i = 4; i < args.size(); ++i) {
    if (EqualsIgnoreCase(args[i], "tls")) {
      address.tls = true;
    } else if (EqualsIgnoreCase(args[i], "auth") && i + 2 < args.size()) {
      address.auth = {std::string(args[i + 1]), std::string(args[i + 2])};
      i += 2;
    } else {
      return context.reply.Error(
          "ERR syntax error; the options are AUTH username password and TLS. The user of "
          "requirepass is 'default'");
    }
  }
  if (MayTransfer(context, member))
    ReplyIfRefused(context, transfers.importer.BeginFrom(address, context.session));
}

void DynImportFile(CommandContext& context, const Member& member, Transfers& transfers) {
  const std::string path(context.args[2]);
  if (path.contains('\0')) return context.reply.Error("ERR the path holds a NUL");
  if (MayTransfer(context, member))
    ReplyIfRefused(context, transfers.importer.BeginFile(path, &context.session));
}

void DynImportCutover(CommandContext& context, Transfers& transfers) {
  const Args options = context.args.subspan(2);
  if (options.size() > 1 || (options.size() == 1 && !EqualsIgnoreCase(options[0], "nofence")))
    return context.reply.Error(kSyntaxError);
  ReplyIfRefused(context, transfers.importer.BeginCutover(options.empty(), context.session));
}

void DynImportStop(CommandContext& context, Transfers& transfers) {
  ReplyIfRefused(context, transfers.importer.Stop(context.session));
}

// A replica says "capa eof capa psync2" at once and is refused. It would drop its keys for a
// snapshot that no commands follow.
void ReplConf(CommandContext& context) {
  const auto says = [&](std::string_view option, std::string_view value) {
    return context.args.size() == 3 && EqualsIgnoreCase(context.args[1], option) &&
           EqualsIgnoreCase(context.args[2], value);
  };
  if (says("capa", "eof")) {
    context.session.settings.takes_end_mark = true;
  } else if (says("rdb-filter-only", "functions")) {
    context.session.settings.syncs_only_functions = true;
  } else if (!says("rdb-only", "1")) {
    return context.reply.Error(kOnlyRdb);
  }
  context.reply.Ok();
}

void Sync(CommandContext& context, const Member& member, Transfers& transfers) {
  Session& session = context.session;
  if (!session.settings.takes_end_mark) return context.reply.Error(kOnlyRdb);
  if (session.replies.has_pending() || session.silent() || session.subscribed() ||
      session.monitoring)
    return context.reply.Error("ERR SYNC needs a connection that does nothing else");
  if (MayTransfer(context, member))
    ReplyIfRefused(context, transfers.exporter.SendTo(session, context.now));
}

}  // namespace cartwheel::server
