#include "server/client/awaited_keys.h"

#include <string>
#include <utility>

#include "storage/mutation.h"

namespace cartwheel::server {

void AwaitedKeys::Add(const StoredKey& key, const Client& client, Wanted wanted) {
  Queue& queue = keys_[key];
  const auto [added, is_new] = queue.clients.emplace(client, Waiting{.wanted = std::move(wanted)});
  if (!is_new) return;
  queue.group_readers += added->second.wanted.is_of_group() ? 1 : 0;
  changed_.Follow({key.first, key.second});
  if (added->second.wanted.claims()) changed_.LookAgain({key.first, key.second});
}

std::optional<AwaitedKeys::Client> AwaitedKeys::Next(const StoredKey& key, Supply& supply,
                                                     const Client& after) const {
  const auto found = keys_.find(key);
  if (found == keys_.end() || !found->second.MayTakeFrom(supply)) return std::nullopt;
  const auto& clients = found->second.clients;
  for (auto next = clients.upper_bound(after); next != clients.end(); ++next) {
    if (supply.Take(next->second.wanted)) return next->first;
  }
  return std::nullopt;
}

void AwaitedKeys::AwaitGrowth(const cluster::KeyRef& ref, const Supply& supply, int64_t now_us) {
  constexpr int64_t kLongestMs = 5000;  // idle times follow the wall clock, which may jump
  const std::optional<int64_t> in_ms = supply.grows_in_ms();
  if (!in_ms) return;
  const int64_t at_us = now_us + std::min(*in_ms, kLongestMs) * 1000;
  const auto found = keys_.find(ref);
  if (found == keys_.end() || found->second.grows_at_us <= at_us) return;
  growing_.erase({std::exchange(found->second.grows_at_us, at_us), found->first});
  growing_.emplace(at_us, found->first);
}

// What came between the client's last look and now counts as a change.
void AwaitedKeys::Hear(cluster::NodeId gateway, const cluster::AwaitKey& message, int64_t now_us) {
  const StoredKey key{message.ref.database, std::string(message.ref.key)};
  const Client client{.since = message.since_ms, .gateway = gateway, .wait = message.wait};
  Forget(key, client);
  if (message.is_over) return;
  Add(key, client, {message.type, std::string(message.of_stream)});
  KeepUntil(key, client, keys_[key].clients[client], now_us + kAsleepUs);
  changed_.LookAgain(message.ref);
}

void AwaitedKeys::Remove(cluster::NodeId gateway) {
  for (auto next = due_.begin(); next != due_.end();) {
    const auto [until_us, client, key] = *next++;
    if (client.gateway == gateway) Forget(key, client);
  }
}

std::vector<AwaitedKeys::Client> AwaitedKeys::Wake(const cluster::KeyRef& ref, Supply& supply,
                                                   int64_t now_us) {
  std::vector<Client> woken;
  const auto found = keys_.find(ref);
  if (found == keys_.end()) return woken;
  const int64_t until_us = IsPlanted(Mutation::kWaitsForSilent) ? INT64_MAX : now_us + kAwakeUs;
  for (auto& [client, waiting] : found->second.clients) {
    if (!found->second.MayTakeFrom(supply)) break;
    if (!supply.Take(waiting.wanted) || std::exchange(waiting.is_awake, true)) continue;
    KeepUntil(found->first, client, waiting, until_us);
    woken.push_back(client);
  }
  return woken;
}

void AwaitedKeys::OnTime(int64_t now_us) {
  while (!growing_.empty() && growing_.begin()->first <= now_us) {
    const StoredKey key = growing_.extract(growing_.begin()).value().second;
    keys_.at(key).grows_at_us = INT64_MAX;
    changed_.LookAgain({key.first, key.second});
  }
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
  const auto waiting = found->second.clients.extract(client);
  if (waiting.empty()) return;
  if (!due_.empty()) due_.erase({waiting.mapped().until_us, client, key});
  found->second.group_readers -= waiting.mapped().wanted.is_of_group() ? 1 : 0;
  if (found->second.clients.empty()) {
    if (!growing_.empty()) growing_.erase({found->second.grows_at_us, key});
    keys_.erase(found);
  }
  changed_.Unfollow({key.first, key.second});
  if (waiting.mapped().is_awake) changed_.LookAgain({key.first, key.second});
}

}  // namespace cartwheel::server
