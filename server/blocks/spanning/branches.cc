#include "server/blocks/spanning/branches.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/members/work_notice.h"
#include "cluster/wire/change_codec.h"
#include "server/blocks/spanning/sweep.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

using cluster::Change;

// A branch's replies of one step, and all its intents, each travel in one message.
constexpr size_t kMostBranchBytes = 500UL << 20;
constexpr std::string_view kBranchTooLarge =
    "ERR a block on keys of several nodes can read or write 500 MiB at each; nothing was done";
constexpr std::string_view kDamagedBlockRecord =
    "CLUSTERDOWN the record of a block on several nodes is damaged here; nothing was changed";

// Only a small collection takes its items and an expiry in one change, and it may have grown.
void SplitOffExpiry(std::vector<Change>& changes) {
  const auto items = std::ranges::find(changes, Change::Kind::kElements, &Change::kind);
  if (items == changes.end() || items->replaces_all()) return;
  const cluster::ExpireAt expire_at =
      std::exchange(items->elements().expire_at, cluster::kNoExpiry);
  if (expire_at != cluster::kNoExpiry) changes.push_back(Change::Expire(expire_at));
}

// Adds the records of the intents, and returns the bytes of their values.
size_t AddIntents(const StepHead& head, Branch::KeyIntents intents, StepWrites& writes) {
  size_t bytes = 0;
  for (auto& [ref, intent] : intents) {
    const cluster::BlockRecordName name{
        .scope = head.scope, .block = head.branch.block, .ref = ref};
    bytes += intent.size();
    writes.Add({0, writes.Keep(name.Encode())},
               Change::PutOwned(std::move(intent), cluster::kNoExpiry));
  }
  return bytes;
}

}  // namespace

void Branches::Run(const Step& step, cluster::Time now) {
  DropBroken();
  const StepHead& head = *step.step;
  const BranchId id = head.branch;
  if (head.kind == StepKind::kBegin && !open_.contains(id)) {
    auto branch = std::make_unique<Branch>(replica_, executor_, coordinator_.holds(),
                                           Holds::Holder{id, head.age}, now);
    branch->view().SetLane(step.lane);
    branch->view().SetConcurrency(step.concurrency);
    branch->SetNoTouch(step.no_touch);
    open_.emplace(id, Open{std::move(branch), step.gateway, step.term});
  }
  Open* const open = Find(step);
  const bool ends = head.kind == StepKind::kPrepare || head.kind == StepKind::kCommit;
  if (!head.settles() && (open == nullptr || open->is_prepared || (ends && !MayEnd(step, *open))))
    return coordinator_.AnswerBlock(step.id, ErrorReply(kHoldsLost));
  switch (head.kind) {
    using enum StepKind;
    case kBegin:
    case kRun: return Answer(step, RunActions(step, *open->branch), now);
    case kRenew: return coordinator_.AnswerBlock(step.id, OkReply());
    case kPrepare: return Prepare(step, *open, now);
    case kAsk: return Ask(step, now);
    case kSweep: return SweepSome(step, now);
    case kCommit: Commit(step, *open->branch, now); break;
    case kApply: Apply(step, open, now); break;
    case kErase: Erase(step, now); break;
  }
  Drop(id);
}

// ---- the life of a branch

// Returns nullptr if the branch has ended, or is of another term.
Branches::Open* Branches::Find(const Step& step) {
  const auto found = open_.find(step.step->branch);
  if (found == open_.end() ||
      (found->second.term != step.term && !IsPlanted(Mutation::kCommitsUnderOldTerm)))
    return nullptr;
  found->second.idle_beats = 0;
  found->second.idle_since_us = INT64_MAX;
  return &found->second;
}

