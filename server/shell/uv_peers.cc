#include "server/shell/uv_peers.h"

#include <algorithm>
#include <poll.h>
#include <utility>

#include <fmt/format.h>

#include "cluster/base/node_name.h"
#include "cluster/members/join.h"
#include "cluster/wire/message_codec.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/shell/uv_datagrams.h"
#include "server/shell/uv_loop.h"
#include "server/shell/uv_peer_link.h"
#include "server/shell/uv_peer_listener.h"
#include "server/shell/uv_question.h"
#include "server/shell/uv_watchdog.h"
#include "server/text/log.h"
#include "server/text/process.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

using LinkVerdict = cluster::LinkPair::Verdict;

// While nodes start together, each meets others that are not there yet. That is nobody's trouble.
constexpr int64_t kPatienceUs = 5'000'000;

std::string NameOf(const ClusterMember& member) {
  return fmt::format("node {} ({})", cluster::Text(member.id), member.Address());
}

std::string RunsTwice(cluster::NodeId id) {
  return fmt::format(
      "node {0} runs twice: its data directory was copied, or cluster-self {0} is set in two "
      "places",
      cluster::Text(id));
}

}  // namespace

UvPeers::UvPeers(UvLoop& loop, ClusterConfig config, uint64_t boot_nonce, uint64_t seed)
    : loop_(loop), config_(std::move(config)), seed_(seed) {
  own_ = {.cluster_id = config_.cluster_id,
          .node = config_.self,
          .boot_nonce = boot_nonce,
          .flags = cluster::kRequiredFlags |
                   (cluster::RingHashInUse() == cluster::RingHash::kMd5 ? cluster::kRingOfMd5 : 0),
          .client_port = static_cast<uint16_t>(config_.client_port),
          .client_host = config_.client_host,
          .client_tls_port = static_cast<uint16_t>(config_.client_tls_port)};
  if (config_.forms) {
    own_.node = loop_.server().parts().member.options().self;
    config_.self = own_.node;
  }
  listener_ = std::make_unique<UvPeerListener>(loop, *this);
  datagrams_ = std::make_unique<UvDatagrams>(loop);
}

const ClusterKeys& UvPeers::keys() const {
  return loop_.server().parts().member.keys();
}

cluster::Hello UvPeers::NewHello() const {
  cluster::Hello hello = own_;
  hello.challenge = NewChallenge();
  hello.run_number = loop_.server().parts().replica.incarnations().runs().own().number;
  return hello;
}

cluster::Acquaintance UvPeers::KnownOf(const Peer& peer) const {
  const int64_t now_us = loop_.now().monotonic_us;
  cluster::Acquaintance known = loop_.server().parts().member.WhatIsKnownOf(peer.member.id);
  known.goes_on = peer.links.Living(now_us) == known.run.nonce;
  if (known.goes_on) {
    known.linked_ms = static_cast<uint64_t>(now_us - peer.links.met_us()) / 1000;
  }
  return known;
}

cluster::Acquaintances UvPeers::Known() const {
  cluster::Acquaintances known;
  for (const Peer& peer : peers_) known.emplace(peer.member.id, KnownOf(peer));
  return known;
}

std::vector<cluster::NodeId> UvPeers::MemberIds() const {
  std::vector<cluster::NodeId> ids;
  ids.reserve(config_.members.size());
  for (const ClusterMember& member : config_.members) ids.push_back(member.id);
  return ids;
}

UvPeers::~UvPeers() = default;

