#include "server/ops/bloom.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/record/string_bytes.h"
#include "server/ops/bloom_editor.h"
#include "server/ops/collection_value.h"
#include "server/ops/dumped_filter.h"
#include "server/ops/string_value.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kNoFilter = "ERR not found";
constexpr std::string_view kBadFilter = "ERR the Bloom filter is ill-formed";

BloomEditor::Limits LimitsOf(const OpInput& in) {
  return {in.max_string_bytes, in.longest_plain_filter};
}

// The reply ends with the first error.
void AddToFilter(const BloomAddOp& op, BloomEditor& filter, OpOutput& out) {
  const size_t began = out.reply.size();
  size_t replies = 0;
  for (std::expected<bool, std::string_view> is_new; is_new && replies < op.items.size();
       ++replies) {
    is_new = filter.Add(op.items[replies]);
    is_new ? out.reply.Boolean(*is_new) : out.reply.Error(is_new.error());
  }
  if (op.form != BloomAddOp::Form::kOne)
    out.reply.InsertAt(began, [replies](resp::ReplyWriter& head) { head.Array(replies); });
}

void ReplyFilterInfo(Args args, const BloomEditor& filter, resp::ReplyWriter& reply) {
  const cluster::BloomLayout& layout = filter.layout();
  uint64_t capacity = 0;
  uint64_t bytes = 32;  // these and the 64 are what Redis counts beside the bits
  for (const cluster::BloomLayer& layer : layout.layers) {
    capacity += layer.capacity;
    bytes += 64 + layer.bytes();
  }
  struct Fact {
    std::string_view option;
    std::string_view name;
    uint64_t number;
  };
  const Fact all[] = {{"capacity", "Capacity", capacity},
                      {"size", "Size", bytes},
                      {"filters", "Number of filters", layout.layers.size()},
                      {"items", "Number of items inserted", filter.Items()},
                      {"expansion", "Expansion rate", layout.expansion}};
  std::span<const Fact> facts = all;
  if (!args.empty()) {
    const Fact* const asked = std::ranges::find(all, ToLower(args[0]), &Fact::option);
    if (asked == std::end(all) || args.size() > 1)
      return reply.Error("ERR Invalid information value");
    facts = {asked, 1};
  }
  const bool has_names = args.empty() || reply.protocol() == resp::Protocol::kResp3;
  has_names ? reply.Map(facts.size()) : reply.Array(1);
  for (const Fact& fact : facts) {
    if (has_names) reply.SimpleString(fact.name);
    fact.option == "expansion" && fact.number == 0
        ? reply.Null()
        : reply.Integer(static_cast<int64_t>(fact.number));
  }
}

void ReplyLayers(const BloomEditor& filter, resp::ReplyWriter& reply) {
  reply.Array(1 + filter.layout().layers.size());
  reply.Bulk(fmt::format("size:{}", filter.Items()));
  for (const cluster::BloomLayer& layer : filter.layout().layers)
    reply.Bulk(fmt::format("bytes:{} bits:{} hashes:{} hashwidth:64 capacity:{} size:{} ratio:{:g}",
                           layer.bytes(), layer.bits, layer.hashes, layer.capacity, layer.items,
                           layer.error));
}

// A cursor is 1 and an offset in the bits of all layers. Returns the offset in the filter, and the
// bytes up to the end of that layer.
std::pair<uint64_t, uint64_t> PlaceOfChunk(const cluster::BloomLayout& layout, uint64_t cursor) {
  for (const cluster::BloomLayer& layer : layout.layers) {
    if (cursor - 1 < layer.bytes())
      return {layer.bits_at() + cursor - 1, layer.bytes() - (cursor - 1)};
    cursor -= layer.bytes();
  }
  return {};
}

