// INFO [section ...].
#include "server/commands/info_sections.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

void Info(CommandContext& context, const Parts& parts) {
  const Args sections = context.args.subspan(1);
  context.reply.Verbatim(BuildInfo(parts, sections, context.now), "txt");
}

}  // namespace cartwheel::server
