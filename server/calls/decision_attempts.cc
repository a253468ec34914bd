#include "server/calls/decision_attempts.h"

#include <variant>

#include "storage/check.h"

namespace cartwheel::server {

uint64_t DecisionAttempts::Add(const Origin& client, const Command& command, Args args,
                               const CallOptions& options, int64_t until_us) {
  storage::Check(!std::holds_alternative<ForDecision>(client), "a call is kept once");
  Decision& decision = decisions_[next_id_];
  decision.client = client;
  decision.command = &command;
  decision.args.Assign(args, options.request);
  decision.options = options;
  decision.options.LeaveLine();
  decision.until_us = until_us;
  return next_id_++;
}

const DecisionAttempts::Decision* DecisionAttempts::Find(uint64_t id) const {
  const auto found = decisions_.find(id);
  return found == decisions_.end() ? nullptr : &found->second;
}

std::optional<Origin> DecisionAttempts::Answered(uint64_t id, Status status, int64_t now_us) {
  constexpr int64_t kAgainAfterUs = 10'000;
  const auto found = decisions_.find(id);
  if (found == decisions_.end()) return std::nullopt;
  Decision& decision = found->second;
  // The calls of a batch are kept by their pipeline, which tries again.
  const bool may_retry =
      !decision.is_abandoned && !std::holds_alternative<ForBatch>(decision.client);
  if (status == Status::kRetry && may_retry &&
      (now_us < decision.until_us || now_us < patient_until_us_)) {
    due_.emplace_back(now_us + kAgainAfterUs, id);
    return std::nullopt;
  }
  const Origin client = decision.client;
  decisions_.erase(found);
  return client;
}

std::optional<uint64_t> DecisionAttempts::TakeDue(int64_t now_us) {
  while (NextDeadline() <= now_us) {
    const uint64_t id = due_.front().second;
    due_.pop_front();
    if (decisions_.contains(id)) return id;
  }
  return std::nullopt;
}

void DecisionAttempts::Postpone(int64_t by_us) {
  for (auto& [id, decision] : decisions_) decision.until_us += by_us;
}

void DecisionAttempts::Forget(const cluster::SessionContext& session) {
  for (auto& [id, decision] : decisions_) {
    decision.is_abandoned |= decision.options.session == &session;
    decision.options.Forget(session);
  }
}

}  // namespace cartwheel::server
