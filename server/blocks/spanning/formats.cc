#include "server/blocks/spanning/formats.h"

#include "cluster/wire/message_fields.h"

namespace cartwheel::server {
namespace {

constexpr uint8_t kBlockRecordFormat = 1;

void FormatField(auto& io) {
  uint8_t format = kBlockRecordFormat;
  io.U8(format).Require(format == kBlockRecordFormat);
}

void ActionFields(auto& io, auto& action) {
  io.U8(action.kind).Require(action.kind <= Action::Kind::kExportSiblings);
  io.DatabaseNumber(action.database).U8(action.protocol);
  io.Require(action.protocol == resp::Protocol::kResp2 ||
             action.protocol == resp::Protocol::kResp3);
  io.List(action.words)
      .Require(action.words.size() > (action.kind == Action::Kind::kImport ? 1U : 0U));
}

void ReplyFields(auto& io, auto& reply) {
  io.U8(reply.summary.status).Require(reply.summary.status <= Status::kWrongType);
  io.Varint(reply.summary.integer).Bytes(reply.bytes);
}

void IntentFields(auto& io, auto& intent) {
  FormatField(io);
  io.Bytes(intent.outcome).Varint(intent.at_ms);
  io.Require(intent.at_ms >= 0 && intent.at_ms <= cluster::kMaxExpireAt);
  io.Value(intent.seen).Bytes(intent.changes);
  if (io.Continues(intent.ordering != Ordering::kLinearizable))
    io.U8(intent.ordering).Require(intent.ordering < Ordering::kLinearizable);
}

void OutcomeFields(auto& io, auto& keys) {
  FormatField(io);
  io.ListOf(keys, [&](auto& key) { io.DatabaseNumber(key.first).Bytes(key.second); });
}

void SweepFields(auto& io, auto& sweep) {
  io.DatabaseNumber(sweep.database).Varint(sweep.from).Require(sweep.from < cluster::kEndPlace);
  OutcomeFields(io, sweep.spared);
  auto& refill = sweep.refill;
  if (!io.Continues(!refill.is_of_flush())) return;
  io.Varint(refill.load).Bytes(refill.pattern).Varint(refill.parcel);
  io.Bits(refill.keeps_present, refill.has_deleted, refill.skips_key);
}

template <typename Value>
std::optional<Value> IfWhole(const cluster::MessageReader& in, Value& value) {
  if (!in.ok() || !in.empty()) return std::nullopt;
  return std::move(value);
}

}  // namespace

void AppendAction(const Action& action, std::string& bytes) {
  cluster::MessageWriter out(bytes);
  ActionFields(out, action);
}

std::optional<std::vector<Action>> DecodeActions(std::string_view bytes) {
  std::vector<Action> actions;
  cluster::MessageReader in(bytes);
  while (in.ok() && !in.empty()) ActionFields(in, actions.emplace_back());
  return IfWhole(in, actions);
}

void AppendActionReply(const Reply& reply, std::string& bytes) {
  cluster::MessageWriter out(bytes);
  ReplyFields(out, reply);
}

std::optional<std::vector<Reply>> DecodeActionReplies(std::string_view bytes) {
  std::vector<Reply> replies;
  cluster::MessageReader in(bytes);
  while (in.ok() && !in.empty()) ReplyFields(in, replies.emplace_back());
  return IfWhole(in, replies);
}

std::string EncodeIntent(const Intent& intent) {
  std::string bytes;
  cluster::MessageWriter out(bytes);
  IntentFields(out, intent);
  return bytes;
}

std::optional<Intent> DecodeIntent(std::string_view bytes) {
  Intent intent;
  cluster::MessageReader in(bytes);
  IntentFields(in, intent);
  return IfWhole(in, intent);
}

std::string EncodeSweep(const Sweep& sweep) {
  std::string bytes;
  cluster::MessageWriter out(bytes);
  SweepFields(out, sweep);
  return bytes;
}

std::optional<Sweep> DecodeSweep(std::string_view bytes) {
  Sweep sweep;
  cluster::MessageReader in(bytes);
  SweepFields(in, sweep);
  return IfWhole(in, sweep);
}

void AppendKeySlice(const KeySlice& slice, std::string& bytes) {
  cluster::ByteWriter(bytes)
      .U8(slice.ref.database)
      .Bytes(slice.ref.key)
      .U8(slice.is_first ? 1 : 0)
      .Bytes(slice.changes);
}

std::optional<KeySlice> TakeKeySlice(cluster::ByteReader& in) {
  if (in.empty()) return std::nullopt;
  const KeySlice slice{
      .ref = {in.U8(), in.Bytes()}, .is_first = in.U8() != 0, .changes = in.Bytes()};
  in.Require(slice.ref.database < cluster::kMaxDatabases);
  return in.ok() ? std::optional(slice) : std::nullopt;
}

std::string EncodeOutcome(std::span<const StoredKey> keys) {
  std::string bytes;
  cluster::MessageWriter out(bytes);
  OutcomeFields(out, keys);
  return bytes;
}

std::optional<std::vector<StoredKey>> DecodeOutcome(std::string_view bytes) {
  std::vector<StoredKey> keys;
  cluster::MessageReader in(bytes);
  OutcomeFields(in, keys);
  return IfWhole(in, keys);
}

}  // namespace cartwheel::server
