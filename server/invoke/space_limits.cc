#include "server/invoke/space_limits.h"

#include <algorithm>
#include <utility>

#include "server/peers/node_driver.h"
#include "server/text/info_text.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

// The denominator of the fraction volume_share_.
constexpr uint64_t kWhole = 1024;
// Tests and operators set this maxmemory to have writes refused. It does that on disk as well.
constexpr uint64_t kNoMemory = 1;
// Without a limit only OBJECT asks for the use of keys. It is tracked as for a store of this size.
constexpr uint64_t kBytesWithoutLimit = 256 << 20;
constexpr uint64_t kSurplusShare = 16;
// On a node with peers, the log counts as used storage only up to maxstorage / kLogShare.
constexpr uint64_t kLogShare = 10;
// The approximate bytes that a record takes in addition to its key and value.
constexpr int64_t kRecordOverhead = 32;
// Limits on the number of evicted keys, so that eviction takes a few milliseconds at most.
constexpr size_t kEvictionsPerTurn = 2000;
constexpr size_t kEvictionsPerCommand = 500;
constexpr int64_t kFullFlushPeriodUs = 1'000'000;
constexpr int64_t kFullWarningPeriodUs = 60'000'000;

int64_t BytesToWrite(const Session& session, const Command& command, Args args) {
  if (command.HasTrait(kRunsQueue)) {
    return static_cast<int64_t>(session.transaction.queued_bytes +
                                kRecordOverhead * session.transaction.queue.size());
  }
  int64_t bytes = kRecordOverhead;
  for (const std::string_view arg : args) bytes += static_cast<int64_t>(arg.size());
  return bytes;
}

// Returns how many bytes of keys and records fit within maxmemory.
int64_t AllowedInMemory(const Config& config, uint64_t index_bytes, int64_t volume_share) {
  const uint64_t indexes = std::min(index_bytes, config.max_memory() / 2);
  return static_cast<int64_t>((config.max_memory() - indexes) / kWhole *
                              static_cast<uint64_t>(volume_share));
}

}  // namespace

SpaceLimits::SpaceLimits(const Config& config, cluster::Replica& replica, Member& member,
                         const Pauses& pauses, Statistics& statistics, uint64_t seed)
    : config_(config),
      replica_(replica),
      member_(member),
      pauses_(pauses),
      statistics_(statistics),
      random_state_(seed) {
  TakeOptions();
}

cluster::Evictor::Terms SpaceLimits::victim_terms() const {
  return {.policy = config_.eviction_policy,
          .samples = std::min<size_t>(config_.maxmemory_samples, 64)};
}

std::string_view SpaceLimits::WhyNone(const Session& session, const Command& command, Args args,
                                      Now now) {
  if (OutOfMemoryFor(session, command, now)) return kOutOfMemory;
  if (OutOfStorageFor(session, command, args, now)) {
    return "OOM command not allowed when used storage > 'maxstorage'.";
  }
  if (AddsToFullIndex(session, command, args))
    return "OOM command not allowed when the indexes take more than 'search-max-memory'.";
  return {};
}

bool SpaceLimits::AddsToFullIndex(const Session& session, const Command& command, Args args) const {
  if (!is_on_full_index_ || session.database != 0 || !command.HasFlag(kDenyOom)) return false;
  std::vector<size_t> keys;
  KeyIndexesOf(command, args, keys);
  return std::ranges::any_of(keys, [&](size_t key) { return is_on_full_index_(args[key]); });
}

bool SpaceLimits::IsOutOfMemory() const {
  const uint64_t limit = config_.max_memory();
  if (limit == 0 || evicts()) return false;
  return limit == kNoMemory || (config_.memory_only() &&
                                replica_.engine().usage().bytes_in_use + AllIndexBytes() > limit);
}

// Returns whether to refuse the command because of maxmemory, after evicting if the policy allows.
// This concerns commands that need memory, an EXEC with such a command, and any queueing in MULTI.
bool SpaceLimits::OutOfMemoryFor(const Session& session, const Command& command, Now now) {
  if (config_.max_memory() == 0) return false;
  if (!config_.memory_only() && (config_.max_memory() != kNoMemory || evicts())) return false;
  const bool grows_queue = session.transaction.is_open && !command.HasTrait(kEndsTransaction);
  const bool needs_memory = grows_queue || session.HasFlagOf(command, kDenyOom);
  if (!needs_memory) return false;
  if (!evicts()) return IsOutOfMemory();
  if (makes_room_together()) return member_.node().repair().eviction().is_stuck();
  const int64_t too_much =
      replica_.records().volume() - AllowedInMemory(config_, AllIndexBytes(), volume_share_);
  if (too_much <= 0) return false;
  if (grows_queue || pauses_.Postpones(session, command)) return false;
  return !EvictBytes(static_cast<uint64_t>(too_much), kEvictionsPerCommand, now);
}

