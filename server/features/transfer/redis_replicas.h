// The Redis servers that are replicas of this node, and so of its whole cluster.
//
// Each gets a snapshot from the Exporter, and then a ReplicaStream of the keys that have changed
// since before that snapshot. There is no backlog: a replica that comes back gets a new snapshot.
#pragma once

#include <cstdint>
#include <list>
#include <string>

#include "cluster/wire/client_news.h"
#include "server/features/key_news/key_news.h"
#include "server/features/transfer/exporter.h"
#include "server/features/transfer/replica_stream.h"
#include "server/invoke/remote_subscribers.h"
#include "server/invoke/turn_part.h"

namespace cartwheel::server {

class RedisReplicas final : public TurnPart {
 public:
  struct Replica {
    Replica(Dialer& dialer, KeyMirrors mirrors, const Session& session, Now now);

    SessionId id;
    std::string host;
    int port;
    bool has_tls;
    ReplicaStream stream;
    bool is_online = false;  // it has loaded its snapshot
    uint64_t acknowledged = 0;
    int64_t heard_us;
  };

  // All references outlive it.
  RedisReplicas(const Config& config, cluster::Replica& store, const Member& member,
                Clients& clients, RemoteSubscribers& subscribers, const KeyNews& news)
      : config_(config),
        store_(store),
        member_(member),
        clients_(clients),
        subscribers_(subscribers),
        news_(news) {}

  // The session has sent PSYNC. Returns why it cannot be done, or "". The exporter and the dialer
  // outlive this object.
  std::string Add(Session& session, Exporter& exporter, Dialer& dialer, Now now);
  void Acknowledge(const Session& session, uint64_t offset, Now now);

  void AfterCopies(const storage::Error* /*failure*/, Now /*now*/) override {
    if (!all_.empty()) ReadFeedForAll();
  }
  void On(cluster::NodeId from, const cluster::KeysChanged& changed, Now now);

  // The work goes on at the next tick.
  void Wake() { due_us_ = 0; }
  int64_t due_us() const { return due_us_; }
  // With `is_urgent` large keys do not rest.
  void Work(Now now, bool is_urgent);
  // Returns the offset that the replica tells as soon as it has all that was sent so far.
  uint64_t AskForOffset(Replica& replica);

  // Each replica has a stream of its own. This is the offset that the first one will have at least
  // when it has the keys that have changed so far.
  uint64_t offset() const {
    return all_.empty() ? 0 : all_.front().stream.offset() + all_.front().stream.waiting_keys();
  }
  std::list<Replica>& all() { return all_; }
  const std::list<Replica>& all() const { return all_; }

 private:
  void ReadFeedForAll();
  std::string WhyDrop(const Replica& replica, Now now) const;
  void Send(const Replica& replica, const std::string& bytes);

  const Config& config_;
  cluster::Replica& store_;
  const Member& member_;
  Clients& clients_;
  RemoteSubscribers& subscribers_;
  const KeyNews& news_;
  cluster::ChangeFeed::Position position_ = 0;
  uint64_t gaps_ = 0;  // of KeyNews, as of the last Work
  int64_t due_us_ = INT64_MAX;
  std::list<Replica> all_;
};

}  // namespace cartwheel::server
