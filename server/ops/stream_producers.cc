#include "server/ops/stream_producers.h"

#include <algorithm>
#include <bit>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <xxhash.h>

#include "cluster/base/byte_fields.h"
#include "server/ops/collection_value.h"
#include "server/ops/parsers.h"
#include "server/ops/stream.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::string NameOfProducerSettings() {
  return cluster::FirstNameOf(cluster::StreamPart::kProducer);
}

std::string NameOfReceipt(MessageName name) {
  std::string bytes = NameOfProducerSettings();
  cluster::ByteWriter(bytes).Bytes(name.producer);
  bytes += name.message;
  return bytes;
}

MessageName MessageNameIn(std::string_view item_name) {
  cluster::ByteReader in(cluster::ReadStreamName(item_name).text);
  return {in.Bytes(), in.Rest()};
}

MessageReceipt ReceiptIn(const cluster::Item& item) {
  cluster::ByteReader in(item.value);
  return {in.Varint(), {in.Varint(), in.Varint()}};
}

// Returns the items' names and values, which stay valid through changes.
auto CopyReceipts(cluster::Collection& items, uint64_t first, uint64_t count) {
  std::vector<std::pair<std::string, MessageReceipt>> receipts;
  items.Range(first, count, [&](const cluster::Item& item) {
    receipts.emplace_back(item.name, ReceiptIn(item));
  });
  return receipts;
}

ParseResult ParseProducerSettings(Args options, ProducerSettings& settings) {
  if (options.empty()) return Fail("ERR At least one parameter must be specified");
  bool has_duration = false;
  bool has_size = false;
  for (; !options.empty(); options = options.subspan(2)) {
    const bool is_duration = EqualsIgnoreCase(options[0], "idmp-duration");
    if (options.size() < 2 || (!is_duration && !EqualsIgnoreCase(options[0], "idmp-maxsize")))
      return Fail(kSyntaxError);
    const std::string_view name = is_duration ? "IDMP-DURATION" : "IDMP-MAXSIZE";
    if (std::exchange(is_duration ? has_duration : has_size, true))
      return Fail(fmt::format("ERR {} specified multiple times", name));
    const auto number = ParseInteger(options[1]);
    if (!number) return Fail(kNotInteger);
    const uint64_t most =
        is_duration ? ProducerSettings::kMostSeconds : ProducerSettings::kMostMessages;
    if (*number < 1 || std::cmp_greater(*number, most))
      return Fail(fmt::format("ERR {} must be between 1 and {} {}", name, most,
                              is_duration ? "seconds" : "entries"));
    (is_duration ? settings.seconds : settings.messages) = static_cast<uint64_t>(*number);
  }
  return {};
}

}  // namespace

StreamItem ItemOf(const ProducerSettings& settings) {
  StreamItem item{NameOfProducerSettings(), {}};
  cluster::ByteWriter out(item.value);
  out.Varint(settings.seconds).Varint(settings.messages);
  out.Varint(settings.added).Varint(settings.duplicates).Varint(settings.swept);
  return item;
}

StreamItem ItemOf(MessageName name, MessageReceipt receipt) {
  StreamItem item{NameOfReceipt(name), {}};
  cluster::ByteWriter out(item.value);
  out.Varint(receipt.number).Varint(receipt.id.ms).Varint(receipt.id.sequence);
  return item;
}

// These are the ids that dumps of Redis 8.8 hold, so a message is still known after an import.
std::string MessageIdOf(Args fields_and_values) {
  XXH128_hash_t sum{};
  XXH128_hash_t parity{};
  std::string bytes;
  for (size_t i = 0; i + 1 < fields_and_values.size(); i += 2) {
    bytes = fields_and_values[i];
    cluster::ByteWriter(bytes).U64(fields_and_values[i].size());
    bytes += fields_and_values[i + 1];
    const XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
    sum = {sum.low64 + hash.low64, sum.high64 + hash.high64};
    parity = {parity.low64 ^ hash.low64, parity.high64 ^ hash.high64};
  }
  std::string id;
  cluster::ByteWriter(id)
      .U64(sum.low64 ^ std::rotl(parity.high64, 1))
      .U64(sum.high64 ^ std::rotl(parity.low64, 1));
  return id;
}

// ---- the items

StreamProducers::StreamProducers(cluster::Collection& items, int64_t now_ms)
    : items_(items), now_ms_(now_ms) {
  const auto item = items_.Find(items_.Keep(NameOfProducerSettings()));
  if (!item) return;
  cluster::ByteReader in(item->value);
  settings_ = {in.Varint(), in.Varint(), in.Varint(), in.Varint(), in.Varint()};
  is_used_ = true;
}

void StreamProducers::Configure(uint64_t seconds, uint64_t messages) {
  if (const Ranks all = RanksOfReceipts(); all.count > 0) items_.Erase(all.first, all.count);
  settings_.seconds = seconds;
  settings_.messages = messages;
  Put(ItemOf(settings_));
}

std::optional<StreamId> StreamProducers::Find(MessageName name) {
  const auto receipt = ReceiptOf(name);
  return receipt && IsCurrent(name, *receipt) ? std::optional(receipt->id) : std::nullopt;
}

