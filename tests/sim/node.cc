#include "tests/sim/node.h"

#include "cluster/base/slot.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/team_store.h"
#include "cluster/wire/frame.h"
#include "cluster/wire/message_codec.h"
#include "server/calls/cluster_calls.h"
#include "server/features/build_features.h"
#include "server/features/search/search.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "storage/check.h"
#include "tests/sim/flat_record.h"

namespace cartwheel::sim {
namespace {

// Nothing takes time inside a turn.
int64_t Stopwatch() {
  return 0;
}

}  // namespace

Node::Node(NodeOptions options)
    : options_(std::move(options)),
      random_(options_.seed),
      machine_(random_.Next(), options_.skew_us) {
  if (!options_.topology) return;
  register_.emplace();
  register_->chosen = {.epoch = 1,
                       .voters = cluster::VotersOf(*options_.topology, {}),
                       .bytes = cluster::EncodeTopology(*options_.topology)};
}

Node::~Node() {
  if (running()) Kill();
}

std::optional<std::string> Node::Boot(int64_t now_us) {
  ++life_;
  inputs_.clear();
  auto engine =
      machine_.OpenEngine(server::StorageSettings(options_.config), options_.config.memory_only());
  if (!engine) return engine.error().message;
  engine_ = *std::move(engine);
  std::optional<server::ClusterOptions> members;
  if (options_.members.size() > 1) {
    members.emplace();
    members->self = NodeIdOf(options_.host);
    members->cluster_id = 1;
    members->boot_nonce = random_.Next();
    members->incarnation = static_cast<uint64_t>(machine_.clock().At(now_us).unix_ms());
    members->members = options_.members;
    members->levels = options_.levels;
    if (options_.seed % 4 == 0) members->long_argument_bytes = 200;  // blocks then go in parts
  }
  std::optional<server::MembershipOptions> membership_options;
  if (options_.topology) {
    const auto topology = cluster::DecodeTopology(register_->chosen.bytes);
    storage::Check(topology.has_value(), "what members agree on can be read");
    const bool is_member = FindMember(*topology, NodeIdOf(options_.host)) != nullptr;
    TakeTopology(is_member ? &*topology : nullptr, *members);
    membership_options.emplace();
    membership_options->stored = register_;
    cluster::Membership::Options& membership = membership_options->membership;
    membership.self = NodeIdOf(options_.host);
    membership.boot_nonce = members->boot_nonce;
    membership.address = options_.topology->members[options_.host].address;
    membership.n = options_.levels.n;
    membership.levels = options_.levels;
    membership.moves_at_once = options_.moves_at_once;
    membership.auto_commit = cluster::AutoCommit::kNo;
  }
  auto store = cluster::Replica::Open(
      *engine_, {.actor_seed = random_.Next(),
                 .may_have_lost_writes = engine_->persistence().damaged_bytes > 0,
                 .start = BeginRun(),
                 .always_durable = options_.config.appendfsync == storage::Durability::kAlways,
                 .ownership = members ? server::OwnershipOf(*members) : cluster::Ownership{}});
  if (!store) return store.error().message;
  server::ServerOptions options{.config = options_.config,
                                .run_id = std::string(40, 'a'),
                                .executable = "cartwheel-server",
                                .pid = 1,
                                .has_helper_threads = false,
                                .seed = random_.Next(),
                                .cluster = std::move(members),
                                .members = std::move(membership_options),
                                .stopwatch_us = Stopwatch,
                                .identity = cluster::DeriveIdentity("the cluster's secret")};
  server_ = std::make_unique<server::Server>(std::move(options), *std::move(store),
                                             server::BuildFeatures, machine_.clock().At(now_us));
  SetSearchSlices(options_.search_slices);
  if (options_.checks_feed)
    feed_checker_.emplace(server_->parts().replica, machine_.clock().At(now_us).unix_ms());
  return std::nullopt;
}

cluster::RunStart Node::BeginRun() {
  const uint64_t nonce = random_.Next();
  if (options_.config.memory_only()) return {.nonce = nonce};
  const auto last = cluster::LoadRunMark(*engine_);
  const std::string before = last ? last->birthmark : std::string();
  const bool is_original = machine_.HasBirthmark(before);
  return {.boot_id = machine_.boot_id(),
          .nonce = nonce,
          .birthmark = machine_.NewBirthmark(before),
          .is_original = is_original,
          .has_torn_log = engine_->persistence().torn_bytes > 0};
}

Node::Output Node::RunTurn(int64_t now_us) {
  const server::Now now = machine_.clock().At(now_us);
  if (server_->NextDeadline() <= now.monotonic_us) server_->Tick(now);
  for (const Input& input : std::exchange(inputs_, {})) {
    std::visit([&](const auto& it) { Handle(it, now); }, input);
  }
  server_->EndTurn(now);
  if (server_->parts().member.driver() != nullptr) {
    if (server_->parts().upkeep.commit_error().empty())
      register_ = server_->parts().member.driver()->membership().TakeState();
    asks_ = server_->parts().member.driver()->TakeAsks();
  }
  Output output = TakeOutput(now);
  if (feed_checker_)
    output.missing_in_feed =
        feed_checker_->AfterTurn(server_->parts().member.ClusterTime(now).unix_ms());
  return output;
}

int64_t Node::NextDeadline() {
  return machine_.clock().TrueTimeOf(server_->NextDeadline());
}

void Node::Handle(const Accepted& input, server::Now now) {
  const std::string address = "10.0.0.1:" + std::to_string(input.connection);
  const auto [at, is_new] = clients_.try_emplace(input.connection);
  server::Session& session =
      server_->Connect({.address = address, .local_address = "10.0.0.2:6379"}, now);
  at->second = {input.connection, &session};
  session.socket.handle = &at->second;
  server_->parts().clients.Touch(session);
}

void Node::Handle(const Received& input, server::Now now) {
  const auto client = clients_.find(input.connection);
  if (client != clients_.end()) server_->Receive(*client->second.session, input.bytes, now);
}

void Node::Handle(const Closed& input, server::Now /*now*/) {
  const auto client = clients_.find(input.connection);
  if (client == clients_.end()) return;
  server_->Disconnect(*client->second.session);
  clients_.erase(client);
}

void Node::Handle(const PeerIsUp& input, server::Now now) {
  std::ignore = server_->parts().member.HearOfSelf(NodeIdOf(input.peer), {.run = input.known}, now);
  server_->parts().replica.incarnations().runs().Learn(NodeIdOf(input.peer), input.run);
  server_->parts().member.node().peers().version().Learn(NodeIdOf(input.peer), input.protocol);
  server_->PeerUp(NodeIdOf(input.peer), now);
}

void Node::Handle(const PeerIsDown& input, server::Now now) {
  server_->PeerDown(NodeIdOf(input.peer), now);
}

void Node::Handle(const FromPeer& input, server::Now now) {
  cluster::FrameReader reader;
  storage::Check(reader.Parse(input.frame) == cluster::FrameReader::Status::kComplete,
                 "frames between nodes are whole");
  const auto message = cluster::DecodeMessage(reader.frame());
  storage::Check(message.has_value(), "nodes send each other what they can decode");
  server_->ReceiveFromPeer(NodeIdOf(input.peer), *message, now);
}

void Node::Handle(const Datagram& input, server::Now now) {
  server_->ReceiveDatagram(input.bytes, now);
}

void Node::Handle(const Operate& input, server::Now now) {
  if (input.what == Operate::What::kRepair) {
    if (!server_->parts().member.has_peers()) return;
    cluster::AntiEntropy& comparisons = server_->parts().member.node().repair().anti_entropy();
    return comparisons.schedule().CompareNow(input.partition, now.monotonic_us);
  }
  server::MembershipDriver* const members = server_->parts().member.driver();
  if (members == nullptr) return;
  switch (input.what) {
    case Operate::What::kReweight:
      members->Request(cluster::ReweightMember{input.node, input.weight}, now);
      return;
    case Operate::What::kLeave: members->Request(cluster::LeaveCluster{input.node}, now); return;
    case Operate::What::kForget: members->Request(cluster::ForgetMember{input.node}, now); return;
    case Operate::What::kCancel: members->Request(cluster::CancelPlan{}, now); return;
    case Operate::What::kCommit: members->Request(cluster::CommitPlan{}, now); return;
    case Operate::What::kRepair: return;
  }
}

const cluster::Topology* Node::topology() const {
  const server::MembershipDriver* const members = server_->parts().member.driver();
  return members == nullptr ? nullptr : members->membership().topology();
}

cluster::JoinReply Node::Answer(const cluster::JoinRequest& request, int64_t now_us) {
  Give(Asked{});
  return server_->parts().member.driver()->OnRequest(request, request.address.host,
                                                     machine_.clock().At(now_us));
}

void Node::Take(const cluster::NodeAddress& from, const cluster::JoinReply* reply, int64_t now_us) {
  Give(Asked{});
  const server::Now now = machine_.clock().At(now_us);
  if (reply != nullptr) return server_->parts().member.driver()->Replied(from, *reply, now);
  server_->parts().member.driver()->NotAnswered(from, now);
}

std::string Node::Report() const {
  const cluster::Node& node = server_->parts().member.node();
  return std::to_string(node.repair().fetcher().progress().partitions) + " come, " +
         std::to_string(node.repair().fetcher().Arrived().size()) + " have arrived, " +
         std::to_string(node.repair().cleanup().partitions_left()) + " go" +
         (node.repair().cleanup().IsDrained() ? ", drained" : "") +
         (server_->parts().member.driver()->membership().roster().Proposer() ==
                  NodeIdOf(options_.host)
              ? ", proposes"
              : "");
}

uint64_t Node::epoch() const {
  const server::MembershipDriver* const members = server_->parts().member.driver();
  return members == nullptr ? 0 : members->membership().agreed().epoch();
}

Node::Output Node::TakeOutput(server::Now now) {
  Output output;
  const std::vector<server::Session*> touched(server_->touched().begin(), server_->touched().end());
  server_->ClearTouched();
  for (server::Session* session : touched) {
    const ConnectionId connection = static_cast<Client*>(session->socket.handle)->connection;
    ToClient to{connection, {}, session->closing()};
    if (session->ending != server::Ending::kNow)
      to.bytes = std::exchange(session->replies.output(), {});
    if (!to.bytes.empty()) server_->Sent(*session, to.bytes.size(), now);
    if (to.closes) {
      server_->Disconnect(*session);
      clients_.erase(connection);
    }
    output.to_clients.push_back(std::move(to));
  }
  for (const cluster::NodeId peer : server_->touched_peers()) {
    output.to_peers.push_back({HostOf(peer), {}});
  }
  for (auto& [peer, bytes] : server_->TakeDatagrams()) {
    output.datagrams.push_back({HostOf(peer), std::move(bytes)});
  }
  for (ToPeer& to : output.to_peers) to.bytes = server_->TakePeerOutput(NodeIdOf(to.peer));
  return output;
}

Node::Output Node::Stop(int64_t now_us) {
  Output output = RunTurn(now_us);

  // Where it fails, the next start takes the writes since the last sync for lost.
  std::ignore = server_->parts().replica.MarkEnd();
  for (const auto& [connection, client] : clients_) {
    output.to_clients.push_back({connection, {}, true});
  }
  EndProcess();
  machine_.NoteStop(now_us);
  return output;
}

void Node::Kill() {
  machine_.Kill();
  EndProcess();
}

void Node::LosePower(int64_t now_us) {
  machine_.LosePower(now_us);
  EndProcess();
}

void Node::EndProcess() {
  feed_checker_.reset();
  server_.reset();
  engine_.reset();
  clients_.clear();
  inputs_.clear();
}

uint64_t Node::sloppy_commands() const {
  const server::CallCounts& counts = server_->parts().cluster_calls->coordinator().counts();
  return counts.sloppy_without_majority + counts.sloppy_by_wish + counts.sloppy_in_upgrade;
}

uint64_t Node::hints() {
  uint64_t count = 0;
  for (const auto& [target, waiting] : server_->parts().replica.hints().waiting())
    count += waiting.hints;
  return count;
}

std::vector<OwedRegister::Debt> Node::Owed() {
  std::vector<OwedRegister::Debt> owed;
  cluster::Hints& hints = server_->parts().replica.hints();
  for (const auto& [target, waiting] : hints.waiting()) {
    for (const cluster::Hint& hint : hints.Next(target, {}, waiting.hints)) {
      const auto parts = cluster::DecodeStoreKey(hint.store_key);
      if (!parts) continue;
      for (const cluster::Dot dot : hint.dots) {
        owed.push_back({std::string(parts->key), HostOf(target), dot});
      }
    }
  }
  return owed;
}

bool Node::Has(const std::string& key, cluster::Dot dot, bool may_be_forgotten) {
  cluster::Replica& store = server_->parts().replica;
  const auto container = FlatRecord(store, key);
  // A hint of a collection that was cut since brings no dots.
  if (store.pages().Find({0, key}) == nullptr &&
      !store.vnodes().HasReceived(cluster::PartitionOfKey(key), dot))
    return false;
  return may_be_forgotten || (container && container->context.Covers(dot));
}

void Node::SetSearchSlices(NodeOptions::SearchSlices slices) {
  if (server_ != nullptr) server_->parts().search.SetSlices(slices.slice_ns, slices.pause_us);
}

}  // namespace cartwheel::sim
