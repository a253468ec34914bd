// The socket of a client as its connection sees it. The main thread serves the socket itself
// (uv_stream.h), or an I/O thread does (uv_relayed_stream.h).
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <utility>

namespace cartwheel::server {

class ClientStream {
 public:
  virtual void SetReading(bool wanted) = 0;
  // Empties `bytes`, and leaves them their memory if it can. A failure is told from the loop.
  virtual void SendFrom(std::string& bytes) = 0;
  // Bytes that the system has not taken, and whether OnSent is going to follow.
  virtual size_t unsent_bytes() = 0;
  virtual bool is_sending() const = 0;
  // The owner hears nothing more. The stream deletes itself later, from the loop.
  virtual void Close() = 0;

  void set_on_deleted(std::function<void()> call) { on_deleted_ = std::move(call); }

 protected:
  ~ClientStream() = default;
  void TellDeleted() {
    if (on_deleted_) on_deleted_();
  }

 private:
  std::function<void()> on_deleted_;
};

}  // namespace cartwheel::server
