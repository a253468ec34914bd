#include "server/blocks/spanning/recovery.h"

#include <algorithm>

#include "server/blocks/spanning/formats.h"
#include "storage/mutation.h"

namespace cartwheel::server {

void Recovery::Beat() {
  constexpr size_t kMostBlocksAtOnce = 1024;
  std::erase_if(under_way_, [](const auto& each) { return each.second.is_done(); });
  cluster::BlockRecords& records = replica_.block_records();
  for (const auto& [name, record] : records.all()) JudgeIntent(name, record);
  std::map<Work, Found> due;
  std::vector<std::string> gone;  // listed, but without a record
  for (const auto& [name, record] : records.all()) {
    const Work work(record.name.block, record.name.kind);
    if (!IsDue(record) || under_way_.contains(work)) continue;
    if (under_way_.size() + due.size() >= kMostBlocksAtOnce) break;
    const auto value = replica_.Read({0, name}, calls_.now().unix_ms);
    if (value) *value ? Add(name, record.name, (*value)->bytes, due[work]) : gone.push_back(name);
  }
  for (const std::string& name : gone) records.Note(name, /*is_live=*/false);
  for (auto& [work, found] : due) {
    if (found.with_intents.empty()) continue;
    const bool is_outcome = work.second == cluster::BlockRecordName::Kind::kOutcome;
    under_way_.emplace(work, Resolve(std::move(found), is_outcome));
  }
}

// An intent cannot end while its anchor or its own team has no majority.
void Recovery::JudgeIntent(const std::string& name, const cluster::BlockRecords::Listed& record) {
  using enum cluster::IntentState;
  constexpr uint32_t kBeatsOfYoung = 2;
  if (record.name.kind != cluster::BlockRecordName::Kind::kIntent || record.beats < kBeatsOfYoung)
    return;
  const cluster::Time now = calls_.now();
  const auto is_cut_off = [&](std::string_view key) {
    return member_.node().ways(now).To(cluster::PartitionOfKey(key), now.monotonic_us).is_cut_off;
  };
  const bool is_own_cut_off = is_cut_off(name);
  const auto value = replica_.Read({0, name}, now.unix_ms);
  const auto intent = value && *value ? DecodeIntent((*value)->bytes) : std::nullopt;
  const bool may_end = intent && !is_own_cut_off && !is_cut_off(intent->outcome);
  replica_.block_records().SetState(name, may_end ? kPending
                                          : intent && intent->ordering < Ordering::kInHome
                                              ? kPassable
                                              : kStranded);
}

// The coordinator acts first. The other owners act too in the end, since it may lack the record.
// The home also ends the blocks of a region that exists no more.
bool Recovery::IsDue(const cluster::BlockRecords::Listed& record) const {
  constexpr uint32_t kBeatsForGateway = 3;
  const cluster::BlockRecordName& name = record.name;
  if (name.kind >= cluster::BlockRecordName::Kind::kJob) return false;
  // A gateway that has lost the answer to its commit looks for the outcome, after a take-over.
  const bool is_outcome = name.kind == cluster::BlockRecordName::Kind::kOutcome;
  if (record.beats < (is_outcome ? cluster::BlockRecords::kBeatsInDeadline : kBeatsForGateway) ||
      !replica_.Owns(name.ref))
    return false;
  const cluster::Ring& ring = member_.node().ring();
  const auto has_scope = [&name](const cluster::Ring::Region& region) {
    return cluster::ScopeOfRegion(region.name) == name.scope;
  };
  if (!replica_.block_records().IsInScope(name.scope) &&
      (!ring.is_home() || std::ranges::any_of(ring.regions(), has_scope)))
    return false;
  return record.beats % cluster::BlockRecords::kBeatsInDeadline == 0 ||
         calls_.routing().CoordinatorOf(name.ref) == member_.self();
}

void Recovery::Add(const std::string& name, const cluster::BlockRecordName& parts,
                   std::string_view value, Found& found) {
  found.head = {.branch = {.block = parts.block}, .scope = parts.scope};
  if (parts.kind == cluster::BlockRecordName::Kind::kOutcome) {
    found.outcome = name;
    found.with_intents = DecodeOutcome(value).value_or(std::vector<StoredKey>());
  } else if (const auto intent = DecodeIntent(value)) {
    found.outcome = intent->outcome;
    found.head.ordering = intent->ordering;
    found.with_intents.emplace_back(parts.ref.database, parts.ref.key);
  }
}

// Even an owner that has the outcome asks for the verdict: its entry may not be chosen yet.
Task<bool> Recovery::Resolve(Found found, bool has_all_intents) {
  CallOptions options{.levels = member_.default_levels()};
  options.levels.decides_locally = found.head.scope != cluster::kHomeScope;
  options.levels.writes_in_home = false;
  options.levels.regions = 1;
  BlockStep on_outcome{found.head};
  on_outcome.head.kind = StepKind::kAsk;
  on_outcome.keys.emplace_back(0, found.outcome);
  const Reply answer = co_await calls_.Call(on_outcome, options);
  const Verdict verdict = VerdictIn(answer);
  if (verdict == Verdict::kRuns) co_return false;

  const bool applies = verdict == Verdict::kCommitted || IsPlanted(Mutation::kAppliesAnyIntent);
  found.head.kind = applies ? StepKind::kApply : StepKind::kErase;
  // One after the other, since a large block could exceed the requests that a node has at once.
  bool is_done = true;
  const std::vector<BlockStep> steps = calls_.ForIntents(found.head, found.with_intents);
  for (const BlockStep& step : steps) {
    const bool has_ended = co_await calls_.Settle(step, options);
    is_done &= has_ended;
  }
  on_outcome.head.kind = StepKind::kErase;
  if (is_done && has_all_intents) calls_.Tell(on_outcome, options.levels);
  co_return is_done;
}

}  // namespace cartwheel::server
