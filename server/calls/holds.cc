#include "server/calls/holds.h"

#include <algorithm>
#include <variant>

#include "cluster/base/stored_name.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "server/text/text.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

using cluster::IntentState;

// The later steps of a block have their keys already. A read with R 1 shows what an owner has.
bool HeedsBlocks(const CoordinatedCall& call) {
  if (call.step != nullptr) return call.step->takes_holds();
  return !(call.only_reads() && call.options.levels.reads_any_owner());
}

// Whether the call must not go on beside any intent. The intent may renew an expiry.
bool NeedsOutcome(const CoordinatedCall& call) {
  return call.ordering_of_client() >= Ordering::kInHome ||
         (IsBlock(*call.command) && call.step == nullptr) ||
         std::holds_alternative<DeleteExpiredOp>(call.request.operation);
}

BlockAge AgeOf(CoordinatedCall& call, cluster::Time now) {
  if (call.step != nullptr) return call.step->age;
  if (call.met_block_ms == 0) call.met_block_ms = now.unix_ms;
  return {.unix_us = (call.met_block_ms + 1) * 1000};
}

bool Covers(const cluster::KeyRef& pattern_key, const cluster::KeyRef& ref) {
  if (cluster::IsBlockRecord(ref.key)) return cluster::FlushedBy(ref.key)[pattern_key.database];
  if (ref.database != pattern_key.database) return false;
  const std::string_view pattern = *cluster::PatternIn(pattern_key.key);
  return pattern == "*" || GlobMatch(pattern, cluster::ClientNameOf(ref.key));
}

}  // namespace

bool Holds::Take(const cluster::KeyRef& ref, const Holder& holder) {
  const auto [at, is_new] = held_.try_emplace(StoredKey(ref.database, ref.key), holder);
  storage::Check(at->second.branch == holder.branch, "a key has one holder");
  if (cluster::PatternIn(ref.key)) pattern_keys_.insert(at->first);
  return is_new;
}

void Holds::Release(const cluster::KeyRef& ref, BranchId branch) {
  const auto found = held_.find(ref);
  if (found != held_.end() && found->second.branch == branch) Erase(found);
}

void Holds::Break(const cluster::KeyRef& ref) {
  const auto found = held_.find(ref);
  if (found == held_.end()) return;
  if (!IsPlanted(Mutation::kPreparesWithoutHold)) broken_.push_back(found->second.branch);
  Erase(found);
}

void Holds::Erase(KeyMap<Holder>::iterator held) {
  pattern_keys_.erase(held->first);
  held_.erase(held);
  ++releases_;
}

bool Holds::AwaitsMoment(const CoordinatedCall& call) {
  if (call.step != nullptr && (call.step->settles() || call.step->kind == StepKind::kRenew))
    return false;
  awaiting_moment_.push_back(call.id);
  return true;
}

bool Holds::MeetsBlock(const cluster::KeyRef& ref) const {
  return held_.contains(ref) || records_.IntentOn(ref) != IntentState::kNone ||
         std::ranges::any_of(pattern_keys_,
                             [&](const auto& key) { return Covers(RefOf(key), ref); });
}

// Returns the keys of other blocks that cover a key of the call, or that such a key covers.
std::vector<StoredKey> Holds::OverlappingKeys(const CoordinatedCall& call) const {
  std::vector<StoredKey> keys;
  for (const StoredKey& pattern_key : pattern_keys_) {
    const cluster::KeyRef pattern = RefOf(pattern_key);
    const uint64_t block = held_.at(pattern_key).branch.block;
    const auto is_covered = [&](const cluster::KeyRef& ref) { return Covers(pattern, ref); };
    if (call.step == nullptr || call.step->branch.block != block) {
      if (std::ranges::any_of(call.request.keys, is_covered)) keys.push_back(pattern_key);
    } else if (std::ranges::count(call.request.keys, pattern) > 0) {
      AddCoveredKeys(pattern, block, keys);
    }
  }
  return keys;
}

// Adds the covered keys that have an intent, or another holder than `block`. The intents of other
// teams are left to their coordinators, as this node may have missed their end.
void Holds::AddCoveredKeys(const cluster::KeyRef& pattern_key, uint64_t block,
                           std::vector<StoredKey>& keys) const {
  for (const auto& [key, holder] : held_) {
    if (holder.branch.block != block && Covers(pattern_key, RefOf(key))) keys.push_back(key);
  }
  const cluster::Partition partition = cluster::PartitionOfKey(pattern_key.key);
  for (const auto& [name, record] : records_.all()) {
    const cluster::KeyRef& ref = record.name.ref;
    if (records_.IntentOn(ref) != IntentState::kNone && Covers(pattern_key, ref) &&
        ring_.teams().AreOfOne(partition, cluster::PartitionOfKey(ref.key)))
      keys.emplace_back(ref.database, ref.key);
  }
}

