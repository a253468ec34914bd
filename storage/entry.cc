#include "storage/entry.h"

#include <cstdlib>
#include <cstring>
#include <new>

#include <xxhash.h>

#include "storage/check.h"

namespace cartwheel::storage {
namespace {

// Returns the eight bytes that a key may have before `name`, as one word.
uint64_t HashBefore(std::string_view name) {
  const uint64_t hash = XXH3_64bits(name.data(), name.size());
  return std::endian::native == std::endian::big ? hash : std::byteswap(hash);
}

bool BeginsWithItsHash(std::string_view bytes) {
  uint64_t hash = 0;
  std::memcpy(&hash, bytes.data(), sizeof hash);
  bytes.remove_prefix(sizeof hash);
  return hash == HashBefore(bytes);
}

}  // namespace

Entry* Entry::New(std::string_view key, std::optional<std::string_view> value, uint64_t sequence) {
  return NewIn([](size_t bytes) { return std::malloc(bytes); }, key, value, sequence);
}

Entry::Form Entry::FormOf(std::string_view key, size_t value_bytes, uint64_t sequence) {
  if (key.size() > UINT8_MAX || sequence >= UINT32_MAX ||
      BytesOf(Form::kShort, key.size(), value_bytes) > Slabs::kLargestBlock)
    return Form::kLong;
  return key.size() >= kHashAt + kHashBytes && BeginsWithItsHash(key.substr(kHashAt))
             ? Form::kUnhashed
             : Form::kShort;
}

Entry* Entry::Build(void* block, Form form, std::string_view key,
                    std::optional<std::string_view> value, uint64_t sequence) {
  Check(block != nullptr, "there is memory");
  const std::string_view bytes = value.value_or(std::string_view());
  auto* entry = new (block) Entry();
  entry->form_ = form;
  entry->is_tombstone_ = !value;
  entry->sequence_ = static_cast<uint32_t>(sequence);
  char* to = reinterpret_cast<char*>(entry + 1);
  if (form == Form::kLong) {
    Check(key.size() <= UINT32_MAX && bytes.size() <= UINT32_MAX,
          "keys and values are below 4 GiB");
    new (to) Rest{static_cast<uint32_t>(key.size()), static_cast<uint32_t>(bytes.size()),
                  static_cast<uint32_t>(sequence >> 32)};
    to += sizeof(Rest);
  } else {
    entry->key_bytes_ = static_cast<uint8_t>(key.size());
    entry->value_bytes_ = bytes.size() % Slabs::kLargestBlock;
  }
  if (form == Form::kUnhashed) {
    std::memcpy(to, key.data(), kHashAt);
    to += kHashAt;
    key.remove_prefix(kHashAt + kHashBytes);
  }
  std::memcpy(to, key.data(), key.size());
  if (!bytes.empty()) std::memcpy(to + key.size(), bytes.data(), bytes.size());
  return entry;
}

void Entry::Free(Entry* entry) {
  std::free(entry);
}

bool Entry::HasKey(std::string_view key) const {
  if (key.size() != key_bytes()) return false;
  if (form_ != Form::kUnhashed) return std::memcmp(bytes(), key.data(), key.size()) == 0;
  constexpr size_t kNameAt = kHashAt + kHashBytes;
  return std::memcmp(bytes(), key.data(), kHashAt) == 0 &&
         std::memcmp(bytes() + kHashAt, key.data() + kNameAt, key.size() - kNameAt) == 0 &&
         BeginsWithItsHash({key.data() + kHashAt, key.size() - kHashAt});
}

void Entry::Key::AddHash() {
  const std::string_view name(view_.data() + kHashAt, view_.size() - kHashAt - kHashBytes);
  const uint64_t hash = HashBefore(name);
  std::memcpy(whole_.data(), view_.data(), kHashAt);
  std::memcpy(whole_.data() + kHashAt, &hash, kHashBytes);
  std::memcpy(whole_.data() + kHashAt + kHashBytes, name.data(), name.size());
  view_ = {whole_.data(), view_.size()};
}

void Entry::RaiseSequence() {
  if (++sequence_ != 0) return;
  Check(form_ == Form::kLong, "the sequence of an entry is raised once");
  ++rest().sequence_high;
}

void Entry::Splice(const Splicing& splicing) {
  Check(splicing.kept <= value_bytes() && HasRoomFor(splicing), "a splice stays within its entry");
  splicing.WriteTo(const_cast<char*>(value().data()));
  if (form_ == Form::kLong) {
    rest().value_bytes = static_cast<uint32_t>(splicing.SizeAfter());
  } else {
    value_bytes_ = splicing.SizeAfter() % Slabs::kLargestBlock;
  }
}

}  // namespace cartwheel::storage
