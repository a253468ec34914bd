#include "server/calls/coordinator.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/replica/prefetcher.h"
#include "server/calls/second_attempt.h"
#include "server/execute/block.h"
#include "server/execute/stored_args.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {
namespace {

void AddTo(OperationRequest& request, std::span<const StoredKey> keys) {
  for (const auto& [database, key] : keys)
    request.keys.push_back({database, request.more_keys.emplace_back(key)});
}

// How often a block may ask for more keys. A script names nearly all of its keys in its first run,
// whether it has declared them or not.
constexpr int kMostRounds = 10;
constexpr std::string_view kAsksForEver =
    "ERR the script uses other keys each time it runs; in a cluster it has to declare them";

// A sloppy blind write must not fail with its read. It then replaces only what this replica has.
CallStage SpareBlindWrite(CoordinatedCall& call, CallStage after_read) {
  if (after_read != CallStage::kHasReply || !IsSloppyBlindWrite(call)) return after_read;
  call.result.reply = {};
  return CallStage::kRun;
}

}  // namespace

Coordinator::Coordinator(cluster::Node& node, cluster::Replica& store, Executor& executor,
                         const Config& config, CallResults& results)
    : node_(node), store_(store), executor_(executor), config_(config), results_(results) {
  node_.SetHeldKeys([this](const cluster::KeyRef& ref) { return holds_.held().contains(ref); });
}

Coordinator::~Coordinator() {
  node_.SetHeldKeys(nullptr);
}

// ---- beginning

std::optional<Run> Coordinator::Begin(const Origin& origin, const Command& command, Args args,
                                      const CallOptions& options, const cluster::SeenOfKeys* seen,
                                      cluster::Time now) {
  if (CarriesJoinedReads(command)) return AnswerJoinedReads(origin, args, options, seen, now);
  CoordinatedCall& call = calls_.Add(origin, command, args, options);
  const CallId id = call.id;
  if (seen != nullptr && !seen->empty()) call.seen = std::make_unique<cluster::SeenOfKeys>(*seen);
  call.ordering = OrderingOf(command, args);
  run_of_beginning_.reset();
  beginning_ = id;
  Advance(call, Parse(call), now);
  beginning_ = 0;
  return run_of_beginning_;
}

Run Coordinator::AnswerJoinedReads(const Origin& origin, Args args, const CallOptions& options,
                                   const cluster::SeenOfKeys* seen, cluster::Time now) {
  const cluster::SeenOfKeys nothing;
  CallResult result{origin, {}};
  ShownEntries shown;
  joined_reads_.Answer(args, options, seen == nullptr ? nothing : *seen, now, result, shown);
  const Run run{.reply_bytes = result.reply.bytes.size()};
  shown.empty() ? results_.push_back(std::move(result))
                : unreleased_.Delay(std::move(result), shown, now);
  return run;
}

// Finds the keys and the operation of a call. Returns its first stage.
CallStage Coordinator::Parse(CoordinatedCall& call) {
  const cluster::Ring& ring = node_.ring();
  if (call.options.levels.writes_in_home && call.ordering != Ordering::kNone &&
      &ring.own_region() != &ring.home_region())
    return call.Fail(ErrorReply(kNoHomeForWrites));
  if (executor_.tagging().has_pause() && UsesUnnamedKeys(*call.command, call.args))
    return call.Fail(ErrorReply(kKeysPaused));
  if (IsBlock(*call.command)) {
    call.access = Access::kUpdate;
    std::vector<size_t> indexes;
    indexes.reserve(call.args.size());
    KeyIndexesOf(*call.command, call.args, indexes);
    for (const size_t index : indexes)
      call.request.keys.push_back({call.options.database, call.args[index]});
    if (call.command->HasTrait(kCarriesStep)) {
      const CallStage next = ParseStep(call);
      constexpr size_t kMostPrefetched = 512;  // more would not stay in the processor's cache
      const std::span<const cluster::KeyRef> keys = call.request.keys;
      store_.prefetcher().Prefetch(keys.first(std::min(keys.size(), kMostPrefetched)));
      return next;
    }
    return indexes.empty() ? CallStage::kBlockIsReady : CallStage::kStart;
  }
  const auto parsed = executor_.Parse(*call.command, call.args, call.options.database, call.request,
                                      call.options.no_touch);
  if (!parsed) return call.Fail(parsed.error());
  call.access = AccessOf(call.request.operation);
  if (call.request.keys.size() == 1)
    call.partitions.assign(1, store_.PartitionOfUsed(call.request.keys[0]));
  return CallStage::kStart;
}

