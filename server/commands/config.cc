// CONFIG: options at run time, and the file they came from.
#include "server/config/config.h"

#include <string>
#include <utility>

#include "cluster/replica/replica.h"
#include "server/acl/user_files.h"
#include "server/client/telemetry.h"
#include "server/config/config_file.h"
#include "server/core/access_control.h"
#include "server/core/cache_mark.h"
#include "server/core/room.h"
#include "server/core/shared_options.h"
#include "server/execute/stored_items.h"
#include "server/peers/member.h"
#include "server/peers/node_driver.h"
#include "server/peers/node_options.h"
#include "server/table/handlers.h"
#include "server/text/cores.h"
#include "server/text/file.h"
#include "server/text/log.h"
#include "server/text/process.h"
#include "server/text/text.h"
#include "server/tls/tls_context.h"

namespace cartwheel::server {
namespace {

// What does not simply take effect the next time somebody looks at the option.
void ApplyChanges(CommandContext& context, Config& config, cluster::Replica& replica,
                  Member& member, Room& room, const Config& before) {
  const uint64_t in_use = replica.engine().usage().bytes_in_use;
  if (const auto line = DecideWhetherCache(config, in_use)) LogWarning(*line);
  if (config.loglevel != before.loglevel) SetLogLevel(config.loglevel);
  replica.engine().Configure(StorageSettings(config));
  replica.SetAlwaysDurable(config.appendfsync == storage::Durability::kAlways);
  ConfigurePages(config, replica);
  room.TakeOptions();
  member.TakeSecret();
  if (member.has_peers()) {
    Reconfigure(member.node(), config, context.now.monotonic_us);
  }
}

// Returns the first option of a CONFIG SET that begins so, or "".
std::string OptionAmong(Args args, std::string_view prefix) {
  for (size_t i = 2; i < args.size(); i += 2) {
    if (std::string name = ToLower(args[i]); name.starts_with(prefix)) return name;
  }
  return "";
}

}  // namespace

void ConfigGet(CommandContext& context, const Config& config) {
  const auto options = GetConfig(config, context.args.subspan(2));
  context.reply.Map(options.size());
  for (const auto& [name, value] : options) {
    context.reply.Bulk(name);
    context.reply.Bulk(value);
  }
}

void ConfigSet(CommandContext& context, Config& config, cluster::Replica& replica, Member& member,
               AccessControl& access, TlsContext& tls, Room& room, SharedOptions& shared) {
  if (context.args.size() % 2 == 1) {
    context.reply.Error("ERR wrong number of arguments for 'config|set' command");
    return;
  }
  const Config before = config;
  if (auto set = SetConfig(config, context.args.subspan(2)); !set) {
    context.reply.Error(set.error());
    return;
  }
  const int wanted = config.maxclients;
  const size_t members = before.cluster_nodes.size();
  const int fit = wanted > before.maxclients
                      ? RaiseFileLimit(wanted, members, IoThreadsOf(config.io_threads))
                      : wanted;
  if (fit < wanted) {
    config = before;
    context.reply.Error(
        "ERR CONFIG SET failed (possibly related to argument 'maxclients') - The operating system "
        "is not able to handle the specified number of clients, try"
        " with " +
        std::to_string(fit));
    return;
  }
  const std::string of_tls = OptionAmong(context.args, "tls-");
  if (const auto loaded = of_tls.empty() ? TlsContext::Result() : tls.Load(config); !loaded) {
    config = before;
    return context.reply.Error("ERR CONFIG SET failed (possibly related to argument '" + of_tls +
                               "') - Unable to update TLS configuration: " + loaded.error());
  }
  // A second password without a first one must not take away those of ACL SETUSER.
  const std::string of_password = OptionAmong(context.args, "requirepass");
  const bool has_password = !before.requirepass.empty() || !config.requirepass.empty();
  if (of_password == "requirepass" || (!of_password.empty() && has_password))
    access.TakeRequirepass(context.now);
  ApplyChanges(context, config, replica, member, room, before);
  for (size_t i = 2; i < context.args.size(); i += 2)
    shared.NoteSet(ToLower(context.args[i]), context.session, context.now);
  context.reply.Ok();
}

void ConfigRewrite(CommandContext& context, const Config& config, AccessControl& access) {
  if (config.config_file.empty()) {
    context.reply.Error("ERR The server is running without a config file");
    return;
  }
  const auto old_text = ReadFile(config.config_file);
  std::string text = RewriteConfigText(InUtf8(old_text.value_or("")), config);
  Users users = access.ForFiles();
  if (config.aclfile.empty()) text = WithUserLines(text, users);
  const auto written = text.size() <= kMaxConfigBytes
                           ? ReplaceFile(config.config_file, text)
                           : std::unexpected("a start reads no file of more than " +
                                             std::to_string(kMaxConfigBytes >> 20) +
                                             " MiB; keep the users in an aclfile");
  if (!written) {
    LogWarning("CONFIG REWRITE failed: " + config.config_file + ": " + written.error());
    context.reply.Error("ERR Rewriting config file: " + written.error());
    return;
  }
  if (config.aclfile.empty()) access.NoteFiles(std::move(users));
  LogNotice("CONFIG REWRITE wrote " + config.config_file);
  context.reply.Ok();
}

void ConfigResetStat(CommandContext& context, Telemetry& telemetry) {
  telemetry.ResetStatistics();
  context.reply.Ok();
}

}  // namespace cartwheel::server
