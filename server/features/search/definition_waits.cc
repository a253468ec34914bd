#include "server/features/search/definition_waits.h"

#include <utility>

#include "server/peers/node_driver.h"

namespace cartwheel::server {

void DefinitionWaits::ReplyOk(CommandContext& context) {
  member_.has_peers() ? ReplyOk(replies_.Await(context.session, context.command))
                      : context.reply.Ok();
}

void DefinitionWaits::Committed(const storage::Error* failure, Now now) {
  constexpr int64_t kPatienceUs = 2'000'000;
  if (!definitions_.has_uncommitted() && untold_.empty()) return;
  Round round{Question<>(now.monotonic_us + kPatienceUs), std::exchange(untold_, {})};
  for (const cluster::NodeId node : definitions_.Committed(failure != nullptr, ++last_id_))
    round.question.Await(node);
  if (failure == nullptr) {
    rounds_.emplace(last_id_, std::move(round));
    return Inspect(now);
  }
  for (const ReplyPlace place : round.places)
    replies_.Give(place,
                  ErrorReply("MISCONF the data directory failed, and the index is as before: " +
                             failure->message)
                      .bytes,
                  now);
}

void DefinitionWaits::On(cluster::NodeId from, const DefinitionKnown& known, Now now) {
  const auto round = rounds_.find(known.question);
  if (round != rounds_.end() && round->second.question.Take(from)) EndRounds(now);
}

void DefinitionWaits::Inspect(Now now) {
  for (auto& [id, round] : rounds_)
    round.question.GiveUp(
        [this](cluster::NodeId node) { return !member_.node().peers().IsHealthy(node); });
  EndRounds(now);
}

void DefinitionWaits::EndRounds(Now now) {
  std::erase_if(rounds_, [&](const auto& round) {
    if (!round.second.question.IsOver(now.monotonic_us)) return false;
    for (const ReplyPlace place : round.second.places) replies_.Give(place, OkReply().bytes, now);
    return true;
  });
}

}  // namespace cartwheel::server
