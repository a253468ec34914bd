// Tracks how recently, or how often, keys were used, for eviction. It is a table of small cells in
// memory, indexed by the key's hash. Nothing of it is in the records, so a read writes nothing.
//
// Keys that share a cell all look as much used as the most used of them. So a rarely used key may
// stay too long, but a much used key is never evicted because of another key in its cell. A restart
// empties the table, and keys that were not used since then are evicted first.
//
// The frequency is Redis's logarithmic counter ("Key eviction", redis.io: lfu-log-factor,
// lfu-decay-time). The higher the counter is, the less likely a use raises it. It falls with time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "storage/lazy_memory.h"

namespace cartwheel::cluster {

class UsageSketch {
 public:
  enum class Tracks : uint8_t { kNothing, kRecency, kFrequency };
  struct Options {
    Tracks tracks = Tracks::kNothing;
    size_t cells = 0;  // the number of cells, a power of two; each cell takes 4 bytes
    uint64_t lfu_log_factor = 10;
    uint64_t lfu_decay_minutes = 1;  // a frequency falls by 1 in so many minutes; with 0, never
    bool operator==(const Options&) const = default;
  };

  // Returns the number of cells for `bytes` of data: about four cells for each record of 256 bytes.
  // The table then takes between 4 KiB and 256 MiB of memory.
  static size_t CellsFor(uint64_t bytes);

  // Applies the options. If `tracks` or `cells` changes, all uses that were noted are forgotten.
  void Configure(Options options);
  // Call this when a client asks for a key's idle time. From then on, recency is tracked whenever
  // the options say to track nothing.
  void WantRecency();
  const Options& options() const { return options_; }
  bool tracks() const { return memory_ != nullptr; }

  // Notes a use of the key with this hash. Returns whether the use is worth reporting to another
  // node. With recency, it is if about a second has passed since the last use. With frequency, it
  // is if the counter has grown. If `now_ms` goes backwards, that counts as no time having passed.
  bool Touch(uint64_t hash, int64_t now_ms) { return tracks() && Note(hash, now_ms, false); }
  // Notes a key that was just created, so that it is not evicted before it could be used.
  void TouchNew(uint64_t hash, int64_t now_ms) {
    if (tracks()) Note(hash, now_ms, true);
  }
  // Whether the key's frequency is below that of a new key. True if frequency is not tracked.
  bool IsAsNew(uint64_t hash, int64_t now_ms) {
    return FrequencyOf(hash, now_ms).value_or(0) < kNewFrequency;
  }
  // How a key was used in another server, from which it was imported. Restore takes only the field
  // that matches what is tracked here.
  struct Earlier {
    std::optional<int64_t> idle_s{};
    std::optional<uint8_t> frequency{};
  };
  void Restore(uint64_t hash, const Earlier& use, int64_t now_ms);
  // These two pass a use on to another node. The sender calls LevelOf, which returns the key's
  // frequency, or 0 if it has none. The receiver calls Heard, which notes a use at `now_ms` or, if
  // frequency is tracked, raises the key's frequency to at least `level`.
  uint8_t LevelOf(uint64_t hash, int64_t now_ms);
  void Heard(uint64_t hash, uint8_t level, int64_t now_ms);

  // The larger the result, the sooner the key should be evicted. Returns 0 if nothing is tracked.
  uint64_t ColdnessOf(uint64_t hash, int64_t now_ms);
  // IdleMs returns nullopt if recency is not tracked, and FrequencyOf if frequency is not tracked.
  // Both return nullopt if no use of the key has been noted.
  std::optional<int64_t> IdleMs(uint64_t hash, int64_t now_ms);
  std::optional<uint8_t> FrequencyOf(uint64_t hash, int64_t now_ms);

 private:
  static constexpr int64_t kTickMs = 64;
  // Ticks begin at this number, so that Restore can note uses up to 49 days before the first tick.
  static constexpr uint32_t kFirstTick = 1 << 26;
  static constexpr uint32_t kNewsTicks = 16;
  static constexpr uint32_t kNewFrequency = 5;  // Redis's LFU_INIT_VAL
  static constexpr uint32_t kMostFrequency = 255;
  static constexpr uint32_t kFrequencyBits = 8;

  uint32_t& CellOf(uint64_t hash) {
    return reinterpret_cast<uint32_t*>(memory_->data())[hash & (options_.cells - 1)];
  }
  void Advance(int64_t now_ms);
  uint32_t Tick() const { return static_cast<uint32_t>(passed_ms_ / kTickMs) + kFirstTick; }
  uint32_t Minute() const;
  uint32_t Decayed(uint32_t cell) const;
  bool Note(uint64_t hash, int64_t now_ms, bool is_new);
  bool Counts(uint32_t frequency);

  Options options_;
  bool wants_recency_ = false;
  std::unique_ptr<storage::LazyMemory> memory_;
  int64_t last_ms_ = 0;
  // The time that has passed since tracking began. Backward steps of the clock are left out.
  int64_t passed_ms_ = 0;
  // A fixed seed is enough: the random choice of the uses that raise a counter need not be secret.
  uint64_t random_state_ = 1;
};

}  // namespace cartwheel::cluster
