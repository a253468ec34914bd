// The I/O threads of a node, as the main thread sees them: hands out sockets, receives reports, and
// knows whether the load calls for threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "server/shell/io_demand.h"
#include "server/shell/uv_io_thread.h"

namespace cartwheel::server {

class Session;
class UvLoop;

class UvIoThreads {
 public:
  explicit UvIoThreads(UvLoop& loop) : loop_(loop) {}

  // Starts one thread fewer than `io-threads` says, as the main thread counts too.
  std::expected<void, std::string> Start();
  // The threads end as soon as all their streams are deleted.
  void Stop();
  bool are_running() const { return !threads_.empty() && !is_stopping_; }

  // Whether clients' sockets belong on the threads now.
  bool are_wanted() const;
  void NoteLoad(int64_t length_us, size_t active_clients);

  // Gives the socket to the thread that has the fewest.
  UvRelayedStream& Serve(UvStream::Owner& owner, Session& session, UvStream::Detached socket);
  // Takes over what the threads have counted since the last turn.
  void TakeTallies();
  // Sends the orders of this turn.
  void PostOrders();

 private:
  struct Thread {
    std::unique_ptr<UvIoThread> io;
    size_t streams = 0;
  };

  void Receive(size_t thread, IoReport& report);
  void StopIfUnused();

  UvLoop& loop_;
  std::vector<Thread> threads_;
  IoDemand demand_;
  int64_t cpu_us_ = 0;  // at the last NoteLoad
  bool is_stopping_ = false;
  bool has_stopped_ = false;
};

}  // namespace cartwheel::server
