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
  if (!FlushesKeys(session, command)) return false;
  BackupQuestion& question = questions_
                                 .try_emplace(session.id, parts_.moments.post(), Occasion::kFlush,
                                              now.monotonic_us + kPatienceUs)
                                 .first->second;
  const auto outcome = question.Work(now.monotonic_us);
  if (!outcome) {
    parts_.clients.Hold(session, Postponed{});
    return true;
  }
  refused_ = outcome->empty() ? 0 : session.id;
  if (outcome->empty()) {
    office_.NoteMoment(question.answer().moment);
  } else {
    refusal_ =
        "the flush could not be undone, since the backups cannot take the moment before it: " +
        *outcome;
    LogWarning(refusal_);
    session.transaction.has_failed |= session.transaction.is_open;
  }
  questions_.erase(session.id);
  return false;
}

std::string FlushGate::WhyNot(const Session& session) const {
  return refused_ != 0 && session.id == refused_ ? "ERR " + refusal_ + "; nothing was done" : "";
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
