#include "cluster/record/retraction.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "cluster/base/byte_fields.h"
#include "storage/checksum.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kMostWithString = 8;
constexpr size_t kMostWithFields = 256;

Dot RetractionOfHash(uint64_t hash) {
  constexpr uint64_t kAboveTimes = uint64_t{1} << 61;
  return {kRetractions, kAboveTimes | (hash & (kAboveTimes - 1))};
}

Dot RetractionOfValue(const Version& version) {
  std::string bytes;
  ByteWriter(bytes).Name(version.value_dot.actor).Varint(version.value_dot.number);
  return RetractionOfHash(storage::ChecksumOf(bytes, version.hlc.bits));
}

Dot RetractionOfValue(const Element& field) {
  return RetractionOfHash(
      storage::ChecksumOf(field.value, storage::ChecksumOf(field.name, field.hlc.bits)));
}

size_t CountRetractions(const Context& context) {
  return static_cast<size_t>(
      std::ranges::count(context.intervals(), kRetractions, &Context::Interval::actor));
}

void Add(Context& context, Dot retraction) {
  Context one;
  one.Append(retraction);
  context.Join(one);
}

}  // namespace

void Retract(Context& context, const Version& version) {
  if (CountRetractions(context) < kMostWithString) Add(context, RetractionOfValue(version));
}

void Retract(Context& context, const Element& field) {
  if (CountRetractions(context) < kMostWithFields) Add(context, RetractionOfValue(field));
}

void DropRetracted(Container& container) {
  const Context& context = container.context;
  if (context.empty() || context.intervals().back().actor != kRetractions) return;
  const auto gone = std::ranges::remove_if(container.versions, [&](const Version& each) {
    return context.Covers(RetractionOf(each.hlc)) || context.Covers(RetractionOfValue(each));
  });
  container.versions.erase(gone.begin(), gone.end());
  const size_t fields = EraseElements(container.elements, [&](const Element& each) {
    return each.type == Type::kHash && context.Covers(RetractionOfValue(each));
  });
  if (fields > 0 && container.has_siblings) NoteSiblings(container);
}

}  // namespace cartwheel::cluster
