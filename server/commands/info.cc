// INFO [section ...].
#include "server/calls/cluster_calls.h"
#include "server/commands/info_keyspace.h"
#include "server/commands/info_sections.h"
#include "server/features/sentinel/sentinel.h"
#include "server/table/handlers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Libraries send INFO when they connect, and must not wait for other nodes then. So only a request
// for this section alone asks them.
bool NeedsOtherTeams(const CommandContext& context, const Parts& parts) {
  return context.args.size() == 2 && EqualsIgnoreCase(context.args[1], "keyspace") &&
         parts.cluster_calls != nullptr && parts.member.is_formed() &&
         !context.session.is_script() && parts.member.node().ring().teams().all().size() > 1;
}

void AskForKeyspace(CommandContext& context, const Parts& parts) {
  const auto combiner = [&replica = parts.replica,
                         protocol = context.session.protocol](std::span<const Reply> sizes) {
    InfoText text;
    AddKeyspaceInfo(replica, sizes.size(), sizes, text);
    Reply reply;
    resp::ReplyWriter(reply.bytes, protocol).Verbatim(text.Take(), "txt");
    return reply;
  };
  parts.cluster_calls->keyspace().CountKeys(context.session, context.command,
                                            static_cast<size_t>(parts.config.databases), combiner,
                                            context.now);
}

}  // namespace

void Info(CommandContext& context, const Parts& parts) {
  if (context.session.is_of_sentinel)
    return context.reply.Verbatim(parts.sentinel.Info(context.session), "txt");
  if (NeedsOtherTeams(context, parts)) return AskForKeyspace(context, parts);
  const Args sections = context.args.subspan(1);
  context.reply.Verbatim(BuildInfo(parts, sections, context.now), "txt");
}

}  // namespace cartwheel::server
