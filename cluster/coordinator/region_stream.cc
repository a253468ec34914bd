#include "cluster/coordinator/region_stream.h"

#include <algorithm>
#include <tuple>

#include "cluster/record/container_codec.h"
#include "cluster/wire/message_codec.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// About how many bytes a copy needs besides its key and its record, in a message or in memory.
constexpr size_t kRegionCopyOverhead = 64;
constexpr int64_t kLookAtCopiesEveryUs = 250'000;

// Returns the ranges of pages that must be sent if the copy is sent again. For a copy without pages
// that is the full range, since the key may have grown into a large collection by then.
PageRanges PagesOfCopy(const Container& copy) {
  if (!copy.paging) return {PageRange{}};
  PageRanges pages;
  for (const Page& page : copy.paging->pages) pages.push_back(page.range);
  return pages;
}

PageRanges PagesOfEffect(const Effect& effect) {
  if (effect.is_in_place && !effect.pages.empty()) return effect.pages;
  Container copy;
  std::string_view encoded = effect.copy;
  if (PeekIsRoot(encoded)) std::ignore = TakeFromMessage(encoded, copy);
  return PagesOfCopy(copy);
}

}  // namespace

// ---- sending

void RegionStream::Send(RequestId write, const KeyRef& ref, const Effect& effect,
                        std::string_view delta, Time now) {
  constexpr int64_t kSmoothing = 16;
  const Partition partition = PartitionOfKey(ref.key);
  const std::string_view encoded = delta.empty() ? std::string_view(effect.copy) : delta;
  const size_t bytes = kRegionCopyOverhead + ref.key.size() + encoded.size();
  typical_bytes_ +=
      (static_cast<int64_t>(bytes) - typical_bytes_) / (typical_bytes_ == 0 ? 1 : kSmoothing);
  for (const Ring::Region& region : parts_.ring.regions()) {
    const NodeId peer = parts_.regions.ReceiverIn(region, partition);
    if (peer == kNoNode) continue;
    Copy copy{.writes = {write},
              .database = ref.database,
              .key = std::string(ref.key),
              .dots = effect.dots,
              .pages = PagesOfEffect(effect),
              .bytes = bytes,
              .since_ms = now.unix_ms,
              .passes_on = true};
    // A node that is no owner keeps the record only while a hint refers to it. It may need the
    // record to send it again, so it stores the hint at once.
    const bool owns = parts_.store.Owns(partition);
    if (!owns) parts_.store.foreign().AddHint(peer, ref, effect.dots, now.unix_ms, copy.pages);
    Replicate head = HeadOf(copy, parts_.peers.status().ActorAt(peer, partition));
    head.is_in_place = effect.is_in_place;
    const bool is_sent =
        Admits(peer, now.monotonic_us) && parts_.peers.Send(peer, ReplicateEncoded{head, encoded});
    Track(peer, std::move(copy), is_sent, now);
    if (!owns) parts_.delivery.Wake(now.monotonic_us);
  }
}

// The copy may be old, and hold values that the owners have since deleted and forgotten. Only a
// complete owner can recognize such values (docs/internals/versions.md: R1). So an owner that is
// not known to be complete gets this node's record instead of the copy.
void RegionStream::PassOn(const Replicate& message, Partition partition,
                          const std::function<bool(NodeId)>& is_carried, Time now) {
  if (IsPlanted(Mutation::kPassesNothingOn)) return;
  for (const NodeId peer : parts_.ring.HoldersOf(partition)) {
    if (peer == self_ || parts_.peers.latency().IsFar(peer) || is_carried(peer)) continue;
    Copy copy{.database = message.ref.database,
              .key = std::string(message.ref.key),
              .dots = message.dots,
              .pages = PagesOfCopy(message.container),
              .bytes = kRegionCopyOverhead + message.ref.key.size(),
              .since_ms = now.unix_ms};
    const OwnerWord* const word = parts_.collector.LastWordOf(partition, peer);
    if (word == nullptr || word->rebuilding) {
      SendRecord(peer, std::move(copy), now);
      continue;
    }
    Replicate passed = HeadOf(copy, word->actor);
    passed.container = message.container;
    passed.delta = message.delta;
    passed.is_in_place = message.is_in_place;
    const bool is_sent = Admits(peer, now.monotonic_us) && parts_.peers.Send(peer, passed);
    Track(peer, std::move(copy), is_sent, now);
  }
}

