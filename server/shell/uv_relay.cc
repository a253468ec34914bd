#include "server/shell/uv_relay.h"

#include <utility>

#include "server/shell/uv_io_thread.h"

namespace cartwheel::server {

template <typename What>
void UvRelay::Report(What what) {
  thread_.Report(partner_, std::move(what));
}

void UvRelay::Obey(IoOrder::Adopt& order) {
  stream_ = UvStream::Attach(thread_, *this, std::move(order.socket));
  stream_ == nullptr ? OnEnd("an I/O thread cannot use its socket") : FollowAllowance();
}

void UvRelay::Obey(IoOrder::Send& order) {
  if (stream_ == nullptr) return;
  stream_->SendFrom(order.bytes);
  is_sending_ = true;
  ReportProgress();
  if (is_sending_) thread_.WatchProgress(*this);
}

void UvRelay::Obey(IoOrder::Allow& order) {
  allowed_bytes_ += static_cast<int64_t>(order.bytes);
  FollowAllowance();
}

void UvRelay::Obey(IoOrder::Remind& /*order*/) {
  Report(IoReport::Input{});
}

void UvRelay::Obey(IoOrder::GiveBack& /*order*/) {
  auto socket = stream_ == nullptr || has_input_ended_ ? std::nullopt : stream_->Detach();
  if (!socket) return Report(IoReport::Stays{});
  stream_ = nullptr;
  Report(IoReport::GivenBack{*std::move(socket)});
}

void UvRelay::Obey(IoOrder::Close& /*order*/) {
  if (stream_ != nullptr) stream_->Close();
  thread_.StopWatching(*this);
  Report(IoReport::Closed{});
  delete this;
}

void UvRelay::ReportProgress() {
  if (!is_sending_ || stream_ == nullptr) return;
  is_sending_ = stream_->is_sending();
  Report(IoReport::Sent{stream_->unsent_bytes(), !is_sending_});
  if (!is_sending_) thread_.StopWatching(*this);
}

void UvRelay::FollowAllowance() {
  if (stream_ != nullptr) stream_->SetReading(allowed_bytes_ > 0 && !has_input_ended_);
}

void UvRelay::OnSecured() {
  Report(IoReport::Secured{});
  ReportProgress();
}

void UvRelay::OnBytes(std::string_view bytes) {
  Report(IoReport::Input{std::string(bytes)});
  allowed_bytes_ -= static_cast<int64_t>(bytes.size());
  if (allowed_bytes_ <= 0) FollowAllowance();
}

void UvRelay::OnSent() {
  ReportProgress();
  FollowAllowance();
}

bool UvRelay::OnEndOfInput() {
  has_input_ended_ = true;
  Report(IoReport::EndOfInput{});
  return true;
}

bool UvRelay::OnBroken(const std::string& reason) {
  has_input_ended_ = true;
  Report(IoReport::Broken{reason});
  ReportProgress();
  return true;
}

void UvRelay::OnEnd(const std::string& reason) {
  stream_ = nullptr;
  Report(IoReport::Ended{reason});
}

}  // namespace cartwheel::server
