#include "storage/mapped_bytes.h"

#include <algorithm>
#include <charconv>
#include <fcntl.h>
#include <unistd.h>

namespace cartwheel::storage {

MappedBytes::MappedBytes()
    : statm_(::open("/proc/self/statm", O_RDONLY | O_CLOEXEC)), before_(InAll()) {}

uint64_t MappedBytes::SinceReset() const {
  const uint64_t now = InAll();
  return now - std::min(now, before_.load());
}

// The third number is that of the resident pages of files.
uint64_t MappedBytes::InAll() const {
  char line[128];
  const char* const end =
      line + std::max<ssize_t>(::pread(statm_.get(), line, sizeof line - 1, 0), 0);
  const char* at = line;
  uint64_t pages = 0;
  for (int i = 0; i < 3 && at < end; ++i) at = std::from_chars(at, end, pages).ptr + 1;
  return pages * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace cartwheel::storage