void StreamProducers::Remember(MessageName name, StreamId id) {
  Sweep();
  const MessageName producer{name.producer};
  const MessageReceipt last = ReceiptOf(producer).value_or(MessageReceipt{});
  Put(ItemOf(name, {last.number + 1, id}));
  Put(ItemOf(producer, {last.number + 1, std::max(id, last.id)}));
  ++settings_.added;
  Put(ItemOf(settings_));
}

void StreamProducers::CountDuplicate() {
  ++settings_.duplicates;
  Put(ItemOf(settings_));
}

StreamProducers::Counts StreamProducers::Count() {
  Counts counts;
  const Ranks all = RanksOfReceipts();
  for (const auto& [item_name, receipt] : CopyReceipts(items_, all.first, all.count)) {
    const MessageName name = MessageNameIn(item_name);
    if (IsCurrent(name, receipt)) ++(name.message.empty() ? counts.producers : counts.messages);
  }
  return counts;
}

StreamProducers::Messages StreamProducers::List() {
  Messages messages;
  const Ranks all = RanksOfReceipts();
  for (const auto& [item_name, receipt] : CopyReceipts(items_, all.first, all.count)) {
    const MessageName name = MessageNameIn(item_name);
    if (!name.message.empty() && IsCurrent(name, receipt))
      messages[std::string(name.producer)].emplace(receipt.number,
                                                   std::pair(name.message, receipt.id));
  }
  return messages;
}

StreamProducers::Ranks StreamProducers::RanksOfReceipts() {
  const uint64_t first = items_.CountBefore(NameOfProducerSettings(), true);
  const uint64_t end =
      items_.CountBefore(cluster::FirstNameOf(cluster::StreamPart::kPending), false);
  return {first, std::max(first, end) - first};
}

std::optional<MessageReceipt> StreamProducers::ReceiptOf(MessageName name) {
  return items_.Find(items_.Keep(NameOfReceipt(name))).transform(ReceiptIn);
}

bool StreamProducers::IsCurrent(MessageName name, MessageReceipt receipt) {
  const auto now_ms = static_cast<uint64_t>(now_ms_);
  if (receipt.id.ms < now_ms && (now_ms - receipt.id.ms) / 1000 >= settings_.seconds) return false;
  if (name.message.empty()) return true;
  // Concurrent writes in two regions can leave a message that is ahead of its producer.
  const uint64_t last = ReceiptOf({name.producer}).value_or(MessageReceipt{}).number;
  return last < receipt.number || last - receipt.number < settings_.messages;
}

// A message adds at most two items. If it sweeps six, fewer than half of all items are forgotten
// ones under a steady load.
void StreamProducers::Sweep() {
  constexpr uint64_t kAtOnce = 6;
  const Ranks all = RanksOfReceipts();
  if (all.count == 0) return;
  if (settings_.swept >= all.count) settings_.swept = 0;
  const uint64_t count = std::min(kAtOnce, all.count - settings_.swept);
  const bool ends_round = settings_.swept + count == all.count;
  for (auto& [name, receipt] : CopyReceipts(items_, all.first + settings_.swept, count)) {
    if (IsCurrent(MessageNameIn(name), receipt)) {
      ++settings_.swept;
    } else {
      items_.Remove(items_.Keep(std::move(name)));
    }
  }
  if (ends_round) settings_.swept = 0;  // or new items could keep the sweep at the end for ever
}

void StreamProducers::Put(StreamItem item) {
  items_.Put(
      {.name = items_.Keep(std::move(item.name)), .value = items_.Keep(std::move(item.value))});
}

// ---- commands

ParseResult ParseXCfgSet(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = XCfgSetOp{.options = args.subspan(2)};
  return {};
}

ParseResult ParseXIdmpRecord(Args args, const ParseContext&, OperationRequest& request) {
  const auto id = ParseStreamId(args[4]);
  if (!id) return Fail(kInvalidStreamId);
  if (args[2].empty()) return Fail("ERR producer ID must be non-empty");
  if (args[3].empty()) return Fail("ERR idempotent ID must be non-empty");
  request.operation = XIdmpRecordOp{.name = {args[2], args[3]}, .id = *id};
  return {};
}

void Apply(const XCfgSetOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Error(kNoSuchKey);
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  StreamProducers producers(*in.collections[0], in.now_ms);
  ProducerSettings settings = producers.settings();
  if (const auto parsed = ParseProducerSettings(op.options, settings); !parsed)
    return out.reply.Error(parsed.error());
  if (settings == producers.settings()) return out.reply.Ok();
  producers.Configure(settings.seconds, settings.messages);
  out.reply.Ok();
}

void Apply(const XIdmpRecordOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Error(kNoSuchKey);
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  if (!Stream(*in.collections[0]).FindEntry(op.id))
    return out.reply.Error("ERR No such message in stream");
  StreamProducers producers(*in.collections[0], in.now_ms);
  const auto known = producers.Find(op.name);
  if (known && *known != op.id)
    return out.reply.Error("ERR IID already exists for this producer with a different stream ID");
  if (!known) producers.Remember(op.name, op.id);
  out.reply.Ok();
}

}  // namespace cartwheel::server
