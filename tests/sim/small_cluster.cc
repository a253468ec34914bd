#include "tests/sim/small_cluster.h"

#include <algorithm>

#include "cluster/base/rendezvous.h"
#include "cluster/ring/moves.h"
#include "cluster/wire/message_codec.h"
#include "server/features/build_features.h"
#include "storage/memory_engine.h"
#include "tests/sim/node.h"
#include "tests/sim/workload.h"

namespace cartwheel::sim {
namespace {

// The other partitions have one owner, so that they cause no messages.
cluster::Topology SmallTopology() {
  cluster::Topology topology{.cluster_id = 1, .n = 3, .members = {}, .owners = {}};
  for (size_t at = 0; at < SmallCluster::kNodes; ++at) {
    topology.members.push_back({.node = SmallCluster::IdOf(at),
                                .address = {.host = "node-" + std::to_string(at), .port = 1}});
  }
  topology.owners = {1, std::vector(cluster::kPartitions, SmallCluster::IdOf(0))};
  SetRow(topology.owners, SmallCluster::partition(),
         std::array{SmallCluster::IdOf(0), SmallCluster::IdOf(1), SmallCluster::IdOf(2)});
  topology.epochs.assign(cluster::kPartitions, 1);
  return topology;
}

std::string TextOfReply(std::string_view reply) {
  if (reply == "$-1\r\n") return "";
  if (reply[0] != '-') reply.remove_prefix(reply[0] == '$' ? reply.find('\n') + 1 : 1);
  return std::string(reply.substr(0, reply.size() - 2));
}

}  // namespace

SmallCluster::SmallCluster(uint64_t seed) : random_state_(seed), records_{SmallTopology()} {
  for (size_t at = 0; at < kNodes; ++at) Restart(at, true);
  while (!AreAllComplete()) {
    PassTime(50'000);
    for (size_t wire = 0; wire < kNodes * kNodes; ++wire) {
      SetLinked(wire / kNodes, wire % kNodes, true);
      while (Peek(wire / kNodes, wire % kNodes)) Deliver(wire / kNodes, wire % kNodes);
    }
  }
}

bool SmallCluster::AreAllComplete() {
  return std::ranges::all_of(members_, [](const Member& each) {
    return each.server->parts().replica.IsComplete(partition());
  });
}

void SmallCluster::Restart(size_t at, bool loses_disk) {
  for (size_t other = 0; other < kNodes; ++other) SetLinked(at, other, false);
  Member& member = members_[at];
  if (member.server != nullptr) std::ignore = member.server->parts().replica.Commit();
  member.server.reset();
  member.calls.clear();
  if (loses_disk) member.engine = storage::NewMemoryEngine();
  server::ServerOptions options;
  options.config.save = "";
  options.config.cluster_move_bandwidth = 0;
  options.stopwatch_us = []() -> int64_t { return 0; };
  server::ClusterOptions& members = options.cluster.emplace();
  members.self = IdOf(at);
  members.boot_nonce = cluster::NextRandom(random_state_);
  members.incarnation = static_cast<uint64_t>(now_us_);
  TakeTopology(&records_[member.epoch - 1], members);
  auto store = cluster::Replica::Open(
      *member.engine,
      {.actor_seed = cluster::NextRandom(random_state_), .ownership = OwnershipOf(members)});
  member.server = std::make_unique<server::Server>(std::move(options), *std::move(store),
                                                   server::BuildFeatures, NowAt(at));
  EndTurn(at);
}

void SmallCluster::Call(size_t at, uint64_t call, const std::vector<std::string>& command) {
  Member& member = members_[at];
  member.paused_until_us = 0;
  server::Session& session = member.server->Connect(
      {.address = "client", .local_address = "node", .loopback = true}, NowAt(at));
  member.calls[session.id] = call;
  member.server->Receive(session, Encode(command), NowAt(at));
  EndTurn(at);
}

void SmallCluster::EndTurn(size_t at) {
  server::Server& server = *members_[at].server;
  server.EndTurn(NowAt(at));
  const std::vector sessions(server.touched().begin(), server.touched().end());
  server.ClearTouched();
  for (server::Session* const session : sessions) {
    if (session->replies.output().empty()) continue;
    answers_.push_back({members_[at].calls.extract(session->id).mapped(), at,
                        TextOfReply(session->replies.output())});
    server.Disconnect(*session);
  }
  server.TakeDatagrams();
  for (size_t to = 0; to < kNodes; ++to) {
    const std::string output = server.TakePeerOutput(IdOf(to));
    for (size_t begin = 0; wires_[at][to].linked && begin < output.size();) {
      const size_t bytes =
          cluster::kFrameHead +
          cluster::PeekFrame(std::string_view(output).substr(begin))->payload.size();
      wires_[at][to].frames.push_back(output.substr(begin, bytes));
      begin += bytes;
    }
  }
}

std::optional<cluster::Message> SmallCluster::Peek(size_t from, size_t to) {
  const Wire& wire = wires_[from][to];
  if (wire.frames.empty() || now_us_ < wire.stalled_until_us || IsPaused(to)) return std::nullopt;
  return cluster::DecodeMessage(*cluster::PeekFrame(wire.frames.front())).value();
}

void SmallCluster::Deliver(size_t from, size_t to) {
  members_[to].server->ReceiveFromPeer(IdOf(from), Peek(from, to).value(), NowAt(to));
  wires_[from][to].frames.pop_front();
  EndTurn(to);
}

void SmallCluster::PassTime(int64_t microseconds) {
  now_us_ += microseconds;
  for (size_t at = 0; at < kNodes; ++at) {
    if (IsPaused(at) || members_[at].server->NextDeadline() > NowAt(at).monotonic_us) continue;
    members_[at].server->Tick(NowAt(at));
    EndTurn(at);
  }
}

void SmallCluster::SetLinked(size_t a, size_t b, bool linked) {
  if (a == b || wires_[a][b].linked == linked) return;
  for (const auto& [at, peer] : {std::pair(a, b), std::pair(b, a)}) {
    wires_[at][peer] = {.linked = linked, .frames = {}};
    server::Server& server = *members_[at].server;
    server.parts().member.node().peers().version().Learn(IdOf(peer), cluster::kNewestProtocol);
    linked ? server.PeerUp(IdOf(peer), NowAt(at)) : server.PeerDown(IdOf(peer), NowAt(at));
    EndTurn(at);
  }
}

void SmallCluster::Move(size_t place) {
  const cluster::Topology& chosen = records_.back();
  const auto row = RowOf(chosen.owners, partition());
  std::vector owners(row.begin(), row.end());
  cluster::MemberStates states;
  for (size_t at = 0; at < kNodes; ++at) {
    if (std::ranges::count(row, IdOf(at)) == 0) owners[place] = IdOf(at);
    cluster::MemberState& state = states[IdOf(at)];
    state.epoch = members_[at].epoch;
    state.linked = state.drained = true;
    state.arrived = driver(at).node().Arrived();
  }
  if (!IsMoving()) SetRow(target_ = chosen.owners, partition(), owners);
  auto next = NextMoves(chosen, target_, states, {.at_once = 1, .levels = {}});
  if (!next) return;
  StampEpochs(chosen, *next, records_.size() + 1);
  records_.push_back(*std::move(next));
}

bool SmallCluster::Adopt(size_t at) {
  if (IsPaused(at) || members_[at].epoch == records_.size()) return false;
  members_[at].epoch = records_.size();
  driver(at).SetTopology(&records_.back(), NowAt(at));
  EndTurn(at);
  return true;
}

std::string SmallCluster::DescribeOwners() const {
  const auto numbers = [](const auto& nodes) {
    std::string text;
    for (const cluster::NodeId node : nodes) text += ' ' + std::to_string(HostOf(node));
    return text;
  };
  const cluster::Topology& latest = records_.back();
  std::string text = "epoch " + std::to_string(records_.size()) + ": owners" +
                     numbers(RowOf(latest.owners, partition()));
  for (const cluster::Move& move : latest.moves) {
    text += ", step " + std::to_string(static_cast<int>(move.step)) + " to" + numbers(move.to);
  }
  return text;
}

}  // namespace cartwheel::sim
