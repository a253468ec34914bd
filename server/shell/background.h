// `daemonize yes`: the server goes on as a process of its own, without the terminal.
#pragma once

namespace cartwheel::server {

// Connects standard input, output and error to /dev/null.
void LeaveTerminal();

class Background {
 public:
  // Returns in the new process alone. The caller's waits until that one is ready, or has ended, and
  // ends with its status: what keeps it from starting is told where it was started. To be made
  // before there are threads.
  Background();
  ~Background();
  Background(const Background&) = delete;
  Background& operator=(const Background&) = delete;

  // It serves: the caller's process ends, and the terminal is let go of.
  void Ready();

 private:
  int told_ = -1;  // the caller's process reads its other end
};

}  // namespace cartwheel::server
