#include "cluster/repair/horizons.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "cluster/base/byte_fields.h"
#include "cluster/record/record_checksum.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

constexpr std::string_view kHorizonPrefix = "horizon";

std::string EncodeHorizon(std::string_view key, const Horizon& horizon) {
  std::string bytes;
  horizon.of_any.EncodeTo(bytes);
  horizon.of_majority.EncodeTo(bytes);
  ByteWriter(bytes).Little<kChecksumBytes>(RecordChecksum(key, bytes));
  return bytes;
}

std::optional<Horizon> DecodeHorizon(std::string_view key, std::string_view bytes) {
  Horizon horizon;
  std::string_view rest = bytes;
  const bool is_sound = ReceivedDots::TakeFrom(rest, horizon.of_any) &&
                        ReceivedDots::TakeFrom(rest, horizon.of_majority) &&
                        EncodeHorizon(key, horizon) == bytes;
  return is_sound ? std::optional(std::move(horizon)) : std::nullopt;
}

}  // namespace

Horizons::Horizons(Replica& store, const Ring& ring, Peers& peers, NodeId self)
    : store_(store), ring_(ring), peers_(peers), self_(self) {
  const auto cursor = store_.engine().NewCursor(storage::Keyspace::kMeta);
  for (cursor->Seek(kHorizonPrefix); cursor->Valid() && cursor->key().starts_with(kHorizonPrefix);
       cursor->Next()) {
    ByteReader key(cursor->key().substr(kHorizonPrefix.size()));
    const auto partition = static_cast<Partition>(key.Little<2>());
    if (!key.ok() || partition >= kPartitions) continue;
    const ReceivedDots& received = store_.vnodes().Of(partition).received;
    horizons_[partition] =
        DecodeHorizon(cursor->key(), cursor->value()).value_or(Horizon{received, received});
  }
}

bool Horizons::IsBehind(Partition partition, const ReceivedDots& received) const {
  const auto found = horizons_.find(partition);
  return found != horizons_.end() && !received.Includes(found->second.of_any) &&
         !IsPlanted(Mutation::kRestoresPastHorizon);
}

void Horizons::Raise(Partition partition, const Floor& floor, bool is_of_majority) {
  Horizon raised;
  for (const auto& [actor, number] : floor.numbers()) raised.of_any.RaiseBase(actor, number);
  if (is_of_majority) raised.of_majority = raised.of_any;
  if (!floor.numbers().empty()) Join(partition, raised);
}

void Horizons::Join(Partition partition, const Horizon& more) {
  Horizon& horizon = horizons_[partition];
  if (horizon.of_any.Includes(more.of_any) && horizon.of_majority.Includes(more.of_majority))
    return;
  horizon.of_any.Join(more.of_any);
  horizon.of_majority.Join(more.of_majority);
  unstored_.insert(partition);
  for (const NodeId holder : ring_.HoldersOf(partition)) Tell(holder, partition);
  for (const NodeId holder : ring_.FarHoldersOf(partition)) Tell(holder, partition);
}

void Horizons::DropIfWithin(Partition partition, const Floor& floor) {
  const ReceivedDots& dots = horizons_.at(partition).of_any;
  const auto all_have = [&](ActorId actor) { return dots.HighestOf(actor) <= floor(actor); };
  if (std::ranges::all_of(dots.actors(), all_have)) Drop(partition);
}

void Horizons::Drop(Partition partition) {
  if (horizons_.erase(partition) != 0) unstored_.insert(partition);
}

void Horizons::Tell(NodeId peer, Partition partition) {
  const auto found = horizons_.find(partition);
  if (found != horizons_.end() && peer != self_) Send(peer, {{{partition, found->second}}});
}

void Horizons::TellAll(NodeId peer) {
  TellHorizons message;
  for (const auto& [partition, horizon] : horizons_) {
    if (ring_.Keeps(peer, partition)) message.partitions.push_back({partition, horizon});
  }
  if (!message.partitions.empty()) Send(peer, message);
}

// The message is sent even if this turn's commit fails. That is safe, since a horizon only makes
// the receiver more careful.
void Horizons::Send(NodeId peer, const TellHorizons& message) {
  peers_.SendAnyway(peer, message);
}

// A complete replica that has all writes within the received horizon does not take it over. That
// replica has seen those deletions, and keeps its own tombstones for the absent owner.
PartitionSet Horizons::On(NodeId from, const TellHorizons& message) {
  PartitionSet rebuilding;
  for (const auto& [partition, told] : message.partitions) {
    if (!ring_.Owns(self_, partition)) continue;
    const ReceivedDots& received = store_.vnodes().Of(partition).received;
    const bool is_behind = !received.Includes(told.of_any);
    if (!is_behind && store_.IsComplete(partition)) continue;
    const Horizon horizon{told.of_any,
                          ring_.Owns(from, partition) ? told.of_majority : ReceivedDots()};
    if (store_.IsComplete(partition) && !received.Includes(horizon.of_majority) &&
        !IsPlanted(Mutation::kReadsPastHorizon)) {
      store_.incarnations().Rebuild(partition);
      store_.vnodes().NoteOnlyBehind(partition);
      rebuilding.set(partition);
    } else if (is_behind && !store_.IsComplete(partition)) {
      store_.records().NoteEarlierRecords(partition);
    }
    Join(partition, horizon);
  }
  return rebuilding;
}

// PutRemains stores a horizon even on a full disk. The node needs the horizon in order to forget
// tombstones, and forgetting them makes room.
void Horizons::Stage() {
  for (const Partition partition : unstored_) {
    std::string key(kHorizonPrefix);
    ByteWriter(key).Little<2>(partition);
    const auto found = horizons_.find(partition);
    found == horizons_.end() ? store_.engine().Delete(storage::Keyspace::kMeta, key)
                             : store_.engine().PutRemains(storage::Keyspace::kMeta, key,
                                                          EncodeHorizon(key, found->second));
  }
}

}  // namespace cartwheel::cluster
