// A client's socket on an I/O thread: obeys the main thread's orders, and reports what happens.
// It deletes itself at the order Close.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/shell/io_letters.h"
#include "server/shell/uv_stream.h"

namespace cartwheel::server {

class Session;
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
  // Reports how far the output has come, unless it is known to be complete.
  void ReportProgress();

  // ---- for the thread's UvThreadReader

  std::string_view input() const { return input_; }
  // Gives the main thread the input, but for its first bytes.
  void PassOnInput(size_t answered_bytes = 0);
  // Returns nullptr if input or output is on its way between the socket and the session. Call it
  // only between two turns of the main thread.
  Session* SessionInStep() const;
  // Empties `replies`.
  void SendOwn(std::string& replies);

 private:
  ~UvRelay() = default;

  template <typename What>
  void Report(What what);
  void FollowAllowance();
  void WatchOutput();
  void LeaveReader();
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
  std::string input_;  // of this turn of the thread
  uint64_t passed_on_bytes_ = 0;
  uint64_t sends_ = 0;
  bool is_sending_ = false;
  bool has_input_ended_ = false;
};

}  // namespace cartwheel::server