CallStage Coordinator::ParseStep(CoordinatedCall& call) {
  std::vector<cluster::KeyRef>& keys = call.request.keys;
  auto head = StepHead::Decode(call.args[1]);
  if (!head || head->databases.size() != keys.size()) return call.Fail(kNotForwardable);
  for (size_t i = 0; i < keys.size(); ++i) keys[i].database = head->databases[i];
  call.step = std::make_unique<StepHead>(*std::move(head));
  return CallStage::kStart;
}

// ---- from stage to stage

// Takes the call from stage to stage until it waits or ends. `call` may be invalid afterwards.
void Coordinator::Advance(CoordinatedCall& call, CallStage next, cluster::Time now) {
  for (;;) {
    call.Enter(next);
    switch (next) {
      using enum CallStage;
      case kStart: next = Start(call, now); break;
      case kAskForTerm: next = terms_.AskForTerm(call, now); break;
      case kHasTerm: next = terms_.OnHasTerm(call, now); break;
      case kRead: next = reads_.Begin(call, now); break;
      case kHasRead: next = SpareBlindWrite(call, reads_.OnHasRead(call, now)); break;
      case kRun: next = writes_.Run(call, now); break;
      case kWriteSlice: next = writes_.WriteSlice(call, now); break;

      case kParked: return queue_.Park(call);
      case kAwaitsBlock: return terms_.LeaveTerm(call);  // so that it delays no take-over
      case kAwaitsLease: return reads_.AwaitLease(call, now);
      case kAwaitsCopy: return reads_.AwaitCopy(call);
      case kAwaitsWindow: return windows_.Await(call, now);
      case kBlockIsReady: return ready_.push_back(call.id);
      case kIsRelayed: return relays_.push_back(call.id);
      case kNew:
      case kAwaitsQuiet:
      case kAwaitsTerm:
      case kAwaitsReads:
      case kBlockRuns:
      case kAwaitsSlice: return;

      case kHasWritten: return End(call);
      case kHasReply: return Answer(call, now);
    }
  }
}

CallStage Coordinator::Start(CoordinatedCall& call, cluster::Time now) {
  // A script without keys comes here only after it has waited for a moment.
  if (call.request.keys.empty()) return CallStage::kBlockIsReady;
  if (queue_.MustWait(call, now)) return CallStage::kParked;
  // The gateway's view of the owners differs from this node's.
  if (terms_.HasKeysOfOtherTeams(call)) return call.Fail(ErrorReply(kNoDecider));
  if (IsSecondAttempt(call))
    return call.has_fenced_first_attempt ? CallStage::kRead : CallStage::kIsRelayed;
  if (call.only_reads() &&
      freshness_.MayShowGap(*call.command, call.request.keys, call.options.levels))
    return terms_.ReadInHome(call);
  if (call.only_reads()) {
    if (const auto next = reads_.ReadCallLocally(call, now)) return *next;
    call.relay_to = cluster::kNoNode;
    if (terms_.IsSplitByTeam(call)) return CallStage::kIsRelayed;
  }
  if (!call.under_term && reads_.ReadsBlockLocally(call, now)) return CallStage::kBlockIsReady;
  if (call.under_term || terms_.BeginWait(call, now)) return CallStage::kAskForTerm;
  return freshness_.MayWriteBlindly(call) || freshness_.CountsLocally(call) ? CallStage::kRun
                                                                            : CallStage::kRead;
}