std::expected<void, std::string> UvPeers::Start() {
  const int backlog = loop_.server().parts().config.tcp_backlog;
  if (auto done = listener_->Listen(config_.bind, config_.port, backlog); !done) return done;
  const sockaddr_storage address = listener_->address();
  if (auto done = datagrams_->Listen(reinterpret_cast<const sockaddr&>(address)); !done) {
    return std::unexpected(
        fmt::format("cannot listen for the cluster's datagrams (UDP) on {}:{}: {}", config_.bind,
                    config_.port, done.error()));
  }
  watchdog_ = std::make_unique<UvWatchdog>(datagrams_->file());
  if (config_.forms) {
    TakeTopology();
    LogNotice(fmt::format("listens for other nodes on {}:{}", config_.bind, config_.port));
  } else {
    LogNotice(fmt::format("this is {} of {} in the cluster", NameOf(config_.member(config_.self)),
                          config_.members.size()));
    for (const ClusterMember& member : config_.members) {
      if (member.id != config_.self) Add(member);
    }
  }
  return {};
}

void UvPeers::Stop() {
  watchdog_.reset();
  listener_->Stop();
  datagrams_->Stop();
  for (Peer& peer : peers_) peer.link->Stop();
  for (UvQuestion* question : std::exchange(questions_, {})) question->Stop();
}

// ---- members that come and go

void UvPeers::Add(const ClusterMember& member) {
  const auto at = std::ranges::lower_bound(peers_, member.id, {},
                                           [](const Peer& peer) { return peer.member.id; });
  Peer& peer = *peers_.insert(
      at,
      {.member = member, .link = std::make_unique<UvPeerLink>(loop_, *this, member.id, ++seed_)});
  peer.link->SetPlaces(PlacesOf(member));
  peer.link->DialNow();
}

std::vector<cluster::NodeAddress> UvPeers::PlacesOf(const ClusterMember& member) const {
  const MembershipDriver* const members = loop_.server().parts().member.driver();
  if (members != nullptr) return members->membership().places().PlacesOf(member.id);
  return {{.host = member.host, .port = static_cast<uint16_t>(member.port)}};
}

void UvPeers::DialFound() {
  for (const cluster::NodeId id : loop_.server().parts().member.driver()->TakeFound()) {
    const auto peer =
        std::ranges::find(peers_, id, [](const Peer& each) { return each.member.id; });
    if (peer == peers_.end()) continue;
    peer->link->SetPlaces(PlacesOf(peer->member));
    peer->link->DialNow();
  }
}

void UvPeers::Retire(Peer& peer) {
  if (std::exchange(peer.told_up, false)) loop_.server().PeerDown(peer.member.id, loop_.now());
  if (peer.incoming != nullptr) std::exchange(peer.incoming, nullptr)->Close();
  peer.link->Stop();
  retired_.push_back(std::move(peer.link));
}

void UvPeers::TakeTopology() {
  const ClusterOptions& options = loop_.server().parts().member.options();
  const bool other_cluster =
      std::exchange(own_.cluster_id, options.cluster_id) != options.cluster_id;
  config_.members.clear();
  for (const auto& [id, address] : options.listed) {
    config_.members.push_back({.id = id, .host = address.host, .port = address.port});
  }
  std::erase_if(peers_, [&](Peer& peer) {
    const auto still = std::ranges::find(config_.members, peer.member.id, &ClusterMember::id);
    if (!other_cluster && still != config_.members.end()) {
      // A link that stands leads to the member, wherever the record has it now.
      peer.member = *still;
      peer.link->SetPlaces(PlacesOf(peer.member));
      return false;
    }
    Retire(peer);
    return true;
  });
  for (const ClusterMember& member : config_.members) {
    const bool known = std::ranges::any_of(
        peers_, [&member](const Peer& peer) { return peer.member.id == member.id; });
    if (!known && member.id != config_.self) Add(member);
  }
}

void UvPeers::AskAround() {
  constexpr uint64_t kTimeoutMs = 1000;
  for (cluster::Membership::Ask& ask : loop_.server().parts().member.driver()->TakeAsks()) {
    const std::string question = cluster::EncodeJoin(ask.request, keys().join.own);
    std::string frame;
    cluster::AppendFrame(cluster::JoinTalk{question}, frame);
    questions_.insert(UvQuestion::Ask(loop_, *this, ask.to, std::move(frame), kTimeoutMs));
  }
}

