// A key with its value, or with its absence, as one write left them: one block of memory.
//
// An entry of a sealed generation keeps its key, value and sequence. So a helper thread can read it
// while the owner's thread puts a newer one in its place. The ordinal and the flags are the
// owner's.
//
// Every key pays for each byte of an entry. So the head has 12 bytes, unless a length or the
// sequence needs 12 more. And a key that contains its own hash (engine.h) is kept without the hash.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

#include "storage/slabs.h"
#include "storage/splicing.h"

namespace cartwheel::storage {

class Entry {
 public:
  class Key;

  // `value` none: the key is absent (a tombstone). Freed with Free.
  static Entry* New(std::string_view key, std::optional<std::string_view> value, uint64_t sequence);
  // The same in the block that `allocate(memory())` returns.
  static Entry* NewIn(const auto& allocate, std::string_view key,
                      std::optional<std::string_view> value, uint64_t sequence) {
    const size_t value_bytes = value ? value->size() : 0;
    const Form form = FormOf(key, value_bytes, sequence);
    return Build(allocate(MemoryFor(BytesOf(form, key.size(), value_bytes))), form, key, value,
                 sequence);
  }
  static void Free(Entry* entry);

  Key key() const;
  // As key() == `key`, for less.
  bool HasKey(std::string_view key) const;
  // Returns true only if both have the same key. It needs no hash, and may miss equal keys.
  bool IsKnownToShareKey(const Entry& other) const {
    return form_ == Form::kUnhashed && other.form_ == form_ && other.key_bytes_ == key_bytes_ &&
           std::memcmp(bytes(), other.bytes(), key_bytes_ - kHashBytes) == 0;
  }
  std::string_view value() const {  // not of a tombstone
    return {bytes() + key_bytes() - (form_ == Form::kUnhashed ? kHashBytes : 0), value_bytes()};
  }
  bool is_tombstone() const { return is_tombstone_; }
  // The place of the write among the seals and the deleted ranges of its table.
  uint64_t sequence() const {
    return form_ == Form::kLong ? uint64_t{rest().sequence_high} << 32 | sequence_ : sequence_;
  }
  // Adds 1 to the sequence, at most once.
  void RaiseSequence();
  size_t memory() const { return MemoryFor(BytesOf(form_, key_bytes(), value_bytes())); }
  // Rounds the size of a block up as slabs do. Above their sizes an allocator keeps about four
  // sizes between a power of two and the next.
  static size_t MemoryFor(size_t bytes) {
    if (bytes <= Slabs::kLargestBlock) return Slabs::BlockBytes(bytes);
    const size_t step = std::bit_floor(bytes - 1) / 4;
    return (bytes + step - 1) & ~(step - 1);
  }
  // Whether the value still takes the same memory() after the splicing, which Splice requires.
  bool HasRoomFor(const Splicing& splicing) const {
    return MemoryFor(BytesOf(form_, key_bytes(), splicing.SizeAfter())) == memory();
  }
  void Splice(const Splicing& splicing);

  // The base store has it too and no layer needs it: it may be evicted.
  bool clean() const { return (owner_flags_ & kClean) != 0; }
  void set_clean() { owner_flags_ |= kClean; }
  // A newer entry of the key has taken its place in the index.
  bool superseded() const { return (owner_flags_ & kSuperseded) != 0; }
  void set_superseded(bool is) { Set(kSuperseded, is); }
  // As Engine::Found::is_sound.
  bool sound() const { return (owner_flags_ & kSound) != 0; }
  void set_sound() { owner_flags_ |= kSound; }
  // No older value of the key lies below the entry's layer. So a tombstone is needless there.
  bool hides_nothing() const { return (owner_flags_ & kHidesNothing) != 0; }
  void set_hides_nothing(bool is) { Set(kHidesNothing, is); }
  // Its write may still be undone.
  bool is_of_open_turn() const { return (owner_flags_ & kOfOpenTurn) != 0; }
  void set_of_open_turn(bool is) { Set(kOfOpenTurn, is); }
  // Read since the clock hand last passed.
  bool referenced() const { return (owner_flags_ & kReferenced) != 0; }
  void set_referenced() { owner_flags_ |= kReferenced; }
  // Forgets that it was read; whether it was.
  bool TakeReferenced() {
    const bool was = referenced();
    owner_flags_ &= ~kReferenced;
    return was;
  }
  // Does set_referenced, and returns sound(). Several threads may call it while the owner waits.
  bool NotePeek() const {
    const std::atomic_ref flags(owner_flags_);
    const uint8_t before = flags.load(std::memory_order_relaxed);
    if ((before & kReferenced) == 0) flags.fetch_or(kReferenced, std::memory_order_relaxed);
    return (before & kSound) != 0;
  }

