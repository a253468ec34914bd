#include "server/features/transfer/redis_replicas.h"

#include <algorithm>
#include <utility>

#include "server/peers/node_driver.h"
#include "server/text/log.h"

namespace cartwheel::server {

RedisReplicas::Replica::Replica(Dialer& dialer, KeyMirrors mirrors, const Session& session, Now now)
    : id(session.id),
      host(HostOf(session.endpoint.address)),
      port(session.settings.listening_port),
      has_tls(session.endpoint.tls),
      stream(dialer, std::move(mirrors)),
      heard_us(now.monotonic_us) {}

std::string RedisReplicas::Add(Session& session, Exporter& exporter, Dialer& dialer, Now now) {
  const auto note = [this, id = session.id](StoredKey key) {
    const auto replica = std::ranges::find(all_, id, &Replica::id);
    if (replica != all_.end()) replica->stream.Note(std::move(key));
  };
  if (std::string why = exporter.SendToReplica(session, note, now); !why.empty()) return why;
  if (all_.empty()) {
    position_ = store_.feed().end();
    gaps_ = news_.gaps();
  }
  const Replica& replica = all_.emplace_back(
      dialer, KeyMirrors(store_, member_.tagging(), config_, exporter.RandomDigits()), session,
      now);
  LogNotice("the Redis at " + replica.host + ':' + std::to_string(replica.port) +
            " becomes a replica of this node");
  subscribers_.SetHasReplicas(true);
  Wake();
  return "";
}

// A replica finds the end of its snapshot only if nothing follows it. So it acknowledges first.
void RedisReplicas::Acknowledge(const Session& session, uint64_t offset, Now now) {
  const auto replica = std::ranges::find(all_, session.id, &Replica::id);
  if (replica == all_.end() || !session.settings.has_snapshot) return;
  replica->is_online = true;
  replica->acknowledged = offset;
  replica->heard_us = now.monotonic_us;
  Wake();
}

void RedisReplicas::ReadFeedForAll() {
  store_.feed().ReadFrom(position_, [this](const cluster::KeyEvent& event) {
    for (Replica& replica : all_) replica.stream.Note(event);
  });
}

void RedisReplicas::On(cluster::NodeId /*from*/, const cluster::KeysChanged& changed, Now /*now*/) {
  for (Replica& replica : all_) {
    for (const auto& key : changed.keys) replica.stream.Note({key.database, std::string(key.name)});
  }
}

void RedisReplicas::Work(Now now, bool is_urgent) {
  constexpr int64_t kLookUs = 5'000;
  constexpr size_t kMostUnsent = 4UL << 20;
  all_.remove_if([&](Replica& replica) {
    Session* const session = clients_.Find(replica.id);
    const std::string why = session == nullptr || session->closing() ? "its connection has ended"
                                                                     : WhyDrop(replica, now);
    if (!why.empty()) {
      LogWarning("the Redis at " + replica.host + ':' + std::to_string(replica.port) +
                 " is no replica any more: " + why);
      if (session != nullptr && !session->closing()) clients_.Close(*session, why, false);
    } else if (replica.is_online && session->unsent_bytes() < kMostUnsent) {
      Send(replica, replica.stream.Work(now, is_urgent));
    }
    return !why.empty();
  });
  gaps_ = news_.gaps();
  subscribers_.SetHasReplicas(!all_.empty());
  due_us_ = all_.empty() ? INT64_MAX : now.monotonic_us + kLookUs;
}

// What an owner of all keys has missed comes into its feed later, with hints and repairs.
std::string RedisReplicas::WhyDrop(const Replica& replica, Now now) const {
  constexpr size_t kMostWaitingKeys = 4'000'000;
  constexpr int64_t kSilentUs = 60'000'000;  // Redis's repl-timeout
  if (!replica.stream.error().empty()) return replica.stream.error();
  if (replica.stream.waiting_keys() > kMostWaitingKeys) return "it is too far behind";
  if (replica.is_online && now.monotonic_us - replica.heard_us > kSilentUs) return "it is silent";
  const bool may_have_missed =
      news_.gaps() != gaps_ &&
      !std::ranges::binary_search(member_.node().ring().owners_of_all(), member_.node().self());
  return may_have_missed ? "changes may have passed this node by, so it needs a new snapshot" : "";
}

uint64_t RedisReplicas::AskForOffset(Replica& replica) {
  const uint64_t offset = replica.stream.offset();
  Send(replica, replica.stream.AskForOffset());
  return offset;
}

void RedisReplicas::Send(const Replica& replica, const std::string& bytes) {
  Session* const session = clients_.Find(replica.id);
  if (session == nullptr || bytes.empty()) return;
  session->replies.Append(bytes);
  clients_.Touch(*session);
}

}  // namespace cartwheel::server
