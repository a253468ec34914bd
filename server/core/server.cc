#include "server/core/server.h"

#include <algorithm>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/core/exporter.h"
#include "server/core/importer.h"
#include "server/core/shared_functions.h"
#include "server/core/step_runner.h"
#include "server/data/stored_items.h"
#include "server/peers/gateway.h"
#include "server/peers/membership_driver.h"
#include "server/text/config_text.h"
#include "server/text/errors.h"
#include "server/text/log.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kInspectionPeriodUs = 100'000;
// At most 1,000 expired keys a turn and 100 turns a second are reclaimed: a few percent of one
// core.
constexpr size_t kReclaimBatch = 1000;
constexpr int64_t kReclaimPauseUs = 10'000;
constexpr int64_t kCommitWarningPeriodUs = 1'000'000;
// A few milliseconds' worth of keys deleted to make room.
constexpr size_t kEvictionsPerTurn = 2000;

constexpr std::string_view kProtectedMode =
    "DENIED Cartwheel is running in protected mode: no password is set, so it accepts connections "
    "from "
    "this machine only. Either set one ('requirepass' in the configuration, or CONFIG SET "
    "requirepass "
    "from a connection on this machine), or, on a network you trust, turn the protection off with "
    "'protected-mode no'.";

}  // namespace

Server::Server(ServerOptions options, cluster::LocalStore store, Now now)
    : options_(std::move(options)),
      store_(std::move(store)),
      executor_(store_, watches_, changed_keys_, statistics_, conflicts_, options_.config,
                cluster_keys_.identities, options_.seed),
      started_at_(now),
      last_commit_at_(now),
      random_state_(options_.seed),
      saved_unix_ms_(now.unix_ms()),
      access_(*this, std::move(options_.users), now),
      importer_(std::make_unique<Importer>(*this)),
      exporter_(std::make_unique<Exporter>(*this)) {
  steps_ = std::make_unique<StepRunner>(*this);
  ConfigurePages(options_.config, store_);
  statistics_.commands.resize(CommandTable().size());
  TakeEvictionOptions();
  TakeClusterSecret();
  if (!options_.cluster) {
    functions_ = std::make_unique<SharedFunctions>(*this);
    return;
  }
  gateway_ = std::make_unique<Gateway>(store_, watches_, changed_keys_, executor_, options_.config,
                                       *options_.cluster);
  TakeClusterSecret();
  TakeEvictionOptions();
  functions_ = std::make_unique<SharedFunctions>(*this);
  AwaitPeers(now);
  if (!options_.members) return;
  members_ = std::make_unique<MembershipDriver>(*options_.members, NextRandom(), store_, *gateway_);
}

Server::~Server() = default;

void Server::TakeClusterSecret() {
  cluster_keys_ = ClusterKeysOf(config());
  if (gateway_ != nullptr) {
    gateway_->node().gossip().SetKeys(cluster_keys_.gossip);
  } else if (config().cluster_secret.empty()) {
    cluster_keys_.identities.own = options_.identity;
  }
}

bool Server::HasUncommitted() const {
  return gateway_ == nullptr ? executor_.uncommitted() : gateway_->uncommitted();
}

bool Server::is_formed() const {
  return members_ == nullptr || members_->formed();
}

Session& Server::Connect(Peer peer, Now now) {
  const SessionId id = next_client_id_++;
  Session& session = *(sessions_[id] = std::make_unique<Session>(id, std::move(peer), now));
  access_.LogOut(session);
  session.shakes_hands = session.peer.tls;
  session.is_stranger = !session.authenticated || session.shakes_hands;
  session.levels = default_levels();
  std::string_view refusal;
  if (sessions_.size() > static_cast<size_t>(options_.config.maxclients)) {
    refusal = "ERR max number of clients reached";
  } else if (options_.config.protected_mode && session.authenticated && !session.peer.loopback &&
             !session.peer.unix_socket) {
    refusal = kProtectedMode;
  }
  if (refusal.empty()) {
    ++statistics_.total_connections_received;
  } else {
    ++statistics_.rejected_connections;
    session.writer().Error(refusal);
    Close(session, refusal, true);
  }
  return session;
}

void Server::Receive(Session& session, std::string_view bytes, Now now) {
  session.last_active_us = now.monotonic_us;
  statistics_.total_net_input_bytes += bytes.size();
  ++statistics_.total_reads_processed;
  if (session.closing()) return;
  if (session.input.empty() && !session.held_back()) {
    session.input.Append(bytes.substr(RunRequests(session, bytes, now)));
  } else {
    session.input.Append(bytes);
    if (!session.held_back()) ResumeInput(session, now);
  }
  TakeLateReplies(now);
  // What a transaction has queued is input too: a client could otherwise pile it up without end.
  const size_t gathered = session.input.size() + session.queued_bytes;
  if (gathered > options_.config.client_query_buffer_limit && !session.is_own) {
    ++statistics_.client_query_buffer_limit_disconnections;
    const char* const why = session.held_by_owing() ? "it does not read its replies"
                            : session.held_back()   ? "it sends on behind a request that waits"
                                                    : "its request or transaction is too large";
    LogWarning("client " + session.peer.address + " closed: " + why + " (" +
               std::to_string(gathered) + " bytes wait, see client-query-buffer-limit)");
    Close(session, "", false);
  }
  Touch(session);
}