void Coordinator::Answer(CoordinatedCall& call, cluster::Time now) {
  if (call.reads.writers.empty() && call.reads.shown.empty()) return End(call);
  NoteRun(call, call.result.reply.bytes.size());
  call.reads.shown.empty() ? dirty_.Delay(std::move(call.result), call.reads.writers, now)
                           : unreleased_.Delay(std::move(call.result), call.reads.shown, now);
  Remove(call);
}

void Coordinator::End(CoordinatedCall& call) {
  if (IsSecondAttempt(call)) EndSecondAttempt(call, store_);
  if (call.stage == CallStage::kHasWritten) {
    NoteRun(call, call.reply_bytes);
  } else {
    if (call.id == beginning_ && !call.result.reply.summary.is_error())
      NoteRun(call, call.result.reply.bytes.size());
    results_.push_back(std::move(call.result));
  }
  Remove(call);
}

void Coordinator::NoteRun(const CoordinatedCall& call, size_t reply_bytes) {
  const Run run{call.under_term ? call.under_term->term : cluster::kNoTerm, reply_bytes};
  call.id == beginning_ ? void(run_of_beginning_ = run)
                        : void(runs_.emplace_back(call.result.origin, run));
}

void Coordinator::Remove(CoordinatedCall& call) {
  terms_.LeaveTerm(call);
  queue_.NoteHasRun(call);
  calls_.Remove(call);
}

// ---- the events that calls wait for

void Coordinator::On(const cluster::ReadDone& done, cluster::Time now) {
  if (CoordinatedCall* const call = reads_.On(done)) Advance(*call, CallStage::kHasRead, now);
}

// Handles the outcome of one write of a call. The write was committed here before its copies were
// sent, so the reply no longer depends on a commit.
void Coordinator::On(const cluster::WriteDone& done, cluster::Time now) {
  PendingWrites::Call* const pending = pending_.On(done);
  if (pending == nullptr) return;

  Reply& reply = pending->result.reply;
  if (pending->failure && (pending->changes || !pending->has_term)) {
    reply = FailedWriteReply(*pending->failure);
  } else if (pending->failure) {
    // The call has changed nothing, so kNoDecider lets its gateway try again. A block gets a
    // final error instead: its script may have published messages, and must not run twice.
    reply = pending->is_block ? ErrorReply(kDeposed) : ErrorReply(kNoDecider);
  }
  if (pending->goes_on == 0) return results_.push_back(std::move(pending->result));
  CoordinatedCall& call = calls_.at(pending->goes_on);
  call.result = std::move(pending->result);
  Advance(call, pending->failure ? call.Finish(false) : WritePhase::OnWritesDone(call, false), now);
}

const CoordinatedCall* Coordinator::NextRelay() {
  if (relays_.empty()) return nullptr;
  const CoordinatedCall& call = calls_.at(relays_.front());
  relays_.pop_front();
  counts_.relayed += call.options.is_at_gateway ? 0 : 1;
  return &call;
}

// A refused call has done nothing, and looks for its way again. The gateway does that for a
// decision.
void Coordinator::On(const ForRelay& relay, CallResult result, cluster::Time now) {
  CoordinatedCall& call = calls_.at(relay.call);
  storage::Check(call.stage == CallStage::kIsRelayed, "a relayed call waits for its result");
  if (IsSecondAttempt(call) && !result.reply.summary.is_error()) {
    call.has_fenced_first_attempt = true;
    return Advance(call, CallStage::kStart, now);
  }
  const bool is_refused = result.reply.summary.status == Status::kRetry && !IsSecondAttempt(call);
  // The holder has waited for an intent for as long as it may keep a call, as during a long flush.
  if (is_refused && call.under_term && ErrorTextOf(result.reply.bytes) == kTooLate.text &&
      !std::ranges::all_of(call.request.keys,
                           [this](const auto& ref) { return holds_.IsFree(ref); }))
    call.under_term->until_us = terms_.EndOfWait(call, now);
  if (is_refused && call.under_term && call.ordering != Ordering::kLinearizable &&
      now.monotonic_us < call.under_term->until_us) {
    call.refused_us = now.monotonic_us;
    return Advance(call, CallStage::kStart, now);
  }
  result.origin = call.result.origin;
  call.result = std::move(result);
  Advance(call, CallStage::kHasReply, now);
}