std::expected<std::string, std::string> UvPeers::Answer(std::string_view question,
                                                        const std::string& from_host) {
  MembershipDriver* const members = loop_.server().parts().member.driver();
  if (members == nullptr) {
    return std::unexpected("it asks to be let in, and the members are those of cluster-nodes");
  }
  const cluster::Keys& keys = this->keys().join;
  // The answer is made with the key of the question.
  const cluster::Mac* key = &keys.own;
  auto decoded = cluster::DecodeJoin(question, *key);
  if (!decoded && keys.also) {
    key = &*keys.also;
    decoded = cluster::DecodeJoin(question, *key);
  }
  if (!decoded) return std::unexpected(decoded.error());
  const auto* const request = std::get_if<cluster::JoinRequest>(&*decoded);
  if (request == nullptr) return std::unexpected("it answers what nobody asked");
  const cluster::JoinReply reply = members->OnRequest(*request, from_host, loop_.now());
  const std::string answer = cluster::EncodeJoin(reply, *key);
  std::string frame;
  cluster::AppendFrame(cluster::JoinTalk{answer}, frame);
  return frame;
}

void UvPeers::OnQuestionOver(UvQuestion& question, std::string_view answer,
                             const std::string& reason) {
  questions_.erase(&question);
  MembershipDriver* const members = loop_.server().parts().member.driver();
  std::string why = reason;
  if (!answer.empty()) {
    const auto decoded = cluster::DecodeJoin(answer, keys().join.own);
    const auto* const reply = decoded ? std::get_if<cluster::JoinReply>(&*decoded) : nullptr;
    if (reply != nullptr) return members->Replied(question.to(), *reply, loop_.now());
    why = decoded ? "it asks instead of answering" : decoded.error();
  }
  members->NotAnswered(question.to(), loop_.now());
  const std::string line =
      fmt::format("the node at {} cannot be asked: {}", cluster::Text(question.to()), why);
  const bool is_news = told_.IsNews(line, loop_.now().monotonic_us, kPatienceUs);
  if (!members->formed() && is_news) LogWarning(line);
}

void UvPeers::SendDatagrams() {
  for (const cluster::Gossip::Datagram& datagram : loop_.server().TakeDatagrams()) {
    const auto peer =
        std::ranges::find(peers_, datagram.to, [](const Peer& each) { return each.member.id; });
    if (peer == peers_.end()) continue;
    if (const auto& to = peer->link->reached())
      datagrams_->Send(reinterpret_cast<const sockaddr&>(*to), datagram.bytes);
  }
}

// ---- long turns, of this node and of its peers

void UvPeers::BeginTurn(int64_t now_us) {
  if (watchdog_) watchdog_->BeginTurn(now_us);
}

void UvPeers::EndTurn(int64_t now_us) {
  if (!watchdog_) return;
  const int64_t began_us = watchdog_->EndTurn();
  if (began_us != 0 && now_us - began_us >= cluster::kLongWorkUs)
    loop_.server().parts().cluster_calls->OnLongTurn(now_us - began_us, now_us);
  if (now_us >= next_preparation_us_) PrepareForLongWork();
}

void UvPeers::PrepareForLongWork() {
  constexpr int64_t kEveryUs = 250'000;
  constexpr int64_t kStillAtWorkUs = 1'000'000;
  const int64_t now_us = loop_.now().monotonic_us;
  next_preparation_us_ = now_us + kEveryUs;
  cluster::Node& node = loop_.server().parts().member.node();
  UvWatchdog::Audience audience{.notice = node.gossip().OwnNotice(), .key = keys().gossip.own};
  for (const Peer& peer : peers_) {
    const auto worked_at_us = node.peers().health().WorkedAt(peer.member.id);
    peer.link->SetPeerAtWork(worked_at_us && now_us < *worked_at_us + kStillAtWorkUs);
    const auto& address = peer.link->reached();
    if (peer.told_up && address) audience.addresses.push_back(*address);
  }
  watchdog_->SetAudience(std::move(audience));
}