  // Its place in its layer.
  uint32_t ordinal = 0;

 private:
  enum class Form : uint8_t {
    kShort,
    kUnhashed,  // as kShort, but the key lacks its hash
    kLong,      // a Rest follows the head
  };
  struct Rest {
    uint32_t key_bytes;
    uint32_t value_bytes;
    uint32_t sequence_high;
  };

  static constexpr size_t kHashAt = 3;
  static constexpr size_t kHashBytes = 8;
  static constexpr int kValueBits = 13;
  // So a short entry lies in a slab, and every value that HasRoomFor allows has a short length.
  static_assert(size_t{1} << kValueBits == Slabs::kLargestBlock);

  static constexpr uint8_t kClean = 1;
  static constexpr uint8_t kSuperseded = 2;
  static constexpr uint8_t kReferenced = 4;
  static constexpr uint8_t kSound = 8;
  static constexpr uint8_t kHidesNothing = 16;
  static constexpr uint8_t kOfOpenTurn = 32;

  Entry() = default;
  static Form FormOf(std::string_view key, size_t value_bytes, uint64_t sequence);
  static size_t BytesOf(Form form, size_t key_bytes, size_t value_bytes) {
    const size_t head = form == Form::kLong       ? sizeof(Entry) + sizeof(Rest)
                        : form == Form::kUnhashed ? sizeof(Entry) - kHashBytes
                                                  : sizeof(Entry);
    return head + key_bytes + value_bytes;
  }
  static Entry* Build(void* block, Form form, std::string_view key,
                      std::optional<std::string_view> value, uint64_t sequence);

  void Set(uint8_t flag, bool is) { is ? owner_flags_ |= flag : owner_flags_ &= ~flag; }
  const Rest& rest() const { return *reinterpret_cast<const Rest*>(this + 1); }
  Rest& rest() { return *reinterpret_cast<Rest*>(this + 1); }
  const char* bytes() const {
    return reinterpret_cast<const char*>(this + 1) + (form_ == Form::kLong ? sizeof(Rest) : 0);
  }
  size_t key_bytes() const { return form_ == Form::kLong ? rest().key_bytes : key_bytes_; }
  size_t value_bytes() const { return form_ == Form::kLong ? rest().value_bytes : value_bytes_; }

  uint32_t sequence_ = 0;
  mutable uint8_t owner_flags_ = 0;
  uint8_t key_bytes_ = 0;  // with the hash
  uint16_t value_bytes_ : kValueBits = 0;
  bool is_tombstone_ : 1 = false;
  Form form_ : 2 = Form::kShort;
};
static_assert(sizeof(Entry) == 12);

// The key of an entry in one piece. A view of it lasts as long as this object and the entry do.
class Entry::Key {
 public:
  explicit Key(const Entry& entry) : view_(entry.bytes(), entry.key_bytes()) {
    if (entry.form_ == Form::kUnhashed) AddHash();
  }
  Key(const Key&) = delete;
  Key& operator=(const Key&) = delete;

  std::string_view view() const { return view_; }
  operator std::string_view() const { return view_; }  // NOLINT(google-explicit-constructor)

 private:
  void AddHash();

  std::string_view view_;
  std::array<char, UINT8_MAX> whole_;
};

inline Entry::Key Entry::key() const {
  return Key(*this);
}

}  // namespace cartwheel::storage
