#include "server/shell/background.h"

#include <cstdlib>
#include <fcntl.h>
#include <iostream>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

namespace cartwheel::server {
namespace {

// With the other process, which has ended without a word, or as what it is: ready.
[[noreturn]] void EndWith(pid_t child, int told) {
  char byte = 0;
  int status = 0;
  if (read(told, &byte, 1) == 1) _exit(0);
  waitpid(child, &status, 0);
  _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 1);
}

}  // namespace

void LeaveTerminal() {
  if (const int nowhere = open("/dev/null", O_RDWR | O_CLOEXEC); nowhere >= 0) {
    for (const int file : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) dup2(nowhere, file);
    close(nowhere);
  }
}

Background::Background() {
  int ends[2] = {-1, -1};
  const pid_t child = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
  if (child < 0) {
    std::cerr << "cartwheel-server: daemonize: no other process can be started; it stays here\n";
    return;
  }
  if (child > 0) {
    close(ends[1]);
    EndWith(child, ends[0]);
  }
  close(ends[0]);
  told_ = ends[1];
  setsid();
}

Background::~Background() {
  if (told_ >= 0) close(told_);
}

void Background::Ready() {
  if (told_ < 0) return;
  LeaveTerminal();
  const char byte = 1;
  (void)!write(told_, &byte, 1);
  close(std::exchange(told_, -1));
}

}  // namespace cartwheel::server