std::optional<ForRelay> Coordinator::RenewWindow(cluster::NodeId gateway, uint64_t sequence,
                                                 int64_t until_us, cluster::Time now) {
  for (const auto& [id, call] : calls_.all()) {
    const auto* const peer = std::get_if<ForPeer>(&call->result.origin);
    if (peer == nullptr || peer->gateway != gateway || peer->sequence != sequence) continue;
    call->options.until_us = std::max(call->options.until_us, until_us);
    if (call->stage == CallStage::kIsRelayed) return ForRelay{id};
    if (call->stage == CallStage::kAwaitsWindow) windows_.OnWindow(*call, now);
  }
  return std::nullopt;
}

int64_t Coordinator::NextDeadline() const {
  return std::min({reads_.NextDeadline(), windows_.NextDeadline(), holds_.NextDeadline(),
                   terms_.NextDeadline(), unreleased_.NextDeadline(),
                   relays_.empty() ? INT64_MAX : 0});
}

bool Coordinator::Resume(cluster::Time now) {
  if (holds_.TakeHasReleased()) node_.OfferHeldCopies(now);
  if (unreleased_.Work(now)) return true;
  if (calls_.all().empty()) return false;
  const std::vector<CallId> after_leases = reads_.TakeAfterLeases(now);
  for (const CallId id : after_leases) Advance(calls_.at(id), CallStage::kStart, now);
  if (!after_leases.empty()) return true;
  const std::vector<CallId> after_copies = reads_.TakeAfterCopies(now);
  for (const CallId id : after_copies) Advance(calls_.at(id), CallStage::kRead, now);
  const std::vector<OpenKeyWaiters::Waiting> after_quiet = quiet_.TakeDue(now);
  for (const auto& [id, next] : after_quiet) {
    CoordinatedCall& call = calls_.at(id);
    if (call.under_term) call.under_term->until_us = terms_.EndOfWait(call, now);
    Advance(call, next, now);
  }
  const std::vector<CallId> after_blocks = holds_.TakeDue(now);
  for (const CallId id : after_blocks) {
    CoordinatedCall& call = calls_.at(id);
    if (call.under_term) call.under_term->until_us = terms_.EndOfWait(call, now);
    Advance(call, CallStage::kStart, now);
  }
  const std::vector<WindowWaits::Due> after_windows = windows_.TakeDue(now);
  for (const auto& [id, has_window] : after_windows) {
    CoordinatedCall& call = calls_.at(id);
    Advance(call, has_window ? CallStage::kWriteSlice : call.Fail(ErrorReply(kSlicesGivenUp)), now);
  }
  if (!after_copies.empty() || !after_quiet.empty() || !after_blocks.empty() ||
      !after_windows.empty())
    return true;
  const auto ask = [&](CallId id) { Advance(calls_.at(id), CallStage::kAskForTerm, now); };
  if (terms_.AskAgain(ask, now)) return true;
  const std::set<CallId> resumed = queue_.TakeResumed();
  for (const CallId id : resumed) {
    CoordinatedCall& call = calls_.at(id);
    call.reads.failure.reset();
    Advance(call, call.sliced != nullptr ? CallStage::kWriteSlice : CallStage::kStart, now);
  }
  return !resumed.empty();
}

void Coordinator::OnCommit(bool committed) {
  terms_.Trim();
  writes_.Trim();
  pending_.Trim();
  reads_.OnCommit(committed);
  unreleased_.Committed(committed);
}

