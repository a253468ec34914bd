#include "cluster/replica/string_reader.h"

#include "cluster/record/container_codec.h"
#include "cluster/record/shown_value.h"

namespace cartwheel::cluster {

std::span<const std::optional<Value>> StringReader::Read(std::span<const KeyRef> keys,
                                                         int64_t now_ms) {
  views_ = store_keys_.Expect(keys);
  for (size_t key = 0; key < keys.size(); ++key) records_.vnodes().Prefetch(PartitionOfRead(key));
  found_.resize(keys.size());
  records_.engine().Peek(storage::Keyspace::kData, views_, found_);
  values_.clear();
  counts_.clear();
  while (values_.size() < keys.size() && AddValue(values_.size(), now_ms)) {
  }
  return values_;
}

bool StringReader::HasAll(size_t key, const Seen& seen) {
  return !seen.in_pages && Decode(key) && container_.context.Includes(seen.context);
}

// Returns false unless memory has a sound record without items, which is then in `container_`.
bool StringReader::Decode(size_t key) {
  const storage::InMemory& found = found_[key];
  const ActorTable* const actors = records_.vnodes().FindActors(PartitionOfRead(key));
  return found.is_sound && actors != nullptr && PeekHasNoItems(found.value) &&
         DecodeSound(found.value, *actors, container_, nullptr);
}

bool StringReader::AddValue(size_t key, int64_t now_ms) {
  if (found_[key].state == storage::InMemory::State::kDeleted) {
    values_.emplace_back();
    return true;
  }
  if (!Decode(key) || container_.versions.size() > 1) return false;
  std::optional<Value> value = ShownValue(container_, now_ms, text_);
  if (value ? value->type != Type::kString || !value->is_plain() : !container_.IsDeleted())
    return false;
  if (value && value->bytes.data() == text_.data()) value->bytes = counts_.emplace_back(text_);
  values_.push_back(value);
  return true;
}

}  // namespace cartwheel::cluster
