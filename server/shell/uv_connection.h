// One client's socket: bytes to and from its Session, nothing else.
//
// Replies of a turn leave in one write; what the socket does not take at once is handed to libuv
// whole, and later replies wait behind it in the session.
#pragma once

#include <string>

#include <uv.h>

#include "server/client/session.h"
#include "server/shell/uv_stream.h"

namespace cartwheel::server {

class UvLoop;

class UvConnection final : UvStream::Owner {
 public:
  // Serves a client that has been accepted; `file` is its socket. Deletes itself when closed.
  static void Serve(UvLoop& loop, int file, UvStream::Port port);

  // Sends what the session is owed, obeys its wish to close, starts or stops reading.
  void Flush();
  // Returns whether Flush should wait, because other nodes are about to supply the next replies of
  // a pipeline. All then leave in one write, as on a node without peers.
  bool HoldsOutput();
  bool is_touched() const { return session_ != nullptr && session_->touched; }
  // Tells the server how far the write under way has come, for the session's limits and its idle
  // time.
  void ReportProgress();
  // The node stops: runs no more requests, closes once the output is sent.
  void Finish();
  // Drops the session and closes the socket.
  void Close();

 private:
  UvConnection(UvLoop& loop, UvStream& stream, UvStream::Port port);
  ~UvConnection() = default;

  Endpoint DescribeEndpoint(UvStream::Port port);
  void OnSecured() override;
  void OnBytes(std::string_view bytes) override;
  void OnSent() override;
  bool OnEndOfInput() override;
  bool OnBroken() override;
  void OnEnd(const std::string& reason) override;

  UvLoop& loop_;
  UvStream& stream_;            // outlives it
  Session* session_ = nullptr;  // null once closed
  int64_t held_since_us_ = 0;
  bool is_broken_ = false;  // the session finishes its requests, and its replies are dropped
};

}  // namespace cartwheel::server
