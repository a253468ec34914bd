// CONFIG: options at run time, and the file they came from.
#include <algorithm>
#include <ranges>

#include "server/acl/user.h"
#include "server/client/telemetry.h"
#include "server/config/config.h"
#include "server/config/config_table.h"
#include "server/features/options/option_changes.h"
#include "server/features/options/shared_options.h"
#include "server/invoke/remote_subscribers.h"
#include "server/table/command.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

// A password gives more than the right to read options. Who may replace it may also see it.
void ConfigGet(CommandContext& context, const Config& config) {
  constexpr std::string_view kSet[] = {"config", "set"};
  const bool may_set =
      !context.session.user->Check(*FindByArgs(kSet), kSet, context.session.database);
  const auto options = GetConfig(config, context.args.subspan(2), /*with_secrets=*/may_set);
  context.reply.Map(options.size());
  for (const auto& [name, value] : options) {
    context.reply.Bulk(name);
    context.reply.Bulk(value);
  }
}

void ConfigSet(CommandContext& context, OptionChanges& changes, SharedOptions& shared,
               RemoteSubscribers& subscribers) {
  if (context.args.size() % 2 == 1)
    return context.reply.Error("ERR wrong number of arguments for 'config|set' command");
  const Args names_and_values = context.args.subspan(2);
  if (const auto set = changes.Set(names_and_values, context.now); !set)
    return context.reply.Error(set.error());
  // A password may change the default user of all nodes.
  const bool has_secret =
      std::ranges::any_of(names_and_values | std::views::stride(2), IsSecretOption);
  if (shared.NoteSet(names_and_values, context.now) || has_secret)
    subscribers.AwaitAllPeers(context.session, context.now);
  context.reply.Ok();
}

void ConfigRewrite(CommandContext& context, OptionChanges& changes) {
  const auto written = changes.Rewrite();
  written ? context.reply.Ok() : context.reply.Error(written.error());
}

void ConfigResetStat(CommandContext& context, Telemetry& telemetry) {
  telemetry.ResetStatistics();
  context.reply.Ok();
}

}  // namespace cartwheel::server
