// Where the other members connect to, and their connections to this node.
#pragma once

#include <cstddef>
#include <expected>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <uv.h>

#include "cluster/wire/link.h"
#include "server/shell/uv_acceptor.h"
#include "server/shell/uv_stream.h"
#include "server/text/now.h"

namespace cartwheel::server {

class UvLoop;
class UvPeerListener;
class UvPeers;

// One connection on which another node speaks.
//
// What it says is passed on only while the peer is up, that is, while it can be answered; until
// then it waits here or in the network.
class UvPeerIncoming final : UvStream::Owner {
 public:
  // Deletes itself when closed.
  UvPeerIncoming(UvPeerListener& listener, UvStream& socket);
  UvPeerIncoming(const UvPeerIncoming&) = delete;
  UvPeerIncoming& operator=(const UvPeerIncoming&) = delete;

  bool established() const { return link_.established(); }
  UvStream* socket() const { return socket_; }
  void SetPeerUp(bool up);
  // Nobody is told.
  void Close();

 private:
  ~UvPeerIncoming() = default;

  void OnBytes(std::string_view bytes) override;
  void OnEnd(const std::string& reason) override;
  void OnTimer();

  void Read(std::string_view bytes);
  void WatchLongFrame(Now now);
  void Hold(std::string_view bytes);
  // False: it is closed.
  bool On(const cluster::Established& event, Now now);
  bool On(const cluster::Received& event, Now now);
  bool On(const cluster::Asked& event, Now now);
  bool On(const cluster::Failed& event, Now now);
  void Lose(const std::string& reason);

  UvPeerListener& listener_;
  UvStream* socket_;  // null once closed
  const std::string from_;
  cluster::IncomingLink link_;
  uv_timer_t timer_{};  // of the handshake
  cluster::NodeId peer_ = cluster::kNoNode;
  bool peer_up_ = false;
  int64_t long_frames_since_us_ = 0;  // 0: no large frame is arriving
  int64_t next_notice_us_ = 0;
  std::string held_;  // not yet read, while the peer is not up
};

class UvPeerListener {
 public:
  UvPeerListener(UvLoop& loop, UvPeers& peers) : loop_(loop), peers_(peers) {}
  UvPeerListener(const UvPeerListener&) = delete;
  UvPeerListener& operator=(const UvPeerListener&) = delete;

  // `host`: a name, an address, or * for all. The error names it and what to do.
  std::expected<void, std::string> Listen(const std::string& host, int port, int backlog);
  // Where it listens.
  sockaddr_storage address() const { return acceptor_->address(); }
  void Stop();

  UvLoop& loop() { return loop_; }
  UvPeers& peers() { return peers_; }
  void Remove(UvPeerIncoming& connection) { connections_.erase(&connection); }

 private:
  void Welcome(int file);

  UvLoop& loop_;
  UvPeers& peers_;
  UvAcceptor::Owner acceptor_;
  std::set<UvPeerIncoming*> connections_;
};

}  // namespace cartwheel::server
