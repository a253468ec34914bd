#include "server/features/tags/tag_work.h"

#include <variant>

namespace cartwheel::server {

void TagWork::OnMessage(cluster::NodeId from, const cluster::Message& message) {
  if (const auto* const ask = std::get_if<cluster::AskBatch>(&message)) {
    answers_.On(from, *ask);
  } else if (const auto* const answer = std::get_if<cluster::TellBatch>(&message)) {
    retagger_.On(from, *answer);
  } else if (const auto* const proposed = std::get_if<cluster::ProposeRules>(&message)) {
    proposals_.On(from, *proposed);
  }
}

void TagWork::Work(Now now) {
  const cluster::Time time = member_.node_driver().TimeOf(now);
  retagger_.Work(time);
  for (const auto& [to, answer] : answers_.TakeDue(time.unix_ms))
    to == member_.self() ? retagger_.On(to, answer) : void(member_.node().peers().Send(to, answer));
}

}  // namespace cartwheel::server
