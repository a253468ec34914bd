#include "cluster/record/pending_index.h"

#include <string>

#include "cluster/base/byte_fields.h"

namespace cartwheel::cluster {
namespace {

std::string WithConsumer(std::string_view consumer, std::string_view name) {
  std::string both;
  ByteWriter(both).Bytes(consumer);
  return both.append(name);
}

// Returns the rank behind the consumer's last entry.
uint64_t EndOfConsumer(const OrderIndex& entries, GroupNumber group, std::string_view consumer) {
  return entries.CountBefore({group, WithConsumer(consumer, FirstNameOf(StreamPart::kEntry))});
}

}  // namespace

void PendingIndex::Insert(std::string_view name, std::string_view value) {
  if (PartOfStreamItem(name) != StreamPart::kPending) return;
  entries_.Insert({ReadStreamName(name).group, WithConsumer(ConsumerOfPending(value), name)});
}

void PendingIndex::Erase(std::string_view name, std::string_view value) {
  if (PartOfStreamItem(name) != StreamPart::kPending) return;
  entries_.Erase({ReadStreamName(name).group, WithConsumer(ConsumerOfPending(value), name)});
}

void PendingIndex::ForEachConsumer(
    GroupNumber group, const std::function<void(std::string_view, uint64_t)>& each) const {
  for (uint64_t rank = entries_.CountBefore({group}); rank < entries_.size();) {
    const Scored first = entries_.At(rank);
    if (first.order != group) return;
    const std::string_view consumer = ByteReader(first.name).Bytes();
    const uint64_t end = EndOfConsumer(entries_, group, consumer);
    each(consumer, end - rank);
    rank = end;
  }
}

void PendingIndex::ForEachId(GroupNumber group, std::string_view consumer, StreamId first,
                             const std::function<bool(StreamId)>& each) const {
  const uint64_t end = EndOfConsumer(entries_, group, consumer);
  uint64_t rank =
      entries_.CountBefore({group, WithConsumer(consumer, NameOfPending(group, first))});
  for (; rank < end; ++rank) {
    ByteReader name(entries_.At(rank).name);
    name.Bytes();
    if (!each(ReadStreamName(name.Rest()).id)) return;
  }
}

}  // namespace cartwheel::cluster
