#include "server/features/tags/tag_work.h"

#include <variant>

namespace cartwheel::server {

void TagWork::BeforeCommit(Now now) {
  if (!member_.tagging().change) return;
  const cluster::Time time = member_.node_driver().TimeOf(now);
  retagger_.Work(time);
  for (const auto& [to, answer] : answers_.TakeDue(time.unix_ms))
    to == member_.self() ? retagger_.On(to, answer) : void(member_.node().peers().Send(to, answer));
}

}  // namespace cartwheel::server
