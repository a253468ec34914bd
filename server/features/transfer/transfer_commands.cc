// DYN.IMPORT, DYN.EXPORT, and a primary's end of Redis's replication protocol.
#include <algorithm>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "server/client/session.h"
#include "server/features/transfer/comparison.h"
#include "server/features/transfer/source_check.h"
#include "server/features/transfer/transfers.h"
#include "server/invoke/access_control.h"
#include "server/peers/member.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

void ReplyIfRefused(CommandContext& context, const std::string& why) {
  if (!why.empty()) context.reply.Error("ERR " + why);
}

// Returns false after the error reply.
bool MayTransfer(CommandContext& context, const Member& member) {
  if (!member.is_formed()) context.reply.Error(member.driver()->WhyUnformed());
  return member.is_formed();
}

std::expected<SourceOptions, std::string> ParseSourceOptions(Args args) {
  const auto port = ParseInteger(args[3]);
  if (!IsHost(args[2])) return std::unexpected("the host is neither a name nor an address");
  if (port < 1 || port > UINT16_MAX) return std::unexpected("the port must be from 1 to 65535");
  SourceOptions options{.address = {.host = std::string(args[2]), .port = static_cast<int>(*port)}};
  for (size_t i = 4; i < args.size(); ++i) {
    const auto is = [&](std::string_view name, size_t values) {
      if (!EqualsIgnoreCase(args[i], name) || i + values >= args.size()) return false;
      i += values;
      return true;
    };
    if (is("tls", 0)) {
      options.address.tls = true;
    } else if (is("cluster", 0)) {
      options.cluster = SourceOptions::Cluster::kWhole;
    } else if (is("scan", 0)) {
      options.scans = true;
    } else if (is("master", 1)) {
      options.primary_name = args[i];
    } else if (is("auth", 2)) {
      options.address.auth = {std::string(args[i - 1]), std::string(args[i])};
    } else if (is("sentinel-auth", 2)) {
      options.sentinel_auth = {std::string(args[i - 1]), std::string(args[i])};
    } else {
      return std::unexpected(
          "syntax error; the options are AUTH username password, TLS, CLUSTER, SCAN, MASTER name "
          "and SENTINEL-AUTH username password. The user of requirepass is 'default'");
    }
  }
  return options;
}

// Returns nullopt after the error reply. An inspection looks at the whole of a Redis Cluster.
std::optional<SourceOptions> TakeSource(CommandContext& context, const Member& member,
                                        bool inspects) {
  auto options = ParseSourceOptions(context.args);
  if (!options) ReplyIfRefused(context, options.error());
  if (!options || !MayTransfer(context, member)) return std::nullopt;
  if (inspects && options->cluster == SourceOptions::Cluster::kOneNode)
    options->cluster = SourceOptions::Cluster::kWholeIfAny;
  return *std::move(options);
}

// Returns false after the error reply.
bool MaySync(CommandContext& context, const Member& member) {
  const Session& session = context.session;
  if (!session.settings.takes_end_mark) {
    context.reply.Error("ERR the size of a snapshot is not known ahead; send REPLCONF capa eof");
    return false;
  }
  if (session.replies.has_pending() || session.silent() || session.subscribed() ||
      session.monitoring) {
    context.reply.Error("ERR SYNC needs a connection that does nothing else");
    return false;
  }
  return MayTransfer(context, member);
}

}  // namespace

void DynImportFrom(CommandContext& context, const Member& member, Transfers& transfers) {
  if (const auto source = TakeSource(context, member, /*inspects=*/false))
    ReplyIfRefused(context, transfers.importer.BeginFrom(*source, context.session));
}

void DynImportFile(CommandContext& context, const Member& member, Transfers& transfers) {
  const std::string path(context.args[2]);
  if (path.contains('\0')) return context.reply.Error("ERR the path holds a NUL");
  const bool accepts = context.args.size() == 4 && EqualsIgnoreCase(context.args[3], "accept");
  if (context.args.size() > 3 && !accepts)
    return context.reply.Error("ERR syntax error; the only option is ACCEPT");
  if (MayTransfer(context, member))
    ReplyIfRefused(context, transfers.importer.BeginFile(path, accepts, &context.session));
}

void DynImportCutover(CommandContext& context, AccessControl& access, Transfers& transfers) {
  CutoverOptions options;
  for (const std::string_view word : context.args.subspan(2)) {
    if (EqualsIgnoreCase(word, "nofence")) {
      options.fences = false;
    } else if (EqualsIgnoreCase(word, "users")) {
      options.brings_users = true;
    } else if (EqualsIgnoreCase(word, "accept")) {
      options.accepts_left_out = true;
    } else {
      return context.reply.Error("ERR syntax error; the options are NOFENCE, USERS and ACCEPT");
    }
  }
  if (options.brings_users) {
    constexpr std::string_view kSetUser[] = {"acl", "setuser"};
    const std::string denial = access.WhyDenied(context.session, *FindByArgs(kSetUser), kSetUser,
                                                AccessControl::Place::kRequest, context.now);
    if (!denial.empty()) return context.reply.Error(denial);
  }
  ReplyIfRefused(context, transfers.importer.BeginCutover(options, context.session));
}

