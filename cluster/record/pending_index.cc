#include "cluster/record/pending_index.h"

#include <string>

#include "cluster/base/byte_fields.h"
#include "cluster/base/encoding.h"

namespace cartwheel::cluster {
namespace {

std::string WithConsumer(std::string_view consumer, std::string_view name) {
  std::string both;
  ByteWriter(both).Bytes(consumer);
  return both.append(name);
}

constexpr size_t kDeliveryBytes = 8;

std::string WithDelivery(uint64_t delivery_ms, std::string_view name) {
  std::string both(kDeliveryBytes, '\0');
  StoreBig<kDeliveryBytes>(delivery_ms, both.data());
  both += name;
  return both;
}

// Returns the rank behind the consumer's last entry.
uint64_t EndOfConsumer(const OrderIndex& entries, GroupNumber group, std::string_view consumer) {
  return entries.CountBefore({group, WithConsumer(consumer, FirstNameOf(StreamPart::kEntry))});
}

}  // namespace

void PendingIndex::Insert(std::string_view name, std::string_view value) {
  if (PartOfStreamItem(name) != StreamPart::kPending) return;
  const GroupNumber group = ReadStreamName(name).group;
  by_consumer_.Insert({group, WithConsumer(ConsumerOfPending(value), name)});
  by_delivery_.Insert({group, WithDelivery(DeliveryMsOfPending(value), name)});
}

void PendingIndex::Erase(std::string_view name, std::string_view value) {
  if (PartOfStreamItem(name) != StreamPart::kPending) return;
  const GroupNumber group = ReadStreamName(name).group;
  by_consumer_.Erase({group, WithConsumer(ConsumerOfPending(value), name)});
  by_delivery_.Erase({group, WithDelivery(DeliveryMsOfPending(value), name)});
}

void PendingIndex::ForEachConsumer(
    GroupNumber group, const std::function<void(std::string_view, uint64_t)>& each) const {
  for (uint64_t rank = by_consumer_.CountBefore({group}); rank < by_consumer_.size();) {
    const Scored first = by_consumer_.At(rank);
    if (first.order != group) return;
    const std::string_view consumer = ByteReader(first.name).Bytes();
    const uint64_t end = EndOfConsumer(by_consumer_, group, consumer);
    each(consumer, end - rank);
    rank = end;
  }
}

void PendingIndex::ForEachId(GroupNumber group, std::string_view consumer, StreamId first,
                             const std::function<bool(StreamId)>& each) const {
  const uint64_t end = EndOfConsumer(by_consumer_, group, consumer);
  uint64_t rank =
      by_consumer_.CountBefore({group, WithConsumer(consumer, NameOfPending(group, first))});
  for (; rank < end; ++rank) {
    ByteReader name(by_consumer_.At(rank).name);
    name.Bytes();
    if (!each(ReadStreamName(name.Rest()).id)) return;
  }
}

void PendingIndex::ForEachIdByDelivery(GroupNumber group,
                                       const std::function<bool(StreamId)>& each) const {
  for (uint64_t rank = by_delivery_.CountBefore({group}); rank < by_delivery_.size(); ++rank) {
    const Scored entry = by_delivery_.At(rank);
    if (entry.order != group || !each(ReadStreamName(entry.name.substr(kDeliveryBytes)).id)) return;
  }
}

}  // namespace cartwheel::cluster
