#include "server/commands/info_keyspace.h"

#include <string>

#include <fmt/format.h>

namespace cartwheel::server {

void AddKeyspaceInfo(const cluster::Replica& replica, size_t databases,
                     std::span<const Reply> sizes, InfoText& text) {
  text.Section("Keyspace");
  for (size_t db = 0; db < databases; ++db) {
    const cluster::Counts& own = replica.counts(static_cast<cluster::Database>(db));
    const bool has_size = !sizes.empty() && !sizes[db].summary.is_error();
    const int64_t size = has_size ? sizes[db].summary.integer : 0;
    if (own.keys == 0 && own.expires == 0 && size == 0) continue;
    std::string line = fmt::format("keys={},expires={},avg_ttl=0", own.keys, own.expires);
    if (has_size) line += fmt::format(",in_cluster={}", size);
    text.Add(fmt::format("db{}", db), line);
  }
}

}  // namespace cartwheel::server
