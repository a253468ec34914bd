#include "cluster/replica/open_keys.h"

#include <algorithm>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/record/key_hash.h"
#include "cluster/record/store_key.h"
#include "storage/check.h"

namespace cartwheel::cluster {

bool ParseBeforeImages(std::string_view bytes, std::vector<BeforeImage>& images) {
  ByteReader in(bytes);
  while (!in.empty()) {
    const BeforeImage image{in.Bytes(), in.Bytes()};
    if (in.ok() && DecodeStoreKey(image.store_key)) images.push_back(image);
  }
  return in.ok();
}

bool BeforeImages::Add(storage::Engine& engine, std::string_view store_key,
                       const storage::Splicing* splicing) {
  std::string& bytes = taken_.bytes;
  const auto [whole, is_new] = offsets_.try_emplace(storage::KeyedHash(store_key), bytes.size());
  if (!is_new && ByteReader(std::string_view(bytes).substr(whole->second)).Bytes() == store_key)
    return false;
  whole->second = bytes.size();
  const std::string_view record = engine.Get(storage::Keyspace::kData, store_key).value_or("");
  if (splicing == nullptr) {
    const size_t before = bytes.size();
    bytes.resize_and_overwrite(
        before + 2 * kMaxVarintBytes + store_key.size() + record.size(), [&](char* begin, size_t) {
          char* const at = PutBytes(store_key, PutVarint(store_key.size(), begin + before));
          return PutBytes(record, PutVarint(record.size(), at)) - begin;
        });
    return true;
  }
  offsets_.erase(whole);
  std::string image(1, '\0');
  splicing->EncodeInverseTo(record, image);
  ByteWriter(bytes).Bytes(store_key).Bytes(image);
  return true;
}

// The next images are about as many, and a buffer that grows would copy each of them again.
BeforeImages::Taken BeforeImages::Take() {
  constexpr size_t kKeptOffsets = 1024;
  constexpr size_t kMostReservedBytes = 1 << 20;
  offsets_.size() > kKeptOffsets ? void(offsets_ = decltype(offsets_)()) : offsets_.clear();
  Taken taken = std::exchange(taken_, {});
  taken_.bytes.reserve(std::min(2 * taken.bytes.size(), kMostReservedBytes));
  taken_.keys.reserve(std::min(2 * taken.keys.size(), kKeptOffsets));
  return taken;
}

OpenKeys::Capture::Capture(OpenKeys& keys, BeforeImages& images, Kind kind) : keys_(keys) {
  storage::Check(keys.capturing_ == nullptr, "a change has its image in one place");
  keys.capturing_ = &images;
  keys.kind_ = kind;
}

const BeforeImages* OpenKeys::ImagesOf(const KeyRef& ref) const {
  const auto found = open_.find(KeyHash()(ref));
  return found == open_.end() ? nullptr : found->second.images;
}

void OpenKeys::Keep(storage::Engine& engine, std::string_view store_key,
                    const storage::Splicing* splicing) {
  if (capturing_ != nullptr && kind_ == Capture::Kind::kTrial) {
    capturing_->Add(engine, store_key, splicing);
    return;
  }
  const uint64_t key = HashOfKeyIn(store_key);
  if (capturing_ == nullptr && !open_.contains(key)) return;
  Open& open = open_[key];
  if (capturing_ != nullptr) open.images = capturing_;
  if (!open.images->Add(engine, store_key, splicing)) return;
  open.images->taken_.keys.push_back(key);
  ++open.count;
}

void OpenKeys::Reopen(BeforeImages::Taken& stored, BeforeImages& images) {
  std::vector<BeforeImage> parsed;
  ParseBeforeImages(stored.bytes, parsed);
  for (const BeforeImage& image : parsed) {
    Open& open = open_[stored.keys.emplace_back(HashOfKeyIn(image.store_key))];
    open.images = &images;
    ++open.count;
  }
}

void OpenKeys::Close(const BeforeImages::Taken& taken) {
  for (const uint64_t key : taken.keys) {
    const auto found = open_.find(key);
    storage::Check(found != open_.end(), "a key is closed as often as it was opened");
    if (--found->second.count == 0) open_.erase(found);
  }
}

}  // namespace cartwheel::cluster
