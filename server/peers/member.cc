#include "server/peers/member.h"

#include <algorithm>
#include <utility>

#include "cluster/base/node_name.h"
#include "cluster/base/rendezvous.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/text/errors.h"
#include "server/text/log.h"

namespace cartwheel::server {

Member::Member(const Options& options, const Config& config, ClusterKeys& keys,
               cluster::Replica& replica, Executor& executor, Clients& clients, Now now)
    : config_(config),
      keys_(keys),
      replica_(replica),
      executor_(executor),
      clients_(clients),
      identity_(options.identity) {
  if (options.cluster) {
    wanted_levels_ = levels_ = options.cluster->levels;
    wanted_levels_.decides_locally = config.dyn_decide_locally;
    wanted_levels_.writes_in_home = config.dyn_write_in_home;
    if (config.dyn_n == 1) {  // the levels are cut down to N, which may grow
      wanted_levels_.r = static_cast<uint8_t>(config.dyn_r);
      wanted_levels_.w = static_cast<uint8_t>(config.dyn_w);
    }
    node_driver_ = std::make_unique<NodeDriver>(replica, config, *options.cluster);
    executor.TellUses(node().repair().eviction());
    executor.UseTagging(node_driver_->options().tagging);
    AwaitPeers(now);
  }
  TakeSecret();
  if (!has_peers() || !options.membership) return;
  uint64_t random_state = options.seed;
  membership_driver_ = std::make_unique<MembershipDriver>(
      *options.membership, cluster::NextRandom(random_state), replica, *node_driver_);
  FollowLevels();
}

Member::~Member() = default;

cluster::Node& Member::node() const {
  return node_driver_->node();
}

const ClusterOptions& Member::options() const {
  return node_driver_->options();
}

Now Member::ClusterTime(Now now) const {
  return has_peers() ? node_driver_->ClusterTime(now) : now;
}

void Member::TakeSecret() {
  keys_ = ClusterKeysOf(config_);
  if (has_peers()) {
    node_driver_->node().gossip().SetKeys(keys_.gossip);
  } else if (config_.cluster_secret.empty()) {
    keys_.identities.own = identity_;
  }
}

void Member::SetQuorums(uint8_t r, uint8_t w) {
  wanted_levels_.r = r;
  wanted_levels_.w = w;
  FollowLevels();
}

void Member::TakeRegionOptions() {
  wanted_levels_.decides_locally = config_.dyn_decide_locally;
  wanted_levels_.writes_in_home = config_.dyn_write_in_home;
  FollowLevels();
}

// While N is being lowered, the partitions that still have more owners keep their quorums.
void Member::FollowLevels() {
  const auto* const topology =
      membership_driver_ == nullptr ? nullptr : membership_driver_->membership().topology();
  uint8_t n = wanted_levels_.n;
  if (topology != nullptr) {
    // A move can give a partition an owner more than N for a while, which does not raise N.
    const size_t owners =
        node().ring().has_regions() ? node().ring().copies() : topology->owners.copies;
    n = std::max(topology->n, std::min(static_cast<uint8_t>(owners), levels_.n));
  }
  const auto with_n = [n](cluster::Levels levels) {
    levels.n = n;
    return levels.Over(n);
  };
  const cluster::Levels before = std::exchange(levels_, with_n(wanted_levels_));
  if (before == levels_) return;
  for (const auto& [id, session] : clients_.all()) {
    if (session->levels.r == before.r) session->levels.r = levels_.r;
    if (session->levels.w == before.w) session->levels.w = levels_.w;
    if (!session->has_chosen_where_to_decide)
      session->levels.decides_locally = levels_.decides_locally;
    if (!session->has_chosen_where_to_write)
      session->levels.writes_in_home = levels_.writes_in_home;
    session->levels = with_n(session->levels);
  }
  if (!has_peers()) return;
  node().leases().SetLevels(levels_);
  node().repair().fetcher().SetLevels(levels_);
  if (membership_driver_ != nullptr) membership_driver_->SetLevels(levels_);
}

// ---- whether the node serves keys

bool Member::is_formed() const {
  return membership_driver_ == nullptr || membership_driver_->formed();
}

cluster::ServiceHealth Member::HealthAt(Now now) const {
  cluster::ServiceHealth health = node().HealthAt(levels_, now.monotonic_us);
  if (!is_formed() || keeps_out())
    health.unreadable = health.unwritable = health.undecidable = cluster::kPartitions;
  return health;
}

size_t Member::CountAnswering() const {
  return static_cast<size_t>(std::ranges::count_if(node().ring().near(), [&](cluster::NodeId each) {
    return each == node().self() || node().peers().health().Answers(each);
  }));
}

std::string_view Member::WhyNoWrites() const {
  if (config_.dyn_read_only) return kOnlyReads;
  const auto wanted = static_cast<size_t>(config_.min_replicas_to_write);
  const bool lacks = wanted > 0 && (!has_peers() || node().peers().Healthy().size() < wanted);
  return lacks ? kTooFewReplicas : "";
}

std::string Member::WhyNotServing() const {
  if (!is_formed()) return membership_driver_->WhyUnformed();
  return keeps_out() ? "CLUSTERDOWN nothing was done: " + DescribeTwin(twin_at_) : "";
}

// Makes clients wait, and peers forward no commands here, until this node has links to all members:
// in its first milliseconds it reaches none. If members are down, the wait ends after a second.
void Member::AwaitPeers(Now now) {
  constexpr int64_t kAwaitedUs = 1'000'000;
  if (AllAreLinked()) return;
  awaits_peers_until_us_ = now.monotonic_us + kAwaitedUs;
  node_driver_->availability().SetStarting(true);
}

void Member::EndAwaitingPeers(Now now) {
  awaits_peers_until_us_ = INT64_MAX;
  node_driver_->availability().SetStarting(false);
  clients_.WakeAt(now.monotonic_us);
}

bool Member::AllAreLinked() const {
  return std::ranges::all_of(node_driver_->node().ring().near(), [this](cluster::NodeId member) {
    return member == node_driver_->options().self || links_.contains(member);
  });
}

// ---- the cluster as clients see it

ClusterMap Member::MapFor(const Session& session) const {
  ClusterMap map;
  for (const cluster::Member& member : node_driver_->node().ring().members()) {
    map.nodes.push_back(NodeFor(member.node, session));
  }
  if (is_formed()) AssignSlots(node_driver_->node().ring(), map);
  return map;
}

std::string Member::AddressOf(cluster::NodeId id) const {
  if (!has_peers())
    return "localhost:" + std::to_string(config_.has_only_tls() ? config_.tls_port : config_.port);
  const auto& listed = options().listed;
  const auto told = client_addresses_.find(id);
  ClientAddress address = id == options().self              ? options().client_address
                          : told != client_addresses_.end() ? told->second
                                                            : ClientAddress{};
  if (const auto at = listed.find(id); at != listed.end()) {
    if (address.host.empty()) address.host = at->second.host;
    if (address.port == 0) address.port = at->second.port;
  }
  if (address.host.empty()) return cluster::Text(id);
  return Text(cluster::NodeAddress{address.host, static_cast<uint16_t>(address.port)});
}

bool Member::AddsUp(const Session& session) const {
  return CameInAt(config_.cluster_client_port, session.endpoint);
}

bool Member::IsVoter(cluster::NodeId id) const {
  if (membership_driver_ == nullptr) return false;
  const cluster::AgreedTopology& agreed = membership_driver_->membership().agreed();
  return agreed.has_stored() && std::ranges::contains(agreed.stored().record.voters, id);
}

ClusterMap::Node Member::NodeFor(cluster::NodeId id, const Session& session) const {
  const ClusterOptions& options = node_driver_->options();
  const bool is_self = id == options.self;
  ClusterMap::Node node{.id = id,
                        .address = {},
                        .is_self = is_self,
                        .healthy = is_self || node_driver_->node().peers().IsHealthy(id),
                        .is_voter = IsVoter(id),
                        .slots = {}};
  const auto told = client_addresses_.find(id);
  if (is_self) node.address = options.client_address;
  if (!is_self && told != client_addresses_.end()) node.address = told->second;
  if (const auto listed = options.listed.find(id); listed != options.listed.end()) {
    node.cluster_port = listed->second.port;
    if (node.address.host.empty()) node.address.host = listed->second.host;
  }
  if (session.endpoint.tls && node.address.tls_port != 0) node.address.port = node.address.tls_port;
  // Clients outside a container network need another host name, and connect to
  // cluster-outside-port. Only the port identifies them, because port forwarding rewrites both
  // addresses of a connection.
  if (CameInAt(config_.cluster_outside_port, session.endpoint))
    node.address.host = config_.cluster_outside_ip;
  return node;
}

// ---- links

void Member::LearnClientAddress(cluster::NodeId peer, ClientAddress address) {
  client_addresses_[peer] = std::move(address);
}

cluster::Acquaintance Member::WhatIsKnownOf(cluster::NodeId peer) const {
  cluster::Acquaintance known{.run = replica_.incarnations().runs().Of(peer)};
  const auto address = client_addresses_.find(peer);
  if (address == client_addresses_.end() || address->second.port == 0) return known;
  std::string host = address->second.host;
  const auto listed = node_driver_->options().listed.find(peer);
  if (host.empty() && listed != node_driver_->options().listed.end()) host = listed->second.host;
  known.at = host + ":" + std::to_string(address->second.port);
  return known;
}

std::optional<std::string> Member::HearOfSelf(cluster::NodeId peer,
                                              const cluster::Acquaintance& told, Now now) {
  const bool is_another =
      told.goes_on && told.run.nonce != replica_.incarnations().runs().own().nonce;
  const bool kept_out = keeps_out();
  const auto linked_us = static_cast<int64_t>(told.linked_ms) * 1000;
  twin_.Hear(peer, is_another ? std::optional(linked_us) : std::nullopt, now.monotonic_us);
  if (is_another) twin_at_ = told.at;
  if (keeps_out()) {
    if (!kept_out) LogWarning("keeps out of the cluster: " + DescribeTwin(twin_at_));
    return DescribeTwin(twin_at_);
  }
  if (kept_out) LogNotice("no other process is this node any more: it comes back to the cluster");
  if (is_another) return "it is still linked with another process that is this node";
  if (replica_.incarnations().RotateIfPast(told.run)) {
    LogWarning(
        "the data of this node are of an earlier time than the cluster has seen it in: a backup "
        "was restored, or a copy of the data has been the node meanwhile. It takes from the others "
        "what it lacks, and what was deleted since goes here too");
  }
  return std::nullopt;
}

void Member::PeerUp(cluster::NodeId peer, Now now) {
  links_[peer] = now.unix_ms();
  twin_.SetLinked(true, now.monotonic_us);
  node_driver_->PeerUp(peer, now);
  if (membership_driver_ != nullptr) membership_driver_->PeerUp(peer);
}

void Member::AfterPeerUp(Now now) {
  if (awaits_peers() && AllAreLinked()) EndAwaitingPeers(now);
}

void Member::PeerDown(cluster::NodeId peer, Now now) {
  links_.erase(peer);
  twin_.SetLinked(!links_.empty(), now.monotonic_us);
  node_driver_->PeerDown(peer, now);
  if (membership_driver_ != nullptr) membership_driver_->PeerDown(peer);
}

bool Member::Tell(cluster::NodeId peer, std::string_view talk) const {
  cluster::Peers& peers = node().peers();
  return links_.contains(peer) && peers.outbox().HasRoom(peer) &&
         peers.SendAnyway(peer, cluster::ReportTalk{talk});
}

bool Member::OnMessage(cluster::NodeId from, const cluster::Message& message, Now now) {
  const cluster::Peers& peers = node().peers();
  if (!peers.IsMember(from)) return false;
  node_driver_->OnMessage(from, message, now);
  if (membership_driver_ != nullptr) membership_driver_->OnMessage(from, message, now);
  return peers.IsMember(from);
}

// ---- the turn

void Member::Tick(Now now) {
  if (!has_peers()) return;
  if (now.monotonic_us >= awaits_peers_until_us_) EndAwaitingPeers(now);
  if (now.monotonic_us >= node_driver_->NextDeadline()) node_driver_->OnTime(now);
  if (membership_driver_ != nullptr && now.monotonic_us >= membership_driver_->NextDeadline())
    membership_driver_->OnTime(now);
}

int64_t Member::NextDeadline() const {
  if (!has_peers()) return INT64_MAX;
  return std::min({awaits_peers_until_us_, node_driver_->NextDeadline(),
                   membership_driver_ == nullptr ? INT64_MAX : membership_driver_->NextDeadline()});
}

void Member::WatchSilence(Now now) {
  if (!has_peers()) return;
  std::map<cluster::NodeId, bool> answers;
  for (const auto& [peer, since] : links_) {
    answers[peer] = node_driver_->node().peers().IsHealthy(peer);
  }
  for (const auto& line : silence_watch_.Observe(answers, now.monotonic_us)) {
    const std::string text =
        "node " + cluster::Text(line.node) + " (" + AddressOf(line.node) + ") " + line.text;
    line.warning ? LogWarning(text) : LogNotice(text);
  }
}

void Member::NoteChange() {
  executor_.NoteChange();
  if (has_peers()) node_driver_->node().NoteUncommitted();
}

bool Member::HasStaged() const {
  return node_driver_->node().has_staged();
}

void Member::Stage(Now now) {
  if (has_peers()) node().BeforeCommit(node_driver_->TimeOf(now));
  if (membership_driver_ != nullptr) membership_driver_->Stage(now);
}

void Member::Committed(bool committed, bool was_synced, Now now) {
  if (!has_peers()) return;
  const bool waited = config_.appendfsync == storage::Durability::kAlways || was_synced;
  node().Committed(committed, /*durable=*/waited && !config_.memory_only(),
                   node_driver_->TimeOf(now));
  const bool was_formed = is_formed();
  const bool adopted =
      membership_driver_ != nullptr && membership_driver_->Committed(committed, now);
  if (adopted) FollowLevels();
  if (adopted && !was_formed) AwaitPeers(now);
}

}  // namespace cartwheel::server
