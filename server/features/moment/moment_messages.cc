#include "server/features/moment/moment_messages.h"

#include <boost/mp11/algorithm.hpp>
#include <tuple>

#include "server/stats/talk_fields.h"

namespace cartwheel::server {

auto TalkFields(MomentTerms& it) {
  return std::tie(it.number, it.base, it.is_whole, it.is_base);
}
auto TalkFields(MomentStep& it) {
  return std::tie(it.kind, it.terms, it.patience_us, it.nodes, it.sources);
}
auto TalkFields(FrozenPartition& it) {
  return std::tie(it.partition, it.is_complete, it.is_current, it.is_settled, it.knows_changes,
                  it.dots);
}
auto TalkFields(StepAnswer& it) {
  return std::tie(it.refusal, it.partitions);
}
auto TalkFields(MomentCursor& it) {
  return std::tie(it.partition, it.pass, it.offset, it.store_key, it.coarse, it.fine);
}
auto TalkFields(AskPieces& it) {
  return std::tie(it.moment, it.reading, it.partitions, it.from, it.bytes);
}
auto TalkFields(Pieces& it) {
  return std::tie(it.error, it.bytes, it.next, it.activity);
}
auto TalkFields(BackupStatus& it) {
  return std::tie(it.taken, it.covered_ms, it.full_ms, it.oldest_base, it.waiting_bytes, it.error);
}
auto TalkFields(StoredHistory& it) {
  return std::tie(it.history, it.newest, it.covered);
}
auto TalkFields(BackupNews& it) {
  return std::tie(it.histories, it.is_of_writer, it.status, it.before_flush, it.stored);
}
auto TalkFields(AskBackup& it) {
  return std::tie(it.occasion);
}
auto TalkFields(BackupAnswer& it) {
  return std::tie(it.error, it.moment, it.history);
}
auto TalkFields(AskRoom& it) {
  return std::tie(it.bytes, it.keys, it.deleted_thousandths);
}
auto TalkFields(TellRoom& it) {
  return std::tie(it.lack);
}
auto TalkFields(AskJob& it) {
  return std::tie(it.job);
}
auto TalkFields(TellJob& it) {
  return std::tie(it.runs);
}
auto TalkFields(LinkLost&) {
  return std::tie();
}

std::string EncodeEnvelope(MomentEnvelope envelope) {
  std::string bytes;
  cluster::ByteWriter out(bytes);
  out.Varint(envelope.to_mailbox).Varint(envelope.from_mailbox).Varint(envelope.message.index());
  std::visit([&out](auto& message) { PutTalk(message, out); }, envelope.message);
  return bytes;
}

std::optional<MomentEnvelope> DecodeEnvelope(std::string_view bytes) {
  constexpr size_t kKinds = std::variant_size_v<MomentMessage>;
  cluster::ByteReader in(bytes);
  MomentEnvelope envelope{.to_mailbox = in.Varint(), .from_mailbox = in.Varint()};
  const uint64_t index = in.Varint();
  if (index >= kKinds) return std::nullopt;
  const auto take = [&](auto&... fields) { ((in.empty() ? void() : TakeTalk(fields, in)), ...); };
  boost::mp11::mp_with_index<kKinds>(
      index, [&](auto kind) { std::apply(take, TalkFields(envelope.message.emplace<kind>())); });
  if (!in.ok()) return std::nullopt;
  return envelope;
}

std::string BitsOfPartitions(const cluster::PartitionSet& partitions) {
  std::string bits(cluster::kPartitions / 8, '\0');
  for (const cluster::Partition partition : cluster::ListOf(partitions))
    bits[partition / 8] = static_cast<char>(bits[partition / 8] | 1 << partition % 8);
  return bits;
}

bool HasPartition(std::string_view bits, cluster::Partition partition) {
  return partition < 8 * bits.size() && (bits[partition / 8] >> partition % 8 & 1) != 0;
}

}  // namespace cartwheel::server
