#include "server/text/child_output.h"

#include <array>
#include <csignal>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include "storage/posix_file.h"

namespace cartwheel::server {
namespace {

// Returns the error number, or 0. The child leads a group of its own, so that all of it can be
// killed.
int SpawnShell(const std::string& command, int output, pid_t& pid) {
  posix_spawn_file_actions_t files;
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
  std::array<std::string, 3> words = {"sh", "-c", command};
  const std::array<char*, 4> argv = {words[0].data(), words[1].data(), words[2].data(), nullptr};
  const int error = posix_spawn(&pid, "/bin/sh", &files, &attributes, argv.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return error;
}

}  // namespace

OrError<std::string> OutputOfCommand(const std::string& command,
                                     const std::function<bool()>& is_stopped) {
  constexpr int kLookMs = 20;
  constexpr int kMostLooks = 60'000 / kLookMs;
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return std::unexpected("has got no pipe");
  storage::UniqueFd reading(ends[0]);
  pid_t pid = 0;
  if (const int error = SpawnShell(command, storage::UniqueFd(ends[1]).get(), pid); error != 0)
    return std::unexpected("cannot be run: " + std::generic_category().message(error));
  std::string output;
  int status = 0;
  for (int looks = 0; looks < kMostLooks && !is_stopped(); ++looks) {
    if (!reading.valid() && waitpid(pid, &status, WNOHANG) == pid) {
      if (status == 0) return output;
      return std::unexpected("has ended with status " +
                             std::to_string(WIFEXITED(status) ? WEXITSTATUS(status) : status));
    }
    pollfd wanted{.fd = reading.get(), .events = POLLIN, .revents = 0};
    if (poll(&wanted, 1, kLookMs) <= 0) continue;
    std::array<char, 4096> buffer{};
    const ssize_t got = read(reading.get(), buffer.data(), buffer.size());
    got > 0 ? void(output.append(buffer.data(), static_cast<size_t>(got)))
            : void(reading = storage::UniqueFd());
  }
  kill(-pid, SIGKILL);
  waitpid(pid, &status, 0);
  return std::unexpected("has not ended in time");
}

}  // namespace cartwheel::server
