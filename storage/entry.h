// A key with its value, or with its absence, as one write left them: one block of memory.
//
// Key and sequence never change, and neither does the value once its generation is sealed. So a
// helper thread can read an entry while the owner's thread puts a newer one in its place. The
// ordinal and the flags are the owner's thread's alone.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/slabs.h"
#include "storage/splicing.h"

namespace cartwheel::storage {

class Entry {
 public:
  // `value` none: the key is absent (a tombstone). Freed with Free.
  static Entry* New(std::string_view key, std::optional<std::string_view> value, uint64_t sequence);
  // The same in the caller's block of MemoryOf bytes.
  static Entry* NewIn(void* block, std::string_view key, std::optional<std::string_view> value,
                      uint64_t sequence);
  static void Free(Entry* entry);

  std::string_view key() const { return {bytes(), key_bytes_}; }
  std::string_view value() const {  // not of a tombstone
    return {bytes() + key_bytes_, value_bytes_};
  }
  bool is_tombstone() const { return tombstone_; }
  // Of the write, over the life of the process: 48 bits, nine years at a million writes a second.
  uint64_t sequence() const { return uint64_t{sequence_high_} << 32 | sequence_low_; }
  // Memory it takes, rounded up as slabs do. Above their sizes an allocator keeps about four sizes
  // between a power of two and the next.
  size_t memory() const { return MemoryOf(key_bytes_, value_bytes_); }
  static size_t MemoryOf(size_t key_bytes, size_t value_bytes) {
    const size_t bytes = sizeof(Entry) + key_bytes + value_bytes;
    if (bytes <= Slabs::kLargestBlock) return Slabs::BlockBytes(bytes);
    const size_t step = std::bit_floor(bytes - 1) / 4;
    return (bytes + step - 1) & ~(step - 1);
  }
  // Whether the value still takes the same memory() after the splicing, which Splice requires.
  bool HasRoomFor(const Splicing& splicing) const {
    return MemoryOf(key_bytes_, splicing.SizeAfter()) == memory();
  }
  void Splice(const Splicing& splicing);

  // The base store has it too and no layer needs it: it may be evicted.
  bool clean() const { return (owner_flags_ & kClean) != 0; }
  void set_clean() { owner_flags_ |= kClean; }
  // A newer entry of the key has taken its place in the index.
  bool superseded() const { return (owner_flags_ & kSuperseded) != 0; }
  void set_superseded(bool is) { is ? owner_flags_ |= kSuperseded : owner_flags_ &= ~kSuperseded; }
  // As Engine::Found::is_sound.
  bool sound() const { return (owner_flags_ & kSound) != 0; }
  void set_sound() { owner_flags_ |= kSound; }
  // No older value of the key lies below the entry's layer. So a tombstone is needless there.
  bool hides_nothing() const { return (owner_flags_ & kHidesNothing) != 0; }
  void set_hides_nothing(bool is) {
    is ? owner_flags_ |= kHidesNothing : owner_flags_ &= ~kHidesNothing;
  }
  // Read since the clock hand last passed.
  bool referenced() const { return (owner_flags_ & kReferenced) != 0; }
  void set_referenced() { owner_flags_ |= kReferenced; }
  // Forgets that it was read; whether it was.
  bool TakeReferenced() {
    const bool was = referenced();
    owner_flags_ &= ~kReferenced;
    return was;
  }

  // Its place in its layer.
  uint32_t ordinal = 0;

 private:
  static constexpr uint8_t kClean = 1;
  static constexpr uint8_t kSuperseded = 2;
  static constexpr uint8_t kReferenced = 4;
  static constexpr uint8_t kSound = 8;
  static constexpr uint8_t kHidesNothing = 16;

  Entry() = default;
  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }

  uint8_t owner_flags_ = 0;
  bool tombstone_ = false;
  uint16_t sequence_high_ = 0;
  uint32_t sequence_low_ = 0;
  uint32_t key_bytes_ = 0;
  uint32_t value_bytes_ = 0;
};
// Every key pays for each byte.
static_assert(sizeof(Entry) == 20);

}  // namespace cartwheel::storage
