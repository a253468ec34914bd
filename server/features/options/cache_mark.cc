#include "server/features/options/cache_mark.h"

#include <filesystem>
#include <fstream>
#include <system_error>

namespace cartwheel::server {

std::optional<std::string> DecideWhetherCache(Config& config, uint64_t bytes_in_use) {
  if (config.maxstorage != 0 || config.max_storage() == 0) return std::nullopt;
  const std::filesystem::path mark = std::filesystem::path(config.dir) / "cartwheel.cache";
  std::error_code ignored;
  if (std::filesystem::exists(mark, ignored)) return std::nullopt;
  if (auto spared = SpareLargeStore(config, bytes_in_use)) return spared;
  std::ofstream(mark) << "maxmemory bounds these data\n";
  return std::nullopt;
}

}  // namespace cartwheel::server
