#include "storage/resident_memory.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <fcntl.h>
#include <unistd.h>

namespace cartwheel::storage {

ResidentMemory::ResidentMemory() : statm_(::open("/proc/self/statm", O_RDONLY | O_CLOEXEC)) {}

ResidentMemory::Bytes ResidentMemory::Read() const {
  char line[128];
  const char* const end =
      line + std::max<ssize_t>(::pread(statm_.get(), line, sizeof line - 1, 0), 0);
  const char* at = line;
  std::array<uint64_t, 3> pages{};  // all, the resident ones, and those of them that are of files
  for (uint64_t& each : pages) {
    if (at < end) at = std::from_chars(at, end, each).ptr + 1;
  }
  const auto page_bytes = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  return {.all = pages[1] * page_bytes, .of_files = pages[2] * page_bytes};
}

}  // namespace cartwheel::storage
