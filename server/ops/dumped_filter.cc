#include "server/ops/dumped_filter.h"

#include <bit>
#include <utility>

#include "server/ops/redis_dump.h"

namespace cartwheel::server {
namespace {

enum BloomOptions : uint8_t { kBloomUnrounded = 1, kBloomWideHash = 4, kBloomFixed = 8 };
constexpr uint64_t kUsualGrowth = 2;
constexpr std::string_view kNarrowHashes =
    "ERR the Bloom filter has hashes of 32 bits, which only Redis knows";

uint64_t DumpedOptionsOf(const cluster::BloomLayout& layout) {
  return kBloomUnrounded | kBloomWideHash | (layout.expansion == 0 ? kBloomFixed : 0);
}

uint64_t DumpedGrowthOf(const cluster::BloomLayout& layout) {
  return layout.expansion == 0 ? kUsualGrowth : layout.expansion;
}

bool BeginFilter(uint64_t layers, uint64_t options, uint64_t growth, cluster::BloomLayout& layout) {
  constexpr uint64_t kMostLayers = 4096;
  layout.expansion = (options & kBloomFixed) != 0 ? 0 : growth;
  return layers - 1 < kMostLayers && std::cmp_less_equal(growth, BloomShape::kMostExpansion);
}

// A `power` other than 0 says that the layer has 2^power bits.
bool AddDumpedLayer(cluster::BloomLayer layer, uint64_t power, uint64_t bytes, uint64_t most_bytes,
                    cluster::BloomLayout& layout) {
  layer.at = layout.end();
  layout.layers.push_back(layer);
  return layer.IsSound() && bytes == layer.bytes() && layer.end() <= most_bytes &&
         (power == 0 || (power < 64 && layer.bits == uint64_t{1} << power));
}

}  // namespace

void BeginDumpedFilter(std::string& out) {
  AppendRdbLength(kBloomModule + 4, out += static_cast<char>(RdbObject::kModule));
}

void AppendDumpedFilter(std::string_view filter, std::string& out) {
  const auto number = [&out](uint64_t value) {
    AppendRdbLength(value, out += static_cast<char>(kModuleUnsigned));
  };
  const auto fraction = [&out](double value) {
    cluster::ByteWriter(out).U8(kModuleDouble).U64(std::bit_cast<uint64_t>(value));
  };
  const BloomEditor whole({.bytes = filter}, {});
  const cluster::BloomLayout& layout = whole.layout();
  for (const uint64_t each :
       {whole.Items(), layout.layers.size(), DumpedOptionsOf(layout), DumpedGrowthOf(layout)})
    number(each);
  for (const cluster::BloomLayer& layer : layout.layers) {
    number(layer.capacity);
    fraction(layer.error);
    number(layer.hashes);
    fraction(layer.bits_per_item);
    number(layer.bits);
    number(0);
    AppendRdbString(filter.substr(layer.bits_at(), layer.bytes()),
                    out += static_cast<char>(kModuleString));
    number(layer.items);
  }
  out += static_cast<char>(kModuleEnd);
}

std::expected<std::string, std::string_view> ReadDumpedFilter(ModuleReader& in) {
  std::string filter;
  cluster::BloomLayout layout;
  in.Number();  // the items of all layers
  uint64_t layers = in.Number();
  const uint64_t options = in.Number();
  if (in.ok() && (options & kBloomWideHash) == 0) return std::unexpected(kNarrowHashes);
  in.Require(BeginFilter(layers, options, in.version() >= 4 ? in.Number() : kUsualGrowth, layout));
  cluster::ByteWriter(filter).U64(layout.expansion);
  for (; layers > 0 && in.ok(); --layers) {
    cluster::BloomLayer layer{.capacity = in.Number(), .error = in.Double()};
    layer.hashes = in.Number();
    layer.bits_per_item = in.Double();
    layer.bits = in.Number();
    const uint64_t power = in.Number();
    std::string bits = in.String();
    if (bits.size() > layer.bytes()) bits.resize(layer.bytes());  // it may end with a whole word
    layer.items = in.Number();
    in.Require(AddDumpedLayer(layer, power, bits.size(), in.longest(), layout));
    layer.AppendHead(filter);
    filter += bits;
  }
  if (!in.TakeEnd()) return std::unexpected(kDumpBadFormat);
  return filter;
}

std::string FirstChunkOf(const BloomEditor& filter) {
  const cluster::BloomLayout& layout = filter.layout();
  std::string chunk;
  cluster::ByteWriter out(chunk);
  out.U64(filter.Items())
      .Little<4>(layout.layers.size())
      .Little<4>(DumpedOptionsOf(layout))
      .Little<4>(DumpedGrowthOf(layout));
  for (const cluster::BloomLayer& layer : layout.layers) {
    out.U64(layer.bytes()).U64(layer.bits).U64(layer.items);
    out.U64(std::bit_cast<uint64_t>(layer.error)).U64(std::bit_cast<uint64_t>(layer.bits_per_item));
    out.Little<4>(layer.hashes).U64(layer.capacity).U8(0);
  }
  return chunk;
}

std::expected<cluster::BloomLayout, std::string_view> LayoutInFirstChunk(std::string_view chunk,
                                                                         uint64_t most_bytes) {
  cluster::BloomLayout layout;
  cluster::ByteReader in(chunk);
  in.U64();
  uint64_t layers = in.Little<4>();
  const uint64_t options = in.Little<4>();
  in.Require(BeginFilter(layers, options, in.Little<4>(), layout));
  if (in.ok() && (options & kBloomWideHash) == 0) return std::unexpected(kNarrowHashes);
  for (; layers > 0 && in.ok(); --layers) {
    const uint64_t bytes = in.U64();
    cluster::BloomLayer layer{.bits = in.U64()};
    layer.items = in.U64();
    layer.error = std::bit_cast<double>(in.U64());
    layer.bits_per_item = std::bit_cast<double>(in.U64());
    layer.hashes = in.Little<4>();
    layer.capacity = in.U64();
    in.Require(AddDumpedLayer(layer, in.U8(), bytes, most_bytes, layout));
  }
  if (!in.ok() || !in.empty()) return std::unexpected(kBadChunk);
  return layout;
}

}  // namespace cartwheel::server
