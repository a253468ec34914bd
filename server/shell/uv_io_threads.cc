#include "server/shell/uv_io_threads.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "server/shell/uv_clock.h"
#include "server/shell/uv_loop.h"
#include "server/shell/uv_relayed_stream.h"

namespace cartwheel::server {

std::expected<void, std::string> UvIoThreads::Start() {
  const int wanted = loop_.server().parts().options.io_threads;
  for (size_t i = 0; std::cmp_less(i + 1, wanted); ++i) {
    auto io = UvIoThread::Start(loop_, [this, i](IoReport& report) { Receive(i, report); });
    if (!io) {
      return std::unexpected("cannot start the threads of io-threads " + std::to_string(wanted) +
                             ": " + io.error());
    }
    threads_.push_back({*std::move(io)});
  }
  return {};
}

void UvIoThreads::Stop() {
  is_stopping_ = true;
  StopIfUnused();
}

void UvIoThreads::StopIfUnused() {
  if (!is_stopping_ || has_stopped_ || std::ranges::any_of(threads_, &Thread::streams)) return;
  has_stopped_ = true;
  for (const Thread& thread : threads_) thread.io->Stop();
}

bool UvIoThreads::are_wanted() const {
  return are_running() &&
         (demand_.is_high() || loop_.server().parts().config.io_threads_always_active);
}

void UvIoThreads::NoteLoad(int64_t length_us, size_t active_clients) {
  int64_t cpu_us = ReadClock(CLOCK_THREAD_CPUTIME_ID);
  for (const Thread& thread : threads_) cpu_us += thread.io->cpu_us();
  demand_.Note({length_us, cpu_us - std::exchange(cpu_us_, cpu_us), active_clients});
}

UvRelayedStream& UvIoThreads::Serve(UvStream::Owner& owner, Session& session,
                                    UvStream::Detached socket) {
  Thread& thread = *std::ranges::min_element(threads_, {}, &Thread::streams);
  ++thread.streams;
  return *new UvRelayedStream(*thread.io, owner, session, std::move(socket));
}

void UvIoThreads::TakeTallies() {
  for (const Thread& thread : threads_) thread.io->reader().HandOver();
}

void UvIoThreads::PostOrders() {
  for (const Thread& thread : threads_) thread.io->PostOrders();
}

void UvIoThreads::Receive(size_t thread, IoReport& report) {
  loop_.Enter();
  // As on the main thread, the peers are heard between reading a request and running it.
  if (std::holds_alternative<IoReport::Input>(report.what)) loop_.HearPeersFirst();
  std::visit(
      [&]<typename Report>(Report& what) {
        if constexpr (std::is_same_v<Report, IoReport::Refused>) {
          loop_.WarnOfClient(what.address, what.reason);
        } else if constexpr (std::is_same_v<Report, IoReport::WantsTurn>) {
          loop_.HearPeers();
        } else {
          report.to->On(what);
        }
      },
      report.what);
  if (!std::holds_alternative<IoReport::Closed>(report.what)) return;
  --threads_[thread].streams;
  StopIfUnused();
}

}  // namespace cartwheel::server
