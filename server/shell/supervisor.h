// Runs the nodes of `cluster-local-nodes` as child processes, which make one service together.
//
// It passes SIGHUP, SIGINT and SIGTERM on, and starts a failed node again after a second. A node
// that has stopped in order stays away. If a node fails at its first start, all stop.
#pragma once

#include <csignal>
#include <cstdint>
#include <functional>
#include <sys/types.h>
#include <vector>

namespace cartwheel::server {

class Supervisor {
 public:
  using OnReady = std::function<void()>;
  // Runs in the child, calls `on_ready` once the node serves, and returns the exit status.
  using RunNode = std::function<int(int index, bool is_restart, const OnReady& on_ready)>;

  Supervisor(int nodes, RunNode run_node);

  // Calls `on_ready` once all nodes serve, and returns the exit status when all have ended. The
  // process must have no other thread.
  int Run(OnReady on_ready);

 private:
  struct Child {
    int index = 0;
    pid_t pid = 0;
    int64_t starts_at_us = 0;  // INT64_MAX while it runs, and once it has ended for good
    bool has_served = false;
  };

  void Start(Child& child);
  void OnSignal(const siginfo_t& signal);
  void OnEnd(Child& child, int status);
  void Stop();
  void SignalAll(int number) const;

  RunNode run_node_;
  std::vector<Child> children_;
  sigset_t signals_{};
  bool stops_ = false;
  int exit_status_ = 0;
};

}  // namespace cartwheel::server
