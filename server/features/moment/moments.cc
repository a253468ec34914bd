#include "server/features/moment/moments.h"

#include <algorithm>

#include "cluster/coordinator/node.h"
#include "server/blocks/block_runner.h"
#include "server/calls/cluster_calls.h"
#include "server/features/moment/piece_maker.h"
#include "server/stats/statistics.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

cluster::NodeId CoordinatorOfPartition(const cluster::Node& node, cluster::Partition partition) {
  return node.routing().CoordinatorOf({0, cluster::PatternKey(partition, "")});
}

}  // namespace

// This node's share of one moment.
struct Moments::Share {
  enum class State : uint8_t { kDrains, kDrained, kFreezes, kFrozen, kResumed, kOver };

  MomentStep hold;
  int64_t holds_until_us = 0;
  State state = State::kDrains;
  std::optional<cluster::RequestId> writes{};  // those before it have to end
  std::optional<FrozenRecords> records{};
  std::optional<PieceMaker> maker{};
  ChangeJournal::Mark mark{};
  Base base{};
  std::vector<FrozenPartition> partitions{};

  bool holds_writes() const { return state < State::kResumed; }
};

Moments::Moments(const Member& member, cluster::Replica& replica, ClusterCalls* calls,
                 const BlockRunner& blocks, const Statistics& statistics, uint64_t seed)
    : member_(member),
      replica_(replica),
      calls_(calls),
      blocks_(blocks),
      statistics_(statistics),
      post_(member, seed / 2 + kMailboxOfJobs + 1) {}

Moments::~Moments() {
  replica_.records().SetWatcher(nullptr);
}

// ---- changes

void Moments::BeforeChange(std::string_view store_key) {
  if (cluster::IsBlockRecord(store_key.substr(cluster::kStoreKeyPrefix))) return;
  journal_.Note(store_key);
  for (const auto& [taker, share] : shares_) {
    if (share->records) share->records->BeforeChange(store_key);
  }
}

void Moments::BeforeFlush(std::optional<cluster::Database> database) {
  journal_.NoteFlush(database);
  for (const auto& [taker, share] : shares_) {
    if (share->records) share->records->TakeSnapshot();
  }
}

void Moments::ForgetBefore(int64_t base) {
  bases_.erase(bases_.begin(), bases_.lower_bound(base));
  if (!bases_.empty()) journal_.ForgetBefore(bases_.begin()->second.mark);
}

std::optional<std::string_view> Moments::ChangesOf(const Share& share,
                                                   cluster::Partition partition) const {
  if (!HasPartition(share.base.sources, partition)) return std::nullopt;
  return journal_.Between(share.base.mark, share.mark, partition);
}

// ---- letters

void Moments::ReadLetters(Now now) {
  for (const auto& [from, message] : mailbox_.Take()) {
    if (const auto* const step = std::get_if<MomentStep>(&message)) On(from, *step, now);
    if (const auto* const ask = std::get_if<AskPieces>(&message))
      answers_.emplace_back(from, Answer(from.node, *ask));
    if (!std::holds_alternative<LinkLost>(message)) continue;
    for (const auto& [taker, share] : shares_) {
      if (taker.node == from.node) share->state = Share::State::kOver;
    }
  }
}

void Moments::On(MailAddress from, const MomentStep& step, Now now) {
  using enum MomentStep::Kind;
  using enum Share::State;
  constexpr size_t kMostShares = 32;
  constexpr size_t kMostBases = 64;
  constexpr int64_t kLongestHoldUs = 1'000'000;
  if (step.kind == kHold) {
    if (shares_.size() >= kMostShares)
      return mailbox_.Send(from, StepAnswer{"keeps too many moments"});
    // A node without peers holds nothing back, so it can wait for ever.
    shares_[from] = std::make_unique<Share>(
        step, calls_ == nullptr ? INT64_MAX
                                : now.monotonic_us + std::min(step.patience_us, kLongestHoldUs));
    return;
  }
  const auto found = shares_.find(from);
  if (found == shares_.end()) return;
  Share& share = *found->second;
  if (step.kind == kFreeze && share.state == kDrained) {
    share.state = kFreezes;
  } else if (step.kind == kResume && share.state == kFrozen) {
    share.state = kResumed;
    mailbox_.Send(from, StepAnswer{.partitions = std::move(share.partitions)});
  } else if (step.kind == kKeep && !share.mark.empty()) {
    bases_[share.hold.terms.number] = {share.mark, step.sources};
    // The writer goes on from one of the newest, and its successor from one of the oldest.
    if (bases_.size() > kMostBases) bases_.erase(std::next(bases_.begin(), kMostBases / 2));
  } else if (step.kind == kRelease) {
    share.state = kOver;
  }
}

Pieces Moments::Answer(cluster::NodeId from, const AskPieces& ask) {
  const auto found = shares_.find({from, ask.moment});
  if (found == shares_.end() || !found->second->maker) return {.error = "has lost the moment"};
  Share& share = *found->second;
  Pieces pieces = share.maker->Make(
      ask, [&](cluster::Partition partition) { return ChangesOf(share, partition); });
  pieces.activity = 1 + statistics_.total_commands_processed + replica_.feed().end();
  return pieces;
}

// ---- steps