// Returns whether to refuse the command because the store is full and no key can be evicted.
bool SpaceLimits::OutOfStorageFor(const Session& session, const Command& command, Args args,
                                  Now now) {
  if (config_.max_storage() == 0 || config_.memory_only()) return false;
  const bool needs_room = session.HasFlagOf(command, kDenyOom);
  // Evict nothing for a postponed command: it is checked again when it runs.
  if (!needs_room || !replica_.engine().IsFull() || pauses_.Postpones(session, command))
    return false;
  if (!evicts()) return true;
  if (makes_room_together()) return member_.node().repair().eviction().is_stuck();
  const bool queued = session.transaction.is_open && !command.HasTrait(kRunsQueue);
  if (queued) return false;
  const int64_t written = BytesToWrite(session, command, args);
  eviction_debt_ += written;
  const auto surplus_limit = static_cast<int64_t>(config_.max_storage() / kSurplusShare);
  const int64_t surplus = std::clamp(surplus_limit - eviction_surplus_, int64_t{0}, written);
  eviction_surplus_ += surplus;
  eviction_debt_ += surplus;
  if (eviction_debt_ <= 0) return false;
  // This turn's evictions are used up. Let the command run; later turns evict the rest.
  if (evictions_left_ == 0) return false;
  return !PayEvictionDebt(now);
}

// Evicts keys to reduce eviction_debt_, up to the limit for one command. Returns false if no key
// can be evicted.
bool SpaceLimits::PayEvictionDebt(Now now) {
  const size_t limit = std::min(evictions_left_, kEvictionsPerCommand);
  const auto freed = EvictBytes(static_cast<uint64_t>(eviction_debt_), limit, now);
  eviction_debt_ = freed ? eviction_debt_ - *freed : 0;  // drop the debt if no key can be evicted
  return freed.has_value();
}

// Evicts up to `limit` keys to free `bytes`. Returns the bytes freed, or nullopt if no key can be
// evicted.
std::optional<int64_t> SpaceLimits::EvictBytes(uint64_t bytes, size_t limit, Now now) {
  // Deleted items of large collections are still waiting to be swept. Free those instead of keys.
  if (replica_.pages().has_sweeps()) {
    const int64_t before = replica_.records().volume();
    replica_.pages().SweepAny();
    return before - replica_.records().volume();
  }
  const auto evicted =
      replica_.evictor().MakeRoom(victim_terms(), bytes, limit, random_state_, now.unix_ms());
  evictions_left_ -= std::min(evictions_left_, evicted.size());
  if (evicted.empty()) return std::nullopt;
  member_.NoteChange();
  return NoteEvicted(evicted);
}

int64_t SpaceLimits::NoteEvicted(std::span<const cluster::Evictor::Evicted> evicted) {
  int64_t freed = 0;
  for (const cluster::Evictor::Evicted& gone : evicted) {
    freed += static_cast<int64_t>(gone.bytes) + kRecordOverhead;
    ++(gone.was_shown ? statistics_.evicted_keys : statistics_.expired_keys);
  }
  return freed;
}

void SpaceLimits::SetPeerHasLfu(bool has_lfu) {
  if (std::exchange(peer_has_lfu_, has_lfu) != has_lfu) TakeOptions();
}

void SpaceLimits::TakeOptions() {
  using Tracks = cluster::UsageSketch::Tracks;
  const uint64_t limit = config_.memory_only() ? config_.max_memory() : config_.max_storage();
  cluster::UsageSketch::Options usage;
  if (peer_has_lfu_) usage.tracks = Tracks::kFrequency;
  if (cluster::GoesByRecency(config_.eviction_policy)) usage.tracks = Tracks::kRecency;
  if (cluster::GoesByFrequency(config_.eviction_policy)) usage.tracks = Tracks::kFrequency;
  usage.cells = cluster::UsageSketch::CellsFor(limit != 0 ? limit : kBytesWithoutLimit);
  usage.lfu_log_factor = static_cast<uint64_t>(config_.lfu_log_factor);
  usage.lfu_decay_minutes = static_cast<uint64_t>(config_.lfu_decay_time);
  replica_.evictor().usage().Configure(usage);
  if (member_.has_peers()) member_.node().repair().eviction().SetTerms(victim_terms());
}

