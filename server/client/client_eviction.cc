#include "server/client/client_eviction.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "server/client/client_info.h"
#include "server/text/log.h"

namespace cartwheel::server {

void EvictLargestClients(const Config& config, Clients& clients, Statistics& statistics) {
  constexpr uint64_t kLeastLimit = 128UL << 10;
  if (config.max_memory_of_clients() == 0) return;
  const uint64_t limit = std::max(config.max_memory_of_clients(), kLeastLimit);
  std::vector<std::pair<size_t, Session*>> evictable;
  uint64_t total = 0;
  for (const auto& [id, session] : clients.all()) {
    if (session->is_own || session->ending == Ending::kNow) continue;
    const size_t bytes = MemoryOf(*session);
    total += bytes;
    if (!session->settings.no_evict) evictable.emplace_back(bytes, &*session);
  }
  if (total <= limit) return;
  std::ranges::sort(evictable, std::greater(),
                    [](const auto& each) { return std::pair(each.first, each.second->id); });
  for (const auto& [bytes, session] : evictable) {
    if (total <= limit) return;
    total -= bytes;
    ++statistics.evicted_clients;
    LogWarning("client " + session->endpoint.address + " closed: it takes " +
               std::to_string(bytes) + " bytes, and all clients more than maxmemory-clients");
    clients.Close(*session, "", false);
  }
}

}  // namespace cartwheel::server