void Server::EndOfInput(Session& session, Now now) {
  session.input_ended = true;
  if (session.blocked_slot != 0) EndWaitForCopies(session, "");
  session.held_back() ? EndIfBlocked(session, now) : ResumeInput(session, now);
}

void Server::Disconnect(Session& session) {
  if (!session.close_reason.empty()) {
    LogVerbose("client " + session.peer.address + " closed: " + session.close_reason);
  }
  Detach(session);
  if (gateway_ != nullptr) gateway_->Forget(session.seen);
  std::erase(touched_, &session);
  sessions_.erase(session.id);
}

void Server::ReclaimExpired(Now now) {
  // Deletions are writes too; nobody sees an expired key meanwhile.
  if (store_.engine().WritesMustWait() || pause_mode_ != PauseMode::kNone) {
    next_reclaim_us_ = now.monotonic_us + kInspectionPeriodUs;
    return;
  }
  const int64_t started_us = options_.stopwatch_us();
  const Now time = gateway_ == nullptr ? now : gateway_->ClusterTime(now);
  const auto reaped = store_.reaper().Reap(time.unix_ms(), kReclaimBatch);
  statistics_.expired_keys += reaped.size();
  const auto collections = store_.reaper().TakeExpiredCollections();
  for (const auto& [database, key, expire_at] : collections) {
    if (gateway_ != nullptr) gateway_->DeleteExpired({database, key}, expire_at, now);
  }
  const bool has_more = reaped.size() + collections.size() == kReclaimBatch;
  next_reclaim_us_ = now.monotonic_us + (has_more ? kReclaimPauseUs : kInspectionPeriodUs);
  const int64_t took_ms = (options_.stopwatch_us() - started_us) / 1000;
  const int64_t threshold = options_.config.latency_monitor_threshold;
  if (threshold > 0 && took_ms >= threshold) {
    latency_monitor_.Add("expire-cycle", now.unix_s(), took_ms);
  }
}

// What is true of sessions over time rather than at an input: idle, owed too much for too long.
void Server::InspectSessions(Now now) {
  next_inspection_us_ = now.monotonic_us + kInspectionPeriodUs;
  ops_rate_.Sample(statistics_.total_commands_processed, now.monotonic_us);
  input_rate_.Sample(statistics_.total_net_input_bytes, now.monotonic_us);
  output_rate_.Sample(statistics_.total_net_output_bytes, now.monotonic_us);
  access_.LimitStrangers(now);
  total_unsent_ = 0;
  const int64_t timeout_us = options_.config.timeout * 1'000'000;
  for (auto& [id, session] : sessions_) {
    total_unsent_ += session->unsent_bytes();
    CheckOutputLimit(*session, now);
    const bool may_idle = session->subscribed() || session->monitoring || session->waiting() ||
                          session->postponed || session->close_now || session->is_own;
    if (timeout_us > 0 && !may_idle && now.monotonic_us - session->last_active_us > timeout_us) {
      Close(*session, "idle for longer than 'timeout'", false);
    }
  }
}

void Server::CheckOutputLimit(Session& session, Now now) {
  if (session.close_now || session.is_own) return;
  const size_t owed = session.unsent_bytes();
  constexpr size_t kMostForStranger = 64UL << 10;
  if (owed > kMostForStranger && session.is_stranger && MustAuthenticate(session))
    return Close(session, "it sends many requests without a password", false);
  const OutputLimit& limit =
      options_.config.client_output_buffer_limit[static_cast<size_t>(session.client_class())];
  if (limit.soft == 0 || owed <= limit.soft) {
    session.over_soft_limit_since_us = 0;
  } else if (session.over_soft_limit_since_us == 0) {
    session.over_soft_limit_since_us = now.monotonic_us;
  }
  const bool over_hard = limit.hard != 0 && owed > limit.hard;
  const bool over_soft =
      session.over_soft_limit_since_us != 0 &&
      now.monotonic_us - session.over_soft_limit_since_us > limit.soft_seconds * 1'000'000;
  if (!over_hard && !over_soft) return;
  ++statistics_.client_output_buffer_limit_disconnections;
  LogWarning("client " + session.peer.address + " closed: it does not read its replies (" +
             std::to_string(owed) + " bytes wait, see client-output-buffer-limit)");
  Close(session, "", false);
}