// The step has its term only for the key that it names. Other keys may have moved to another team.
bool Branches::MayEnd(const Step& step, Open& open) {
  const cluster::Partition first = cluster::PartitionOfKey(step.keys[0].key);
  return MayFlush(step, *open.branch) &&
         std::ranges::all_of(open.branch->keys(), [&](const StoredKey& key) {
           const cluster::Partition partition = cluster::PartitionOfKey(key.second);
           return node_.ring().teams().AreOfOne(partition, first) &&
                  (step.term == cluster::kNoTerm || node_.teams().Holds(partition, step.term)) &&
                  open.branch->view().Resume(RefOf(key));
         });
}

// Whether nothing can write a flushed key behind the branch's patterns. A coordinator that lacks
// keys may lack an intent too, and a partition may have moved here with one. It cancels the sliced
// writes of those keys, since new ones may never stop beginning.
bool Branches::MayFlush(const Step& step, const Branch& branch) {
  if (branch.flushed().none()) return true;
  cluster::PartitionSet partitions;
  for (const StoredKey& key : branch.keys()) {
    if (cluster::FlushedBy(key.second).none()) continue;
    const cluster::Partition partition = cluster::PartitionOfKey(key.second);
    if (!HasAllKeys(step, partition)) return false;
    partitions.set(partition);
  }
  const cluster::BlockRecords& records = replica_.block_records();
  const auto is_in_the_way = [&](const auto& each) {
    const cluster::BlockRecordName& name = each.second.name;
    return name.kind == cluster::BlockRecordName::Kind::kIntent && records.IsInScope(name.scope) &&
           !cluster::IsBlockRecord(name.ref.key) && branch.flushed()[name.ref.database] &&
           partitions[cluster::PartitionOfKey(name.ref.key)];
  };
  if (std::ranges::any_of(records.all(), is_in_the_way)) return false;
  replica_.page_work().CancelHolds([&](const cluster::KeyRef& ref) {
    return branch.flushed()[ref.database] && partitions[cluster::PartitionOfKey(ref.key)];
  });
  return true;
}

bool Branches::HasAllKeys(const Step& step, cluster::Partition partition) {
  return step.term == cluster::kNoTerm || node_.teams().IsCurrent(partition, {.r = 1});
}

// The number 0 stands for all branches of the block.
void Branches::Drop(BranchId id) {
  open_.erase(open_.lower_bound(id),
              open_.upper_bound({id.block, id.number == 0 ? UINT32_MAX : id.number}));
}

// Repair, expiry, eviction and sloppy writes of other coordinators do not wait for a hold.
bool Branches::DropBroken() {
  const size_t before = open_.size();
  if (before == 0) position_ = replica_.feed().end();
  Holds& holds = coordinator_.holds();
  replica_.feed().ReadFrom(position_, [&](const cluster::KeyEvent& event) {
    event.names_key() ? holds.Break(event.ref()) : open_.clear();
  });
  for (const BranchId id : holds.TakeBroken()) open_.erase(id);
  return open_.size() < before;
}

void Branches::PeerDown(cluster::NodeId peer) {
  std::erase_if(open_, [peer](const auto& each) { return each.second.gateway == peer; });
}

// A gateway in a long turn renews nothing, but says so. That it keeps a forwarded command is no
// excuse: the command may wait for an intent that only the end of the branch can free.
void Branches::Beat(cluster::Time now) {
  const int64_t since_us = std::exchange(last_beat_us_, now.monotonic_us);
  // Of two turns, one renews.
  const int64_t oldest_excused_us = now.monotonic_us - 2 * cluster::kLongestWorkUs;
  for (auto& [id, open] : open_) {
    open.idle_since_us = std::min(open.idle_since_us, now.monotonic_us);
    const bool is_excused = open.idle_since_us > oldest_excused_us &&
                            node_.peers().health().WasKeptFromAnswering(open.gateway, since_us);
    open.idle_beats += is_excused ? 0 : 1;
  }
  std::erase_if(open_, [this](const auto& each) {
    const Open& open = each.second;
    const std::vector<StoredKey>& keys = open.branch->keys();
    const bool has_term = keys.empty() || open.term == cluster::kNoTerm ||
                          IsPlanted(Mutation::kCommitsUnderOldTerm) ||
                          node_.teams().Holds(cluster::PartitionOfKey(keys[0].second), open.term);
    return !has_term || open.idle_beats > kMostIdleBeats;
  });
}

