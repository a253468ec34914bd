#include "server/text/process_usage.h"

#include <algorithm>
#include <sys/resource.h>
#include <unistd.h>

#include "storage/resident_memory.h"

namespace cartwheel::server {
namespace {

int64_t Micros(const timeval& time) {
  return time.tv_sec * int64_t{1'000'000} + time.tv_usec;
}

}  // namespace

ProcessUsage ReadProcessUsage() {
  ProcessUsage usage;
  const auto page = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  const auto [resident, of_files] = storage::ResidentMemory().Read();
  usage.resident_bytes = resident;
  usage.private_bytes = resident - std::min(resident, of_files);
  usage.machine_bytes = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * page;
  rusage process{};
  if (getrusage(RUSAGE_SELF, &process) == 0) {
    usage.system_cpu_us = Micros(process.ru_stime);
    usage.user_cpu_us = Micros(process.ru_utime);
    const uint64_t peak = static_cast<uint64_t>(process.ru_maxrss) * 1024;
    usage.peak_private_bytes = peak - std::min(peak, of_files);
  }
  usage.peak_private_bytes = std::max(usage.peak_private_bytes, usage.private_bytes);
  rusage thread{};
  if (getrusage(RUSAGE_THREAD, &thread) == 0) {
    usage.main_thread_system_cpu_us = Micros(thread.ru_stime);
    usage.main_thread_user_cpu_us = Micros(thread.ru_utime);
  }
  return usage;
}

}  // namespace cartwheel::server
