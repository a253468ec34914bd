#include "cluster/repair/unconfirmed_evictions.h"

#include <utility>

namespace cartwheel::cluster {

void UnconfirmedEvictions::Add(NodeId receiver, Eviction eviction) {
  std::deque<Eviction>& evictions = evictions_[receiver];
  evictions.push_back(std::move(eviction));
  if (evictions.size() > kMostEvictions) evictions.pop_front();
}

// An eviction with the same time as the ping may have been sent after the ping, so it stays.
void UnconfirmedEvictions::Confirm(NodeId receiver, int64_t pinged_us) {
  const auto found = evictions_.find(receiver);
  if (found == evictions_.end()) return;
  std::deque<Eviction>& evictions = found->second;
  while (!evictions.empty() && evictions.front().sent_us < pinged_us) evictions.pop_front();
  if (evictions.empty()) evictions_.erase(found);
}

std::deque<UnconfirmedEvictions::Eviction> UnconfirmedEvictions::Take(NodeId receiver) {
  auto entry = evictions_.extract(receiver);
  return entry ? std::move(entry.mapped()) : std::deque<Eviction>();
}

std::vector<NodeId> UnconfirmedEvictions::Receivers() const {
  std::vector<NodeId> receivers;
  receivers.reserve(evictions_.size());
  for (const auto& [receiver, evictions] : evictions_) receivers.push_back(receiver);
  return receivers;
}

}  // namespace cartwheel::cluster
