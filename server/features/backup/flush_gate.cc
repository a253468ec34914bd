#include "server/features/backup/flush_gate.h"

#include <algorithm>

#include "server/features/moment/moments.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

bool FlushesKeys(const Session& session, const Command& command) {
  const auto flushes = [](const Command* each) {
    return each->walk == WalkKind::kFlushAll || each->walk == WalkKind::kFlushDb;
  };
  return flushes(&command) ||
         (command.HasTrait(kRunsQueue) &&
          std::ranges::any_of(session.transaction.queue, flushes, &QueuedCommand::command));
}

}  // namespace

bool FlushGate::HoldIfNeeded(Session& session, const Command& command, Now now) {
  constexpr int64_t kPatienceUs = 2'000'000;
  if (!FlushesKeys(session, command) || IsOfRestore(session)) return false;
  BackupQuestion& question = questions_
                                 .try_emplace(session.id, parts_.moments.post(), Occasion::kFlush,
                                              now.monotonic_us + kPatienceUs)
                                 .first->second;
  const auto outcome = question.Work(now.monotonic_us);
  if (!outcome) {
    parts_.clients.Hold(session, Postponed{});
    return true;
  }
  if (!outcome->empty()) LogWarning("the backups lack the moment before this flush: " + *outcome);
  office_.NoteMoment(question.moment_ms());
  questions_.erase(session.id);
  return false;
}

void FlushGate::NoteFlush(const Session& session, Now now) {
  if (!IsOfRestore(session)) office_.NoteFlush(now);
}

void FlushGate::Work(Now now) {
  std::erase_if(questions_, [this](const auto& each) {
    const Session* const session = parts_.clients.Find(each.first);
    return session == nullptr || !session->held_back();
  });
  for (auto& [id, question] : questions_) {
    if (question.Work(now.monotonic_us)) parts_.clients.WakeAt(now.monotonic_us);
  }
}

}  // namespace cartwheel::server
