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
class UvRelayedStream;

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
  // Whether the client has sent or read anything since that monotonic time.
  bool WasActiveSince(int64_t us) const {
    return session_ != nullptr && session_->last_active_us >= us;
  }
  // Each returns whether the socket is on its way. A socket stays while it is in the middle of a
  // write, and once its connection ends.
  bool MoveToIoThread();
  bool MoveToMainThread();
  // The node stops: runs no more requests, closes once the output is sent.
  void Finish();
  // Drops the session and closes the socket.
  void Close();

 private:
  UvConnection(UvLoop& loop, UvStream& stream, UvStream::Port port);
  ~UvConnection() = default;

  Endpoint DescribeEndpoint(UvStream::Port port);
  ClientStream& stream();
  void FollowStream();
  bool MayMove() const;
  void TakeBack(UvStream::Detached socket);
  void OnSecured() override;
  void OnBytes(std::string_view bytes) override;
  void OnSent() override;
  bool OnEndOfInput() override;
  bool OnBroken(const std::string& reason) override;
  void OnEnd(const std::string& reason) override;

  UvLoop& loop_;
  // One of the two is set, and outlives the connection.
  UvStream* direct_;
  UvRelayedStream* relayed_ = nullptr;
  Session* session_ = nullptr;  // null once closed
  int64_t held_since_us_ = 0;
  size_t relayed_unsent_ = 0;  // as last reported
  bool is_broken_ = false;     // the session finishes its requests, and its replies are dropped
};

}  // namespace cartwheel::server