// ---- links

void UvPeers::ReadNow(const UvStream* but) {
  std::vector<UvStream*> sockets;
  std::vector<pollfd> files;
  for (const Peer& peer : peers_) {
    UvStream* const socket = peer.incoming == nullptr ? nullptr : peer.incoming->socket();
    if (socket == nullptr || socket == but) continue;
    sockets.push_back(socket);
    files.push_back({socket->file(), POLLIN, 0});
  }
  if (poll(files.data(), files.size(), 0) <= 0) return;
  for (size_t i = 0; i < files.size(); ++i) {
    if (files[i].revents == POLLIN) sockets[i]->ReadNow();
  }
}

void UvPeers::Flush() {
  Server& server = loop_.server();
  SendDatagrams();
  const std::span<const cluster::NodeId> touched = server.touched_peers();
  for (const cluster::NodeId id : std::vector<cluster::NodeId>(touched.begin(), touched.end())) {
    Peer& peer = Find(id);
    cluster::Outbox& outputs = server.parts().member.node().peers().outbox();
    if (peer.told_up && outputs.MayHoldOutput(id) && loop_.MayHold(peer.held_since_us)) {
      outputs.HoldOutput(id);
      continue;
    }
    peer.held_since_us = 0;
    std::string bytes = server.TakePeerOutput(id);
    // Said before the server heard that it is down: the connection that it was meant for is gone.
    if (!peer.told_up) continue;
    const size_t large = outputs.LargeBacklog(id);
    if (peer.link->unsent_bytes() + bytes.size() > config_.link_sendbuf_limit + large) {
      peer.link->BreakSoon("it does not take what is sent to it, cluster-link-sendbuf-limit");
    } else {
      peer.link->Send(std::move(bytes));
    }
    server.PeerBacklog(id, peer.link->unsent_bytes());
  }
  if (server.parts().member.driver() == nullptr) return;
  if (server.parts().member.driver()->TakeAdopted()) TakeTopology();
  DialFound();
  AskAround();
}

// Where it has to keep out it gives up the links that it has, too.
std::optional<std::string> UvPeers::HearOfSelf(const cluster::Hello& hello) {
  auto refused = loop_.server().parts().member.HearOfSelf(hello.node, hello.known, loop_.now());
  if (!refused || !loop_.server().parts().member.keeps_out()) return refused;
  for (Peer& peer : peers_) {
    if (peer.incoming != nullptr) std::exchange(peer.incoming, nullptr)->Close();
    peer.links.LostIncoming();
    peer.link->BreakSoon(*refused);
    Update(peer, *refused);
  }
  return refused;
}

std::optional<std::string> UvPeers::OnOutgoing(UvPeerLink& link, const cluster::Hello& hello) {
  if (auto refused = HearOfSelf(hello)) return refused;
  Peer& peer = Find(link.id());
  const LinkVerdict verdict = peer.links.OnOutgoing(hello.boot_nonce, loop_.now().monotonic_us);
  if (verdict == LinkVerdict::kCloned) return RunsTwice(hello.node);
  if (verdict == LinkVerdict::kReplacesOther) std::exchange(peer.incoming, nullptr)->Close();
  loop_.server().parts().member.node().peers().version().Learn(hello.node, hello.newest_protocol);
  loop_.server().parts().member.LearnClientAddress(
      hello.node, {hello.client_host, hello.client_port, hello.client_tls_port});
  loop_.server().parts().replica.incarnations().runs().Learn(hello.node,
                                                             {hello.run_number, hello.boot_nonce});
  Update(peer, "it has started anew");
  return std::nullopt;
}

