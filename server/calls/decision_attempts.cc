#include "server/calls/decision_attempts.h"

#include <algorithm>
#include <ranges>

#include "server/calls/script_chain.h"

namespace cartwheel::server {

uint64_t DecisionAttempts::Add(const Origin& client, const Command& command, Args args,
                               const CallOptions& options, int64_t until_us) {
  Decision& decision = decisions_[next_id_];
  decision.client = client;
  decision.command = &command;
  decision.args.Assign(args);
  decision.options = options;
  decision.until_us = until_us;
  return next_id_++;
}

void DecisionAttempts::JoinChain(uint64_t id, uint64_t first, int64_t now_us) {
  Decision& decision = decisions_.at(id);
  decision.first_of_chain = first;
  decision.patience_us = decision.until_us - now_us;
}

const DecisionAttempts::Decision* DecisionAttempts::Find(uint64_t id) const {
  const auto found = decisions_.find(id);
  return found == decisions_.end() ? nullptr : &found->second;
}

std::optional<Origin> DecisionAttempts::Answered(uint64_t id, Status status, bool may_retry,
                                                 int64_t now_us) {
  constexpr int64_t kAgainAfterUs = 10'000;
  const auto found = decisions_.find(id);
  if (found == decisions_.end()) return std::nullopt;
  Decision& decision = found->second;
  const bool is_refused = status == Status::kRetry;
  taken_in_a_row_ = is_refused || status == Status::kUncertain ? 0 : taken_in_a_row_ + 1;
  if (is_refused && !std::exchange(decision.was_refused, true)) ++refused_;
  if (is_refused && FollowsInChain(*decision.command, decision.options)) {
    decision.options.follows = false;
    behind_.insert(id);
    ResumeChains(now_us);
    return std::nullopt;
  }
  if (is_refused && may_retry && (now_us < decision.until_us || now_us < patient_until_us_)) {
    due_.emplace_back(now_us + kAgainAfterUs, id);
    return std::nullopt;
  }
  const Origin client = decision.client;
  if (decision.was_refused) --refused_;
  decisions_.erase(found);
  if (!behind_.empty()) ResumeChains(now_us);
  return client;
}

void DecisionAttempts::ResumeChains(int64_t now_us) {
  const auto is_under_way = [this](uint64_t id) { return decisions_.contains(id); };
  std::erase_if(behind_, [&](uint64_t id) {
    Decision& decision = decisions_.at(id);
    const auto earlier = std::views::iota(decision.first_of_chain, id) | std::views::reverse;
    if (std::ranges::any_of(earlier, is_under_way)) return false;
    decision.until_us = now_us + decision.patience_us;
    due_.emplace_front(now_us, id);
    return true;
  });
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
  boost::unordered::erase_if(decisions_, [&](const auto& each) {
    const bool goes = each.second.options.session == &session;
    if (goes && each.second.was_refused) --refused_;
    if (goes) behind_.erase(each.first);
    return goes;
  });
}

}  // namespace cartwheel::server
