// The resident memory of this process, as the kernel counts it.
#pragma once

#include <cstdint>

#include "storage/posix_file.h"

namespace cartwheel::storage {

class ResidentMemory {
 public:
  struct Bytes {
    uint64_t all = 0;
    uint64_t of_files = 0;  // the pages of mapped files, such as the store's
  };

  ResidentMemory();

  // Costs one system call, on any thread. Returns zeros if the kernel does not tell.
  Bytes Read() const;

 private:
  UniqueFd statm_;
};

}  // namespace cartwheel::storage
