#include "server/features/transfer/source_client.h"

#include <utility>

namespace cartwheel::server {

void SourceClient::Add(Args args, bool may_fail) {
  if (link_ == nullptr || (link_->end && !is_asking())) {
    link_ = dialer_.Dial(address_);
    replies_ = {};
    logs_in_ = !address_.is_self();
    login_error_.clear();
  }
  if (!is_asking()) heard_us_.reset();
  may_fail_.push_back(may_fail);
  AppendRequest(args, link_->output);
}

// This server answers in the end, be it with an error.
std::optional<SourceClient::Answers> SourceClient::Take(int64_t now_us) {
  constexpr int64_t kSilentUs = 10'000'000;
  constexpr size_t kLongestReply = 1UL << 30;
  if (!is_asking()) return std::nullopt;
  if (!heard_us_ || !link_->input.empty() || address_.is_self()) heard_us_ = now_us;
  replies_.Feed(std::exchange(link_->input, {}));
  while (auto reply = replies_.Next()) {
    if (std::exchange(logs_in_, false)) {
      if (reply->is_error && needs_login_) return GiveUp("answers " + reply->text);
      if (reply->is_error) login_error_ = reply->text;
      continue;
    }
    if (reply->is_error && !may_fail_[answers_.size()])
      return GiveUp("answers " + (login_error_.empty() ? reply->text : login_error_));
    answers_.push_back(*std::move(reply));
    if (answers_.size() < may_fail_.size()) continue;
    may_fail_.clear();
    return std::exchange(answers_, {});
  }
  if (link_->end) return GiveUp("cannot be asked: " + *link_->end);
  if (replies_.bytes() > kLongestReply) return GiveUp("answers with more than 1 GiB");
  if (now_us - *heard_us_ > kSilentUs) return GiveUp("does not answer");
  return std::nullopt;
}

void SourceClient::MoveTo(SourceAddress address) {
  address_ = std::move(address);
  link_.reset();
  answers_.clear();
  may_fail_.clear();
}

SourceClient::Answers SourceClient::GiveUp(const std::string& what) {
  auto error = std::unexpected(NameOfServer(address_) + ' ' + what);
  MoveTo(address_);
  return error;
}

std::string NameOfServer(const SourceAddress& address) {
  if (address.is_self()) return "this server";
  return "the " + std::string(address.role) + " at " + address.name();
}

}  // namespace cartwheel::server
