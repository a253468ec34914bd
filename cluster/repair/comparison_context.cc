#include "cluster/repair/comparison_context.h"

#include "cluster/base/time.h"
#include "cluster/record/shown_dots.h"
#include "cluster/record/shown_value.h"
#include "storage/check.h"

namespace cartwheel::cluster {

namespace {

CopyMerger::Gone WhatIsGone(EvictionPolicy policy, const Container& theirs) {
  const bool may_go = policy != EvictionPolicy::kNoEviction &&
                      (!TakesOnlyWhatExpires(policy) || GoneAt(theirs) != kNoExpiry);
  return may_go ? CopyMerger::Gone::kWasRemoved : CopyMerger::Gone::kIsRestored;
}

}  // namespace

void ComparisonContext::Spend(uint64_t bytes, int64_t now_us) {
  totals.bytes += bytes;
  if (options.max_bytes_per_second == 0) return;
  const auto takes_us = static_cast<int64_t>(bytes * kSecondUs / options.max_bytes_per_second);
  allowed_us_ = std::max(allowed_us_, now_us) + takes_us;
}

void ComparisonContext::Open(Partition partition) {
  ++open_[partition];
  store.records().KeepDeletions(partition, true);
}

void ComparisonContext::Close(Partition partition) {
  storage::Check(IsOpen(partition), "a comparison is closed once");
  store.records().KeepDeletions(partition, --open_[partition] > 0);
}

bool ComparisonContext::JoinReceived(Partition partition, const DotsToAdopt& reported) {
  const ReceivedDots* const dots = reported.dots();
  if (dots != nullptr) store.vnodes().JoinReceived(partition, *dots);
  return dots != nullptr;
}

ComparisonContext::Joined ComparisonContext::Join(NodeId from, DotsToAdopt& reported,
                                                  std::optional<CopyMerger::Gone> gone,
                                                  const std::vector<Fetched::Item>& items,
                                                  int64_t now_ms) {
  Joined all;
  for (const auto& [ref, container] : items) {
    const auto joined = reported.KeepDuring([&] {
      return store.merger().Reconcile(ref, container, DotsShownBy(container),
                                      gone.value_or(WhatIsGone(options.eviction_policy, container)),
                                      now_ms, from);
    });
    if (!joined) return {.refusal = joined.error(), .equal = false};
    all.equal = all.equal && joined->equal;
    all.has_removed |= joined->removed;
    totals.changed += joined->changed ? 1 : 0;
    totals.restored += joined->restored ? 1 : 0;
  }
  return all;
}

}  // namespace cartwheel::cluster