void ReplyChunk(std::string_view word, const cluster::Value& value, const BloomEditor& filter,
                resp::ReplyWriter& reply) {
  constexpr uint64_t kChunkBytes = 1 << 20;
  const auto cursor = ParseInteger(word);
  if (!cursor) return reply.Error(kBloomCursorIsNoNumber);
  const auto [offset, bytes] = PlaceOfChunk(filter.layout(), static_cast<uint64_t>(*cursor));
  std::string chunk(std::min(bytes, kChunkBytes), '\0');
  cluster::ReadPart(value, offset, chunk);
  reply.Array(2);
  reply.Integer(*cursor == 0 ? 1 : chunk.empty() ? 0 : *cursor + std::ssize(chunk));
  reply.Bulk(*cursor == 0 ? FirstChunkOf(filter) : chunk);
}

}  // namespace

void Apply(const BloomAddOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kBloom, out)) return;
  const bool reserves = op.form == BloomAddOp::Form::kReserve;
  if (in.values[0] && reserves) return out.reply.Error("ERR item exists");
  if (!in.values[0] && op.form == BloomAddOp::Form::kManyIfExists)
    return out.reply.Error(kNoFilter);
  BloomEditor filter(in.values[0].value_or(cluster::Value{}), LimitsOf(in));
  const bool is_new = filter.layout().layers.empty() && BytesOf(in.values[0]).empty();
  const std::string_view error = is_new ? filter.Create(op.shape) : kBadFilter;
  if (filter.layout().layers.empty()) return out.reply.Error(error);
  reserves ? out.reply.Ok() : AddToFilter(op, filter, out);
  out.changes[0] = filter.TakeChange();
  if (out.changes[0].kind() != cluster::Change::Kind::kNone)
    out.Tell({kModuleEvents, reserves ? "bloom.reserve" : "bloom.add"});
}

void Apply(const BloomReadOp& op, const OpInput& in, OpOutput& out) {
  using enum BloomReadOp::Question;
  const bool is_filter = in.values[0] && in.values[0]->type == cluster::Type::kBloom;
  const BloomEditor filter(is_filter ? *in.values[0] : cluster::Value{}, {});
  if (is_filter && filter.layout().layers.empty() && !in.values[0]->bytes.empty())
    return out.reply.Error(kBadFilter);
  if (op.question > kMExists && !CheckType(in.values[0], cluster::Type::kBloom, out)) return;
  if (op.question > kCard && !is_filter) return out.reply.Error(kNoFilter);
  switch (op.question) {
    case kMExists: out.reply.Array(op.args.size()); [[fallthrough]];
    case kExists:
      for (const std::string_view item : op.args) out.reply.Boolean(filter.MayHave(item));
      return;
    case kCard: return out.reply.Integer(static_cast<int64_t>(filter.Items()));
    case kInfo: return ReplyFilterInfo(op.args, filter, out.reply);
    case kDebug: return ReplyLayers(filter, out.reply);
    case kScanDump: return ReplyChunk(op.args[0], *in.values[0], filter, out.reply);
  }
}

// The cursor is the one that BF.SCANDUMP has returned with the chunk, so it names the chunk's end.
void Apply(const BloomLoadChunkOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kBloom, out)) return;
  BloomEditor filter(in.values[0].value_or(cluster::Value{}), LimitsOf(in));
  if (!in.values[0]) {
    if (op.cursor != 1) return out.reply.Error(kNoFilter);
    const auto empty = LayoutInFirstChunk(op.chunk, in.max_string_bytes);
    if (!empty) return out.reply.Error(empty.error());
    filter.Create(*empty);
  } else {
    if (op.cursor <= std::ssize(op.chunk)) return out.reply.Error(kBadChunk);
    const auto [offset, bytes] =
        PlaceOfChunk(filter.layout(), static_cast<uint64_t>(op.cursor) - op.chunk.size());
    if (bytes == 0) return out.reply.Error("ERR invalid offset - no link found");
    if (bytes < op.chunk.size())
      return out.reply.Error("ERR invalid chunk - Too big for current filter");
    filter.Write(offset, op.chunk);
  }
  out.changes[0] = filter.TakeChange();
  out.Tell({kModuleEvents, "bloom.load"});
  out.reply.Ok();
}

}  // namespace cartwheel::server
