#include "storage/entry.h"

#include <cstdlib>
#include <cstring>
#include <limits>
#include <new>

#include "storage/check.h"

namespace cartwheel::storage {

Entry* Entry::New(std::string_view key, std::optional<std::string_view> value, uint64_t sequence) {
  const size_t value_bytes = value ? value->size() : 0;
  constexpr size_t kMost = std::numeric_limits<uint32_t>::max();
  Check(key.size() <= kMost && value_bytes <= kMost, "keys and values are below 4 GiB");
  void* const block = std::malloc(MemoryOf(key.size(), value_bytes));
  Check(block != nullptr, "there is memory");
  return NewIn(block, key, value, sequence);
}

Entry* Entry::NewIn(void* block, std::string_view key, std::optional<std::string_view> value,
                    uint64_t sequence) {
  const std::string_view bytes = value.value_or(std::string_view());
  auto* entry = new (block) Entry();
  entry->tombstone_ = !value;
  entry->key_bytes_ = static_cast<uint32_t>(key.size());
  entry->value_bytes_ = static_cast<uint32_t>(bytes.size());
  entry->sequence_high_ = static_cast<uint16_t>(sequence >> 32);
  entry->sequence_low_ = static_cast<uint32_t>(sequence);
  char* to = reinterpret_cast<char*>(entry + 1);
  std::memcpy(to, key.data(), key.size());
  if (!bytes.empty()) std::memcpy(to + key.size(), bytes.data(), bytes.size());
  return entry;
}

void Entry::Splice(const Splicing& splicing) {
  Check(splicing.kept <= value_bytes_ && HasRoomFor(splicing), "a splice stays within its entry");
  splicing.WriteTo(reinterpret_cast<char*>(this + 1) + key_bytes_);
  value_bytes_ = static_cast<uint32_t>(splicing.SizeAfter());
}

void Entry::Free(Entry* entry) {
  std::free(entry);
}

}  // namespace cartwheel::storage