// A holder of the same age is an earlier attempt of the same block.
std::optional<CallStage> Holds::CheckKeys(CoordinatedCall& call, cluster::Time now) {
  if (!HeedsBlocks(call)) return std::nullopt;
  const std::vector<cluster::KeyRef>& own = call.request.keys;
  const std::vector<StoredKey> overlapping = OverlappingKeys(call);
  std::vector<cluster::KeyRef> of_younger;
  for (size_t i = 0; i < own.size() + overlapping.size(); ++i) {
    const cluster::KeyRef ref = i < own.size() ? own[i] : RefOf(overlapping[i - own.size()]);
    const IntentState intent =
        IsPlanted(Mutation::kWritesPastIntent) ? IntentState::kNone : records_.IntentOn(ref);
    if (intent == IntentState::kPending) return Await(ref, AgeOf(call, now), call.id);
    if (!Passes(call, intent)) return call.Fail(kInDoubt);
    const auto held = held_.find(ref);
    if (held == held_.end() || (call.step != nullptr && held->second.branch == call.step->branch))
      continue;
    if (held->second.age < AgeOf(call, now)) return Await(ref, AgeOf(call, now), call.id);
    of_younger.push_back(ref);
  }
  for (const cluster::KeyRef& ref : of_younger) Break(ref);
  return std::nullopt;
}

// Whether the call may go on, if the intent is not pending. It is sloppy then.
bool Holds::Passes(CoordinatedCall& call, IntentState intent) {
  if (intent == IntentState::kNone) return true;
  const cluster::Levels& levels = call.options.levels;
  const size_t majority = cluster::MajorityOf(levels.n);
  if ((!config_.dyn_undecided && (intent != IntentState::kPassable || NeedsOutcome(call))) ||
      (levels.pr >= majority && levels.pw >= majority))
    return false;
  if (!std::exchange(call.has_passed_intent, true)) {
    ++counts_.sloppy_without_majority;
    counts_.writes_without_majority += call.only_reads() ? 0 : 1;
  }
  return true;
}

// On busy keys each look may find another intent. A validated read soon becomes a block instead.
std::optional<CallStage> Holds::CheckBeforeRead(CoordinatedCall& call, cluster::Time now) {
  constexpr int64_t kMostDeadlines = 30;
  if (!records_.has_intents() || !HeedsBlocks(call) || IsPlanted(Mutation::kReadsPastIntent))
    return std::nullopt;
  for (const cluster::KeyRef& ref : call.request.keys) {
    const IntentState intent = records_.IntentOn(ref);
    if (intent != IntentState::kPending) {
      if (!Passes(call, intent)) return call.Fail(kInDoubt);
      continue;
    }
    const bool has_waited = call.met_block_ms != 0;
    if (call.only_reads() &&
        (HasWaited(call, kMostDeadlines, now) || (has_waited && call.options.wants_version)))
      return call.Fail(ErrorReply(kHoldsLost));
    return Await(ref, BlockAge{}, call.id);
  }
  return std::nullopt;
}

std::optional<CallStage> Holds::CheckAfterRead(CoordinatedCall& call, cluster::Time now) {
  constexpr int64_t kAgainAfterUs = 2'000;
  const IntentState intent = std::exchange(call.reads.intent, IntentState::kNone);
  if (intent == IntentState::kNone || !HeedsBlocks(call) || IsPlanted(Mutation::kReadsPastIntent))
    return std::nullopt;
  if (intent == IntentState::kPending && !HasWaited(call, 1, now)) {
    polling_.emplace_back(now.monotonic_us + kAgainAfterUs, call.id);
    return CallStage::kAwaitsBlock;
  }
  return Passes(call, intent) ? std::nullopt : std::optional(call.Fail(kInDoubt));
}

bool Holds::HasWaited(CoordinatedCall& call, int64_t deadlines, cluster::Time now) const {
  if (call.met_block_ms == 0) call.met_block_ms = now.unix_ms;
  return now.unix_ms > call.met_block_ms + deadlines * config_.dyn_deadline;
}

CallStage Holds::Await(const cluster::KeyRef& ref, BlockAge age, CallId call) {
  storage::Check(MeetsBlock(ref), "a call waits only for a hold or an intent");
  waiting_[StoredKey(ref.database, ref.key)].emplace(age, call);
  return CallStage::kAwaitsBlock;
}

std::vector<CallId> Holds::TakeDue(cluster::Time now) {
  std::vector<CallId> due;
  if (!holds_all_) due.swap(awaiting_moment_);
  for (; NextDeadline() <= now.monotonic_us; polling_.pop_front())
    due.push_back(polling_.front().second);
  const uint64_t changes = releases_ + records_.changes();
  if (std::exchange(looked_at_, changes) == changes) return due;
  // A node that has lost its term may never see an intent end, so its calls look for their way
  // again.
  const bool wakes_all = now.monotonic_us >= wakes_all_us_;
  if (wakes_all) wakes_all_us_ = now.monotonic_us + config_.dyn_deadline * 1000 / 4;
  std::erase_if(waiting_, [&](const auto& each) {
    const auto& [key, calls] = each;
    const auto held = held_.find(key);
    if ((records_.IntentOn(RefOf(key)) == IntentState::kPending && !wakes_all) ||
        (held != held_.end() && held->second.age < calls.begin()->first))
      return false;
    for (const auto& [age, call] : calls) due.push_back(call);
    return true;
  });
  return due;
}

}  // namespace cartwheel::server
