#include "server/peers/decision_attempts.h"

namespace cartwheel::server {

uint64_t DecisionAttempts::Add(Decision decision) {
  decisions_.emplace_hint(decisions_.end(), next_id_, std::move(decision));
  return next_id_++;
}

std::optional<DecisionAttempts::Client> DecisionAttempts::Answered(uint64_t id, Status status,
                                                                   int64_t now_us) {
  constexpr int64_t kAgainAfterUs = 10'000;
  const auto found = decisions_.find(id);
  if (found == decisions_.end()) return std::nullopt;
  if (status != Status::kRetry || now_us >= found->second.until_us)
    return decisions_.extract(found).mapped().client;
  due_.emplace_back(now_us + kAgainAfterUs, id);
  return std::nullopt;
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
  std::erase_if(decisions_,
                [&](const auto& each) { return each.second.terms.session == &session; });
}

}  // namespace cartwheel::server
