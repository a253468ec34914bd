#include "cluster/coordinator/stream.h"

#include <algorithm>
#include <utility>

#include "cluster/wire/message_codec.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

std::optional<Stream::Goal> Stream::GoalOf(Partition partition, const Levels& levels,
                                           bool is_logged) const {
  const auto owners = ring_.OwnersOf(partition);
  if (levels.dw > 0 || ring_.IsMoving(partition)) return std::nullopt;
  Goal goal;
  bool owns = false;
  for (size_t i = 0; i < owners.size(); ++i) {
    if (owners[i] == self_) {
      owns = true;
      continue;
    }
    if (!peers_.IsWell(owners[i])) return std::nullopt;
    goal.missing |= 1U << i;
    if (leases_.Awaits(owners[i], partition, levels)) goal.awaited |= 1U << i;
  }
  if (!owns) return std::nullopt;
  const Levels over = is_logged ? levels.OverMajority(owners.size()) : levels.Over(owners.size());
  goal.needed = std::max(over.w, over.pw) - 1;
  return goal;
}

bool Stream::HasWaitingBefore(RequestId id) const {
  for (const Write& write : writes_.all()) {
    if (!write.has_ended && !write.is_acknowledged) return write.id < id;
  }
  return false;
}

Stream::Write& Stream::Add(RequestId id, const KeyRef& ref) {
  if (writes_.empty()) next_look_us_ = INT64_MAX;
  Write& write = writes_.Add();
  write.id = id;
  write.database = ref.database;
  write.key = Keep(ref.key);
  return write;
}

void Stream::SetCopy(Write& write, const DotList& dots, std::string_view copy,
                     std::string_view delta) {
  write.dots = dots;
  if (!dots.empty()) ++changes_[write.partition];
  write.copy = Keep(copy);
  write.delta = Keep(delta);
}

Stream::Bytes Stream::Keep(std::string_view bytes) {
  const size_t at = bytes_.size();
  bytes_ += bytes;
  return {at, bytes.size()};
}

// ---- copies and answers

Stream::Owners Stream::SendCopies(const Write& write) {
  head_.id = write.id;
  head_.ref = {write.database, BytesOf(write.key)};
  head_.epoch = ring_.EpochOf(write.partition);
  head_.dots = write.dots;
  head_.is_in_place = write.is_in_place;
  const std::string_view encoded = BytesOf(write.delta.size == 0 ? write.copy : write.delta);
  const auto owners = ring_.OwnersOf(write.partition);
  Owners unsent = 0;
  for (size_t i = 0; i < owners.size(); ++i) {
    if (owners[i] == self_) continue;
    head_.target = peers_.status().ActorAt(owners[i], write.partition);
    const bool is_sent = encoded.empty() ? peers_.Send(owners[i], head_)
                                         : peers_.Send(owners[i], ReplicateEncoded{head_, encoded});
    is_sent ? peers_.outbox().NoteQuestion(owners[i]) : void(unsent |= 1U << i);
  }
  return unsent;
}

Stream::Owners Stream::Send(Write& write, int64_t now_us) {
  const Owners unsent = write.is_logged ? 0 : SendCopies(write);
  write.is_sent = true;
  write.sent_us = write.reached_us = now_us;
  next_look_us_ = std::min(next_look_us_, now_us + options_.patience_us);
  if (IsPlanted(Mutation::kCountsWhatItSent)) write.goal = {};
  Advance(write);
  return unsent;
}

void Stream::Stored(Write& write, NodeId node, int64_t now_us) {
  const auto owners = ring_.OwnersOf(write.partition);
  const auto owner = static_cast<Owners>(1U << (std::ranges::find(owners, node) - owners.begin()));
  if (!write.is_sent || (write.goal.missing & owner) == 0) return;
  write.goal.missing &= ~owner;
  write.goal.awaited &= ~owner;
  if (write.goal.needed == 1) write.reached_us = now_us;
  if (write.goal.needed > 0) --write.goal.needed;
  Advance(write);
}

void Stream::Advance(Write& write) {
  if (write.goal.needed > 0 || write.goal.awaited != 0) return;
  if (!std::exchange(write.is_acknowledged, true))
    acknowledged_.push_back({write.id, write.goal.missing == 0});
  if (write.goal.missing == 0) Remove(write);
}

std::optional<Stream::Acknowledged> Stream::TakeAcknowledged() {
  if (taken_ < acknowledged_.size()) return acknowledged_[taken_++];
  acknowledged_.clear();
  taken_ = 0;
  return std::nullopt;
}

// ---- writes that take long

std::vector<RequestId> Stream::All() const {
  std::vector<RequestId> ids;
  for (const Write& write : writes_.all()) {
    if (!write.has_ended) ids.push_back(write.id);
  }
  return ids;
}

// A write that reaches its levels after this call becomes overdue patience_us from now at the
// earliest. So the next check is at most patience_us away, and Stored need not schedule one.
std::vector<RequestId> Stream::TakeLate(int64_t now_us) {
  std::vector<RequestId> late;
  if (now_us < NextDeadline()) return late;
  next_look_us_ = now_us + options_.patience_us;
  for (const Write& write : writes_.all()) {
    if (write.has_ended || !write.is_sent) continue;
    int64_t due_us = write.sent_us + std::min(options_.rpc_timeout_us, options_.deadline_us);
    if (write.goal.needed == 0 && !write.is_acknowledged)
      due_us = std::min(due_us, write.reached_us + options_.patience_us);
    now_us >= due_us ? late.push_back(write.id)
                     : void(next_look_us_ = std::min(next_look_us_, due_us));
  }
  return late;
}

// Under overload all turns are long, so all writes would seem late, and a WriteQuorum for each
// would make the turns longer still. So the writes stay in the stream, as if they had been sent
// `by_us` later. But a write that has reached its levels gives a busy peer no extra time:
// reached_us moves only if this node itself was busy.
void Stream::Postpone(int64_t by_us, NodeId node) {
  const auto waits_for_node = [&](const Write& write) {
    const auto owners = ring_.OwnersOf(write.partition);
    return ((write.goal.missing >> (std::ranges::find(owners, node) - owners.begin())) & 1) != 0;
  };
  for (Write& write : writes_.all()) {
    if (write.has_ended || !write.is_sent || (node != kNoNode && !waits_for_node(write))) continue;
    write.sent_us += by_us;
    if (node == kNoNode) write.reached_us += by_us;
  }
}

void Stream::Trim() {
  if (!writes_.Compact()) return;
  const size_t unused = writes_.empty() ? bytes_.size() : writes_.all().front().key.at;
  bytes_.erase(0, unused);
  if (bytes_.empty()) GiveBackLarge(bytes_);
  for (Write& write : writes_.all()) {
    for (Bytes* const bytes : {&write.key, &write.copy, &write.delta}) bytes->at -= unused;
  }
}

}  // namespace cartwheel::cluster
