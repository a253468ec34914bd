#include "server/features/key_news/key_news.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/base/stored_name.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {
namespace {

uint64_t LatestEpochOf(const cluster::Ring& ring) {
  uint64_t latest = 0;
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition)
    latest = std::max(latest, ring.EpochOf(partition));
  return latest;
}

}  // namespace

void KeyNews::AfterCopies(const storage::Error* failure, Now /*now*/) {
  for (const Notice& notice : clients_.notifications().Take()) {
    if (failure == nullptr) Publish(notice);
  }
  PassFeedOn();
}

// ---- keyspace notifications

void KeyNews::Publish(const Notice& notice) {
  if (notice.is_of_all_owners && member_.has_peers() &&
      !member_.node().routing().SpeaksForAllOwners({notice.database, notice.key}))
    return;
  const auto publish = [&](std::string_view kind, std::string_view name, std::string_view message) {
    const std::string channel =
        std::string(kind).append(std::to_string(notice.database)).append("__:").append(name);
    clients_.Publish(PubSub::Kind::kChannel, channel, message);
    subscribers_.PublishElsewhere(channel, message);
  };
  const uint32_t classes = config_.notify_keyspace_events;
  if ((classes & kKeyspaceChannels) != 0)
    publish("__keyspace@", cluster::ClientNameOf(notice.key), notice.event.name);
  if ((classes & kKeyeventChannels) != 0)
    publish("__keyevent@", notice.event.name, cluster::ClientNameOf(notice.key));
}

// ---- tracking

void KeyNews::PassFeedOn() {
  constexpr size_t kKeysInMessage = 1024;
  const cluster::ChangeFeed::Position from = std::exchange(position_, feed_.end());
  if (from == position_ || !subscribers_.has_tracking_peers()) return;
  cluster::Node& node = member_.node();
  for (const cluster::NodeId peer : subscribers_.PeersThatTrack()) {
    if (node.peers().latency().IsFar(peer)) continue;  // the owners in its region tell it
    cluster::KeysChanged changed;
    const auto send = [&] { node.peers().SendAnyway(peer, std::exchange(changed, {})); };
    cluster::ChangeFeed::Position position = from;
    feed_.ReadFrom(position, [&](const cluster::KeyEvent& event) {
      if (!event.names_key() || node.ring().Owns(peer, cluster::PartitionOfKey(event.key))) return;
      changed.keys.push_back({cluster::ClientNameOf(event.key), event.write, event.database});
      if (changed.keys.size() == kKeysInMessage) send();
    });
    if (!changed.keys.empty()) send();
  }
}

void KeyNews::On(cluster::NodeId /*from*/, const cluster::KeysChanged& changed, Now /*now*/) {
  if (changed.keys.empty()) {  // a flush
    ++gaps_;
    clients_.tracking().VoidAll();
  }
  Tracking& tracking = clients_.tracking();
  for (const auto& key : changed.keys) {
    tracking.TellReaders(key.name, {.write = key.write});
    if (tracking.HasPrefixOf(key.name) &&
        owner_news_.Add(key.name, key.write, CountOwnersThatTell({key.database, key.name})))
      tracking.TellPrefixes(key.name, {.write = key.write});
  }
}

size_t KeyNews::CountOwnersThatTell(const cluster::KeyRef& ref) const {
  cluster::Node& node = member_.node();
  const auto owners =
      node.ring().OwnersOf(cluster::PartitionOfKey(member_.tagging().StoredNameOf(ref)));
  return static_cast<size_t>(std::ranges::count_if(owners, [&](cluster::NodeId owner) {
    return owner != node.self() && node.peers().IsHealthy(owner);
  }));
}

void KeyNews::NoteGap() {
  ++gaps_;
  clients_.tracking().InvalidateAll();
}

void KeyNews::Inspect(Now now) {
  owner_news_.TakeOverdue([this](std::string_view key, const cluster::Context::Interval& write) {
    clients_.tracking().TellPrefixes(key, {.write = write});
  });
  if (!member_.has_peers()) return;
  std::vector<cluster::NodeId> healthy = member_.node().peers().Healthy();
  std::erase_if(healthy, [this](cluster::NodeId it) { return !member_.node().ring().IsNear(it); });
  bool has_changed = std::exchange(healthy_, healthy) != healthy;
  // Two nodes learn of new owners at different times, and disagree meanwhile on which node to tell.
  const uint64_t epoch = LatestEpochOf(member_.node().ring());
  has_changed |= std::exchange(epoch_, epoch) != epoch;
  if (!subscribers_.follows_keys()) return;
  if (!has_changed && (now.monotonic_us < next_void_us_ || !MayMissChanges())) return;
  NoteGap();
  next_void_us_ = now.monotonic_us + kVoidEveryUs;
}

// A member that this node cannot reach may still write to owners that it can. No read shows the
// writes of a member that no node reaches.
bool KeyNews::MayMissChanges() const {
  cluster::Node& node = member_.node();
  return std::ranges::any_of(node.ring().near(), [&](cluster::NodeId each) {
    return each != node.self() && !node.peers().IsHealthy(each) &&
           node.gossip().swim().HealthOf(each) != cluster::Health::kDead;
  });
}

}  // namespace cartwheel::server
