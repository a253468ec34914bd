#include "cluster/repair/handoff_cleanup.h"

#include <algorithm>
#include <utility>

#include "cluster/record/store_key.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kHintsPerStep = 64;

}  // namespace

void HandoffCleanup::RingChanged(int64_t now_us) {
  left_.clear();
  asked_.clear();
  looks_ = true;
  for (const auto& [target, waiting] : store_.hints().waiting()) to_redirect_[target].clear();
  next_us_ = now_us;
}

bool HandoffCleanup::IsDrained() const {
  return !looks_ && left_.empty() && store_.hints().waiting().empty();
}

bool HandoffCleanup::OnTime(Time now) {
  if (!in_cluster_ || now.monotonic_us < next_us_) return false;
  if (looks_) Look();
  const bool redirected = Redirect(now);
  const bool walked = WalkNext(now);
  const bool busy = !left_.empty() || !to_redirect_.empty();
  next_us_ = busy ? now.monotonic_us + options_.step_every_us : INT64_MAX;
  return redirected || walked;
}

// Finds the partitions that this node has records of and does not own. One search after a change of
// the ring is enough. A record of such a partition that arrives later gets a hint, and is deleted
// when that hint is delivered.
void HandoffCleanup::Look() {
  looks_ = false;
  // The loop skips the partitions that this node owns, to save time: each lookup in the store takes
  // microseconds, and the ring changes often while partitions move.
  for (size_t next = 0; next < kPartitions; ++next) {
    const auto partition = static_cast<Partition>(next);
    if (ring_.Owns(self_, partition)) continue;
    const auto found = store_.reader().NextWithRecords(partition);
    if (!found) break;
    if (!ring_.Owns(self_, *found)) left_.try_emplace(*found);
    next = *found;
  }
}

// ---- records

bool HandoffCleanup::WalkNext(Time now) {
  bool changed = false;
  for (auto at = left_.begin(); at != left_.end();) {
    const Partition partition = at->first;
    const bool is_ready = AskOwners(partition, at->second, now.monotonic_us);
    if (!is_ready) {
      ++at;
      continue;
    }
    changed = Walk(partition, at->second, now);
    if (at->second.after.empty()) left_.erase(at);
    break;  // one step works on one partition only
  }
  return changed;
}

// Asks the owners that have not yet reported their received dots. Returns whether all owners have
// reported. While the partition moves it asks none and returns false: the move may be called off.
bool HandoffCleanup::AskOwners(Partition partition, Left& left, int64_t now_us) {
  if (ring_.IsMoving(partition)) return false;
  const auto owners = ring_.OwnersOf(partition);
  const bool all =
      std::ranges::all_of(owners, [&left](NodeId owner) { return left.words.contains(owner); });
  if (all) return true;
  if (left.asked_us != 0 && now_us - left.asked_us < options_.retry_us) return false;
  left.asked_us = now_us;
  for (const NodeId owner : owners) {
    if (left.words.contains(owner)) continue;
    const RequestId id{kIdBit | next_id_++};
    const AskWord question{.id = id, .partition = partition, .epoch = ring_.EpochOf(partition)};
    if (peers_.Send(owner, question)) asked_[id] = partition;
  }
  return false;
}

void HandoffCleanup::On(NodeId from, const Fetched& message, int64_t now_us) {
  const auto found = asked_.find(message.id);
  if (found == asked_.end()) return;
  const auto left = left_.find(found->second);
  asked_.erase(found);
  // The report of an owner that rebuilds is ignored, since that owner may yet lose what it has
  // received. AskOwners asks it again later.
  if (left == left_.end() || message.refusal != Refusal::kNone || message.word.rebuilding) return;
  left->second.words[from] = message.word.received;
  next_us_ = std::min(next_us_, now_us);
}

bool HandoffCleanup::Walk(Partition partition, Left& left, Time now) {
  std::vector<ForeignRecords::OwnerReceived> owners;
  for (const NodeId owner : ring_.OwnersOf(partition)) {
    owners.push_back({owner, left.words.at(owner)});
  }
  const auto released =
      store_.foreign().Release(partition, owners, options_.walks_records, left.after, now.unix_ms);
  return released.deleted + released.owed > 0;
}

// ---- hints

bool HandoffCleanup::Redirect(Time now) {
  if (to_redirect_.empty()) return false;
  const NodeId target = to_redirect_.begin()->first;
  return RedirectHintsOf(target, now);
}

bool HandoffCleanup::RedirectHintsOf(NodeId target, Time now) {
  std::string& after = to_redirect_.at(target);
  const std::vector<Hint> hints = store_.hints().Next(target, after, kHintsPerStep);
  if (hints.empty()) {
    to_redirect_.erase(target);
    return false;
  }
  bool changed = false;
  after = hints.back().store_key;
  for (const Hint& hint : hints) {
    const auto parts = DecodeStoreKey(hint.store_key);
    if (!parts || ring_.Keeps(target, PartitionOf(parts->slot))) continue;
    for (const NodeId owner : ring_.OwnersEverywhereOf(PartitionOf(parts->slot))) {
      if (owner != self_) store_.hints().Add(owner, hint.store_key, hint.dots, now.unix_ms);
    }
    store_.hints().Drop(target, hint.store_key);
    changed = true;
  }
  return changed;
}

}  // namespace cartwheel::cluster