// Updates the eviction budget and volume_share_ after the turn's commit. With peers, also tells
// SharedEviction how many bytes this node needs to have evicted.
void SpaceLimits::EndTurn(bool /*has_own_replies*/, Now now) {
  evictions_left_ = kEvictionsPerTurn;
  if (!evicts()) return;  // engine().usage() is costly, so skip it if nothing is evicted
  const storage::Usage usage = replica_.engine().usage();
  if (usage.bytes_in_use > 0 && replica_.records().volume() > 0) {
    volume_share_ = static_cast<int64_t>(static_cast<double>(replica_.records().volume()) /
                                         static_cast<double>(usage.bytes_in_use) * kWhole);
  }
  if (!makes_room_together()) return;
  cluster::SharedEviction& eviction = member_.node().repair().eviction();
  NoteEvicted(eviction.TakeEvicted());
  cluster::SharedEviction::Need need;
  if (config_.memory_only() && config_.max_memory() != 0) {
    const uint64_t in_use =
        usage.bytes_in_use + std::min(AllIndexBytes(), config_.max_memory() / 2);
    need.bytes = static_cast<int64_t>(in_use) -
                 static_cast<int64_t>(EvictionTarget::StartOf(config_.max_memory()));
    need.is_full = in_use >= config_.max_memory();
  } else if (config_.max_storage() != 0) {
    // Do not evict keys because of a long log: the next flush shortens it.
    const storage::Persistence state = replica_.engine().persistence();
    const uint64_t log_share = config_.max_storage() / kLogShare;
    const uint64_t long_log = state.log_bytes - std::min(state.log_bytes, log_share);
    log_takes_room_ =
        long_log > 0 && usage.bytes_in_use >= EvictionTarget::StartOf(config_.max_storage());
    need.is_full = replica_.engine().IsFull();
    need.bytes = eviction_target_.BytesToGo(
        usage.bytes_in_use - std::min(usage.bytes_in_use, long_log), config_.max_storage(),
        replica_.records().volume(), state.flushes);
  }
  if (replica_.pages().has_sweeps()) need.bytes = std::min<int64_t>(need.bytes, 0);
  room_needed_ = need.bytes;
  eviction.SetNeed(need, now.monotonic_us);
}

bool SpaceLimits::Tend(Now now) {
  bool has_evicted = false;
  if (config_.memory_only() && config_.max_memory() != 0 && evicts() && !makes_room_together() &&
      !pauses_.is_paused()) {
    // Evict even while no client writes, for example after maxmemory was lowered.
    const int64_t too_much =
        replica_.records().volume() - AllowedInMemory(config_, AllIndexBytes(), volume_share_);
    has_evicted =
        too_much > 0 && EvictBytes(static_cast<uint64_t>(too_much), kEvictionsPerCommand, now);
  }
  if (config_.max_storage() != 0) TendDisk(now);
  return has_evicted;
}

// If the store is full, evicts what commands have left of eviction_debt_, and starts a flush so
// that the freed space becomes usable.
void SpaceLimits::TendDisk(Now now) {
  if (!replica_.engine().IsFull()) {
    eviction_debt_ = 0;
    if (log_takes_room_) FlushForRoom(now);
    return;
  }
  if (evicts() && !makes_room_together() && eviction_debt_ > 0 &&
      !replica_.engine().WritesMustWait()) {
    PayEvictionDebt(now);
  }
  WarnOfFullStorage(now);
  const storage::Persistence state = replica_.engine().persistence();
  if (std::exchange(flushes_seen_, state.flushes) != state.flushes) eviction_surplus_ = 0;
  FlushForRoom(now);
}

void SpaceLimits::WarnOfFullStorage(Now now) {
  if (last_full_warning_us_ != INT64_MIN &&
      now.monotonic_us - last_full_warning_us_ < kFullWarningPeriodUs) {
    return;
  }
  last_full_warning_us_ = now.monotonic_us;
  LogWarning("the store takes 'maxstorage' (" + FormatBytes(config_.max_storage()) + "): " +
             (evicts() ? "keys are deleted to make room (maxmemory-policy " +
                             std::string(NameOf(config_.eviction_policy)) + ")"
                       : "commands that need room are refused"));
}

void SpaceLimits::FlushForRoom(Now now) {
  if (now.monotonic_us < next_full_flush_us_) return;
  const storage::Persistence state = replica_.engine().persistence();
  if (state.flush_running || state.changes_since_flush == 0) return;
  next_full_flush_us_ = now.monotonic_us + kFullFlushPeriodUs;
  replica_.engine().StartFlush();
}

}  // namespace cartwheel::server