// ---- the steps

// The integer of the reply says whether the branch has changes.
Reply Branches::RunActions(const Step& step, Branch& branch) {
  const auto actions = DecodeActions(step.args.back());
  if (!actions) return ErrorReply(kNotForwardable);
  KeyView& view = branch.view();
  if (!std::ranges::all_of(step.keys,
                           [&view](const cluster::KeyRef& ref) { return view.Resume(ref); }))
    return ErrorReply(kHoldsLost);
  branch.Hold(step.keys);
  const size_t most_bytes = step.step->is_batch ? kLineCreditBytes / 2 : kMostBranchBytes;
  Reply replies;
  for (const Action& action : *actions) {
    AppendActionReply(branch.Run(action), replies.bytes);
    if (!view.spoiled_by().empty()) return ErrorReply(view.spoiled_by());
    if (replies.bytes.size() > most_bytes) return ErrorReply(kBranchTooLarge);
  }
  const bool flushes = std::ranges::count(*actions, Action::Kind::kFlush, &Action::kind) > 0;
  if (flushes && !MayFlush(step, branch)) return ErrorReply(kHoldsLost);
  replies.summary.integer = branch.has_changes() ? 1 : 0;
  return replies;
}

// Keys are listed at any owners. So a step with a pattern key is answered as a decision is: when
// the other owners have all that this node has written before.
void Branches::Answer(const Step& step, Reply reply, cluster::Time now) {
  if (!cluster::PatternIn(step.keys[0].key))
    return coordinator_.AnswerBlock(step.id, std::move(reply));
  coordinator_.EndBlock(step.id, std::move(reply), {}, {}, {}, now);
}

// The branch stays, so that Apply knows whether its keys are still unchanged.
void Branches::Prepare(const Step& step, Open& open, cluster::Time now) {
  storage::Check(!open.is_prepared, "a branch is prepared once");
  open.is_prepared = true;
  Branch& branch = *open.branch;
  const std::vector<StoredKey> unchanged = branch.UnchangedKeys();
  StepWrites writes;
  if (IsPlanted(Mutation::kNoIntentForReadKey) && !branch.has_changes()) {
    Drop(step.step->branch);
  } else if (AddIntents(*step.step, branch.Intents(step.args.back(), step.step->ordering), writes) >
             kMostBranchBytes) {
    return coordinator_.AnswerBlock(step.id, ErrorReply(kBranchTooLarge));
  }
  coordinator_.EndBlock(step.id, OkReply(), writes.all(), {}, unchanged, now);
}

// A flush takes many steps, so it has intents at the anchor too.
void Branches::Commit(const Step& step, Branch& branch, cluster::Time now) {
  StepWrites writes(branch.view().changes());
  if (const std::string_view outcome = step.args.back(); !outcome.empty())
    writes.Add(step.keys[0], Change::Put(outcome, cluster::kNoExpiry));
  AddIntents(*step.step, branch.IntentsOfFlush(step.keys[0].key), writes);
  now.unix_ms = branch.began_ms();
  coordinator_.EndBlock(step.id, OkReply(), writes.all(), std::move(branch.view().notices()),
                        branch.UnchangedKeys(), now);
}

