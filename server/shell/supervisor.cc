#include "server/shell/supervisor.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

#include <fmt/format.h>

#include "server/shell/uv_clock.h"
#include "server/text/log.h"

namespace cartwheel::server {

// A child sends SIGRTMIN when it is ready. The kernel queues that signal, and merges no two.
Supervisor::Supervisor(int nodes, RunNode run_node) : run_node_(std::move(run_node)) {
  for (int index = 0; index < nodes; ++index) children_.push_back({index});
  sigemptyset(&signals_);
  for (const int number : {SIGHUP, SIGINT, SIGTERM, SIGCHLD, SIGRTMIN})
    sigaddset(&signals_, number);
}

int Supervisor::Run(OnReady on_ready) {
  signal(SIGCHLD, SIG_DFL);
  sigprocmask(SIG_BLOCK, &signals_, nullptr);
  const auto is_over = [](const Child& it) { return it.pid == 0 && it.starts_at_us == INT64_MAX; };
  while (!std::ranges::all_of(children_, is_over)) {
    for (Child& child : children_) {
      if (child.starts_at_us <= ReadClock(CLOCK_BOOTTIME)) Start(child);
    }
    constexpr timespec kSecond{1, 0};
    siginfo_t signal{};
    if (sigtimedwait(&signals_, &signal, &kSecond) > 0) OnSignal(signal);
    if (on_ready && std::ranges::all_of(children_, &Child::has_served))
      std::exchange(on_ready, {})();
  }
  return exit_status_;
}

void Supervisor::Start(Child& child) {
  const pid_t parent = getpid();
  std::fflush(nullptr);
  child.starts_at_us = INT64_MAX;
  child.pid = fork();
  if (child.pid > 0) return;
  if (child.pid < 0) return OnEnd(child, W_EXITCODE(1, 0));
  setsid();  // so that Ctrl-C comes only once
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  if (getppid() != parent) std::_Exit(0);
  sigprocmask(SIG_UNBLOCK, &signals_, nullptr);
  std::exit(run_node_(child.index, child.has_served, [parent] { kill(parent, SIGRTMIN); }));
}

void Supervisor::OnSignal(const siginfo_t& signal) {
  if (signal.si_signo == SIGHUP) return SignalAll(SIGHUP);
  if (signal.si_signo == SIGINT || signal.si_signo == SIGTERM) return Stop();
  for (Child& child : children_) {
    if (child.pid == 0) continue;
    child.has_served |= signal.si_signo == SIGRTMIN && signal.si_pid == child.pid;
    if (int status = 0; waitpid(child.pid, &status, WNOHANG) > 0) OnEnd(child, status);
  }
}

void Supervisor::OnEnd(Child& child, int status) {
  constexpr int64_t kRestartAfterUs = 1'000'000;
  child.pid = 0;
  if (status == 0) return;
  const bool restarts = child.has_served && !stops_;
  const std::string how = WIFSIGNALED(status) ? fmt::format("by signal {}", WTERMSIG(status))
                                              : fmt::format("with status {}", WEXITSTATUS(status));
  LogWarning(fmt::format("local node {} has ended {}; {}", child.index + 1, how,
                         restarts ? "it starts again" : "the others stop"));
  if (restarts) {
    child.starts_at_us = ReadClock(CLOCK_BOOTTIME) + kRestartAfterUs;
    return;
  }
  exit_status_ = 1;
  if (!stops_) Stop();
}

void Supervisor::Stop() {
  stops_ = true;
  for (Child& child : children_) child.starts_at_us = INT64_MAX;
  SignalAll(SIGTERM);
}

void Supervisor::SignalAll(int number) const {
  for (const Child& child : children_) {
    if (child.pid > 0) kill(child.pid, number);
  }
}

}  // namespace cartwheel::server
