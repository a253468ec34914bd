#include "storage/memory_table.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "storage/check.h"
#include "storage/hash_index.h"

namespace cartwheel::storage {
namespace {

// A larger value is cached only if it pushes out no other: it costs as much memory as hundreds of
// small ones. Without an entry, each read of a few bytes has to verify all of them.
constexpr size_t kLargeCachedValueBytes = 64 << 10;
// A place and a word of a sorted run (layer.h).
constexpr uint64_t kLayerBytesPerKey = sizeof(Entry*) + sizeof(uint64_t);
// What may be cached beyond the limit until the end of the turn.
constexpr uint64_t kCacheSlackShare = 16;

// How far ahead of the hand entries are fetched while a generation is retired.
constexpr size_t kPrefetchDistance = 8;

}  // namespace

MemoryTable::MemoryTable() : active_(std::make_unique<Generation>()) {}

MemoryTable::~MemoryTable() {
  Undo();
  // What is superseded stands in layers alone, the rest in the index.
  sealed_.push_back(std::move(active_));
  for (const auto& generation : sealed_) {
    for (size_t i = generation->retired_layers; i < kKeyspaceCount; ++i) {
      const auto& entries = generation->layers[i].entries();
      const size_t from = i == generation->retired_layers ? generation->retired_entries : 0;
      for (Entry* entry : entries | std::views::drop(from)) {
        if (entry != nullptr && entry->superseded()) pool_.Free(entry);
      }
    }
  }
  for (HashIndex& index : indexes_) {
    for (uint64_t bucket = 0; bucket < index.bucket_count(); ++bucket) {
      index.VisitBucket(bucket, [this](Entry* entry) {
        pool_.Free(entry);
        return true;
      });
    }
  }
}

inline MemoryTable::Located MemoryTable::Locate(Keyspace keyspace, std::string_view key) {
  Located& last = last_located_[static_cast<size_t>(keyspace)];
  if (last.entry == nullptr || !last.entry->HasKey(key)) {
    last.hash = HashIndex::HashOf(key);
    last.entry = index(keyspace).Find(key, last.hash);
    // A write will change the entry's place, and a store that misses the cache holds up all others.
    if (!writes_.empty() && last.entry != nullptr && IsActive(*last.entry))
      __builtin_prefetch(
          static_cast<const void*>(&active_->layer(keyspace).entries()[last.entry->ordinal]), 1);
  }
  return last;
}

// `entry` is what the index has of the key.
inline MemoryTable::State MemoryTable::StateOf(Keyspace keyspace, std::string_view key,
                                               const Entry* entry) const {
  const RangeMap& ranges = hidden_[static_cast<size_t>(keyspace)];
  if (entry != nullptr) {
    const bool is_gone =
        entry->is_tombstone() || (!ranges.empty() && ranges.Hides(key, entry->sequence()));
    return is_gone ? State::kDeleted : State::kValue;
  }
  if (keyspace == Keyspace::kExpiry && HasItem(key)) [[unlikely]]
    return State::kValue;
  // A deletion that the base store does not know of yet.
  if (!ranges.empty() && ranges.Hides(key, flushed_until_)) return State::kDeleted;
  return holds_all_ && keyspace == Keyspace::kData ? State::kDeleted : State::kUnknown;
}

MemoryTable::Found MemoryTable::Find(Keyspace keyspace, std::string_view key) {
  Entry* const entry = Locate(keyspace, key).entry;
  const State state = StateOf(keyspace, key, entry);
  if (state != State::kValue || entry == nullptr) return {state, {}};
  // Written only when it changes, to leave the cache line clean.
  if (!entry->referenced()) entry->set_referenced();
  const std::string_view value = entry->value();
  if (value.size() > HashIndex::kPrefetchedBytes) long_prefetches_ = 2;
  return {state, value, entry->sound()};
}

void MemoryTable::Peek(Keyspace keyspace, std::span<const std::string_view> keys,
                       std::span<Found> found) const {
  constexpr size_t kKeysAtOnce = 16;
  const HashIndex& entries = indexes_[static_cast<size_t>(keyspace)];
  std::array<uint64_t, kKeysAtOnce> hashes;
  for (size_t first = 0; first < keys.size(); first += kKeysAtOnce) {
    const size_t count = std::min(kKeysAtOnce, keys.size() - first);
    for (size_t i = 0; i < count; ++i)
      entries.Prefetch(hashes[i] = HashIndex::HashOf(keys[first + i]));
    for (size_t i = 0; i < count; ++i) entries.PrefetchEntry(hashes[i]);
    for (size_t i = 0; i < count; ++i) {
      const std::string_view key = keys[first + i];
      const Entry* const entry = entries.Find(key, hashes[i]);
      const State state = StateOf(keyspace, key, entry);
      found[first + i] = state == State::kValue && entry != nullptr
                             ? Found{state, entry->value(), entry->NotePeek()}
                             : Found{state, {}};
    }
  }
}

void MemoryTable::NoteSound(Keyspace keyspace, std::string_view key) {
  if (Entry* const entry = Locate(keyspace, key).entry) entry->set_sound();
}

// In rounds, so that the misses of each are waited for together.
void MemoryTable::Prefetch(Keyspace keyspace, std::span<const std::string_view> keys) {
  const HashIndex& entries = index(keyspace);
  hashes_.clear();
  for (const std::string_view key : keys) {
    hashes_.push_back(HashIndex::HashOf(key));
    entries.Prefetch(hashes_.back());
  }
  for (const uint64_t hash : hashes_) entries.PrefetchEntry(hash);
  if (long_prefetches_ == 0) return;
  --long_prefetches_;
  for (const uint64_t hash : hashes_) entries.PrefetchRest(hash);
}

void MemoryTable::Cache(Keyspace keyspace, std::string_view key, std::string_view value) {
  const bool has_room = value.size() > kLargeCachedValueBytes
                            ? bytes() + value.size() <= limit_ / 2
                            : bytes() <= limit_ + limit_ / kCacheSlackShare;
  if (keyspace != Keyspace::kData || (limit_ != 0 && !has_room)) return;
  // Of the present: no deleted range covers the key, or Find would have known it.
  Entry* entry = pool_.New(key, value, sequence_);
  entry->set_clean();
  entry_bytes_ += entry->memory();
  index(keyspace).Insert(entry, HashIndex::HashOf(key));
}

std::string_view MemoryTable::Put(Keyspace keyspace, std::string_view key, std::string_view value,
                                  bool is_absent) {
  if (keyspace == Keyspace::kExpiry && is_absent && value.empty() && AddItem(key)) return {};
  RemoveItem(keyspace, key);
  Entry* const entry = Add(keyspace, key, value, is_absent);
  entry->set_sound();
  return entry->value();
}

void MemoryTable::Restore(Keyspace keyspace, std::string_view key, std::string_view value) {
  RemoveItem(keyspace, key);
  Add(keyspace, key, value);
}

std::optional<std::string_view> MemoryTable::ReplacedSinceSeal() {
  const Write& write = writes_.back();
  if (!write.in_place || write.before->is_tombstone() || IsHidden(write.keyspace, *write.before))
    return std::nullopt;
  return write.before->value();
}

bool MemoryTable::IsHidden(Keyspace keyspace, const Entry& entry) {
  const RangeMap& ranges = hidden(keyspace);
  return !ranges.empty() && ranges.Hides(entry.key(), entry.sequence());
}

std::optional<std::string_view> MemoryTable::WrittenSinceSeal(Keyspace keyspace,
                                                              std::string_view key) {
  const Entry* const entry = Locate(keyspace, key).entry;
  if (entry == nullptr || !IsActive(*entry) || entry->is_tombstone() || IsHidden(keyspace, *entry))
    return std::nullopt;
  return entry->value();
}

// Blocks grow by a share of their size, so a value that grows is copied ever more seldom.
void MemoryTable::Splice(Keyspace keyspace, std::string_view key, const Splicing& splicing) {
  Entry* const entry = Locate(keyspace, key).entry;
  Check(entry != nullptr && IsActive(*entry), "no other thread reads an entry that is spliced");
  if (!entry->HasRoomFor(splicing)) {
    std::string value;
    value.reserve(splicing.SizeAfter());
    splicing.ApplyTo(value.append(entry->value().substr(0, splicing.kept)));
    Entry* const larger = Add(keyspace, key, value);
    if (entry->sound()) larger->set_sound();
    return;
  }
  BeginTurn();
  if (!entry->is_of_open_turn()) {
    splicing.EncodeInverseTo(entry->value(),
                             spliced_.emplace_back(Spliced{entry, keyspace, {}}).inverse);
    CountChange(keyspace, 1);
  }
  entry->Splice(splicing);
}

void MemoryTable::TakeBackSplices() {
  for (const Spliced& each : spliced_ | std::views::reverse) {
    each.entry->Splice(*Splicing::Decode(each.inverse));
    CountChange(each.keyspace, -1);
  }
  spliced_.clear();
}

// Turns the splices of the open turn into writes of new entries, so that the old ones can be
// sealed.
void MemoryTable::CopySplicedEntries() {
  for (const auto& [entry, keyspace, inverse] : spliced_) {
    if (!entry->superseded() && !IsHidden(keyspace, *entry))
      Put(keyspace, entry->key(), entry->value());
  }
  TakeBackSplices();
}

void MemoryTable::CountChange(Keyspace keyspace, int64_t changes) {
  active_->changes += static_cast<uint64_t>(changes);
  if (keyspace == Keyspace::kData) active_->data_changes += static_cast<uint64_t>(changes);
}

void MemoryTable::Delete(Keyspace keyspace, std::string_view key) {
  if (!RemoveItem(keyspace, key)) Add(keyspace, key, std::nullopt);
}

// ---- the items of expiry layers

// For a key that the index does not know.
bool MemoryTable::HasItem(std::string_view key) const {
  if (active_->expiries.Has(key)) return true;
  for (const auto& generation : sealed_ | std::views::reverse) {
    if (!generation->flushed && generation->expiries.Has(key))
      return !hidden_[static_cast<size_t>(Keyspace::kExpiry)].Hides(key, generation->last_sequence);
  }
  return false;
}

// Returns the item that would stand for the key in the active generation, or nullopt if none can.
std::optional<ExpiryLayer::Item> MemoryTable::ItemOf(std::string_view key) {
  const std::string_view record_key = ExpiryLayer::RecordKeyIn(key);
  const Entry* const record =
      record_key.empty() ? nullptr : Locate(Keyspace::kData, record_key).entry;
  if (record == nullptr || !IsActive(*record)) return std::nullopt;
  return ExpiryLayer::Item{SortedRuns::PrefixOf(key), record->ordinal};
}

// Returns false if the key needs an Entry.
bool MemoryTable::AddItem(std::string_view key) {
  const auto item = ItemOf(key);
  if (!item || active_->expiries.Names(item->ordinal) ||
      (index(Keyspace::kExpiry).size() > 0 && Locate(Keyspace::kExpiry, key).entry != nullptr))
    return false;
  active_->expiries.Add(*item);
  NoteItemChange({*item, /*is_added=*/true});
  return true;
}

// Returns whether the active generation had an item of the key. Such an item has hidden nothing.
inline bool MemoryTable::RemoveItem(Keyspace keyspace, std::string_view key) {
  if (keyspace != Keyspace::kExpiry || active_->expiries.empty()) return false;
  const auto item = ItemOf(key);
  if (!item || !active_->expiries.Remove(*item)) return false;
  NoteItemChange({*item, /*is_added=*/false});
  return true;
}

void MemoryTable::NoteItemChange(ItemChange change) {
  BeginTurn();
  item_changes_.push_back(change);
  CountItem(change.is_added);
  CountChange(Keyspace::kExpiry, 1);
}

// As a key, an item counts kLayerBytesPerKey in bytes(), which is about what it takes.
void MemoryTable::CountItem(bool is_added) {
  is_added ? ++active_->keys : --active_->keys;
}

// It comes before the writes are taken back, since the items name their entries.
void MemoryTable::TakeBackItems() {
  for (const auto& [item, is_added] : item_changes_ | std::views::reverse) {
    is_added ? void(active_->expiries.Remove(item)) : active_->expiries.Add(item);
    CountItem(!is_added);
    CountChange(Keyspace::kExpiry, -1);
  }
  item_changes_.clear();
}

// Turns the open turn's changes of items into writes of entries, which Seal can carry over.
void MemoryTable::WriteItemsAsEntries() {
  if (item_changes_.empty()) return;
  std::map<std::string, bool> is_there;
  for (const auto& [item, is_added] : item_changes_)
    is_there[active_->expiries.KeyOf(item)] = is_added;
  TakeBackItems();
  // An item that was removed lies below these writes again.
  for (Write& write : writes_) write.is_absent &= write.keyspace != Keyspace::kExpiry;
  for (const auto& [key, has_value] : is_there) {
    const Entry* const entry = Locate(Keyspace::kExpiry, key).entry;
    if (entry != nullptr && entry->is_of_open_turn()) continue;
    Add(Keyspace::kExpiry, key, has_value ? std::optional(std::string_view()) : std::nullopt);
  }
}

// ---- entries

Entry* MemoryTable::Add(Keyspace keyspace, std::string_view key,
                        std::optional<std::string_view> value, bool is_absent) {
  BeginTurn();
  Entry* entry = pool_.New(key, value, sequence_);
  entry->set_of_open_turn(true);
  entry_bytes_ += entry->memory();
  Place(key, writes_.emplace_back(Write{entry, nullptr, keyspace, false, is_absent}));
  return entry;
}

bool MemoryTable::IsActive(const Entry& entry) const {
  return !entry.clean() && entry.sequence() > sealed_until_;
}

// Puts the entry of a write into the index and the active layer.
void MemoryTable::Place(std::string_view key, Write& write) {
  Entry* entry = write.entry;
  const Located& last = last_located_[static_cast<size_t>(write.keyspace)];
  const auto [before, hash] = last.entry != nullptr && last.entry->IsKnownToShareKey(*entry)
                                  ? last
                                  : Locate(write.keyspace, key);
  HashIndex& keys = index(write.keyspace);
  Layer& layer = active_->layer(write.keyspace);
  write.before = before;
  write.in_place = before != nullptr && IsActive(*before);
  if (before != nullptr) {
    keys.Replace(before, entry, hash);
    before->set_superseded(true);
    entry->set_hides_nothing(write.in_place && before->hides_nothing());
  } else {
    keys.Insert(entry, hash);
    entry->set_hides_nothing(write.is_absent || (holds_all_ && write.keyspace == Keyspace::kData));
  }
  last_located_[static_cast<size_t>(write.keyspace)].entry = entry;
  if (write.in_place) {
    layer.Replace(key, *write.before, entry);
    active_->bytes -= write.before->memory();
  } else {
    layer.Add(key, entry);
    ++active_->keys;
  }
  active_->bytes += entry->memory();
  CountChange(write.keyspace, 1);
}

// As if it had not been placed, but for the layer's place for a new key. The last write first.
void MemoryTable::TakeBack(const Write& write) {
  Entry* entry = write.entry;
  const uint64_t hash = HashIndex::HashOf(entry->key());
  HashIndex& keys = index(write.keyspace);
  if (write.before != nullptr) {
    keys.Replace(entry, write.before, hash);
    write.before->set_superseded(false);
  } else {
    keys.Remove(entry, hash);
  }
  active_->bytes -= entry->memory();
  CountChange(write.keyspace, -1);
  if (write.in_place) {
    active_->layer(write.keyspace).Restore(write.before);
    active_->bytes += write.before->memory();
  } else {
    --active_->keys;
  }
}

// The active generation as it was before the turn.
void MemoryTable::TakeBackTurn() {
  for (const Write& write : writes_ | std::views::reverse) TakeBack(write);
  last_located_ = {};
  active_->changes -= deletions_.size();
  for (size_t i = 0; i < kKeyspaceCount; ++i) {
    if (turn_open()) active_->layers[i].Truncate(places_before_[i]);
    if (auto& before = ranges_before_[i]) active_->layers[i].SetRanges(std::move(before->layer));
  }
}

void MemoryTable::DeleteRange(Keyspace keyspace, std::string_view begin, std::string_view end) {
  if (IsEmptyRange(begin, end)) return;
  BeginTurn();
  auto& before = ranges_before_[static_cast<size_t>(keyspace)];
  Layer& layer = active_->layer(keyspace);
  if (!before) before = RangesBefore{layer.ranges(), hidden(keyspace)};
  sequence_ += 2;  // Seal may raise the writes before it by 1
  deletions_.push_back({keyspace, sequence_, std::string(begin), std::string(end)});
  layer.DeleteRange(begin, end, sequence_);
  hidden(keyspace).Assign(begin, end, sequence_);
  ++active_->changes;
  if (keyspace != Keyspace::kExpiry) return;
  for (const ExpiryLayer::Item item : active_->expiries.RemoveRange(begin, end))
    NoteItemChange({item, /*is_added=*/false});
}

void MemoryTable::BeginTurn() {
  if (turn_open()) return;
  turn_began_at_ = sequence_;
  NotePlaces();
}

void MemoryTable::NotePlaces() {
  for (size_t i = 0; i < kKeyspaceCount; ++i) {
    places_before_[i] = active_->layers[i].entries().size();
  }
}

void MemoryTable::EndTurn() {
  writes_.clear();
  deletions_.clear();
  spliced_.clear();
  constexpr size_t kKeptItemChanges = 16'384;
  item_changes_.clear();
  if (item_changes_.capacity() > kKeptItemChanges) item_changes_.shrink_to_fit();
  for (auto& before : ranges_before_) before.reset();
}

void MemoryTable::Accept() {
  for (const Write& write : writes_) {
    Entry* const entry = write.entry;
    entry->set_of_open_turn(false);
    if (entry->is_tombstone() && entry->hides_nothing() && !entry->superseded())
      needless_[static_cast<size_t>(write.keyspace)].push_back(entry);
    Entry* before = write.before;
    // One of a sealed layer is the layer's.
    if (before != nullptr && (before->clean() || write.in_place)) Free(before);
  }
  for (size_t i = 0; i < kKeyspaceCount; ++i) {
    if (!needless_[i].empty()) RemoveNeedless(static_cast<Keyspace>(i));
  }
  for (const RangeDeletion& deletion : deletions_) {
    const bool is_all = deletion.begin.empty() && deletion.end.empty();
    holds_all_ = holds_all_ || (is_all && deletion.keyspace == Keyspace::kData);
  }
  if (!deletions_.empty()) {
    hidden_until_ = deletions_.back().sequence;
    StartSweep();
  }
  EndTurn();
}

// The log has both the write and the deletion, so a replay ends in the same state.
void MemoryTable::RemoveNeedless(Keyspace keyspace) {
  std::vector<Entry*>& tombstones = needless_[static_cast<size_t>(keyspace)];
  active_->layer(keyspace).RemoveNeedless(tombstones, [this, keyspace](Entry* tombstone) {
    if (keyspace == Keyspace::kData && active_->expiries.Names(tombstone->ordinal)) return false;
    index(keyspace).Remove(tombstone, HashIndex::HashOf(tombstone->key()));
    active_->bytes -= tombstone->memory();
    --active_->keys;
    Free(tombstone);
    return true;
  });
  tombstones.clear();
  last_located_ = {};
}

void MemoryTable::Undo() {
  TakeBackItems();
  TakeBackSplices();
  TakeBackTurn();
  for (const Write& write : writes_) Free(write.entry);
  for (size_t i = 0; i < kKeyspaceCount; ++i) {
    if (auto& before = ranges_before_[i]) hidden_[i] = std::move(before->hidden);
  }
  EndTurn();
}

void MemoryTable::Seal(LogPosition end) {
  WriteItemsAsEntries();
  CopySplicedEntries();
  TakeBackTurn();

  if (!active_->empty()) {
    for (Layer& layer : active_->layers) layer.Seal();
    active_->last_sequence = turn_open() ? turn_began_at_ : sequence_;
    active_->end = end;
    sealed_until_ = active_->last_sequence;
    sequence_ = std::max(sequence_, sealed_until_ + 1);
    for (const Write& write : writes_) {
      if (write.entry->sequence() == sealed_until_) write.entry->RaiseSequence();
    }
    sealed_bytes_ += active_->bytes;
    sealed_keys_ += active_->keys;
    sealed_changes_ += active_->changes;
    sealed_data_changes_ += active_->data_changes;
    sealed_.push_back(std::exchange(active_, std::make_unique<Generation>()));
  }

  NotePlaces();
  for (Write& write : writes_) Place(write.entry->key(), write);
  for (auto& before : ranges_before_) {
    if (before) before->layer.Clear();
  }
  for (const RangeDeletion& deletion : deletions_) {
    active_->layer(deletion.keyspace).DeleteRange(deletion.begin, deletion.end, deletion.sequence);
    ++active_->changes;
  }
}

std::vector<Generation*> MemoryTable::Unflushed() const {
  std::vector<Generation*> generations;
  for (const auto& generation : sealed_) {
    if (!generation->flushed) generations.push_back(generation.get());
  }
  return generations;
}

void MemoryTable::ForgetGaps() {
  const auto forget = [](Generation& generation) {
    for (const Layer& layer : generation.layers) layer.gaps().Clear();
  };
  for (Generation* const generation : Unflushed()) forget(*generation);
  forget(*active_);
}

void MemoryTable::Flushed(const std::vector<Generation*>& generations) {
  for (Generation* generation : generations) {
    generation->flushed = true;
    sealed_bytes_ -= generation->bytes;
    sealed_keys_ -= generation->keys;
    sealed_changes_ -= generation->changes;
    sealed_data_changes_ -= generation->data_changes;
    flushed_keys_ += generation->keys;
    flushed_until_ = generation->last_sequence;
  }
  if (hidden_until_ != 0) StartSweep();
}

void MemoryTable::Free(Entry* entry) {
  entry_bytes_ -= entry->memory();
  pool_.Free(entry);
}

uint64_t MemoryTable::bytes() const {
  uint64_t bytes = entry_bytes_ + (dirty_keys() + flushed_keys_) * kLayerBytesPerKey;
  for (const HashIndex& index : indexes_) bytes += index.bytes();
  return bytes;
}

// ---- giving memory back, a little after each turn

bool MemoryTable::Reclaim(size_t effort) {
  last_located_ = {};
  const bool swept = Sweep(effort);
  const bool retired = Retire(effort);
  const bool evicted = Evict(effort);
  const bool shrunk = sweep_keyspace_ == kKeyspaceCount && Shrink(effort);
  return swept || retired || evicted || shrunk;
}

bool MemoryTable::Shrink(size_t effort) {
  bool shrunk = false;
  for (HashIndex& index : indexes_) shrunk = (index.is_sparse() && index.Shrink(effort)) || shrunk;
  return shrunk;
}

// Begins again: what was hidden since the last beginning may be in buckets that are behind the
// hand.
void MemoryTable::StartSweep() {
  sweep_keyspace_ = 0;
  sweep_bucket_ = 0;
  sweep_is_final_ = hidden_until_ <= flushed_until_;
}

// Takes hidden entries out of the index. Those of the active layer stay, or the layer would get a
// second place for a key that is written again; a sweep after their flush meets them.
bool MemoryTable::Sweep(size_t effort) {
  if (sweep_keyspace_ == kKeyspaceCount) return false;
  for (size_t looked_at = 0; looked_at < effort; looked_at += kEntriesPerBucket) {
    const auto keyspace = static_cast<Keyspace>(sweep_keyspace_);
    const RangeMap& ranges = hidden(keyspace);
    HashIndex& keys = index(keyspace);
    if (ranges.empty() || sweep_bucket_ >= keys.bucket_count()) {
      sweep_bucket_ = 0;
      if (++sweep_keyspace_ < kKeyspaceCount) continue;
      if (!sweep_is_final_) return true;
      for (RangeMap& map : hidden_) map.Clear();
      hidden_until_ = 0;
      return true;
    }
    keys.VisitBucket(sweep_bucket_++, [&](Entry* entry) {
      if (IsActive(*entry) || !ranges.Hides(entry->key(), entry->sequence())) return false;
      if (entry->clean()) {
        Free(entry);
      } else {
        entry->set_superseded(true);
      }
      return true;
    });
  }
  return true;
}

// Gives up the entries of a generation that the base store has and no snapshot reads.
bool MemoryTable::Retire(size_t effort) {
  const auto found = std::ranges::find_if(sealed_, [](const auto& generation) {
    return generation->flushed && generation->snapshots == 0;
  });
  if (found == sealed_.end()) return false;
  Generation& generation = **found;
  while (generation.retired_layers < kKeyspaceCount) {
    const auto keyspace = static_cast<Keyspace>(generation.retired_layers);
    const auto& entries = generation.layer(keyspace).entries();
    size_t& next = generation.retired_entries;
    for (; next < entries.size(); ++next) {
      if (effort-- == 0) return true;
      if (entries[next] == nullptr) continue;
      if (next + kPrefetchDistance < entries.size()) {
        __builtin_prefetch(entries[next + kPrefetchDistance]);
        const Entry* const soon = entries[next + kPrefetchDistance / 2];
        if (soon != nullptr && soon->is_tombstone())
          index(keyspace).Prefetch(HashIndex::HashOf(soon->key()));
      }
      RetireEntry(keyspace, entries[next]);
    }
    next = 0;
    ++generation.retired_layers;
  }
  flushed_keys_ -= generation.keys;
  has_retired_ = true;
  sealed_.erase(found);
  return true;
}

void MemoryTable::RetireEntry(Keyspace keyspace, Entry* entry) {
  if (entry->superseded()) return Free(entry);
  // Only records are read often enough to be kept without need, and only they are evicted.
  if (entry->is_tombstone() || keyspace != Keyspace::kData) {
    index(keyspace).Remove(entry, HashIndex::HashOf(entry->key()));
    return Free(entry);
  }
  entry->set_clean();
}

// The clock algorithm: the hand passes over what was read since it last came by.
bool MemoryTable::Evict(size_t effort) {
  if (limit_ == 0 || bytes() <= limit_) return false;
  HashIndex& keys = index(Keyspace::kData);
  bool came_on = false;
  for (size_t looked_at = 0; looked_at < effort && bytes() > limit_;
       looked_at += kEntriesPerBucket) {
    if (clock_bucket_ >= keys.bucket_count()) clock_bucket_ = 0;
    keys.VisitBucket(clock_bucket_++, [&](Entry* entry) {
      if (!entry->clean()) return false;
      came_on = true;
      if (entry->TakeReferenced()) return false;
      Free(entry);
      holds_all_ = false;
      return true;
    });
  }
  return came_on;
}

}  // namespace cartwheel::storage
