#include "server/calls/unreleased_reads.h"

#include <algorithm>

#include "server/peers/cluster_errors.h"
#include "storage/check.h"

namespace cartwheel::server {

void UnreleasedReads::Delay(CallResult result, const ShownEntries& shown, cluster::Time now) {
  storage::Check(!shown.empty(), "a reply waits only for entries that it shows");
  delayed_.push_back({std::move(result), shown, node_.statistics().writes_taken_back,
                      now.monotonic_us + config_.dyn_deadline * 1000});
  next_us_ = now.monotonic_us;
  ++total_;
}

bool UnreleasedReads::Work(cluster::Time now) {
  if (delayed_.empty()) return false;
  next_us_ = now.monotonic_us + node_.peers().probe_step_us();
  return std::erase_if(delayed_, [&](Delayed& read) { return HasEnded(read, now); }) > 0;
}

bool UnreleasedReads::HasEnded(Delayed& read, cluster::Time now) {
  const auto is_released = [&](const cluster::ShownEntry& entry) {
    return node_.teams().AwaitRelease(entry, now.monotonic_us);
  };
  bool has_failed = read.taken_back != node_.statistics().writes_taken_back;
  if (!has_failed && !std::ranges::all_of(read.shown, is_released)) {
    const auto is_direct = [this](const cluster::ShownEntry& entry) {
      return node_.ways().IsDirectAt(node_.self(), entry.partition);
    };
    has_failed = now.monotonic_us >= read.until_us || !std::ranges::all_of(read.shown, is_direct);
    if (!has_failed) return false;
  }
  results_.push_back(has_failed ? CallResult{read.result.origin, ErrorReply(kNotReleased)}
                                : std::move(read.result));
  return true;
}

void UnreleasedReads::Committed(bool committed) {
  for (Delayed& read : delayed_) {
    if (!std::exchange(read.result.reply.uncommitted, false) || committed) continue;
    read.result = {read.result.origin,
                   ErrorReply(DescribeFailedRead(cluster::kNothingRead, node_.in_cluster()))};
    read.shown.clear();
  }
}

void UnreleasedReads::Postpone(int64_t by_us) {
  for (Delayed& read : delayed_) read.until_us += by_us;
}

}  // namespace cartwheel::server
