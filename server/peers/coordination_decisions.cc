// Calls under a term: how they get it, when they may decide, and what a majority has to store.
#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "server/data/step.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/coordination.h"
#include "server/session/key_map.h"
#include "storage/mutation.h"

namespace cartwheel::server {

using cluster::kNoTerm;

// Returns false if the call is no decision, or is one already.
bool Coordination::BeginDecision(Call& call, cluster::Time now) {
  if (call.decision != nullptr || call.ordering < Ordering::kLikeKey || call.request.keys.empty())
    return false;
  const cluster::KeyRef& ref = call.request.keys[0];
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (call.ordering != Ordering::kLinearizable && !store_.IsDecided(ref, partition)) return false;
  if (!node_.deciders().AreInUse(partition) || !node_.in_cluster()) return false;
  // With the half that its read may take, that leaves time to go on without a decider.
  const int64_t until_us = now.monotonic_us + config_.dyn_deadline * 1000 * 2 / 5;
  call.decision = std::make_unique<Decision>(Decision{partition, until_us});
  AskForTerm(call, now);
  return true;
}

void Coordination::AskForTerm(Call& call, cluster::Time now) {
  LeaveTerm(call);
  call.failed_read.reset();
  Decision& decision = *call.decision;
  decision.agreed.clear();
  cluster::Deciders& deciders = node_.deciders();
  const bool is_plain = call.ordering != Ordering::kLinearizable;
  if (!deciders.ReachesMajority(decision.partition, is_plain) || (is_plain && node_.is_full()))
    return GoOnUndecided(call, kNoMajority, now);
  // The gateway knows other owners than this node does.
  if (!is_plain && !store_.Owns(decision.partition)) return Fail(call, kNoDecider);
  decision.term = deciders.Enter(decision.partition, call.id, decision.until_us, now);
  if (decision.term != kNoTerm) ReadAgain(call, now);
}

bool Coordination::TakeAdmitted(cluster::Time now) {
  const auto admitted = node_.deciders().TakeAdmitted();
  for (const auto& [id, term] : admitted) {
    Call& call = *calls_.at(id);
    call.decision->term = term;
    term == kNoTerm ? GoOnUndecided(call, kNoDecider, now) : ReadAgain(call, now);
  }
  return !admitted.empty();
}

void Coordination::LeaveTerm(const Call& call) {
  if (std::exchange(call.decision->term, kNoTerm) != kNoTerm)
    node_.deciders().Leave(call.decision->partition);
}

// Plain writes never depend on a majority.
void Coordination::GoOnUndecided(Call& call, std::string_view error, cluster::Time now) {
  if (call.ordering == Ordering::kLinearizable && !config_.dyn_undecided) return Fail(call, error);
  ++counts_.undecided_writes;
  LeaveTerm(call);
  call.decision.reset();
  call.ordering = Ordering::kMerges;
  call.failed_read.reset();
  Start(call, now);
}

// Looks at a decision whose reads are over. If this or MayDecide returns false, the call has begun
// again or is gone.
bool Coordination::HasMajority(Call& call, cluster::Time now) {
  const Decision& decision = *call.decision;
  if (!node_.deciders().Holds(decision.partition, decision.term)) {
    AskForTerm(call, now);
    return false;
  }
  const bool is_clients_level =
      call.failed_read && call.access == Access::kUpdate &&
      std::cmp_greater(call.failed_read->needed, cluster::MajorityOf(call.terms.levels.n));
  if (!call.failed_read || is_clients_level) return true;
  GoOnUndecided(call, kNoDecider, now);
  return false;
}

bool Coordination::MayDecide(Call& call, cluster::Time now) {
  if (call.decision == nullptr) return true;
  if (!HasMajority(call, now)) return false;
  const bool is_plain = call.ordering != Ordering::kLinearizable;
  // A script that is paused has read its keys, and is going to write them.
  const Decision* const paused =
      running_ == 0 || IsStep(*call.command) ? nullptr : calls_.at(running_)->decision.get();
  const bool is_busy = paused != nullptr && paused->partition == call.decision->partition;
  if (!is_plain && (is_busy || MayBeHeldStill(call, now))) {
    Fail(call, kNoDecider);
    return false;
  }
  if (is_busy || !node_.deciders().ReachesMajority(call.decision->partition, is_plain)) {
    GoOnUndecided(call, kNoMajority, now);
    return false;
  }
  ++counts_.decisions;
  return true;
}

// Whether a lock has expired by this clock, but perhaps not by that of the decider that gave it.
bool Coordination::MayBeHeldStill(const Call& call, cluster::Time now) {
  const auto is_in_doubt = [&](const cluster::Version& version) {
    return version.is_decided() &&
           !cluster::IsMadeIn(call.decision->term, version.value_dot.number) &&
           cluster::IsExpired(version.expire_at, now.unix_ms) &&
           !cluster::IsExpired(version.expire_at, now.unix_ms - cluster::HybridClock::kMaxOffsetMs);
  };
  return std::ranges::any_of(call.request.keys, [&](const cluster::KeyRef& ref) {
    return store_.IsDecided(ref, call.decision->partition) &&
           std::ranges::any_of(store_.container().versions, is_in_doubt);
  });
}

// A reply also rests on the keys that stay as they are. Their last decision may be under way still,
// or of an earlier term.
void Coordination::AddConfirmations(Call& call, Plan& plan) {
  if (call.decision == nullptr) return;
  Decision& decision = *call.decision;
  decision.changes = !plan.empty();
  if (plan.size() == call.request.keys.size() || IsPlanted(Mutation::kSaysNoAtOnce)) return;
  std::set<cluster::KeyRef, KeyBefore> planned;
  for (const Planned& each : plan) planned.insert(call.request.keys[each.key]);
  for (size_t key = 0; key < call.request.keys.size(); ++key) {
    const cluster::KeyRef& ref = call.request.keys[key];
    if (TermOf(call, key) == kNoTerm || !planned.insert(ref).second ||
        !store_.IsDecided(ref, decision.partition))
      continue;
    const cluster::Container& record = store_.container();
    const bool is_settled =
        cluster::TermOf(record.decision) == decision.term && decision.agreed[key] == record.context;
    if (!is_settled) plan.push_back({key, {}});
  }
}

cluster::Term Coordination::TermOf(const Call& call, size_t key) {
  const bool is_decided =
      call.decision != nullptr &&
      cluster::PartitionOfKey(call.request.keys[key].key) == call.decision->partition;
  return is_decided ? call.decision->term : kNoTerm;
}

cluster::LocalStore::Deciding Coordination::Deciding(const Call& call) {
  if (call.decision == nullptr) return {store_, 0, kNoTerm};
  return {store_, call.decision->partition, call.decision->term};
}

}  // namespace cartwheel::server
