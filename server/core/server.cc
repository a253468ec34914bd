#include "server/core/server.h"

#include <algorithm>
#include <utility>

#include "cluster/base/time.h"
#include "cluster/wire/message_codec.h"
#include "server/blocks/spanning/spanning_blocks.h"
#include "server/calls/local_calls.h"
#include "server/client/client_eviction.h"
#include "server/core/thread_reads.h"
#include "server/execute/stored_items.h"
#include "server/peers/node_driver.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kInspectionPeriodUs = 100'000;

}  // namespace

Server::Server(ServerOptions options, cluster::Replica replica, FeatureBuilder build_features,
               Now now)
    : options_(std::move(options)),
      replica_(std::move(replica)),
      telemetry_(options_.config, options_.stopwatch_us, now),
      clients_(options_.config, telemetry_.statistics(), replica_.feed()),
      executor_(replica_, telemetry_.statistics(), telemetry_.conflicts(), options_.config,
                cluster_keys_.identities, options_.seed),
      member_({options_.cluster, options_.members, options_.identity, options_.seed},
              options_.config, cluster_keys_, replica_, executor_, clients_, now),
      calls_(NewCalls()),
      cluster_calls_(dynamic_cast<ClusterCalls*>(calls_.get())),
      access_(options_.config, replica_, member_, clients_, std::move(options_.users), now),
      lifecycle_(member_, cluster_calls_, clients_),
      pauses_(replica_.engine(), member_, access_, lifecycle_, clients_),
      space_(options_.config, replica_, member_, pauses_, telemetry_.statistics(), options_.seed),
      subscribers_(options_.config, member_, clients_, space_, cluster_calls_),
      traces_(options_.config, member_, subscribers_, clients_, telemetry_),
      invoker_(parts_, executor_),
      blocks_(PartsOfBlocks(), replica_, executor_),
      functions_(replica_.engine(), member_, blocks_),
      spanning_(cluster_calls_ == nullptr
                    ? nullptr
                    : std::make_unique<SpanningBlocks>(PartsOfBlocks(), replica_, executor_,
                                                       blocks_, *cluster_calls_, options_.seed)),
      scripts_(options_.config, blocks_, functions_, replica_, member_, clients_, telemetry_,
               traces_, cluster_calls_, spanning_.get()),
      transactions_(options_.config, clients_, telemetry_, invoker_, scripts_, cluster_calls_),
      dispatcher_(parts_, invoker_, turn_),
      upkeep_(options_.config, replica_, member_, clients_, *calls_, space_, pauses_, telemetry_,
              now),
      turn_(NewTurnParts()),
      features_(build_features(*this, PartsOfCore(), turn_, now)),
      parts_{PartsOfCore(), features_->parts()} {
  executor_.TellEvents(clients_.notifications());
  executor_.UseStopwatch(telemetry_.stopwatch());
  ConfigurePages(options_.config, replica_);
}

Server::~Server() = default;

std::unique_ptr<Calls> Server::NewCalls() {
  if (member_.has_peers())
    return std::make_unique<ClusterCalls>(options_.config, member_, replica_, executor_, clients_,
                                          telemetry_, options_.seed);
  return std::make_unique<LocalCalls>(replica_, executor_, clients_, telemetry_, options_.seed);
}

CoreParts Server::PartsOfCore() {
  return {options_, options_.config, replica_,       telemetry_,   clients_,
          member_,  access_,         tls_,           lifecycle_,   pauses_,
          space_,   *calls_,         cluster_calls_, blocks_,      functions_,
          scripts_, transactions_,   upkeep_,        subscribers_, spanning_.get()};
}

