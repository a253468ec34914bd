#include "server/text/cores.h"

#include <climits>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <sched.h>
#include <sstream>
#include <string>

namespace cartwheel::server {
namespace {

std::string FirstLineOf(const std::filesystem::path& path) {
  std::string line;
  std::getline(std::ifstream(path), line);
  return line;
}

// In version 2 of control groups. A container usually sees its own group as the root.
std::filesystem::path OwnControlGroup() {
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    if (line.starts_with("0::/")) return line.substr(4);
  }
  return {};
}

}  // namespace

int UsableCores() {
  cpu_set_t allowed;
  int cores = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : 1;
  const auto obey = [&](const std::string& quota) {
    cores = std::min(cores, CoresOfQuota(quota).value_or(cores));
  };
  std::filesystem::path group = "/sys/fs/cgroup";
  obey(FirstLineOf(group / "cpu/cpu.cfs_quota_us") + ' ' +
       FirstLineOf(group / "cpu/cpu.cfs_period_us"));
  obey(FirstLineOf(group / "cpu.max"));
  for (const std::filesystem::path& part : OwnControlGroup())
    obey(FirstLineOf((group /= part) / "cpu.max"));
  return cores;
}

std::optional<int> CoresOfQuota(std::string_view quota_and_period) {
  int64_t quota = 0;
  int64_t period = 0;
  std::istringstream(std::string(quota_and_period)) >> quota >> period;
  if (quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<int>(std::clamp<int64_t>(quota / period, 1, INT_MAX));
}

}  // namespace cartwheel::server
