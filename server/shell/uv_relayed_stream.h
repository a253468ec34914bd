// Stands on the main thread for a client's socket that an I/O thread serves.
//
// Its owner cannot tell it from a UvStream. The thread reads ahead, so input that arrives while the
// owner does not read is kept here, as the system would keep it.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "server/shell/client_stream.h"
#include "server/shell/io_letters.h"
#include "server/shell/uv_stream.h"

namespace cartwheel::server {

class Session;
class UvIoThread;

class UvRelayedStream final : public ClientStream {
 public:
  using TakeBack = std::function<void(UvStream::Detached)>;

  UvRelayedStream(UvIoThread& thread, UvStream::Owner& owner, Session& session,
                  UvStream::Detached socket);

  void SetReading(bool wanted) override;
  void SendFrom(std::string& bytes) override;
  size_t unsent_bytes() override { return unsent_bytes_; }
  bool is_sending() const override { return is_sending_ || take_back_ != nullptr; }
  void Close() override;

  // Asks the thread for the socket. If the socket can move, this stream closes and calls
  // `take_back`. Returns whether it has asked.
  bool AskBack(TakeBack take_back);

  // Returns the session if it has got so many bytes and has ordered so many sends, or else nullptr.
  Session* SessionAt(uint64_t input_bytes, uint64_t sends) const;

  void On(IoReport::Secured& report);
  void On(IoReport::Input& report);
  void On(IoReport::EndOfInput& report);
  void On(IoReport::Sent& report);
  void On(IoReport::Broken& report);
  void On(IoReport::Ended& report);
  void On(IoReport::GivenBack& report);
  void On(IoReport::Stays& report);
  void On(IoReport::Closed& report);

 private:
  ~UvRelayedStream() = default;

  template <typename What>
  void Order(What what);
  bool keeps_input() const { return !kept_.empty() || keeps_end_; }
  void Deliver();
  void End(const std::string& reason);

  UvIoThread& thread_;
  UvRelay* const relay_;
  UvStream::Owner* owner_;  // null once closed
  Session& session_;        // lives until then
  uint64_t delivered_bytes_ = 0;
  uint64_t sends_ = 0;
  TakeBack take_back_;  // set while the answer to GiveBack is awaited
  std::string kept_;
  size_t taken_bytes_ = 0;  // by the owner, since the last Allow
  size_t unsent_bytes_ = 0;
  bool is_reading_ = false;
  bool is_sending_ = false;
  bool keeps_end_ = false;
};

}  // namespace cartwheel::server