void DynImportStop(CommandContext& context, Transfers& transfers) {
  ReplyIfRefused(context, transfers.importer.Stop(context.session));
}

void DynImportCheck(CommandContext& context, const Config& config, const Member& member,
                    Transfers& transfers) {
  const auto source = TakeSource(context, member, /*inspects=*/true);
  if (!source) return;
  auto check =
      std::make_unique<SourceCheck>(transfers.dialer, *source, config,
                                    !member.has_peers() || member.node().routing().IsOneTeam());
  ReplyIfRefused(context, transfers.inspector.Begin(std::move(check), context.session));
}

void DynImportCompare(CommandContext& context, const Config& config, const Member& member,
                      Transfers& transfers) {
  const auto source = TakeSource(context, member, /*inspects=*/true);
  if (!source) return;
  auto comparison = std::make_unique<Comparison>(transfers.dialer, *source, config.databases);
  ReplyIfRefused(context, transfers.inspector.Begin(std::move(comparison), context.session));
}

void DynExportCutover(CommandContext& context, const Config& config, const Member& member,
                      Clients& clients, Transfers& transfers) {
  ExportCutover::Options options;
  for (Args rest = context.args.subspan(2); !rest.empty(); rest = rest.subspan(1)) {
    if (EqualsIgnoreCase(rest[0], "accept")) {
      options.accepts_doubts = true;
    } else if (EqualsIgnoreCase(rest[0], "auth") && rest.size() >= 3) {
      options.auth = {std::string(rest[1]), std::string(rest[2])};
      rest = rest.subspan(2);
    } else {
      return context.reply.Error(
          "ERR syntax error; the options are AUTH username password and ACCEPT");
    }
  }
  const auto& replicas = transfers.replicas.all();
  if (transfers.export_cutover) return context.reply.Error("ERR a cutover runs already");
  if (replicas.empty() || !std::ranges::all_of(replicas, &RedisReplicas::Replica::is_online))
    return context.reply.Error(
        "ERR a cutover needs a Redis that is a replica of this node, with state=online in INFO "
        "replication");
  transfers.export_cutover.emplace(config, member, clients, transfers.replicas, transfers.drain,
                                   transfers.dialer, std::move(options), context.session,
                                   context.now);
  transfers.Wake();
}

// Of the options that a replica may send, most change nothing here.
void ReplConf(CommandContext& context, Transfers& transfers) {
  const Args args = context.args;
  ClientSettings& settings = context.session.settings;
  if (args.size() % 2 == 0) return context.reply.Error(kSyntaxError);
  for (size_t i = 1; i < args.size(); i += 2) {
    const std::string option = ToLower(args[i]);
    const int64_t number = ParseInteger(args[i + 1]).value_or(0);
    if (option == "ack")  // it has no reply
      return transfers.replicas.Acknowledge(context.session, static_cast<uint64_t>(number),
                                            context.now);
    if (option == "capa") {
      settings.takes_end_mark = settings.takes_end_mark || EqualsIgnoreCase(args[i + 1], "eof");
    } else if (option == "rdb-filter-only" && EqualsIgnoreCase(args[i + 1], "functions")) {
      settings.syncs_only_functions = true;
    } else if (option == "listening-port") {
      settings.listening_port = static_cast<uint16_t>(number);
    } else if (option != "rdb-only" && option != "ip-address" && option != "version") {
      return context.reply.Error("ERR Unrecognized REPLCONF option: " +
                                 std::string(ShownInError(args[i], 64)));
    }
  }
  context.reply.Ok();
}

// A replica that has got an error to PSYNC tries this. It would drop its keys for a snapshot that
// no commands follow.
void Sync(CommandContext& context, const Member& member, Transfers& transfers) {
  if (context.session.settings.listening_port != 0)
    return context.reply.Error("ERR no commands follow SYNC here; a replica needs PSYNC");
  if (MaySync(context, member))
    ReplyIfRefused(context, transfers.exporter.SendTo(context.session, context.now));
}

void PSync(CommandContext& context, const Member& member, Transfers& transfers) {
  if (MaySync(context, member))
    ReplyIfRefused(context, transfers.replicas.Add(context.session, transfers.exporter,
                                                   transfers.dialer, context.now));
}

}  // namespace cartwheel::server
