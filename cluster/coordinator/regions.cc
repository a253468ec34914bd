#include "cluster/coordinator/regions.h"

#include <algorithm>

#include "storage/mutation.h"

namespace cartwheel::cluster {

Regions::Regions(const Parts& parts, NodeId self, const RegionStream::Options& options)
    : store_(parts.store),
      ring_(parts.ring),
      peers_(parts.peers),
      collector_(parts.collector),
      self_(self),
      others_(ring_, peers_, parts.choice),
      stream_({store_, ring_, parts.peers, others_, parts.collector, parts.delivery, waits_}, self,
              options) {
  store_.SetInHome(ring_.is_home());
}

std::optional<NodeId> Regions::FarCoordinatorOf(Partition partition, const Levels& levels) const {
  const Ring::Region& home = ring_.home_region();
  if (levels.decides_locally || &home == &ring_.own_region() ||
      IsPlanted(Mutation::kDecidesOutsideHome))
    return std::nullopt;
  const NodeId decider = others_.DeciderIn(home, partition);
  return decider == kNoNode ? self_ : decider;
}

bool Regions::HearsAllOwners(Partition partition) const {
  const auto answers = [this](NodeId owner) { return owner == self_ || peers_.IsHealthy(owner); };
  const auto has_arrived = [&](NodeId owner) {
    if (ring_.IsGone(owner)) return true;
    const OwnerWord* const word = collector_.LastWordOf(partition, owner);
    return word != nullptr && store_.VnodeOf(partition).received.Includes(word->received);
  };
  const auto has_all_of = [&](const Ring::Region& region) {
    return &region == &ring_.own_region() ||
           std::ranges::all_of(region.holders[partition], has_arrived);
  };
  return std::ranges::all_of(ring_.OwnersEverywhereOf(partition), answers) &&
         std::ranges::all_of(ring_.regions(), has_all_of);
}

std::optional<WriteOutcome> Regions::RefusalOf(Partition partition, const Levels& levels) const {
  const auto [keeping, reached] = others_.CountOf(partition);
  const size_t needed = std::min<size_t>(levels.regions, keeping);
  if (reached >= needed) return std::nullopt;
  return WriteOutcome{WriteOutcome::Kind::kNoReplicas, Level::kRegions, static_cast<int>(reached),
                      static_cast<int>(needed)};
}

// A copy that is sent again as a whole takes two round trips.
void Regions::Await(RequestId write, Partition partition, const Levels& levels, int64_t deadline_us,
                    Time now) {
  const size_t keeping = others_.CountOf(partition).keeping;
  waits_.Begin(write, std::min<size_t>(levels.regions, keeping), keeping,
               now.monotonic_us + deadline_us + 2 * peers_.LongestRoundTrip());
}

void Regions::Written(RequestId write, const KeyRef& ref, const Effect& effect,
                      std::string_view delta, Time now) {
  if (effect.dots.empty()) return waits_.Abandon(write);
  stream_.Send(write, ref, effect, delta, now);
}

bool Regions::PeerDown(NodeId peer, Time now) {
  stream_.PeerDown(peer, now);
  return ring_.has_regions();
}

bool Regions::OnTime(Time now) {
  waits_.OnTime(now.monotonic_us);
  if (now.monotonic_us < stream_.NextDeadline()) return false;
  stream_.OnTime(now);
  return true;
}

int64_t Regions::NextDeadline() const {
  return std::min(stream_.NextDeadline(), waits_.NextDeadline());
}

}  // namespace cartwheel::cluster
