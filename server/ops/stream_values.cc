#include "server/ops/stream_values.h"

#include <algorithm>

#include "cluster/base/byte_fields.h"

namespace cartwheel::server {
namespace {

using cluster::ByteReader;
using cluster::ByteWriter;

StreamId TakeStreamId(ByteReader& in) {
  return {in.Varint(), in.Varint()};
}

int64_t TakeCount(ByteReader& in) {
  return static_cast<int64_t>(std::min<uint64_t>(in.Varint(), INT64_MAX));
}

// Of a number that may be -1.
uint64_t PlusOne(int64_t number) {
  return static_cast<uint64_t>(number) + 1;
}

int64_t TakeMinusOne(ByteReader& in) {
  return static_cast<int64_t>(std::min(in.Varint(), PlusOne(INT64_MAX)) - 1);
}

}  // namespace

std::string_view StreamEntry::TakeText(std::string_view& rest) {
  ByteReader in(rest);
  const std::string_view text = in.Bytes();
  rest = in.Rest();
  return text;
}

size_t StreamEntry::CountTexts() const {
  size_t count = 0;
  ForEachText([&count](std::string_view) { ++count; });
  return count;
}

StreamItem ItemOf(const StreamHead& head) {
  StreamItem item{cluster::FirstNameOf(cluster::StreamPart::kHead), {}};
  ByteWriter out(item.value);
  out.Varint(head.last_id.ms).Varint(head.last_id.sequence);
  out.Varint(head.max_deleted_id.ms)
      .Varint(head.max_deleted_id.sequence)
      .Varint(head.entries_added);
  return item;
}

StreamItem ItemOf(StreamId id, uint64_t entries_added, Args fields_and_values) {
  StreamItem item{cluster::NameOfEntry(id), {}};
  size_t bytes = cluster::kMaxVarintBytes;
  for (const std::string_view text : fields_and_values) bytes += text.size() + 2;
  item.value.reserve(bytes);
  ByteWriter out(item.value);
  out.Varint(entries_added);
  for (const std::string_view text : fields_and_values) out.Bytes(text);
  return item;
}

StreamItem ItemOf(const StreamGroup& group) {
  StreamItem item{cluster::NameOfGroup(group.name), {}};
  ByteWriter out(item.value);
  out.Varint(group.number).Varint(group.last_id.ms).Varint(group.last_id.sequence);
  out.Varint(PlusOne(group.entries_read));
  return item;
}

StreamItem ItemOf(cluster::GroupNumber group, const StreamConsumer& consumer) {
  StreamItem item{cluster::NameOfConsumer(group, consumer.name), {}};
  ByteWriter(item.value)
      .Varint(static_cast<uint64_t>(consumer.seen_ms))
      .Varint(PlusOne(consumer.active_ms));
  return item;
}

StreamItem ItemOf(cluster::GroupNumber group, const PendingEntry& pending) {
  StreamItem item{cluster::NameOfPending(group, pending.id), {}};
  ByteWriter out(item.value);
  out.Varint(static_cast<uint64_t>(pending.delivered_ms))
      .Varint(static_cast<uint64_t>(pending.deliveries));
  item.value += pending.consumer;
  return item;
}

StreamHead HeadIn(const cluster::Item& item) {
  ByteReader in(item.value);
  return {TakeStreamId(in), TakeStreamId(in), in.Varint()};
}

StreamEntry EntryIn(const cluster::Item& item) {
  ByteReader in(item.value);
  StreamEntry entry;
  entry.id = cluster::ReadStreamName(item.name).id;
  entry.entries_added = in.Varint();
  entry.fields = in.Rest();
  return entry;
}

StreamGroup GroupIn(const cluster::Item& item) {
  ByteReader in(item.value);
  return {cluster::ReadStreamName(item.name).text, in.Varint(), TakeStreamId(in), TakeMinusOne(in)};
}

StreamConsumer ConsumerIn(const cluster::Item& item) {
  ByteReader in(item.value);
  return {cluster::ReadStreamName(item.name).text, TakeCount(in), TakeMinusOne(in)};
}

PendingEntry PendingIn(const cluster::Item& item) {
  ByteReader in(item.value);
  return {.id = cluster::ReadStreamName(item.name).id,
          .consumer = cluster::ConsumerOfPending(item.value),
          .delivered_ms = TakeCount(in),
          .deliveries = TakeCount(in)};
}

void ReplyEntry(const StreamEntry& entry, resp::ReplyWriter& reply,
                std::initializer_list<int64_t> more) {
  reply.Array(2 + more.size());
  ReplyStreamId(entry.id, reply);
  reply.Array(entry.CountTexts());
  entry.ForEachText([&reply](std::string_view text) { reply.Bulk(text); });
  for (const int64_t number : more) reply.Integer(number);
}

}  // namespace cartwheel::server