// Whether a new copy may be sent to the peer: the peer is healthy and its link is not behind. The
// test of age skips unanswered copies that were sent before an answered one. Such a copy is lost,
// so its age does not show that the link is slow.
bool RegionStream::Admits(NodeId peer, int64_t now_us) {
  if (!parts_.peers.IsHealthy(peer)) return false;
  const Line& line = lines_[peer];
  const auto oldest = std::ranges::upper_bound(line.under_way, line.last_answered, {}, &Copy::id);
  const int64_t patience_us = options_.behind_after_us + parts_.peers.latency().RoundTripTo(peer);
  return line.bytes < options_.most_bytes_under_way &&
         (oldest == line.under_way.end() || now_us < oldest->sent_us + patience_us);
}

// Gives the copy a new request id, and returns the message for it, still without the container.
Replicate RegionStream::HeadOf(Copy& copy, ActorId target) {
  copy.id = RequestId{next_id_++};
  return {.id = copy.id,
          .ref = copy.ref(),
          .epoch = parts_.ring.EpochOf(PartitionOfKey(copy.key)),
          .target = target,
          .dots = copy.dots,
          .passes_on = copy.passes_on};
}

void RegionStream::Track(NodeId peer, Copy copy, bool is_sent, Time now) {
  if (!is_sent) return Owe(peer, copy, now);
  if (copy.passes_on) bytes_sent_ += copy.bytes;
  Line& line = lines_[peer];
  copy.sent_us = now.monotonic_us;
  line.bytes += copy.bytes;
  line.under_way.push_back(std::move(copy));
  next_look_us_ = std::min(next_look_us_, now.monotonic_us + kLookAtCopiesEveryUs);
}

void RegionStream::SendRecord(NodeId peer, Copy copy, Time now) {
  storage::Check(!parts_.store.open_keys().Has(copy.ref()) || IsPlanted(Mutation::kShowsOpenKeys),
                 "another region gets only chosen effects");
  std::string encoded;
  const bool is_there = Admits(peer, now.monotonic_us) &&
                        parts_.store.RecordBytes(copy.ref()) > 0 &&
                        parts_.store.EncodeCopy(copy.ref(), copy.pages, encoded);
  copy.is_record = true;
  copy.bytes = kRegionCopyOverhead + copy.key.size() + encoded.size();
  const Replicate head =
      HeadOf(copy, parts_.peers.status().ActorAt(peer, PartitionOfKey(copy.key)));
  const bool is_sent = is_there && parts_.peers.Send(peer, ReplicateEncoded{head, encoded});
  Track(peer, std::move(copy), is_sent, now);
}

// Stores a hint for a copy that has not reached the peer. If the peer no longer owns the key, the
// hints are for the current owners instead: those in other regions if the copy was to leave this
// region, or else those in this region.
void RegionStream::Owe(NodeId peer, const Copy& copy, Time now) {
  for (const RequestId write : copy.writes) parts_.waits.Missed(write);
  if (IsPlanted(Mutation::kOwesRegionsNothing)) return;
  const Partition partition = PartitionOfKey(copy.key);
  const auto owe = [&](NodeId target) {
    if (!parts_.store.hints().HasAnyFor(target)) lines_[target].hinted_since_ms = copy.since_ms;
    parts_.store.foreign().AddHint(target, copy.ref(), copy.dots, copy.since_ms, copy.pages);
    const bool can_deliver = parts_.peers.IsHealthy(target);
    parts_.delivery.Wake(now.monotonic_us + (can_deliver ? 0 : kSecondUs));
  };
  if (parts_.ring.Keeps(peer, partition)) return owe(peer);
  for (const NodeId owner : parts_.ring.OwnersEverywhereOf(partition)) {
    if (owner != self_ && copy.passes_on == parts_.peers.latency().IsFar(owner)) owe(owner);
  }
}

// ---- answers

void RegionStream::Answered(NodeId from, const ReplicateReply& reply, Time now) {
  const auto of_peer = lines_.find(from);
  if (of_peer == lines_.end()) return;
  Line& line = of_peer->second;
  const auto copy = std::ranges::lower_bound(line.under_way, reply.id, {}, &Copy::id);
  if (copy == line.under_way.end() || copy->id != reply.id || copy->is_answered) return;
  copy->is_answered = true;
  line.last_answered = std::max(line.last_answered, reply.id);
  const bool needs_record = reply.refusal == Refusal::kNeedsWhole ||
                            (reply.refusal == Refusal::kWrongActor && !copy->is_record);
  if (reply.actor != ActorId{})
    parts_.peers.status().LearnActor(from, PartitionOfKey(copy->key), reply.actor);
  if (reply.refusal == Refusal::kNone) {
    for (const RequestId write : copy->writes) parts_.waits.Reached(write);
  } else if (needs_record) {
    refused_.emplace_back(from, *copy);
  } else {
    Owe(from, *copy, now);
  }
  DropAnswered(line);
}

