#include "cluster/repair/own_comparisons.h"

#include <algorithm>
#include <iterator>

#include "storage/check.h"

namespace cartwheel::cluster {

// ---- beginning

void OwnComparisons::Begin(const ComparedPair& pair, int64_t now_us) {
  Start({.pair = pair, .reported = context_.Watch(pair.first, schedule_.NewsOf(pair))}, now_us);
}

void OwnComparisons::Start(Comparison::Terms terms, int64_t now_us) {
  storage::Check(IsFree(terms.pair.first), "a partition is compared with one owner at a time");
  schedule_.NoteBegun(terms.pair);
  context_.Open(terms.pair.first);
  under_way_.emplace_back(context_, std::move(terms), now_us);
}

bool OwnComparisons::IsFree(Partition partition) const {
  return std::ranges::none_of(
      under_way_, [&](const Comparison& each) { return each.pair().first == partition; });
}

// A comparison that pauses does not count against `at_once`.
bool OwnComparisons::HasRoom(size_t other_questions) const {
  const auto waiting = static_cast<size_t>(std::ranges::count_if(under_way_, &Comparison::waits));
  return size() - waiting + other_questions < context_.options.at_once &&
         size() < context_.options.most;
}

void OwnComparisons::SetSources(std::span<const PartitionFetcher::ToCompare> sources,
                                int64_t now_us) {
  if (sources.empty() && sources_.empty()) return;
  std::map<ComparedPair, Source> wanted;
  for (const auto& [partition, source, is_complete] : sources) {
    const ComparedPair pair{partition, source};
    const auto before = sources_.find(pair);
    const int64_t due_us = before == sources_.end() ? now_us : before->second.due_us;
    if (before == sources_.end()) schedule_.SetLook(now_us);
    wanted[pair] = {.rebuilds = !is_complete, .due_us = due_us};
  }
  sources_ = std::move(wanted);
  context_.Wake(schedule_.look_us());
}

// Begins the comparisons of rebuilding replicas with their sources. These have priority over other
// comparisons, since such a replica does not count for a read quorum until they have ended.
void OwnComparisons::BeginWithSources(size_t other_questions, int64_t now_us) {
  const ComparisonOptions& options = context_.options;
  for (const auto& [pair, source] : sources_) {
    const auto& [partition, peer] = pair;
    if (!HasRoom(other_questions)) return;
    context_.Wake(std::max(source.due_us, now_us + options.step_every_us));
    if (now_us < source.due_us || !IsFree(partition) || !context_.peers.outbox().HasRoom(peer))
      continue;
    if (!context_.ring.Owns(context_.self, partition) || context_.store.IsComplete(partition))
      continue;
    if (trees_.TreeOrBuild(partition, now_us + options.build_every_us) != nullptr)
      Start({.pair = pair, .of_refill = true, .peer_rebuilds = source.rebuilds}, now_us);
  }
}

// ---- answers and time

Comparison* OwnComparisons::Find(NodeId from, RequestId id) {
  const auto found = std::ranges::find(under_way_, id, &Comparison::id);
  return found == under_way_.end() || found->pair().second != from ? nullptr : &*found;
}

void OwnComparisons::On(NodeId from, const TreeReply& message, Time now) {
  const int64_t now_us = now.monotonic_us;
  context_.Spend(message.digests.size() * sizeof(uint64_t), now_us);
  if (Comparison* const comparison = Find(from, message.id))
    Finish(message.id, comparison->On(message, schedule_.IsUrgent(comparison->pair()), now_us),
           now_us);
}

void OwnComparisons::On(NodeId from, const KeysReply& message, Time now) {
  const int64_t now_us = now.monotonic_us;
  context_.Spend(message.keys.size() * kListedKeyBytes, now_us);
  if (Comparison* const comparison = Find(from, message.id))
    Finish(message.id, comparison->On(message, now_us), now_us);
}

void OwnComparisons::On(NodeId from, const Swapped& message, Time now) {
  if (Comparison* const comparison = Find(from, message.id))
    Finish(message.id, comparison->On(message, now), now.monotonic_us);
}

void OwnComparisons::OnTime(int64_t now_us) {
  for (size_t i = 0; i < size();) {
    const auto end = under_way_[i].OnTime(now_us);
    end ? Finish(under_way_[i].id(), end, now_us) : void(++i);
  }
}

int64_t OwnComparisons::NextDeadline() const {
  int64_t next_us = INT64_MAX;
  for (const Comparison& each : under_way_) next_us = std::min(next_us, each.deadline_us());
  return next_us;
}

// ---- the end

// Ends the comparison with this id, and schedules the pair's next one. Does nothing if `end` is
// nullopt, which means that the comparison goes on.
void OwnComparisons::Finish(RequestId id, std::optional<Comparison::End> end, int64_t now_us) {
  using End = Comparison::End;
  if (!end) return;
  const auto at = std::ranges::find(under_way_, id, &Comparison::id);
  storage::Check(at != under_way_.end(), "a comparison ends once");
  Comparison comparison = std::move(*at);
  under_way_.erase(at);
  const ComparedPair& pair = comparison.pair();
  const ComparisonOptions& options = context_.options;
  context_.Close(pair.first);
  schedule_.NoteEnded(pair);
  const bool agrees = end == End::kEqual || end == End::kMadeEqual;
  if (comparison.of_refill()) {
    // A rebuild waits for this comparison, so it is tried again ten times sooner than others.
    constexpr int64_t kSooner = 10;
    const int64_t again_us = end == End::kFailed ? options.retry_us : options.busy_us;
    if (const auto source = sources_.find(pair); source != sources_.end())
      source->second.due_us = now_us + again_us / kSooner;
  } else if (agrees) {
    schedule_.NoteAgreed(pair, now_us);
  } else {
    schedule_.RetryAt(pair, now_us + (end == End::kNotYet ? options.busy_us : options.retry_us));
  }
  if (comparison.IsEqual(*end))
    ended_.push_back({pair, comparison.of_refill(), comparison.TakeReported()});
  context_.totals.compared += agrees ? 1 : 0;
  context_.totals.differed += end == End::kMadeEqual ? 1 : 0;
  context_.totals.failed += end == End::kFailed ? 1 : 0;
  schedule_.LookBy(now_us + options.step_every_us);
  comparison.TellEnd(*end);
}

void OwnComparisons::FailIf(auto cannot_go_on, int64_t now_us) {
  for (size_t i = 0; i < size();)
    cannot_go_on(under_way_[i]) ? Finish(under_way_[i].id(), Comparison::End::kFailed, now_us)
                                : void(++i);
}

void OwnComparisons::RingChanged(int64_t now_us) {
  const auto is_old = [this](const Comparison& each) {
    const Partition partition = each.pair().first;
    return !context_.ring.Owns(context_.self, partition) ||
           each.epoch() != context_.ring.EpochOf(partition);
  };
  FailIf(is_old, now_us);
}

void OwnComparisons::PeerDown(NodeId peer, int64_t now_us) {
  FailIf([peer](const Comparison& each) { return each.pair().second == peer; }, now_us);
}

// A failed commit undoes the records that were merged in this turn, and drops the turn's messages.
// So the pairs that became equal in this turn are compared again, and all running comparisons fail.
void OwnComparisons::Committed(bool committed, int64_t now_us) {
  if (committed) {
    std::ranges::move(ended_, std::back_inserter(kept_));
    ended_.clear();
    if (!kept_.empty()) context_.Wake(now_us);
    return;
  }
  for (const Ended& ended : std::exchange(ended_, {}))
    schedule_.TakeBackAgreement(ended.pair, now_us);
  FailIf([](const Comparison& /*each*/) { return true; }, now_us);
}

bool OwnComparisons::JoinReceived() {
  bool changed = false;
  for (const Ended& ended : std::exchange(kept_, {})) {
    if (ended.of_refill) compared_.push_back(ended.pair);
    if (!context_.store.IsComplete(ended.pair.first)) continue;
    changed = context_.JoinReceived(ended.pair.first, ended.reported) || changed;
  }
  return changed;
}

}  // namespace cartwheel::cluster
