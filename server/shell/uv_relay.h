// A client's socket on an I/O thread: obeys the main thread's orders, and reports what happens.
// It deletes itself at the order Close.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/shell/io_letters.h"
#include "server/shell/uv_stream.h"

namespace cartwheel::server {

class UvIoThread;

class UvRelay final : UvStream::Owner {
 public:
  // The main thread makes it. All else runs on `thread`.
  UvRelay(UvIoThread& thread, UvRelayedStream& partner) : thread_(thread), partner_(&partner) {}

  void Obey(IoOrder::Adopt& order);
  void Obey(IoOrder::Send& order);
  void Obey(IoOrder::Allow& order);
  void Obey(IoOrder::Remind& order);
  void Obey(IoOrder::GiveBack& order);
  void Obey(IoOrder::Close& order);
  // Reports how far the last Send has come, unless it is known to be complete.
  void ReportProgress();

 private:
  ~UvRelay() = default;

  template <typename What>
  void Report(What what);
  void FollowAllowance();
  void OnSecured() override;
  void OnBytes(std::string_view bytes) override;
  void OnSent() override;
  bool OnEndOfInput() override;
  bool OnBroken(const std::string& reason) override;
  void OnEnd(const std::string& reason) override;

  UvIoThread& thread_;
  UvRelayedStream* const partner_;
  UvStream* stream_ = nullptr;  // null once it has ended or was given back
  int64_t allowed_bytes_ = kReadAheadBytes;
  bool is_sending_ = false;
  bool has_input_ended_ = false;
};

}  // namespace cartwheel::server
