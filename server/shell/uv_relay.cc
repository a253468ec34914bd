#include "server/shell/uv_relay.h"

#include <utility>

#include "server/shell/uv_io_thread.h"
#include "server/shell/uv_relayed_stream.h"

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
  ++sends_;
  if (stream_ == nullptr) return;
  if (!order.bytes.empty()) stream_->SendFrom(order.bytes);
  WatchOutput();
}

void UvRelay::SendOwn(std::string& replies) {
  stream_->SendFrom(replies);
  if (stream_->is_sending()) WatchOutput();
}

void UvRelay::WatchOutput() {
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
  LeaveReader();
  auto socket = stream_ == nullptr || has_input_ended_ ? std::nullopt : stream_->Detach();
  if (!socket) return Report(IoReport::Stays{});
  stream_ = nullptr;
  Report(IoReport::GivenBack{*std::move(socket)});
}

void UvRelay::Obey(IoOrder::Close& /*order*/) {
  if (stream_ != nullptr) stream_->Close();
  if (!input_.empty()) thread_.reader().Remove(*this);
  thread_.StopWatching(*this);
  Report(IoReport::Closed{});
  delete this;
}

void UvRelay::ReportProgress() {
  if (!is_sending_ || stream_ == nullptr) return;
  is_sending_ = stream_->is_sending();
  Report(IoReport::Sent{sends_, stream_->unsent_bytes(), !is_sending_});
  if (!is_sending_) thread_.StopWatching(*this);
}

void UvRelay::FollowAllowance() {
  if (stream_ != nullptr)
    stream_->SetReading(allowed_bytes_ > std::ssize(input_) && !has_input_ended_);
}

void UvRelay::OnSecured() {
  Report(IoReport::Secured{});
  ReportProgress();
}

void UvRelay::OnBytes(std::string_view bytes) {
  if (input_.empty()) thread_.reader().Add(*this);
  input_ += bytes;
  FollowAllowance();
}

void UvRelay::PassOnInput(size_t answered_bytes) {
  constexpr size_t kKeptBytes = 1024;
  if (const size_t rest = input_.size() - answered_bytes; rest > 0) {
    Report(IoReport::Input{std::exchange(input_.erase(0, answered_bytes), {})});
    passed_on_bytes_ += rest;
    allowed_bytes_ -= static_cast<int64_t>(rest);
  }
  input_.clear();
  if (input_.capacity() > kKeptBytes) input_.shrink_to_fit();
  FollowAllowance();
}

// Comes before each report that has to follow the input.
void UvRelay::LeaveReader() {
  if (input_.empty()) return;
  thread_.reader().Remove(*this);
  PassOnInput();
}

Session* UvRelay::SessionInStep() const {
  return is_sending_ || stream_->is_sending() ? nullptr
                                              : partner_->SessionAt(passed_on_bytes_, sends_);
}

void UvRelay::OnSent() {
  ReportProgress();
  FollowAllowance();
}

bool UvRelay::OnEndOfInput() {
  has_input_ended_ = true;
  LeaveReader();
  Report(IoReport::EndOfInput{});
  return true;
}

bool UvRelay::OnBroken(const std::string& reason) {
  has_input_ended_ = true;
  LeaveReader();
  Report(IoReport::Broken{reason});
  ReportProgress();
  return true;
}

void UvRelay::OnEnd(const std::string& reason) {
  stream_ = nullptr;
  LeaveReader();
  Report(IoReport::Ended{reason});
}

}  // namespace cartwheel::server
