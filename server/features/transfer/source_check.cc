#include "server/features/transfer/source_check.h"

#include <utility>

namespace cartwheel::server {

std::expected<bool, std::string> SourceCheck::Work(Now now) {
  if (!left_) map_.Work(now.monotonic_us);
  if (!map_.error().empty()) return std::unexpected(map_.error());
  if (map_.primaries().empty()) return false;
  if (!left_) {
    left_.emplace();
    for (const Primary& primary : map_.primaries()) left_->push_back(primary.address);
  }
  if (const auto answers = client_ ? client_->Take(now.monotonic_us) : std::nullopt) {
    if (!*answers) return std::unexpected(answers->error());
    OnAnswers(**answers);
  }
  if (client_ && client_->is_asking()) return false;
  if (!scan_ || scan_->is_done() || sampled_ >= kSampledKeys) {
    if (left_->empty()) return true;
    client_.emplace(dialer_, left_->front());
    scan_.emplace(dialer_, left_->front(), UINT8_MAX);
    left_->pop_front();
    sampled_ = 0;
    client_->Ask({"INFO", "everything"});
    client_->Try({"CONFIG", "GET", "*"});
    return false;
  }
  auto keys = scan_->Next(now.monotonic_us);
  if (!keys) return std::unexpected(keys.error());
  asked_ = *std::move(keys);
  if (!asked_.empty()) client_->Ask({"SELECT", std::to_string(asked_[0].first)});
  for (const auto& [database, key] : asked_) {
    client_->Try({"TYPE", key});
    client_->Try({"MEMORY", "USAGE", key});
  }
  return false;
}

void SourceCheck::OnAnswers(const std::vector<FlatReply>& answers) {
  if (asked_.empty()) {
    facts_.AddInfo(answers[0].text);
    const std::vector<std::string>& options = answers[1].items;
    for (size_t i = 0; i + 1 < options.size(); i += 2) facts_.options[options[i]] = options[i + 1];
  }
  for (size_t i = 0; i < asked_.size(); ++i) {
    const FlatReply& type = answers[1 + 2 * i];
    if (!type.is_error) facts_.AddKey(asked_[i], type.text, NumberInInfo(answers[2 + 2 * i].text));
  }
  sampled_ += std::exchange(asked_, {}).size();
}

void SourceCheck::Reply(resp::ReplyWriter& reply) const {
  reply.Verbatim(Assess(facts_, config_, is_one_team_), "txt");
}

}  // namespace cartwheel::server
