#include "cluster/replica/short_images.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/record/store_key.h"
#include "storage/keyed_hash.h"
#include "storage/splicing.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kShortestLongRecord = 1024;

// Returns nullopt if more than a quarter of `before` is not at its place in `now`.
std::optional<storage::Splicing> SplicingBack(std::string_view now, std::string_view before) {
  constexpr size_t kComparedBytes = 64;
  storage::Splicing back{.kept = std::min(now.size(), before.size()), .splices = {}};
  size_t changed = 0;
  for (size_t at = 0; at < before.size(); at += kComparedBytes) {
    const std::string_view part = before.substr(at, kComparedBytes);
    if (at < now.size() && now.substr(at).starts_with(part)) continue;
    changed += part.size();
    if (changed > before.size() / 4) return std::nullopt;
    back.splices.push_back({at, part});
  }
  return back;
}

}  // namespace

void ShortenImages(storage::Engine& engine, BeforeImages::Taken& images) {
  if (images.bytes.size() < images.keys.size() * kShortestLongRecord) return;
  std::vector<BeforeImage> parsed;
  ParseBeforeImages(images.bytes, parsed);
  // Only the last image of a key is the state just before the present one.
  boost::unordered_flat_map<std::string_view, size_t, storage::NameHash> last_of_key;
  for (size_t i = 0; i < parsed.size(); ++i) last_of_key[parsed[i].store_key] = i;

  std::vector<std::string> splicings(parsed.size());
  bool has_shortened = false;
  for (size_t i = 0; i < parsed.size(); ++i) {
    BeforeImage& image = parsed[i];
    if (image.record.size() < kShortestLongRecord || image.is_of_splice() ||
        IsPageKey(image.store_key) || last_of_key.at(image.store_key) != i)
      continue;
    const auto now = engine.Get(storage::Keyspace::kData, image.store_key);
    const auto back = SplicingBack(now.value_or(""), image.record);
    if (!back) continue;
    back->EncodeTo(splicings[i].assign(1, '\0'));
    image.record = splicings[i];
    has_shortened = true;
  }
  if (!has_shortened) return;
  std::string bytes;
  for (const BeforeImage& image : parsed)
    ByteWriter(bytes).Bytes(image.store_key).Bytes(image.record);
  images.bytes = std::move(bytes);
}

}  // namespace cartwheel::cluster