// An intent that is gone has been applied before. Without the branch, sloppy writes may have come
// between, and the changes replace only what the block has seen.
void Branches::Apply(const Step& step, const Open* open, cluster::Time now) {
  StepWrites writes;
  for (size_t i = 0; i + 1 < step.keys.size(); i += 2) {
    const auto stored = replica_.Read(step.keys[i], now.unix_ms);
    if (stored && !*stored) continue;
    const auto intent =
        stored ? DecodeIntent(writes.Keep(std::string((*stored)->bytes))) : std::nullopt;
    auto changes = intent ? cluster::DecodeChanges(intent->changes) : std::nullopt;
    if (!changes) return coordinator_.AnswerBlock(step.id, ErrorReply(kDamagedBlockRecord));
    if (open == nullptr) SplitOffExpiry(*changes);
    writes.Add(step.keys[i + 1], *std::move(changes), open == nullptr ? &intent->seen : nullptr);
    writes.Add(step.keys[i], Change::Delete());
    now.unix_ms = intent->at_ms;
  }
  coordinator_.EndBlock(step.id, OkReply(), writes.all(),
                        open == nullptr ? Notices() : std::move(open->branch->view().notices()), {},
                        now);
}

void Branches::SweepSome(const Step& step, cluster::Time now) {
  const auto is_full = [this](const cluster::Member& member) {
    return node_.peers().status().IsFull(member.node);
  };
  SweepStep sweep(replica_, now.unix_ms, std::ranges::none_of(node_.ring().members(), is_full));
  size_t ended = 0;
  for (; ended < step.step->databases.size(); ++ended) {
    const cluster::KeyRef& record = step.keys[ended];
    if (const auto stored = replica_.Read(record, now.unix_ms); stored && !*stored) continue;
    if (!HasAllKeys(step, cluster::PartitionOfKey(record.key)))
      return coordinator_.AnswerBlock(step.id, ErrorReply(kNoDecider));
    const SweepStep::Progress progress = sweep.Add(record.key);
    if (progress == SweepStep::Progress::kDamaged || !sweep.damaged_parcels().empty())
      return coordinator_.AnswerBlock(step.id, ErrorReply(kDamagedBlockRecord));
    if (progress == SweepStep::Progress::kGoesOn) break;
  }
  // The deletion of a damaged record would not cover what the other owners have.
  std::vector<StoredKey> to_read = sweep.DamagedKeys();
  std::erase_if(to_read, [&step](const StoredKey& key) {
    return std::ranges::contains(step.keys, RefOf(key));
  });
  if (!to_read.empty()) return coordinator_.AddKeys(step.id, to_read, now);
  coordinator_.EndBlock(step.id, IntegerReply(static_cast<int64_t>(ended)), sweep.Finish(), {}, {},
                        now);
}

void Branches::Erase(const Step& step, cluster::Time now) {
  StepWrites writes;
  for (const cluster::KeyRef& ref : step.keys) {
    if (replica_.block_records().all().contains(ref.key)) writes.Add(ref, Change::Delete());
  }
  if (writes.all().empty()) return coordinator_.AnswerBlock(step.id, OkReply());
  coordinator_.EndBlock(step.id, OkReply(), writes.all(), {}, {}, now);
}

// The reply waits until a majority has confirmed the term. A branch at another node is then of an
// earlier term, and can no longer commit.
void Branches::Ask(const Step& step, cluster::Time now) {
  const auto outcome = replica_.Read(step.keys[0], now.unix_ms);
  if (!outcome) return coordinator_.AnswerBlock(step.id, ErrorReply(kDamagedBlockRecord));
  const uint64_t block = step.step->branch.block;
  const bool may_commit =
      !IsPlanted(Mutation::kAnswersWithoutEnding) &&
      std::any_of(open_.lower_bound({block, 0}), open_.upper_bound({block, UINT32_MAX}),
                  [](const auto& each) { return !each.second.is_prepared; });
  const Verdict verdict = *outcome     ? Verdict::kCommitted
                          : may_commit ? Verdict::kRuns
                                       : Verdict::kAborted;
  coordinator_.EndBlock(step.id, IntegerReply(std::to_underlying(verdict)), {}, {}, {}, now);
}

}  // namespace cartwheel::server