void RegionStream::DropAnswered(Line& line) {
  while (!line.under_way.empty() && line.under_way.front().is_answered) {
    line.bytes -= line.under_way.front().bytes;
    line.under_way.pop_front();
  }
}

// While two regions write the same key, each refuses the deltas of the other, so one key can have
// many refused copies. They are combined here, so that each peer gets the key's record only once.
void RegionStream::SendRefusedAgain(Time now) {
  std::map<std::tuple<NodeId, Database, std::string>, Copy> by_key;
  for (const auto& [peer, copy] : std::exchange(refused_, {})) {
    const auto [at, is_first] = by_key.try_emplace({peer, copy.database, copy.key}, copy);
    if (is_first) continue;
    Copy& all = at->second;
    all.writes.insert(all.writes.end(), copy.writes.begin(), copy.writes.end());
    all.dots.insert(all.dots.end(), copy.dots.begin(), copy.dots.end());
    all.pages.insert(all.pages.end(), copy.pages.begin(), copy.pages.end());
  }
  for (auto& [name, copy] : by_key) {
    copy.is_answered = false;
    SendRecord(std::get<NodeId>(name), std::move(copy), now);
  }
}

// ---- links, time and the end of a turn

void RegionStream::PeerDown(NodeId peer, Time now) {
  const auto found = lines_.find(peer);
  if (found == lines_.end()) return;
  found->second.bytes = 0;
  for (const Copy& copy : std::exchange(found->second.under_way, {})) {
    if (!copy.is_answered) Owe(peer, copy, now);
  }
}

void RegionStream::OnTime(Time now) {
  if (now.monotonic_us < next_look_us_) return;
  next_look_us_ = INT64_MAX;
  for (auto& [peer, line] : lines_) {
    while (!line.under_way.empty() &&
           now.monotonic_us >=
               parts_.peers.health().OwesAnswerSince(peer, line.under_way.front().sent_us) +
                   options_.timeout_us) {
      Owe(peer, line.under_way.front(), now);
      line.under_way.front().is_answered = true;
      DropAnswered(line);
    }
    if (!line.under_way.empty()) next_look_us_ = now.monotonic_us + kLookAtCopiesEveryUs;
  }
}

// If the commit has failed, the copies of this turn were never sent, so they are dropped. Records
// that were sent by SendRecord are the exception: they stay until their timeout, and then become
// hints, since they may carry writes of earlier turns.
void RegionStream::Committed(bool committed) {
  const RequestId first{std::exchange(first_id_of_turn_, next_id_)};
  if (committed) return;
  for (auto& [peer, line] : lines_) {
    for (Copy& copy : line.under_way) copy.is_answered |= copy.id >= first && !copy.is_record;
    DropAnswered(line);
  }
}

// The store knows the age of its hints only to the minute. So Line::hinted_since_ms is used instead
// where it is later, because it is exact.
RegionStream::Lag RegionStream::LagOf(const Ring::Region& region, Time now) const {
  Lag lag;
  int64_t oldest_ms = now.unix_ms;
  const auto hints = parts_.store.hints().waiting();
  for (const NodeId peer : region.members) {
    const auto line = lines_.find(peer);
    const bool has_line = line != lines_.end();
    if (const auto waiting = hints.find(peer); waiting != hints.end()) {
      lag.hints += waiting->second.hints;
      oldest_ms = std::min(oldest_ms, std::max(waiting->second.oldest_ms,
                                               has_line ? line->second.hinted_since_ms : 0));
    }
    if (!has_line || line->second.under_way.empty()) continue;
    lag.bytes += line->second.bytes;
    oldest_ms = std::min(oldest_ms, line->second.under_way.front().since_ms);
  }
  lag.bytes += lag.hints * std::max(static_cast<size_t>(typical_bytes_), kRegionCopyOverhead);
  lag.ms = now.unix_ms - oldest_ms;
  return lag;
}

}  // namespace cartwheel::cluster