void Coordinator::Forget(const cluster::SessionContext& session) {
  for (const auto& [id, call] : calls_.all()) call->options.Forget(session);
  pending_.Forget(session);
}

bool Coordinator::HasCallOf(cluster::NodeId gateway, int64_t arrived_by_us) const {
  const auto is_meant = [=](const Origin& origin) {
    const auto* const peer = std::get_if<ForPeer>(&origin);
    return peer != nullptr && peer->gateway == gateway && peer->arrived_us <= arrived_by_us;
  };
  return pending_.HasAny(is_meant) || std::ranges::any_of(calls_.all(), [&](const auto& each) {
           return is_meant(each.second->result.origin);
         });
}

bool Coordinator::HasWriteBefore(cluster::NodeId gateway, uint64_t sequence) const {
  return std::ranges::any_of(calls_.all(), [=](const auto& each) {
    const auto* const peer = std::get_if<ForPeer>(&each.second->result.origin);
    return peer != nullptr && peer->gateway == gateway && peer->sequence < sequence &&
           !each.second->only_reads() && each.second->step == nullptr;
  });
}

// ---- atomic blocks

std::optional<Coordinator::Block> Coordinator::NextBlock(cluster::Time now) {
  while (!ready_.empty()) {
    CoordinatedCall& call = calls_.at(ready_.front());
    ready_.pop_front();
    const auto* const peer = std::get_if<ForPeer>(&call.result.origin);
    if (const auto next = writes_.CheckBeforeRun(call, now)) {
      Advance(call, *next, now);
      continue;
    }
    call.Enter(CallStage::kBlockRuns);
    if (calls_.running_block() == nullptr) calls_.SetRunningBlock(&call);
    return Block{.id = call.id,
                 .command = call.command,
                 .args = call.args,
                 .database = call.options.database,
                 .protocol = call.options.protocol,
                 .keys = call.request.keys,
                 .user = call.options.user,
                 .gateway = peer == nullptr ? node_.self() : peer->gateway,
                 .lane = terms_.LaneOf(call),
                 .concurrency = terms_.ConcurrencyOf(call),
                 .no_touch = call.options.no_touch,
                 .tracks_reads = call.options.tracks_reads && call.options.is_exact,
                 .step = call.step.get(),
                 .term = call.under_term ? call.under_term->term : cluster::kNoTerm};
  }
  return std::nullopt;
}

void Coordinator::EndBlock(CallId id, Reply reply, std::span<const KeyView::Changed> changes,
                           Notices notices, std::span<const StoredKey> undeclared,
                           cluster::Time now) {
  CoordinatedCall& call = calls_.at(id);
  calls_.SetRunningBlock(nullptr);
  AddTo(call.request, undeclared);
  storage::Check(call.stage == CallStage::kBlockRuns, "a block ends once");
  call.result.reply = std::move(reply);
  const CallStage next = terms_.HoldsTerm(call)
                             ? writes_.WriteBlock(call, changes, std::move(notices), now)
                             : call.Fail(kDeposed);
  Advance(call, next, now);
}

void Coordinator::AnswerBlock(CallId id, Reply reply) {
  CoordinatedCall& call = calls_.at(id);
  call.result.reply = std::move(reply);
  call.Enter(call.Finish(/*uncommitted=*/false));
  End(call);
}

void Coordinator::AddKeys(CallId id, std::span<const StoredKey> keys, cluster::Time now) {
  CoordinatedCall& call = calls_.at(id);
  calls_.SetRunningBlock(nullptr);
  if (++call.rounds > kMostRounds) return AnswerBlock(id, ErrorReply(kAsksForEver));
  AddTo(call.request, keys);
  if (call.under_term) call.under_term->until_us = terms_.EndOfWait(call, now);
  call.reads.shown.clear();
  const bool has_term = call.under_term || terms_.BeginWait(call, now);
  Advance(call, has_term ? CallStage::kAskForTerm : CallStage::kRead, now);
}

}  // namespace cartwheel::server