std::optional<std::string> UvPeers::OnIncoming(UvPeerIncoming& connection,
                                               const cluster::Hello& hello) {
  // The connection knows who was a member when it was accepted.
  const bool is_peer = std::ranges::any_of(
      peers_, [&hello](const Peer& each) { return each.member.id == hello.node; });
  if (!is_peer || hello.cluster_id != own_.cluster_id) {
    return "who the members are has changed since it dialled";
  }
  if (auto refused = HearOfSelf(hello)) return refused;
  Peer& peer = Find(hello.node);
  // So that the server hears of the break: what came before on an earlier one may be incomplete.
  cluster::LinkPair without = peer.links;
  const int64_t now_us = loop_.now().monotonic_us;
  const LinkVerdict verdict = without.OnIncoming(hello.boot_nonce, now_us);
  if (verdict == LinkVerdict::kCloned) return RunsTwice(hello.node);
  peer.links.LostIncoming();
  Update(peer, "it has dialled anew");
  if (peer.incoming != nullptr) peer.incoming->Close();
  peer.incoming = &connection;
  peer.links = without;
  if (verdict == LinkVerdict::kReplacesOther) peer.link->BreakSoon("it has started anew");
  return std::nullopt;
}

void UvPeers::OnIncomingReady(cluster::NodeId id) {
  Peer& peer = Find(id);
  peer.link->DialNow();
  Update(peer, "");
}

void UvPeers::OnOutgoingLost(UvPeerLink& link, bool was_established, const std::string& reason) {
  Peer& peer = Find(link.id());
  if (was_established) peer.links.LostOutgoing();
  if (peer.told_up) {
    Update(peer, reason);
  } else {
    LogAttempt(peer, reason);
  }
}

void UvPeers::OnIncomingLost(UvPeerIncoming& connection, cluster::NodeId id,
                             const std::string& reason) {
  Peer& peer = Find(id);
  if (peer.incoming != &connection) return;
  peer.incoming = nullptr;
  peer.links.LostIncoming();
  Update(peer, reason);
}

void UvPeers::OnOutgoingSent(UvPeerLink& link) {
  loop_.server().PeerBacklog(link.id(), link.unsent_bytes());
}

void UvPeers::OnHeard(cluster::NodeId id) {
  Find(id).links.Heard(loop_.now().monotonic_us);
}

void UvPeers::Update(Peer& peer, std::string_view reason) {
  const bool up = peer.links.up();
  if (up == peer.told_up) return;
  peer.told_up = up;
  next_preparation_us_ = 0;
  Server& server = loop_.server();
  if (up) {
    LogNotice(NameOf(peer.member) + " is linked");
    peer.link->OnPeerUp();
    server.PeerUp(peer.member.id, loop_.now());
  } else {
    LogWarning(fmt::format("{} is not linked any more: {}", NameOf(peer.member), reason));
    server.PeerDown(peer.member.id, loop_.now());
  }
  // Last, as it may find out that the connection is of no use.
  if (peer.incoming != nullptr) peer.incoming->SetPeerUp(up);
}

UvPeers::Peer& UvPeers::Find(cluster::NodeId id) {
  const auto found =
      std::ranges::lower_bound(peers_, id, {}, [](const Peer& peer) { return peer.member.id; });
  storage::Check(found != peers_.end() && found->member.id == id, "it is another member");
  return *found;
}

void UvPeers::LogAttempt(const Peer& peer, std::string_view reason) {
  const std::string line =
      fmt::format("node {} ({}) cannot be linked yet: {}", cluster::Text(peer.member.id),
                  cluster::Text(peer.link->dialled()), reason);
  if (told_.IsNews(line, loop_.now().monotonic_us, kPatienceUs)) LogWarning(line);
}

void UvPeers::LogRefused(std::string_view from, std::string_view reason) {
  const std::string line = fmt::format("cluster connection from {} refused: {}", from, reason);
  const bool is_new_there = reason.contains("not yet in a cluster");
  const int64_t patience_us = is_new_there ? kPatienceUs : 0;
  if (told_.IsNews(line, loop_.now().monotonic_us, patience_us)) LogWarning(line);
}

}  // namespace cartwheel::server
