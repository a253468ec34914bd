// INFO [section ...].
#include "server/commands/info_sections.h"
#include "server/core/sentinel.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

void Info(CommandContext& context, const Parts& parts) {
  if (context.session.is_of_sentinel)
    return context.reply.Verbatim(parts.sentinel.Info(context.session), "txt");
  const Args sections = context.args.subspan(1);
  context.reply.Verbatim(BuildInfo(parts, sections, context.now), "txt");
}

}  // namespace cartwheel::server
