// Takes the news of changed keys to the clients that want them, at whichever node they are.
//
// The node that makes a write publishes its keyspace events. Every owner removes an expired or
// evicted key, so only the key's coordinator publishes that. A tracking client hears of a key from
// the feed of its own node. If that node is no owner, the owners pass their feeds on to it.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/replica/change_feed.h"
#include "server/client/clients.h"
#include "server/config/config.h"
#include "server/features/key_news/owner_news.h"
#include "server/invoke/remote_subscribers.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class KeyNews final : public TurnPart {
 public:
  // While changes may pass this node by, its clients drop their caches so often.
  static constexpr int64_t kVoidEveryUs = 1'000'000;

  // All arguments must outlive this object.
  KeyNews(const Config& config, const Member& member, Clients& clients,
          const RemoteSubscribers& subscribers, const cluster::ChangeFeed& feed)
      : config_(config),
        member_(member),
        clients_(clients),
        subscribers_(subscribers),
        feed_(feed) {}

  // No news reaches a node before its write.
  void AfterCopies(const storage::Error* failure, Now now) override;
  void On(cluster::NodeId from, const cluster::KeysChanged& changed, Now now);
  // Changes may be missed when a link comes or goes.
  void PeerUp(cluster::NodeId /*peer*/, Now /*now*/) override { NoteGap(); }
  void PeerDown(cluster::NodeId /*peer*/, Now /*now*/) override { NoteGap(); }
  void Inspect(Now now) override;
  // Counts the times at which changes may have passed this node by.
  uint64_t gaps() const { return gaps_; }

 private:
  void NoteGap();
  void Publish(const Notice& notice);
  void PassFeedOn();
  size_t CountOwnersThatTell(const cluster::KeyRef& ref) const;
  bool MayMissChanges() const;

  const Config& config_;
  const Member& member_;
  Clients& clients_;
  const RemoteSubscribers& subscribers_;
  const cluster::ChangeFeed& feed_;
  cluster::ChangeFeed::Position position_ = 0;
  OwnerNews
      owner_news_;  // for clients with BCAST; the others stop tracking a key at its first news
  // As of the last Inspect.
  std::vector<cluster::NodeId> healthy_;
  uint64_t epoch_ = 0;  // the latest of any partition
  int64_t next_void_us_ = 0;
  uint64_t gaps_ = 0;
};

}  // namespace cartwheel::server
