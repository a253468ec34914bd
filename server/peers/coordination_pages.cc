// Calls that wait for work on a large collection, or do such work themselves.
#include <algorithm>
#include <utility>

#include "server/data/stored_items.h"
#include "server/peers/coordination.h"

namespace cartwheel::server {

// Returns whether it has parked the call, as the next one does. A parked call starts anew.
bool Coordination::ParkForWork(Call& call) {
  if (!store_.pages().has_any()) return false;
  const cluster::Needs needs = call.command->needs;
  if (needs == cluster::Needs::kNothing && !store_.page_work().is_busy()) return false;
  const bool is_ready = std::ranges::all_of(call.request.keys, [&](const cluster::KeyRef& ref) {
    return !store_.Owns(ref) || store_.page_work().Prepare(ref, needs);
  });
  if (!is_ready) parked_.insert(call.id);
  return !is_ready;
}

// A read of pages sees the replica as it is when the read ends. So a later write of its pipeline
// has to wait. The clients of other gateways cannot be told apart here, and count as one.
bool Coordination::ParkBehindOthers(Call& call) {
  const auto is_in_the_way = [&](CallId id) {
    const Call& earlier = *calls_.at(id);
    const auto& keys = earlier.request.keys;
    return (earlier.access != Access::kRead || call.access != Access::kRead) &&
           earlier.terms.session == call.terms.session &&
           std::ranges::find_first_of(keys, call.request.keys) != keys.end();
  };
  if (call.access == Access::kRead && parked_.empty()) return false;
  if (std::none_of(in_order_.begin(), in_order_.lower_bound(call.id), is_in_the_way)) return false;
  parked_.insert(call.id);
  return true;
}

bool Coordination::Resume(cluster::Time now) {
  if (!std::exchange(resumes_, false) || parked_.empty()) return false;
  for (const CallId id : std::exchange(parked_, {})) {
    Call& call = *calls_.at(id);
    call.failed_read.reset();
    call.copy != nullptr ? WriteSlice(call, now) : Start(call, now);
  }
  return true;
}

// Each slice is a write with a quorum of its own.
void Coordination::WriteSlice(Call& call, cluster::Time now) {
  if (call.copy->MustWait()) {
    parked_.insert(call.id);
    return;
  }
  const SlicedCopy::Slice slice = call.copy->Next(now.unix_ms);
  Plan plan;
  for (const auto& [key, change] : slice) plan.push_back({key, std::span(&change, 1)});
  resp::ReplyWriter unused(call.reply, call.terms.protocol);
  WriteChanges(call, plan, now, unused);
}

void Coordination::OnWritesDone(Call& call, bool uncommitted, cluster::Time now) {
  if (call.copy != nullptr && call.copy->has_failed()) return Fail(call, kCopyFailed);
  call.copy == nullptr || call.copy->is_over() ? Finish(call, uncommitted) : WriteSlice(call, now);
}

}  // namespace cartwheel::server
