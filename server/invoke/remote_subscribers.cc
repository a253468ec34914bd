#include "server/invoke/remote_subscribers.h"

#include <algorithm>
#include <utility>

#include "server/peers/node_driver.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// A message ends after the name that takes it beyond this size.
constexpr size_t kSubscribersMessageBytes = 256UL << 10;

}  // namespace

RemoteSubscribers::RemoteSubscribers(const Config& config, const Member& member, Clients& clients,
                                     const SpaceLimits& space, ClusterCalls* cluster)
    : config_(config),
      member_(member),
      clients_(clients),
      space_(space),
      cluster_(cluster),
      told_slow_us_(config.slowlog_log_slower_than) {
  if (cluster != nullptr) clients.pub_sub().TrackChanges();
}

cluster::Peers& RemoteSubscribers::links() const {
  return member_.node().peers();
}

// ---- for commands

void RemoteSubscribers::Await(Session& session, bool is_patient, Now now) {
  if (peers_.empty()) return;
  wants_round_ = true;
  Question<> question(is_patient ? INT64_MAX : now.monotonic_us + kMostWaitUs);
  for (const auto& [id, peer] : peers_) {
    if (IsWorthWaiting(id, is_patient)) question.Await(id);
  }
  if (question.IsOver(now.monotonic_us)) return;
  ReplyQueue& replies = session.replies;
  const ReplyId barrier =
      session.exec.is_running ? replies.ReserveBarrierInArray() : replies.ReserveBarrier();
  waits_.push_back({.barrier = {session.id, barrier},
                    .round = round_ + 1,
                    .is_patient = is_patient,
                    .question = std::move(question)});
}

size_t RemoteSubscribers::ReceiversElsewhere(Kind kind, std::string_view channel) const {
  size_t receivers = 0;
  for (const auto& [id, peer] : peers_) receivers += peer.counts.ReceiverCount(kind, channel);
  return receivers;
}

// A client that has sent READONLY is cluster-aware, so it asks every node and adds up. It may know
// the coordinator as the one primary (cluster_map.h), and has then sent READONLY only to the other
// nodes. So the coordinator counts all subscribers, and the other nodes none.
RemoteSubscribers::Share RemoteSubscribers::ShareOf(const Session& session) const {
  if (cluster_ == nullptr || member_.AddsUp(session)) return Share::kThisNode;
  if (!session.settings.reads_anywhere) return Share::kAllNodes;
  const cluster::Node& node = member_.node();
  if (!node.routing().IsOneTeam()) return Share::kThisNode;
  return node.routing().CoordinatorOf({}) == node.self() ? Share::kAllNodes : Share::kNone;
}

size_t RemoteSubscribers::SubscriberCount(const Session& session, Kind kind,
                                          std::string_view name) const {
  const Share share = ShareOf(session);
  if (share == Share::kNone) return 0;
  size_t subscribers = clients_.pub_sub().SubscriberCount(kind, name);
  if (share == Share::kThisNode) return subscribers;
  for (const auto& [id, peer] : peers_) subscribers += peer.counts.SubscriberCount(kind, name);
  return subscribers;
}

std::vector<std::string_view> RemoteSubscribers::ActiveNames(
    const Session& session, Kind kind, std::optional<std::string_view> pattern) const {
  const Share share = ShareOf(session);
  if (share == Share::kNone) return {};
  std::vector<std::string_view> names = clients_.pub_sub().ActiveChannels(kind, pattern);
  if (share == Share::kThisNode) return names;
  for (const auto& [id, peer] : peers_) {
    for (const auto& [name, subscribers] : peer.counts.names(kind)) {
      if (!pattern || GlobMatch(*pattern, name)) names.push_back(name);
    }
  }
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  return names;
}

// ---- for the news of keys

void RemoteSubscribers::PublishElsewhere(std::string_view channel, std::string_view message) const {
  for (const auto& [id, peer] : peers_) {
    if (peer.counts.ReceiverCount(Kind::kChannel, channel) > 0 && links().outbox().HasRoom(id))
      links().SendAnyway(id, cluster::Published{.channel = channel, .message = message});
  }
}

std::vector<cluster::NodeId> RemoteSubscribers::PeersThatTrack() const {
  std::vector<cluster::NodeId> ids;
  for (const auto& [id, peer] : peers_) {
    if (peer.tracks) ids.push_back(id);
  }
  return ids;
}

void RemoteSubscribers::NoteInterestInKeys() {
  has_tracking_peers_ = !PeersThatTrack().empty();
  clients_.notifications().SetListenersElsewhere(std::ranges::any_of(
      peers_, [](const auto& each) { return each.second.counts.has_key_listeners(); }));
}

// ---- for MONITOR and SLOWLOG

std::vector<cluster::NodeId> RemoteSubscribers::PeersWithMonitors() const {
  std::vector<cluster::NodeId> ids;
  for (const auto& [id, peer] : peers_) {
    if (peer.monitors) ids.push_back(id);
  }
  return ids;
}

std::optional<int64_t> RemoteSubscribers::SlowUsOf(cluster::NodeId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? std::nullopt : found->second.slow_us;
}

// ---- for scripts

bool RemoteSubscribers::IsFull(cluster::NodeId peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.is_full;
}

// ---- what the peers tell

