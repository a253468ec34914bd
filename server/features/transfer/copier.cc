#include "server/features/transfer/copier.h"

#include <iterator>
#include <utility>

#include "server/ops/dumped_stream.h"

namespace cartwheel::server {

void Copier::Note(StoredKey key) {
  const cluster::Slot slot = cluster::RedisSlotOf(key.second);
  if (!slots_[slot]) CopySlots(SlotSet().set(slot), /*rechecks=*/false);
  dirty_.Add(std::move(key));
}

void Copier::CopySlots(const SlotSet& slots, bool rechecks) {
  if (slots.none()) return;
  awaits_quiet_ = awaits_quiet_ || (slots & ~slots_).any();
  slots_ |= slots;
  copies_any_ = true;
  if (!rechecks) return;
  to_recheck_ |= slots;
  wants_recheck_ = true;
}

void Copier::NoteStreams() {
  for (const StoredKey& key : streams_) dirty_.Add(key);
}

bool Copier::has_room() const {
  constexpr size_t kMostDirty = 50'000;
  return dirty_.without_resting() < kMostDirty;
}

bool Copier::is_close() const {
  constexpr size_t kFewDirty = 1024;
  return dirty_.without_resting() < kFewDirty && !wants_recheck_ && !scan_;
}

bool Copier::is_idle() const {
  return backlog() == 0 && is_close() && loader_.queue().is_idle() &&
         loader_.queue().doubts().empty();
}

bool Copier::Work(Now now, bool is_urgent) {
  const uint64_t steps = steps_;
  for (const StoredKey& key : loader_.queue().TakeDoubts()) dirty_.Add(key);
  if (read_.empty()) TakeRound(now);
  Store(now);
  if (awaits_quiet_) return false;
  Recheck(now);
  const bool holds_back = wants_recheck_ && !scan_;
  if (!holds_back && asked_.empty() && now.monotonic_us >= ask_at_us_) {
    asked_ = dirty_.Take(now.monotonic_us, is_urgent);
    reader_.Begin(asked_);
  }
  return steps_ != steps;
}

// The scan has to meet each key that was read before the source deleted it.
void Copier::Recheck(Now now) {
  if (wants_recheck_ && !scan_ && asked_.empty() && read_.empty() && loader_.queue().is_idle()) {
    wants_recheck_ = false;
    rechecked_ = std::exchange(to_recheck_, {});
    has_skipped_recheck_ = loader_.queue().found_keys();
    if (!has_skipped_recheck_) scan_.emplace(dialer_, SourceAddress::Self("import"), databases_);
  }
  if (!scan_ || !has_room()) return;
  auto keys = scan_->Next(now.monotonic_us);
  if (!keys) return loader_.queue().Fail(keys.error());
  steps_ += keys->size();
  for (StoredKey& key : *keys) {
    if (rechecked_[cluster::RedisSlotOf(key.second)]) dirty_.Add(std::move(key));
  }
  if (scan_->is_done()) scan_.reset();
}

void Copier::TakeRound(Now now) {
  constexpr int64_t kAfterFailureUs = 250'000;
  auto round = reader_.Take(now.monotonic_us, now.unix_ms());
  if (!round) return;
  if (*round) {
    trouble_.clear();
    dirty_.NoteCopied(**round, now.monotonic_us);
    std::ranges::move(**round, std::back_inserter(read_));
    is_storing_ = false;
  } else {
    trouble_ = round->error();
    ++failures_;
    ask_at_us_ = now.monotonic_us + kAfterFailureUs;
    for (StoredKey& key : asked_) dirty_.Add(std::move(key));
  }
  asked_.clear();
}

// A refused write is repeated later, and must not overwrite the next round's copy of its key.
void Copier::Store(Now now) {
  if (!is_storing_ && !loader_.queue().is_idle()) return;
  for (; !read_.empty() && loader_.queue().has_room(); read_.pop_front()) {
    const DumpedKey& each = read_.front();
    if (!each.payload.empty() && IsStream(static_cast<RdbObject>(each.payload[0]))) {
      streams_.insert(each.key);
    } else {
      streams_.erase(each.key);
    }
    loader_.PutDump(each.key, each.payload, each.expire_at, now.unix_ms());
    is_storing_ = true;
    ++steps_;
  }
}

}  // namespace cartwheel::server