TurnParts Server::NewTurnParts() {
  TurnParts turn;
  turn.Add(access_, pauses_, space_, functions_);
  if (!member_.has_peers()) return turn;
  turn.Add(subscribers_, traces_, scripts_.long_scripts(), *spanning_);
  turn.Claim<cluster::TellUsers>(access_);
  turn.Claim<cluster::TellSubscribers, cluster::SubscribersKnown, cluster::Published>(subscribers_);
  turn.Claim<cluster::TellSubscribers, cluster::Monitored, cluster::SlowCall>(traces_);
  turn.Claim<cluster::TellLibrary>(functions_);
  turn.Claim<cluster::AskScript, cluster::TellScript, cluster::ForgetScripts>(scripts_);
  turn.Claim<cluster::LongScript, cluster::KillScript>(scripts_.long_scripts());
  return turn;
}

BlockSession::Parts Server::PartsOfBlocks() {
  return {options_.config, invoker_, clients_, subscribers_, telemetry_, access_, space_, member_};
}

// ---- clients

Session& Server::Connect(Endpoint endpoint, Now now) {
  Session& session = clients_.Add(std::move(endpoint), now);
  session.levels = member_.default_levels();
  const std::string_view refusal = access_.Admit(session);
  Statistics& statistics = telemetry_.statistics();
  ++(refusal.empty() ? statistics.total_connections_received : statistics.rejected_connections);
  if (refusal.empty()) return session;
  session.writer().Error(refusal);
  clients_.Close(session, refusal, true);
  return session;
}

void Server::Receive(Session& session, std::string_view bytes, Now now) {
  session.last_active_us = now.monotonic_us;
  telemetry_.statistics().total_net_input_bytes += bytes.size();
  ++telemetry_.statistics().total_reads_processed;
  if (session.socket.is_on_io_thread) ++telemetry_.statistics().io_threaded_reads_processed;
  if (session.closing()) return;
  upkeep_.NoteInput(now);
  dispatcher_.Receive(session, bytes, now);
  AdvanceCalls(now);
  dispatcher_.LimitInput(session);
  clients_.Touch(session);
}

void Server::Disconnect(Session& session) {
  calls_->Forget(session);
  if (spanning_ != nullptr) spanning_->Forget(session.seen);
  clients_.Remove(session);
}

std::unique_ptr<ThreadReads> Server::NewThreadReads() {
  return std::make_unique<ThreadReads>(parts_, executor_);
}

// A reply from other nodes may let a block run here, and a block that ends may make a reply known.
void Server::AdvanceCalls(Now now) {
  if (cluster_calls_ == nullptr) return;
  do {
    cluster_calls_->TakeReplies(now);
  } while (scripts_.RunCoordinated(now) || spanning_->Work(now));
}

// ---- other members

void Server::PeerUp(cluster::NodeId peer, Now now) {
  if (!member_.has_peers()) return;
  member_.PeerUp(peer, now);
  cluster_calls_->PeerUp(now);
  turn_.PeerUp(peer, now);
  member_.AfterPeerUp(now);
}

void Server::PeerDown(cluster::NodeId peer, Now now) {
  if (!member_.has_peers()) return;
  member_.PeerDown(peer, now);
  cluster_calls_->PeerDown(peer, now);
  turn_.PeerDown(peer, now);
}

// The replies that follow from it are taken at the end of the turn, for all messages at once.
void Server::ReceiveFromPeer(cluster::NodeId peer, const cluster::Message& message, Now now) {
  if (!member_.has_peers() || !member_.OnMessage(peer, message, now)) return;
  upkeep_.NoteInput(now);
  cluster_calls_->OnMessage(peer, message, now);
  turn_.On(peer, message, now);
}

size_t Server::PrefetchForPeers(std::string_view frames) {
  constexpr size_t kFramesAhead = 16;
  const size_t looked_at = cluster::LookAhead(frames, kFramesAhead, ahead_);
  if (ahead_.keys.size() > 1) {  // a single key gains nothing
    replica_.prefetcher().Prefetch(ahead_.keys);
    replica_.prefetcher().PrefetchPagesOfCommands(
        [this](size_t key) { return ahead_.arguments[key]; });
  }
  return std::max<size_t>(looked_at, 1);
}

