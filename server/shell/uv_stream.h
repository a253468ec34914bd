// One connection of a client or another node, in plain text or with TLS: bytes in, bytes out, and
// nothing of their meaning. It deletes itself when it is closed.
//
// The bytes of a turn leave in one write. What the socket does not take at once waits here.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <uv.h>

#include "server/shell/client_stream.h"
#include "server/tls/tls_stream.h"

namespace cartwheel::server {

class UvLoop;
struct Parts;

class UvStream final : public ClientStream {
 public:
  // Where a connection was accepted, or what it was dialled for.
  enum class Port : uint8_t { kUnix, kPlain, kTls, kCluster, kSource };

  class Owner {
   public:
    virtual void OnConnected() {}
    virtual void OnRefused() {}  // nothing listens at the dialled address; OnEnd follows
    virtual void OnSecured() {}  // the TLS handshake is over
    virtual void OnBytes(std::string_view bytes) = 0;
    // Some of what waited has been taken.
    virtual void OnSent() {}
    // The other end says nothing more. Returns whether the connection stays open for replies.
    virtual bool OnEndOfInput() { return false; }
    // Reading or writing has failed. Returns whether the owner closes the stream itself, later.
    virtual bool OnBroken(const std::string& /*reason*/) { return false; }
    // The stream is closed. `reason` is a part of one line for the log.
    virtual void OnEnd(const std::string& reason) = 0;

   protected:
    ~Owner() = default;
  };

  // The thread that serves a stream.
  class Host {
   public:
    virtual uv_loop_t* loop() = 0;
    virtual std::span<char> read_buffer() = 0;
    // Comes between reading bytes and handing them to the owner.
    virtual void BeforeInput(const UvStream& /*stream*/) {}
    // Comes before work that may take long.
    virtual void BeforeLongWork() {}
    virtual void WarnOfClient(const std::string& address, const std::string& reason) = 0;

   protected:
    ~Host() = default;
  };

  // A client's connection on its way from one thread to another.
  struct Detached {
    int file;
    Port port;
    std::unique_ptr<TlsStream> tls;
    bool has_begun;
  };

  // Dials the node that is known as `host`. OnConnected or OnEnd follow after this has returned.
  static UvStream* Dial(UvLoop& loop, Owner& owner, const sockaddr& address,
                        const std::string& host);
  // The same for any server. `tls` may be nullptr.
  static UvStream* Dial(UvLoop& loop, Owner& owner, const sockaddr& address, Port port,
                        std::unique_ptr<TlsStream> tls);
  // Returns an accepted connection without an owner, or nullptr if `file` cannot be used.
  static UvStream* Open(UvLoop& loop, int file, Port port);
  void set_owner(Owner& owner) { owner_ = &owner; }

  // Closes the stream and returns its connection, which stays open. Returns nullopt, and changes
  // nothing, in the middle of a write or without a free descriptor.
  std::optional<Detached> Detach();
  // Returns nullptr if the connection cannot be used; it is closed then.
  static UvStream* Attach(Host& host, Owner& owner, Detached socket);

  void SetReading(bool wanted) override;
  // Reads what has arrived, without waiting for the loop to find it.
  void ReadNow();
  void SendFrom(std::string& bytes) override;
  void Send(std::string bytes) { SendFrom(bytes); }
  size_t unsent_bytes() override;
  bool is_sending() const override {
    return writing_ || (tls_ != nullptr && tls_->waiting_bytes() > 0);
  }

  // A link between nodes ends when its bytes are not taken for some seconds. A peer that is at work
  // reads nothing, so its link gets more time.
  void SetPeerAtWork(bool is_at_work);

  int file();
  // The other end's address, without its port.
  std::string RemoteAddress();

  void Close() override;
  // Closes after what waits has been sent, or could not be.
  void CloseOnceSent();

 private:
  UvStream(Host& host, const Parts* parts, Port port);
  ~UvStream() = default;

  bool Use(int file);
  void Configure();
  void Take(std::string_view bytes);
  void TakeFirst(std::string_view bytes);
  void Decrypt(std::string_view bytes);
  void Write(std::string& bytes);
  void EndInput();
  void Break(int status);
  void Refuse(const std::string& reason);
  void End(const std::string& reason);
  static void OnRead(uv_stream_t* stream, ssize_t length, const uv_buf_t* buffer);
  static void OnWritten(uv_write_t* request, int status);
  uv_stream_t* stream() { return &handle_.stream; }
  uv_handle_t* handle() { return &handle_.handle; }

  Host& host_;
  const Parts* const parts_;  // null after Attach: a client's open connection needs none
  const Port port_;
  Owner* owner_ = nullptr;
  std::unique_ptr<TlsStream> tls_;
  bool has_begun_ = false;  // its first bytes have shown whether it speaks TLS
  bool writing_ = false;
  bool reading_ = false;
  bool close_once_sent_ = false;
  bool is_peer_at_work_ = false;
  uv_any_handle handle_{};
  uv_connect_t connect_request_{};
  uv_write_t write_request_{};
  std::string first_;    // too few to tell
  std::string written_;  // owned by the write under way
  std::string waiting_;  // behind it
};

}  // namespace cartwheel::server
