#include "server/client/waiting_clients.h"

#include <utility>

namespace cartwheel::server {

void WaitingClients::Add(SessionId session, const Command& command, Args args,
                         std::span<const cluster::KeyRef> keys) {
  Waiting& waiting = waiting_[session];
  waiting.request = {&command, {args.begin(), args.end()}};
  waiting.ticket = next_ticket_++;
  for (const cluster::KeyRef& ref : keys) {
    const StoredKey key{ref.database, std::string(ref.key)};
    by_key_[key].emplace(waiting.ticket, session);
    if (waiting.keys.insert(key).second) changed_.Follow(ref);
  }
}

void WaitingClients::Remove(SessionId session) {
  const auto found = waiting_.find(session);
  if (found == waiting_.end()) return;
  for (const StoredKey& key : found->second.keys) {
    const auto of_key = by_key_.find(key);
    of_key->second.erase(found->second.ticket);
    if (of_key->second.empty()) by_key_.erase(of_key);
    changed_.Unfollow({key.first, key.second});
  }
  waiting_.erase(found);
}

const WaitingClients::Request* WaitingClients::Find(SessionId session) const {
  const auto found = waiting_.find(session);
  return found == waiting_.end() ? nullptr : &found->second.request;
}

std::optional<SessionId> WaitingClients::NextFor(const StoredKey& key, uint64_t& ticket) const {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return std::nullopt;
  const auto next = found->second.upper_bound(ticket);
  if (next == found->second.end()) return std::nullopt;
  ticket = next->first;
  return next->second;
}

}  // namespace cartwheel::server
