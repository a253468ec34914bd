#include "server/client/awaited_keys.h"

#include <string>
#include <utility>

#include "storage/mutation.h"

namespace cartwheel::server {

void AwaitedKeys::Add(const StoredKey& key, const Client& client, cluster::Type type) {
  if (keys_[key].emplace(client, Waiting{.type = type}).second)
    changed_.Follow({key.first, key.second});
}

std::optional<AwaitedKeys::Client> AwaitedKeys::Next(const StoredKey& key, cluster::Type type,
                                                     const Client& after) const {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return std::nullopt;
  for (auto next = found->second.upper_bound(after); next != found->second.end(); ++next) {
    if (next->second.type == type) return next->first;
  }
  return std::nullopt;
}

// What came between the client's last look and now counts as a change.
void AwaitedKeys::Hear(cluster::NodeId gateway, const cluster::AwaitKey& message, int64_t now_us) {
  const StoredKey key{message.ref.database, std::string(message.ref.key)};
  const Client client{.since = message.since_ms, .gateway = gateway, .wait = message.wait};
  Forget(key, client);
  if (message.is_over) return;
  Add(key, client, message.type);
  KeepUntil(key, client, keys_[key][client], now_us + kAsleepUs);
  changed_.LookAgain(message.ref);
}

void AwaitedKeys::Remove(cluster::NodeId gateway) {
  for (auto next = due_.begin(); next != due_.end();) {
    const auto [until_us, client, key] = *next++;
    if (client.gateway == gateway) Forget(key, client);
  }
}

std::vector<AwaitedKeys::Client> AwaitedKeys::Wake(const cluster::KeyRef& ref, cluster::Type type,
                                                   uint64_t items, int64_t now_us) {
  std::vector<Client> woken;
  const auto found = keys_.find(ref);
  if (found == keys_.end()) return woken;
  const int64_t until_us = IsPlanted(Mutation::kWaitsForSilent) ? INT64_MAX : now_us + kAwakeUs;
  for (auto& [client, waiting] : found->second) {
    if (items == 0) break;
    if (waiting.type != type) continue;
    --items;
    if (std::exchange(waiting.is_awake, true)) continue;
    KeepUntil(found->first, client, waiting, until_us);
    woken.push_back(client);
  }
  return woken;
}

void AwaitedKeys::OnTime(int64_t now_us) {
  while (NextDeadline() <= now_us) {
    const auto [until_us, client, key] = *due_.begin();
    Forget(key, client);
  }
}

void AwaitedKeys::KeepUntil(const StoredKey& key, const Client& client, Waiting& waiting,
                            int64_t until_us) {
  due_.erase({std::exchange(waiting.until_us, until_us), client, key});
  due_.emplace(until_us, client, key);
}

// If the client was awake, another one has to be woken in its place.
void AwaitedKeys::Forget(const StoredKey& key, const Client& client) {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return;
  const auto waiting = found->second.extract(client);
  if (waiting.empty()) return;
  if (!due_.empty()) due_.erase({waiting.mapped().until_us, client, key});
  if (found->second.empty()) keys_.erase(found);
  changed_.Unfollow({key.first, key.second});
  if (waiting.mapped().is_awake) changed_.LookAgain({key.first, key.second});
}

}  // namespace cartwheel::server
