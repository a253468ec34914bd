#include "cluster/repair/hint_delivery.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/record/container_codec.h"
#include "cluster/record/store_key.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// SendTo reads and sends this many hints at a time, and checks its limits only between such groups.
constexpr size_t kHintsPerLook = 32;
// The approximate bytes that a copy takes in a message, in addition to its values.
constexpr size_t kCopyOverhead = 128;

}  // namespace

void HintDelivery::OnTime(int64_t now_us) {
  next_us_ = INT64_MAX;
  for (const auto& [node, waiting] : store_.hints().waiting()) {
    if (peers_.IsHealthy(node)) {
      SendTo(node, targets_[node], now_us);
    } else {
      Wake(now_us + options_.retry_us);
    }
  }
}

void HintDelivery::SendTo(NodeId node, Target& target, int64_t now_us) {
  const auto overdue_us = [&] {
    return peers_.health().OwesAnswerSince(node, target.last_answer_us) + options_.timeout_us;
  };
  if (target.under_way > 0 && now_us >= overdue_us()) {
    PeerDown(node);  // the peer does not answer, so act as if the link had broken
    target.not_before_us = now_us + options_.retry_us;
  }
  if (now_us < target.not_before_us) return Wake(target.not_before_us);
  // The deliveries below are gathered into one frame if they fit. So keys that were written
  // together mostly arrive together.
  const Outbox::Whole whole(peers_.outbox());
  while (HasRoom(node, target)) {
    const std::vector<Hint> hints = store_.hints().Next(node, target.after, kHintsPerLook);
    if (hints.empty()) break;
    if (target.under_way == 0) target.last_answer_us = now_us;
    for (const Hint& hint : hints) {
      target.after = hint.store_key;

      const RequestId id{kIdBit | next_id_++};
      const auto bytes = Send(node, hint, id);
      if (!bytes) {
        store_.foreign().HintDelivered(hint);
        continue;
      }
      if (IsPlanted(Mutation::kDropsHintsWhenSent)) store_.foreign().HintDelivered(hint);
      under_way_.emplace(id, UnderWay{node, hint, *bytes, false, now_us});
      ++target.under_way;
      target.bytes += *bytes;
    }
  }
  if (target.under_way > 0) return Wake(overdue_us());
  // All hints for this peer have been sent and answered. The next round starts from the first key
  // again, for the hints that were refused or have been added since.
  target.after.clear();
  if (store_.hints().waiting().contains(node)) Wake(now_us + options_.retry_us);
}

bool HintDelivery::HasRoom(NodeId node, const Target& target) const {
  if (peers_.latency().IsFar(node)) return target.bytes < target.window;
  return target.under_way < options_.max_under_way && target.bytes < options_.max_bytes_under_way;
}

void HintDelivery::FollowLink(Target& target, const UnderWay& answered, int64_t now_us) const {
  constexpr int64_t kMostQueuedUs = 200'000;
  const bool has_queued = now_us - answered.sent_us >
                          peers_.latency().ShortestRoundTripTo(answered.target) + kMostQueuedUs;
  target.window = has_queued ? target.window - std::min(target.window, answered.bytes / 2)
                             : target.window + answered.bytes;
  target.window = std::clamp(target.window, kLeastWindow, kMostWindow);
}

// Sends the hint's record to `node`. Returns about how many bytes it has sent, or nullopt if the
// record is gone, so that there is nothing to send.
std::optional<size_t> HintDelivery::Send(NodeId node, const Hint& hint, RequestId id) {
  const auto parts = DecodeStoreKey(hint.store_key);
  if (!parts) return std::nullopt;
  const KeyRef ref{parts->database, parts->key};
  storage::Check(!store_.open_keys().Has(ref) || IsPlanted(Mutation::kShowsOpenKeys),
                 "a hint brings only chosen effects");
  Loaded loaded;
  const Container* const container = store_.foreign().LoadHinted(hint, loaded);
  if (container == nullptr) return std::nullopt;
  const Partition partition = PartitionOf(parts->slot);
  DotList dots = hint.dots;
  // The receiver counts `dots` as received, so they may name only writes that this record brings in
  // full. A root or a page may hold only a part of a write, and so is sent without dots
  // (docs/internals/versions.md: R8).
  const auto gone = [&](Dot dot) { return container->paging || !container->context.Covers(dot); };
  dots.erase(std::remove_if(dots.begin(), dots.end(), gone), dots.end());
  peers_.Send(node,
              Replicate{.id = id,
                        .ref = ref,
                        .epoch = ring_.EpochOf(partition),
                        .target = peers_.status().ActorAt(node, partition),
                        .dots = dots,
                        .container = *container,
                        .passes_on = ring_.Keeps(node, partition) && !ring_.Owns(node, partition)});
  return kCopyOverhead + BytesOf(*container);
}

void HintDelivery::PeerDown(NodeId peer) {
  std::erase_if(under_way_, [peer](const auto& entry) { return entry.second.target == peer; });
  Target& target = targets_[peer];
  target.under_way = 0;
  target.bytes = 0;
  target.window = kLeastWindow;
  target.after.clear();
}

bool HintDelivery::Answered(NodeId from, const ReplicateReply& reply, int64_t now_us) {
  const auto found = under_way_.find(reply.id);
  if (found == under_way_.end() || found->second.target != from) return false;
  UnderWay& delivery = found->second;
  Target& target = targets_[from];
  target.last_answer_us = now_us;
  if (const auto parts = DecodeStoreKey(delivery.hint.store_key)) {
    peers_.status().LearnActor(from, PartitionOf(parts->slot), reply.actor);
  }
  if (reply.refusal == Refusal::kWrongActor && !std::exchange(delivery.sent_again, true) &&
      Send(from, delivery.hint, reply.id)) {
    return true;
  }
  const UnderWay over = std::move(delivery);
  under_way_.erase(found);
  --target.under_way;
  target.bytes -= over.bytes;
  FollowLink(target, over, now_us);
  if (reply.refusal == Refusal::kNone) {
    store_.foreign().HintDelivered(over.hint);
  } else if (reply.refusal != Refusal::kWrongActor) {
    target.not_before_us = now_us + options_.retry_us;
  }
  SendTo(from, target, now_us);
  return true;
}

}  // namespace cartwheel::cluster