void RemoteSubscribers::PeerUp(cluster::NodeId peer, Now /*now*/) {
  if (!links().health().IsLinked(peer)) return;
  peers_.insert_or_assign(peer, Peer{});
  Confirm(peer, round_);
  std::vector<cluster::TellSubscribers::Count> counts;
  for (const Kind kind : {Kind::kChannel, Kind::kPattern, Kind::kShard}) {
    for (const auto& [name, subscribers] : told_counts_.names(kind))
      counts.push_back({kind, name, subscribers});
  }
  Tell(peer, counts, 0);
}

void RemoteSubscribers::PeerDown(cluster::NodeId peer, Now now) {
  peers_.erase(peer);
  NoteInterestInKeys();
  EndWaits(now);
}

void RemoteSubscribers::On(cluster::NodeId from, const cluster::TellSubscribers& told,
                           Now /*now*/) {
  const auto found = peers_.find(from);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  peer.monitors = told.monitors;
  peer.tracks = told.tracks;
  peer.is_full = told.is_full;
  peer.slow_us = told.slow_us;
  for (const auto& [kind, name, subscribers] : told.counts)
    peer.counts.Set(kind, name, subscribers);
  NoteInterestInKeys();
  if (told.round != 0) links().SendAnyway(from, cluster::SubscribersKnown{.round = told.round});
}

void RemoteSubscribers::On(cluster::NodeId from, const cluster::SubscribersKnown& known, Now now) {
  const auto found = peers_.find(from);
  if (found == peers_.end() || known.round > round_) return;
  if (known.round == round_) found->second.is_late = false;
  Confirm(from, known.round);
  EndWaits(now);
}

void RemoteSubscribers::On(cluster::NodeId /*from*/, const cluster::Published& published,
                           Now /*now*/) {
  clients_.Publish(published.shard ? Kind::kShard : Kind::kChannel, published.channel,
                   published.message);
}

// ---- telling the peers

bool RemoteSubscribers::HasNews() const {
  return cluster_ != nullptr &&
         (wants_round_ || clients_.pub_sub().has_changes() ||
          told_monitors_ != clients_.monitors().wants_other_nodes() ||
          told_tracks_ != follows_keys() || told_full_ != space_.IsOutOfMemory() ||
          told_slow_us_ != config_.slowlog_log_slower_than);
}

void RemoteSubscribers::EndTurn(bool /*has_own_replies*/, Now /*now*/) {
  if (!HasNews()) return;
  const PubSub::Changes changes = clients_.pub_sub().TakeChanges();
  std::vector<cluster::TellSubscribers::Count> counts;
  for (const auto& [kind, name] : changes) {
    const auto subscribers = static_cast<uint32_t>(clients_.pub_sub().SubscriberCount(kind, name));
    if (told_counts_.Set(kind, name, subscribers)) counts.push_back({kind, name, subscribers});
  }
  told_monitors_ = clients_.monitors().wants_other_nodes();
  told_tracks_ = follows_keys();
  told_full_ = space_.IsOutOfMemory();
  told_slow_us_ = config_.slowlog_log_slower_than;
  const uint64_t round = std::exchange(wants_round_, false) ? ++round_ : 0;
  for (const auto& [id, peer] : peers_) Tell(id, counts, round);
}

// Sends one message or more. Only the last one asks the peer to confirm the round.
void RemoteSubscribers::Tell(cluster::NodeId peer, Counts counts, uint64_t round) {
  do {
    cluster::TellSubscribers message{.monitors = told_monitors_,
                                     .tracks = told_tracks_,
                                     .is_full = told_full_,
                                     .slow_us = told_slow_us_};
    for (size_t bytes = 0; !counts.empty() && bytes < kSubscribersMessageBytes;
         counts = counts.subspan(1))
      bytes += sizeof(Counts::value_type) + message.counts.emplace_back(counts.front()).name.size();
    if (counts.empty()) message.round = round;
    links().SendAnyway(peer, message);
  } while (!counts.empty());
}

// ---- clients that wait for the peers

int64_t RemoteSubscribers::NextDeadline() const {
  if (HasNews()) return 0;  // a client has disconnected after the end of the last turn
  return waits_.empty() ? INT64_MAX : waits_.front().question.until_us();
}

bool RemoteSubscribers::IsWorthWaiting(cluster::NodeId peer, bool is_patient) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && (is_patient || !found->second.is_late) && links().IsHealthy(peer);
}

// Notes that the peer knows all changes up to this round.
void RemoteSubscribers::Confirm(cluster::NodeId peer, uint64_t round) {
  for (auto wait = waits_.begin(); wait != waits_.end() && wait->round <= round; ++wait)
    wait->question.Take(peer);
}

void RemoteSubscribers::EndWaits(Now now) {
  for (; !waits_.empty(); waits_.pop_front()) {
    Wait& wait = waits_.front();
    wait.question.GiveUp(
        [&](cluster::NodeId peer) { return !IsWorthWaiting(peer, wait.is_patient); });
    if (!wait.question.IsOver(now.monotonic_us)) return;
    for (const cluster::NodeId peer : wait.question.awaited()) peers_.at(peer).is_late = true;
    cluster_->LiftBarrier(wait.barrier, now);
  }
}

}  // namespace cartwheel::server
