// Our connection to one member of the cluster: dialled until it is there, and again whenever it
// breaks.
//
// The places where the member may be take turns. A host's name is looked up at each attempt, so one
// that is missing yet is waited for; while names cannot be looked up the member is dialled where it
// was reached last. Nothing but a Hello is sent before the other end has said a good one and proven
// it.
//
// When the other end closes a link, that address is dialled again at once. A refusal shows that the
// member's process has ended, so no command that was forwarded to it can run any more.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <uv.h>

#include "cluster/base/backoff.h"
#include "cluster/wire/link.h"
#include "server/config/cluster_config.h"
#include "server/shell/uv_stream.h"

namespace cartwheel::server {

class UvLoop;
class UvPeers;

// Lives until the loop has let go of its handles.
class UvPeerLink final : UvStream::Owner {
 public:
  UvPeerLink(UvLoop& loop, UvPeers& peers, cluster::NodeId id, uint64_t seed);
  UvPeerLink(const UvPeerLink&) = delete;
  UvPeerLink& operator=(const UvPeerLink&) = delete;

  cluster::NodeId id() const { return id_; }
  // Where the member may be, the likeliest place first; at least one. An attempt that waits for
  // another place is given up.
  void SetPlaces(std::vector<cluster::NodeAddress> places);
  // Which of them was dialled last.
  const cluster::NodeAddress& dialled() const { return dialled_; }
  // Dials at once. Also when it would wait before it dials again: the peer has shown that it is
  // there. Otherwise nothing.
  void DialNow();
  // It is of use: should it break, the first wait is short again.
  void OnPeerUp();
  // Only while established.
  void Send(std::string bytes);
  size_t unsent_bytes();
  void SetPeerAtWork(bool is_at_work);
  // Returns where the member was reached last, or nullopt if it has not been yet.
  const std::optional<sockaddr_storage>& reached() const { return reached_; }
  // Breaks it, in a later turn: UvPeers hears of it as of any other end.
  void BreakSoon(std::string reason);
  void Stop();

 private:
  enum class State : uint8_t { kIdle, kResolving, kConnecting, kEstablished, kStopped };

  void OnConnected() override;
  void OnRefused() override;
  void OnBytes(std::string_view bytes) override;
  void OnSent() override;
  void OnEnd(const std::string& reason) override;

  void Resolve();
  void OnResolved(int status, addrinfo* found);
  void Connect(const sockaddr_storage& address);
  void ConnectAsBefore(const std::string& reason);
  void OnTimer();
  void OnAttemptTime(int64_t now_us);
  void WaitUntil(int64_t monotonic_us);
  void Wait(uint64_t milliseconds);
  void Fail(const std::string& reason);

  UvLoop& loop_;
  UvPeers& peers_;
  const cluster::NodeId id_;
  std::vector<cluster::NodeAddress> places_;
  cluster::NodeAddress dialled_;
  cluster::NodeAddress looked_up_;  // last, if it has a name
  cluster::Backoff backoff_;
  State state_ = State::kIdle;
  uv_timer_t timer_{};
  uv_getaddrinfo_t resolve_request_{};
  bool looks_up_ = false;  // also when the attempt that it was for did not wait for it
  size_t attempts_ = 0;    // at these places, which take turns, as the addresses of each do
  sockaddr_storage dials_{};
  std::optional<sockaddr_storage> reached_;
  int64_t attempt_until_us_ = 0;  // to connect and to shake hands
  UvStream* socket_ = nullptr;
  std::optional<cluster::OutgoingLink> link_;  // once connected
  bool was_up_ = false;                        // the peer, while connected
  int quick_dials_ = 0;                        // left, unless the process turns out to have ended
  int64_t next_quick_dials_us_ = 0;
  std::string broken_;  // why it is to break; "": it is not
};

}  // namespace cartwheel::server
