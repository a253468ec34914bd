#include "server/shell/uv_relayed_stream.h"

#include <unistd.h>
#include <utility>

#include "server/shell/uv_io_thread.h"
#include "server/shell/uv_relay.h"

namespace cartwheel::server {

template <typename What>
void UvRelayedStream::Order(What what) {
  if (owner_ != nullptr) thread_.Order(relay_, std::move(what));
}

UvRelayedStream::UvRelayedStream(UvIoThread& thread, UvStream::Owner& owner, Session& session,
                                 UvStream::Detached socket)
    : thread_(thread), relay_(new UvRelay(thread, *this)), owner_(&owner), session_(session) {
  Order(IoOrder::Adopt{std::move(socket)});
}

void UvRelayedStream::SetReading(bool wanted) {
  if (!std::exchange(is_reading_, wanted) && wanted && keeps_input()) Order(IoOrder::Remind{});
}

void UvRelayedStream::SendFrom(std::string& bytes) {
  constexpr size_t kMostCopiedBytes = 16UL << 10;
  ++sends_;
  is_sending_ = true;
  unsent_bytes_ = bytes.size();
  Order(IoOrder::Send{bytes.capacity() <= kMostCopiedBytes ? bytes : std::exchange(bytes, {})});
  bytes.clear();
}

void UvRelayedStream::Close() {
  Order(IoOrder::Close{});
  owner_ = nullptr;
}

bool UvRelayedStream::AskBack(TakeBack take_back) {
  if (is_sending() || keeps_input()) return false;
  take_back_ = std::move(take_back);
  Order(IoOrder::GiveBack{});
  return true;
}

Session* UvRelayedStream::SessionAt(uint64_t input_bytes, uint64_t sends) const {
  return owner_ != nullptr && delivered_bytes_ == input_bytes && sends_ == sends ? &session_
                                                                                 : nullptr;
}

void UvRelayedStream::On(IoReport::Secured& /*report*/) {
  if (owner_ != nullptr) owner_->OnSecured();
}

void UvRelayedStream::On(IoReport::Input& report) {
  kept_.empty() ? kept_.swap(report.bytes) : void(kept_ += report.bytes);
  Deliver();
}

void UvRelayedStream::On(IoReport::EndOfInput& /*report*/) {
  keeps_end_ = true;
  Deliver();
}

void UvRelayedStream::Deliver() {
  if (!is_reading_ || owner_ == nullptr) return;
  delivered_bytes_ += kept_.size();
  taken_bytes_ += kept_.size();
  if (taken_bytes_ >= kReadAheadBytes / 2) Order(IoOrder::Allow{std::exchange(taken_bytes_, 0)});
  if (!kept_.empty()) owner_->OnBytes(std::exchange(kept_, {}));
  if (std::exchange(keeps_end_, false) && !owner_->OnEndOfInput())
    End("the other end closed the connection");
}

void UvRelayedStream::On(IoReport::Sent& report) {
  if (report.sends != sends_) return;  // another one follows
  unsent_bytes_ = report.unsent_bytes;
  is_sending_ = !report.is_complete;
  if (owner_ != nullptr) owner_->OnSent();
}

// The requests that were read before the failure still run.
void UvRelayedStream::On(IoReport::Broken& report) {
  is_reading_ = true;
  keeps_end_ = false;
  Deliver();
  if (owner_ != nullptr && !owner_->OnBroken(report.reason)) End(report.reason);
}

void UvRelayedStream::On(IoReport::Ended& report) {
  End(report.reason);
}

void UvRelayedStream::End(const std::string& reason) {
  UvStream::Owner* const owner = owner_;
  Close();
  if (owner != nullptr) owner->OnEnd(reason);
}

void UvRelayedStream::On(IoReport::GivenBack& report) {
  const TakeBack take_back = std::exchange(take_back_, nullptr);
  if (owner_ == nullptr) {
    close(report.socket.file);
  } else if (keeps_input()) {
    // Input has come meanwhile that the owner does not want yet, and only this stream can keep it.
    Order(IoOrder::Adopt{std::move(report.socket)});
    owner_->OnSent();
  } else {
    Close();
    take_back(std::move(report.socket));
  }
}

void UvRelayedStream::On(IoReport::Stays& /*report*/) {
  take_back_ = nullptr;
  if (owner_ != nullptr) owner_->OnSent();
}

void UvRelayedStream::On(IoReport::Closed& /*report*/) {
  TellDeleted();
  delete this;
}

}  // namespace cartwheel::server
