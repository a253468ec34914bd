// How many bytes of files this process has mapped since a moment, as the kernel counts them.
//
// Counting reads or faults would not do. A fault maps the pages around the one that it needs, and
// their number depends on the kernel and the file system.
#pragma once

#include <atomic>
#include <cstdint>

#include "storage/posix_file.h"

namespace cartwheel::storage {

// For any thread. Each call is a system call.
class MappedBytes {
 public:
  MappedBytes();

  void Reset() { before_ = InAll(); }
  // Returns 0 if the kernel does not tell.
  uint64_t SinceReset() const;

 private:
  uint64_t InAll() const;

  UniqueFd statm_;
  std::atomic<uint64_t> before_;
};

}  // namespace cartwheel::storage
