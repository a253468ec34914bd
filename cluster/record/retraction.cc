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

// The callers put the value's time into `bytes`, and do not use it as the hash's seed. XXH3 can
// give the same hash to similar short texts under similar seeds, and fields that are written in one
// turn often have similar names and times.
Dot RetractionOfBytes(std::string_view bytes) {
  constexpr uint64_t kAboveTimes = uint64_t{1} << 61;
  return {kRetractions, kAboveTimes | (storage::ChecksumOf(bytes, 0) & (kAboveTimes - 1))};
}

Dot RetractionOfValue(const Version& version) {
  std::string bytes;
  ByteWriter(bytes)
      .Name(version.value_dot.actor)
      .U64(version.value_dot.number)
      .U64(version.hlc.bits);
  return RetractionOfBytes(bytes);
}

Dot RetractionOfValue(const Element& field) {
  std::string bytes;
  ByteWriter(bytes).U64(field.hlc.bits).U64(storage::ChecksumOf(field.value, 0)).Bytes(field.name);
  return RetractionOfBytes(bytes);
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
  if (!HasRetractions(context)) return;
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
