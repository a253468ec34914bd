// What a transfer needs of a source's INFO.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace cartwheel::server {

struct SourceInfo {
  std::string history;          // the replication id
  std::string earlier_history;  // that of the primary from which it has taken over
  std::optional<uint64_t> offset;
  std::map<uint64_t, uint64_t> keys{};  // of each database that has some
  uint64_t libraries = 0;
  uint64_t flushes = 0;  // calls of FLUSHALL, FLUSHDB and SWAPDB, if INFO has its commands
  uint64_t failed_of_primary =
      0;  // commands that have failed at a replica, since its start or CONFIG RESETSTAT
  bool is_replica = false;
  bool has_own_writes = false;  // it is a replica that takes writes, which it passes on to nobody
  bool is_in_cluster = false;
  bool is_sentinel = false;
  bool is_cartwheel = false;
  bool fences_scripts = false;                     // min-replicas-to-write holds for them
  std::map<std::string, std::string> primaries{};  // that a Sentinel watches: HOST:PORT by name

  uint64_t CountKeys() const;
};
SourceInfo ParseSourceInfo(std::string_view text);

// Returns the value of `name` in a field such as "keys=3,expires=0", or "".
std::string_view PartOfInfoField(std::string_view field, std::string_view name);
uint64_t NumberInInfo(std::string_view text);  // 0 unless it is one

}  // namespace cartwheel::server