void Server::EndTurn(Now now) {
  TakeLateReplies(now);
  if (members_ != nullptr) members_->Stage(now);
  const auto committed = Commit(now);
  FinishTurnInCluster(committed.has_value(), now);
  FinishSaves(committed, now);
  if (shutdown_ == ShutdownPhase::kDrains) DrainForShutdown(now);
  evictions_left_ = kEvictionsPerTurn;
  TendSharedRoom(now);
  WatchWritesWait(now);
  // No range loop: closing one session can touch another.
  for (size_t i = 0; i < touched_.size(); ++i) {
    touched_[i]->data_replies.clear();
    CheckOutputLimit(*touched_[i], now);
  }
  const auto take_own = [](Session* session) {
    return session->is_own && std::exchange(session->touched, false);
  };
  if (std::erase_if(touched_, take_own) > 0) WakeTransfers();
}

storage::Result<void> Server::Commit(Now now) {
  const bool had_changes = HasUncommitted();
  const int64_t started_us = options_.stopwatch_us();
  access_.Stage();
  store_.KeepBorrowed(steps_->paused());
  const auto committed = store_.Commit();
  if (committed) access_.Committed();
  executor_.OnCommit();
  if (!committed) {
    ++statistics_.commit_failures;
    slices_from_us_ = now.monotonic_us + kInspectionPeriodUs;
    commit_error_ = committed.error().message;
    if (now.monotonic_us - kCommitWarningPeriodUs >= last_commit_warning_us_) {
      last_commit_warning_us_ = now.monotonic_us;
      LogWarning("the data directory failed, clients get MISCONF: " + commit_error_);
    }
    FailReplies(committed.error());
    functions_->OnCommitFailed();
    // What watchers were told, and when their keys expire, came from the batch that is gone.
    watches_.TouchIf([](const cluster::KeyRef&) { return true; });
    return committed;
  }
  if (!had_changes) return committed;
  // One that is full writes nothing that could fail; it is no better for that.
  if (gateway_ == nullptr || !gateway_->node().is_full()) commit_error_.clear();
  last_commit_at_ = now;
  const int64_t took_us = options_.stopwatch_us() - started_us;
  ++statistics_.commits;
  statistics_.commit_microseconds += took_us;
  const int64_t threshold = options_.config.latency_monitor_threshold;
  if (threshold > 0 && took_us / 1000 >= threshold) {
    latency_monitor_.Add("commit", now.unix_s(), took_us / 1000);
  }
  return committed;
}

// What was answered but not stored was never answered. A failed write loses this turn's changes, so
// that reads before them stand; after a failed read no reply about data is trusted.
void Server::FailReplies(const storage::Error& error) {
  if (IsPlanted(Mutation::kAnswersFailedCommits)) return;
  const std::string text =
      "MISCONF the data directory failed and nothing of this command was kept: " + error.message;
  FailLateReplies(text, error.of_read);
  for (Session* session : touched_) {
    std::string kept;
    size_t at = 0;
    for (const Session::DataReply& reply : session->data_replies) {
      if (!error.of_read && !reply.uncommitted) continue;
      kept.append(session->output, at, reply.begin - at);
      resp::ReplyWriter(kept, session->protocol).Error(text);
      statistics_.CountError(text);
      at = reply.end;
    }
    if (at == 0) continue;
    kept.append(session->output, at);
    session->output = std::move(kept);
  }
}

void Server::Touch(Session& session) {
  if (std::exchange(session.touched, true)) return;
  touched_.push_back(&session);
}

void Server::ClearTouched() {
  for (Session* session : touched_) session->touched = false;
  touched_.clear();
}

void Server::Close(Session& session, std::string_view reason, bool after_reply) {
  if (session.close_reason.empty()) session.close_reason = reason;
  bool& how = !after_reply           ? session.close_now
              : session.late.empty() ? session.close_after_reply
                                     : session.close_behind_late;
  how = true;
  if (session.blocked_slot != 0) EndWaitForCopies(session, "");  // it takes no item any more
  Detach(session);
  Touch(session);
}

// Takes the session out of everything that refers to it but the list of sessions.
void Server::Detach(Session& session) {
  Release(session);
  SetMonitoring(session, false);
  pub_sub_.UnsubscribeAll(session);
  watches_.UnwatchAll(session);
}

void Server::ResetTransaction(Session& session) {
  session.in_transaction = false;
  session.transaction_failed = false;
  session.queue.clear();
  session.queued_bytes = 0;
  watches_.UnwatchAll(session);
}

void Server::SetMonitoring(Session& session, bool on) {
  if (session.monitoring == on) return;
  session.monitoring = on;
  on ? ++monitor_count_ : --monitor_count_;
}

uint64_t Server::NextRandom() {
  return cluster::NextRandom(random_state_);
}

}  // namespace cartwheel::server
