#include "server/calls/key_queue.h"

#include <algorithm>
#include <ranges>
#include <span>
#include <utility>

namespace cartwheel::server {

size_t KeyQueue::KeysInLine(const CoordinatedCall& call) {
  const std::vector<cluster::KeyRef>& keys = call.request.keys;
  const size_t count = std::min(keys.size(), kMostKeysInLine);
  return count == 2 && keys[0].key == keys[1].key ? 1 : count;
}

bool KeyQueue::MustFollow(const CoordinatedCall& call) const {
  const auto has_line = [this](const cluster::KeyRef& ref) { return lines_.Has(ref.key); };
  return call.options.follows &&
         std::ranges::any_of(std::span(call.request.keys).first(KeysInLine(call)), has_line);
}

void KeyQueue::JoinLines(CoordinatedCall& call) {
  storage::Check(!call.has_run && call.line_keys == 0,
                 "a call joins its lines once, before it runs");
  call.line_keys = static_cast<uint8_t>(KeysInLine(call));
  own_in_line_ += call.options.is_at_gateway && call.line_keys > 0 ? 1 : 0;
  for (size_t i = 0; i < call.line_keys; ++i) lines_.Add(call.request.keys[i].key, call.id);
}

void KeyQueue::NoteHasRun(CoordinatedCall& call) {
  call.has_run = true;
  resumes_ |= !in_order_.empty() && in_order_.erase(call.id) > 0;
  if (call.line_keys > 0) LeaveLines(call);
}

void KeyQueue::LeaveLines(CoordinatedCall& call) {
  const size_t keys = std::exchange(call.line_keys, 0);
  own_in_line_ -= call.options.is_at_gateway ? 1 : 0;
  for (const cluster::KeyRef& left : std::span(call.request.keys).first(keys)) {
    const auto first = lines_.Remove(left.key, call.id);
    if (!first) continue;
    CoordinatedCall& next = calls_.at(*first);
    const auto is_first = [&](const cluster::KeyRef& ref) {
      return lines_.IsFirst(ref.key, next.id);
    };
    if (next.stage != CallStage::kFollows ||
        !std::ranges::all_of(std::span(next.request.keys).first(next.line_keys), is_first))
      continue;
    next.Enter(CallStage::kParked);
    Park(next);
    resumes_ = true;
  }
}

std::set<CallId> KeyQueue::TakeResumed() {
  if (!std::exchange(resumes_, false)) return {};
  return std::exchange(parked_, {});
}

bool KeyQueue::MustWait(CoordinatedCall& call, cluster::Time now) {
  return store_.pages().has_any() &&
         (IsBehindOthers(call) || MustWaitForWork(call) || IsBehindCatchUp(call, now));
}

bool KeyQueue::MustWaitForWork(const CoordinatedCall& call) {
  if (!store_.pages().has_any()) return false;
  const cluster::Needs needs = call.command->needs;
  if (needs == cluster::Needs::kNothing && !store_.page_work().is_busy()) return false;
  const std::vector<cluster::KeyRef>& keys = call.request.keys;
  return !std::ranges::all_of(std::views::iota(size_t{0}, keys.size()), [&](size_t key) {
    return !store_.Owns(call.PartitionOf(key)) || store_.page_work().Prepare(keys[key], needs);
  });
}

// Whether the call has to wait behind an earlier call of its client on the same key. A read of a
// large collection sees the replica as it is when the read ends, so a later write of the same
// pipeline must not run before that. The clients of other gateways have no session here, so they
// all count as one client.
bool KeyQueue::IsBehindOthers(const CoordinatedCall& call) const {
  const auto is_in_the_way = [&](CallId id) {
    const CoordinatedCall& earlier = calls_.at(id);
    const auto& keys = earlier.request.keys;
    return (earlier.access != Access::kRead || call.access != Access::kRead) &&
           earlier.options.session == call.options.session &&
           std::ranges::find_first_of(keys, call.request.keys) != keys.end();
  };
  if (call.access == Access::kRead && parked_.empty()) return false;
  return std::any_of(in_order_.begin(), in_order_.lower_bound(call.id), is_in_the_way);
}

// Whether a read of a very large collection has to wait for an earlier read of the same key.
// Without the lease, a read makes a peer go through all pages that have changed since the last
// read. If several reads ran at once, each would make the peer repeat that work. A read waits for
// this reason only once.
bool KeyQueue::IsBehindCatchUp(CoordinatedCall& call, cluster::Time now) {
  constexpr size_t kManySlices = 16;
  if (call.access != Access::kRead || call.has_followed_read || in_order_.empty()) return false;
  const cluster::KeyRef& ref = call.request.keys[0];
  const cluster::LargeCollection* const large = store_.pages().Find(ref);
  if (large == nullptr || large->directory.pages() <= kManySlices * store_.pages().slice() ||
      node_.leases().Allows(large->partition(), call.options.levels, now.monotonic_us))
    return false;
  const auto catches_up = [&](CallId id) {
    const CoordinatedCall& earlier = calls_.at(id);
    return earlier.request.keys[0] == ref && earlier.stage == CallStage::kAwaitsReads;
  };
  if (std::none_of(in_order_.begin(), in_order_.lower_bound(call.id), catches_up)) return false;
  call.has_followed_read = true;
  return true;
}

}  // namespace cartwheel::server
