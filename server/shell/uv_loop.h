// The driver: libuv's loop around a Server. One loop iteration is one turn: sockets are read, the
// turn ends in a commit, then every touched session's replies are sent, and what is for the peers.
#pragma once

#include <array>
#include <expected>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <uv.h>

#include "server/config/cluster_config.h"
#include "server/core/server.h"
#include "server/shell/uv_io_threads.h"
#include "server/shell/uv_listener.h"
#include "server/shell/uv_site.h"
#include "server/shell/uv_sources.h"
#include "server/shell/uv_stream.h"
#include "server/shell/uv_turn_lock.h"
#include "server/text/repeated_lines.h"

namespace cartwheel::server {

class UvConnection;
class UvPeers;

class UvLoop final : public UvStream::Host {
 public:
  explicit UvLoop(Server& server);
  ~UvLoop();
  UvLoop(const UvLoop&) = delete;
  UvLoop& operator=(const UvLoop&) = delete;

  // Listens as the configuration says. The error names the address and what to do.
  std::expected<void, std::string> Listen();
  // Listens for the other members of the cluster and begins to dial them; `boot_nonce` is of this
  // start. The error says why it cannot.
  std::expected<void, std::string> JoinCluster(const ClusterConfig& config, uint64_t boot_nonce,
                                               uint64_t seed);
  // Serves until a shutdown is requested and every reply has been sent, or has had two seconds to
  // leave. False: a name is still being looked up, in a thread that nobody has to wait for.
  bool Run();

  // Keeps the I/O threads from reading the server until this loop waits again. Every use of the
  // server or of a session comes after it; server() and now() call it.
  void Enter() {
    if (!has_entered_) TakeTurnLock();
  }
  UvTurnLock& turn_lock() { return turn_lock_; }
  Server& server() {
    Enter();
    return server_;
  }
  uv_loop_t* loop() override { return &loop_; }
  UvIoThreads& io_threads() { return io_threads_; }
  // One reading of the clocks a turn.
  Now now();
  // Another one, which holds from here on: the process may have stood still in the middle of the
  // turn, and what it reads now has been waiting since.
  Now ReadClocksAgain() {
    turn_running_ = false;
    return now();
  }
  // Comes between reading a request and running it, for the sake of lone reads. It reads the clocks
  // again. A process that stood still may have been passed over, so it reads its links too.
  void HearPeersFirst(const UvStream* but = nullptr);
  // Reads the links now, though that is not due yet.
  void HearPeers(const UvStream* but = nullptr);
  // A quarter of the time that a write waits for this node.
  static constexpr int64_t kHearPeersEveryUs = 5'000;
  // From then on no read may be answered before the links were read again.
  int64_t must_hear_peers_us() const {
    return peers_ == nullptr ? INT64_MAX : heard_peers_us_ + kHearPeersEveryUs;
  }
  std::span<char> read_buffer() override { return read_buffer_; }
  void BeforeInput(const UvStream& stream) override { HearPeersFirst(&stream); }
  void BeforeLongWork() override { now(); }

  // Returns whether output may wait for more that is about to come, which is so for a millisecond.
  // `since_us` belongs to the caller: 0 at first, and again after each send.
  bool MayHold(int64_t& since_us);

  // Logs the same reason once in ten minutes, from whichever address.
  void WarnOfClient(const std::string& address, const std::string& reason) override;
  void Add(UvConnection& connection) { connections_.insert(&connection); }
  void Remove(UvConnection& connection);

 private:
  std::expected<void, std::string> ListenAt(int port, std::string_view option);
  void TakeTurnLock();
  void EndTurn();
  void FlushClients();
  void OnTimer();
  void PlaceSockets();
  void OnSignal(int number);
  void ScheduleTimer();
  void BeginShutdown();
  void ForceShutdown();
  void CloseHandles();

  Server& server_;
  UvTurnLock turn_lock_;
  bool has_entered_ = false;
  uv_loop_t loop_{};
  uv_prepare_t prepare_{};
  uv_check_t check_{};
  uv_timer_t timer_{};
  uv_timer_t shutdown_timer_{};
  std::array<uv_signal_t, 3> signals_{};
  std::vector<UvListener::Owner> listeners_;
  std::set<UvConnection*> connections_;
  UvIoThreads io_threads_{*this};
  std::unique_ptr<UvPeers> peers_;  // null: a node alone
  LongWork long_work_{server_.parts()};
  UvSite site_{*this, long_work_};
  UvSources sources_{*this};
  std::array<char, 128UL << 10> read_buffer_;
  RepeatedLines told_;
  Now now_;
  bool turn_running_ = false;
  bool shutting_down_ = false;
  int64_t scheduled_us_ = 0;
  int64_t heard_peers_us_ = 0;
  int64_t placed_sockets_us_ = 0;
  int64_t held_until_us_ = INT64_MAX;  // of the output that was held first
  std::vector<UvConnection*> held_;
  std::vector<UvConnection*> flushed_;  // scratch, reused
};

}  // namespace cartwheel::server
