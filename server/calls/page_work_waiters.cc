#include "server/calls/page_work_waiters.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace cartwheel::server {

std::set<CallId> PageWorkWaiters::TakeResumed() {
  if (!std::exchange(resumes_, false)) return {};
  return std::exchange(parked_, {});
}

bool PageWorkWaiters::MustWait(CoordinatedCall& call, cluster::Time now) {
  return store_.pages().has_any() && (MustWaitForWork(call) || IsBehindCatchUp(call, now));
}

bool PageWorkWaiters::MustWaitForWork(const CoordinatedCall& call) {
  if (!store_.pages().has_any()) return false;
  const cluster::Needs needs = call.command->needs;
  if (needs == cluster::Needs::kNothing && !store_.page_work().is_busy()) return false;
  const std::vector<cluster::KeyRef>& keys = call.request.keys;
  return !std::ranges::all_of(std::views::iota(size_t{0}, keys.size()), [&](size_t key) {
    return !store_.Owns(call.PartitionOf(key)) || store_.page_work().Prepare(keys[key], needs);
  });
}

// Whether a read of a very large collection has to wait for an earlier read of the same key.
// Without the lease, a read makes a peer go through all pages that have changed since the last
// read. If several reads ran at once, each would make the peer repeat that work. A read waits for
// this reason only once.
bool PageWorkWaiters::IsBehindCatchUp(CoordinatedCall& call, cluster::Time now) {
  constexpr size_t kManySlices = 16;
  if (call.access != Access::kRead || call.has_followed_read || catching_up_.empty()) return false;
  const cluster::KeyRef& ref = call.request.keys[0];
  const cluster::LargeCollection* const large = store_.pages().Find(ref);
  if (large == nullptr || large->directory.pages() <= kManySlices * store_.pages().slice() ||
      node_.leases().Allows(large->partition(), call.options.levels, now.monotonic_us))
    return false;
  const auto catches_up = [&](CallId id) {
    const CoordinatedCall& earlier = calls_.at(id);
    return earlier.request.keys[0] == ref && earlier.stage == CallStage::kAwaitsReads;
  };
  if (std::none_of(catching_up_.begin(), catching_up_.lower_bound(call.id), catches_up))
    return false;
  call.has_followed_read = true;
  return true;
}

}  // namespace cartwheel::server
