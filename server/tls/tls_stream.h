// One end of a TLS connection, without its socket: bytes in, bytes out.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <string_view>

struct ssl_st;

namespace cartwheel::server {

// Whether a connection that begins so speaks TLS. No request and no frame begins like a handshake.
inline bool BeginsTls(std::string_view bytes) {
  return bytes.starts_with("\x16\x03") && bytes.size() > 2 && bytes[2] != 0;
}

class TlsStream {
 public:
  // Owns `ssl`; TlsContext makes it.
  explicit TlsStream(ssl_st* ssl);
  ~TlsStream();
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  // Bytes from the other end. They are borrowed until Read returns nothing.
  void Feed(std::string_view bytes) { input_ = bytes; }
  // Returns what the other end has said, in `buffer`; or nothing if more has to be fed. The error
  // is final, and says what to do.
  std::expected<std::string_view, std::string> Read(std::span<char> buffer);
  // The bytes wait here until the handshake is over.
  void Write(std::string_view bytes);
  void End();

  // For the other end. The caller empties it after each of the calls above.
  std::string& output() { return output_; }
  bool is_established() const { return is_established_; }
  bool has_ended() const { return has_ended_; }  // the other end says nothing more
  size_t waiting_bytes() const { return waiting_.size(); }

 private:
  std::string DescribeFailure();

  ssl_st* ssl_;
  std::string_view input_;
  std::string output_;
  std::string waiting_;
  bool is_established_ = false;
  bool has_ended_ = false;
  bool has_failed_ = false;
};

// Empties OpenSSL's queue of errors, and returns the first one.
std::string TakeTlsError();

}  // namespace cartwheel::server