void Moments::Advance(const storage::Error* failure, Now now) {
  constexpr int64_t kLookUs = 1'000;
  for (auto& [to, pieces] : std::exchange(answers_, {})) {
    if (failure != nullptr && failure->of_read)
      pieces = {.error = "cannot read: " + failure->message};
    mailbox_.Send(to, std::move(pieces));
  }
  bool holds_writes = false;
  for (auto at = shares_.begin(); at != shares_.end();) {
    Share& share = *at->second;
    std::optional<std::string> refusal;
    if (failure != nullptr && failure->of_read) {
      refusal = "cannot read: " + failure->message;
    } else if (share.holds_writes() && now.monotonic_us >= share.holds_until_us) {
      refusal = "could not hold its writes for long enough";
    } else if (failure == nullptr) {
      refusal = TryStep(share);
    }
    if (refusal) mailbox_.Send(at->first, StepAnswer{*refusal});
    if (share.state == Share::State::kOver || (refusal && !refusal->empty())) {
      Drop(share);
      at = shares_.erase(at);
      continue;
    }
    if (share.records && share.records->is_too_large()) share.records->TakeSnapshot();
    holds_writes |= share.holds_writes();
    ++at;
  }
  if (calls_ != nullptr) calls_->coordinator().holds().HoldAll(holds_writes);
  due_us_ = holds_writes ? now.monotonic_us + kLookUs : INT64_MAX;
}

// Returns nullopt if no step has ended; otherwise why it has failed, or "". Without peers, a paused
// script or a restore may have stored some of its changes.
std::optional<std::string> Moments::TryStep(Share& share) {
  using enum Share::State;
  if (share.state == kDrains && (calls_ == nullptr || IsDrained(share))) {
    share.state = kDrained;
    return "";
  }
  if (share.state != kFreezes ||
      (calls_ == nullptr ? blocks_.paused() || replica_.block_records().flushing().any()
                         : !member_.node().quiet().Allows()))
    return std::nullopt;
  if (calls_ != nullptr && !AreCoordinatorsHeld(share))
    return "has a coordinator that this node does not reach";
  Freeze(share);
  share.state = kFrozen;
  return "";
}

// An outcome stays until its block is applied at all teams.
bool Moments::IsDrained(Share& share) {
  cluster::Node& node = member_.node();
  if (!share.writes) {
    for (const cluster::Partition partition : cluster::ListOf(WithOutcomes())) {
      if (CoordinatorOfPartition(node, partition) == node.self()) return false;
    }
    share.writes = node.writes().Mark();
  }
  return node.writes().HaveEnded(*share.writes);
}

bool Moments::AreCoordinatorsHeld(const Share& share) const {
  const cluster::TeamTable& teams = member_.node().ring().teams();
  std::vector<bool> is_checked(teams.all().size());
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    if (is_checked[teams.IndexOf(partition)]) continue;
    is_checked[teams.IndexOf(partition)] = true;
    if (std::ranges::count(share.hold.nodes, CoordinatorOfPartition(member_.node(), partition)) ==
        0)
      return false;
  }
  return true;
}

cluster::PartitionSet Moments::WithOutcomes() const {
  const cluster::BlockRecords& records = replica_.block_records();
  cluster::PartitionSet partitions;
  if (IsPlanted(Mutation::kFreezesUnsettled)) return partitions;
  for (const auto& [name, record] : records.all()) {
    if (record.name.kind == cluster::BlockRecordName::Kind::kOutcome &&
        records.IsInScope(record.name.scope))
      partitions.set(cluster::PartitionOfKey(name));
  }
  return partitions;
}

void Moments::Freeze(Share& share) {
  const MomentTerms& terms = share.hold.terms;
  if (terms.is_base) {
    replica_.records().SetWatcher(this);
    share.mark = journal_.TakeMark();
    if (const auto base = bases_.find(terms.base); base != bases_.end()) share.base = base->second;
  }
  cluster::Teams* const teams = calls_ == nullptr ? nullptr : &member_.node().teams();
  const auto unsettled =
      teams == nullptr ? cluster::PartitionSet() : WithOutcomes() | teams->WithUnappliedWrites();
  bool needs_scans = terms.is_whole;
  share.partitions.reserve(cluster::kPartitions);
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    if (!replica_.Owns(partition)) continue;
    FrozenPartition frozen{
        .partition = partition,
        .is_complete = replica_.IsComplete(partition),
        .is_current = teams != nullptr && teams->IsCurrent(partition, member_.default_levels()),
        .is_settled = !unsettled[partition],
        .knows_changes = ChangesOf(share, partition).has_value()};
    if (teams != nullptr) replica_.vnodes().Of(partition).received.EncodeTo(frozen.dots);
    needs_scans |= frozen.is_complete && !frozen.knows_changes;
    share.partitions.push_back(std::move(frozen));
  }
  share.maker.emplace(share.records.emplace(replica_.engine(), needs_scans), replica_.vnodes());
}

// A flush of the engine ends the generations that snapshots have left.
void Moments::Drop(const Share& share) {
  constexpr uint64_t kSnapshotsForFlush = 16;
  if (share.records && share.records->has_snapshot() && ++snapshots_ % kSnapshotsForFlush == 0)
    replica_.engine().StartFlush();
}

}  // namespace cartwheel::server
