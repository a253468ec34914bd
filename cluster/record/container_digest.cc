#include "cluster/record/container_digest.h"

#include <algorithm>

#include <xxhash.h>

#include "cluster/record/container_codec.h"
#include "cluster/record/shown_value.h"

namespace cartwheel::cluster {
namespace {

void DropResetCounts(Container& container) {
  const auto is_reset = [](const Counter::Entry& entry) { return !entry.IsLive(); };
  container.counter.ForgetIf(is_reset);
  auto& counters = container.element_counters;
  for (ElementCounter& each : counters) each.counter.ForgetIf(is_reset);
  const auto is_empty = [](const ElementCounter& each) { return each.counter.entries().empty(); };
  counters.erase(std::remove_if(counters.begin(), counters.end(), is_empty), counters.end());
}

}  // namespace

ContainerDigest DigestOf(const Container& container, std::string& scratch) {
  scratch.clear();
  EncodeToMessage(container, scratch);
  const XXH128_hash_t hash = XXH3_128bits(scratch.data(), scratch.size());
  return {hash.low64, hash.high64};
}

std::string StateOf(const Container& container, int64_t now_ms, bool only_live, uint64_t of_pages) {
  std::string text;
  const bool is_shown = ShownValue(container, now_ms, text).has_value();
  Container known;
  if (is_shown) {
    known.versions = container.versions;
    known.counter = container.counter;
    known.elements = container.elements;
    known.element_counters = container.element_counters;
    if (only_live) DropResetCounts(known);
  } else {
    known.context = container.context;
  }
  const ContainerDigest digest = DigestOf(known, text);
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string state;
  for (const uint64_t half : {digest.low ^ (is_shown ? of_pages : 0), digest.high}) {
    for (int shift = 60; shift >= 0; shift -= 4) state += kDigits[half >> shift & 15];
  }
  return state;
}

}  // namespace cartwheel::cluster
