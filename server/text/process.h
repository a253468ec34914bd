// What a server process asks of its operating system: random bytes, file descriptors, a pid file,
// to be left alone by some signals.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "cluster/record/identity.h"
#include "cluster/wire/message.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {

// From the kernel's entropy.
std::string NewRunId();  // 40 hex digits
uint64_t NewSeed();
std::array<uint8_t, cluster::kIdentityRandomBytes> NewIdentityBytes();
cluster::Challenge NewChallenge();
storage::HashKey NewHashKey();
// Of the kernel's present boot; where it does not tell, a new one each time.
std::string BootId();

// A reader that went away or a file at its size limit is an error of the write, and a terminal that
// was closed is nothing: none of them ends the process.
void IgnoreHarmlessSignals();
// SIGTERM and SIGINT end the process at once, until the loop takes them over: what it reads at its
// start, it reads again.
void EndWhenAsked();

// Raises the limit of open files so that `maxclients` fit beside the two links with each member of
// the cluster, and the loops of the I/O threads. Returns how many clients do fit.
int RaiseFileLimit(int maxclients, size_t members, int io_threads);

// Removed again when it goes out of scope. A pid file that cannot be written is worth a warning, no
// more.
class PidFile {
 public:
  explicit PidFile(std::string path);
  ~PidFile();
  PidFile(const PidFile&) = delete;
  PidFile& operator=(const PidFile&) = delete;

 private:
  std::string path_;
};

std::string ExecutablePath();

// Of the allocator: what was freed in this thread goes back to the operating system, where the
// allocator knows how.
void ReturnFreedMemory();

}  // namespace cartwheel::server