void Server::PeerBacklog(cluster::NodeId peer, size_t unsent_bytes) {
  if (member_.has_peers()) member_.node().peers().outbox().SetBacklog(peer, unsent_bytes);
}

std::span<const cluster::NodeId> Server::touched_peers() const {
  return !member_.has_peers() ? std::span<const cluster::NodeId>()
                              : member_.node().peers().outbox().touched();
}

void Server::ReceiveDatagram(std::string_view bytes, Now now) {
  if (member_.has_peers()) member_.node().gossip().OnDatagram(bytes, now.monotonic_us);
}

std::vector<cluster::Gossip::Datagram> Server::TakeDatagrams() {
  if (!member_.has_peers()) return {};
  return member_.node().gossip().TakeDatagrams();
}

std::string Server::TakePeerOutput(cluster::NodeId peer) {
  return !member_.has_peers() ? std::string() : member_.node().peers().outbox().TakeOutput(peer);
}

// ---- time

void Server::Tick(Now now) {
  upkeep_.TickEngine(now);
  turn_.Tick(now);
  member_.Tick(now);
  calls_->Tick(now);
  upkeep_.WorkOnPages(blocks_.paused(), now);
  AdvanceCalls(now);
  if (blocks_.paused()) {
    scripts_.Resume(now);
    AdvanceCalls(now);
  }
  if (!blocks_.paused()) calls_->ServeBlocked(now);
  dispatcher_.Wake(now);
  upkeep_.ReclaimExpired(now);
  if (now.monotonic_us < next_inspection_us_) return;
  next_inspection_us_ = cluster::NextBeat(now.monotonic_us, kInspectionPeriodUs);
  telemetry_.SampleRates(now);
  clients_.Inspect(now);
  EvictLargestClients(options_.config, clients_, telemetry_.statistics());
  turn_.Inspect(now);
}

int64_t Server::NextDeadline() const {
  if (blocks_.paused()) return 0;
  return std::min({next_inspection_us_, upkeep_.NextDeadline(), turn_.NextDeadline(),
                   member_.NextDeadline(), calls_->NextDeadline(),
                   pauses_.is_stalled() ? INT64_MAX : clients_.NextDeadline()});
}

// ---- the end of a turn

void Server::EndTurn(Now now) {
  AdvanceCalls(now);
  turn_.BeforeCommit(now);
  const auto committed = Commit(now);
  const storage::Error* const failure = committed ? nullptr : &committed.error();
  turn_.AfterCommit(failure, now);
  member_.Committed(committed.has_value(), committed && committed->was_synced, now);
  turn_.AfterCopies(failure, now);
  calls_->Committed(committed.has_value(), now);
  AdvanceCalls(now);
  lifecycle_.Drain(blocks_.paused(), now);
  upkeep_.WatchWritesWait(now);
  turn_.EndTurn(clients_.EndTurn(now), now);
}

// A failed write loses the changes of this turn, so the replies before them stand. After a failed
// read no reply about data is trusted.
storage::Result<cluster::Replica::Committed> Server::Commit(Now now) {
  clients_.BeforeCommit();
  member_.Stage(now);
  const bool had_changes = member_.HasUncommitted();
  const int64_t began_us = telemetry_.stopwatch()();
  upkeep_.NoteWorkDone(began_us);
  replica_.foreign().KeepBorrowed(blocks_.paused());
  auto committed = replica_.Commit();
  executor_.OnCommit();
  if (committed) {
    if (had_changes) upkeep_.NoteCommit(telemetry_.stopwatch()() - began_us, now);
  } else {
    const storage::Error& error = committed.error();
    upkeep_.NoteFailedCommit(error, now);
    if (!IsPlanted(Mutation::kAnswersFailedCommits)) {
      clients_.FailReplies(
          "MISCONF the data directory failed and nothing of this command was kept: " +
              error.message,
          error.of_read);
    }
  }
  clients_.AfterCommit();
  return committed;
}

}  // namespace cartwheel::server
