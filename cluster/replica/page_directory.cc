#include "cluster/replica/page_directory.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <optional>
#include <span>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/base/encoding.h"
#include "cluster/record/record_checksum.h"
#include "cluster/record/store_key.h"

namespace cartwheel::cluster {
namespace {

using DirectoryEntry = PageDirectory::Entry;

constexpr size_t kPagesInChunk = PageDirectory::kPagesInChunk;
constexpr size_t kMostStoredEntry = kMostRangeBytes + 2 * sizeof(uint32_t);
// A search in a chunk first looks at the last entry of each run of so many.
constexpr size_t kEntriesInRun = 4;
constexpr uint32_t kBytesRounded = 64;
constexpr size_t kChunkNumberAt = kDirectoriesKey.size() + 1 + 8;
constexpr uint64_t kTakenOff = UINT64_MAX;  // -1 as an unsigned factor: adding a product subtracts

class ChunkKey {
 public:
  ChunkKey(std::string_view root, uint32_t number)
      : bytes_(kChunkNumberAt + 4 + root.size() - kStoreKeyPrefix, boost::container::default_init) {
    root.copy(std::ranges::copy(kDirectoriesKey, bytes_.data()).out, 1 + 8, sizeof(Slot));
    StoreBig<4>(number, bytes_.data() + kChunkNumberAt);
    root.copy(bytes_.data() + kChunkNumberAt + 4, root.size(), kStoreKeyPrefix);
  }
  std::string_view get() const { return {bytes_.data(), bytes_.size()}; }

 private:
  boost::container::small_vector<char, 96> bytes_;
};

void PutChunk(storage::Engine& engine, std::string_view key,
              std::span<const DirectoryEntry> entries) {
  char bytes[kPagesInChunk * kMostStoredEntry + kChecksumBytes];
  bytes[0] = 0;
  char* at = bytes;
  const auto put = [&at](uint64_t word) {
    StoreLittle<sizeof(word)>(word, std::exchange(at, at + sizeof(word)));
  };
  for (const DirectoryEntry& entry : entries) {
    PutRange(entry.range, put);
    put(uint64_t{entry.bytes} << 32 | entry.items);
  }
  StoreLittle<kChecksumBytes>(RecordChecksum(key, {bytes, at}), at);
  engine.Edit(storage::Keyspace::kMeta, key, {bytes, at + kChecksumBytes});
}

std::optional<std::vector<DirectoryEntry>> DecodeChunk(std::string_view key, std::string_view bytes,
                                                       uint64_t stamp) {
  if (bytes.size() < kChecksumBytes) return std::nullopt;
  bytes.remove_suffix(kChecksumBytes);
  if (LoadLittle<kChecksumBytes>(bytes.data() + bytes.size()) != RecordChecksum(key, bytes))
    return std::nullopt;
  std::vector<DirectoryEntry> entries;
  entries.reserve(bytes.size() / (3 * sizeof(uint64_t)));
  for (ByteReader in(bytes); !in.empty();) {
    const PageRange range = TakeRange([&in] { return in.U64(); });
    const bool follows = entries.empty() || entries.back().range.last < range.first;
    entries.push_back({range, static_cast<uint32_t>(in.Little<4>()),
                       static_cast<uint32_t>(in.Little<4>()), stamp});
    if (!in.ok() || !follows || !IsPageRange(range) || entries.size() == kPagesInChunk)
      return std::nullopt;
  }
  return entries;
}

}  // namespace

// ---- chunks

void PageDirectory::Chunk::NoteEnds() {
  const auto end_of = [](const Entry& entry) { return entry.range.last.coarse; };
  std::fill(std::ranges::transform(entries, ends.begin(), end_of).out, ends.end(), UINT64_MAX);
}

// It counts the earlier runs and entries instead of searching, because counting has no branch that
// the processor could mispredict.
size_t PageDirectory::Chunk::CoarselyBefore(ItemPlace place) const {
  size_t run = 0;
  for (size_t i = kEntriesInRun - 1; i < kPagesInChunk - 1; i += kEntriesInRun)
    run += ends[i] < place.coarse ? kEntriesInRun : 0;
  size_t before = run;
  for (size_t i = 0; i < kEntriesInRun - 1; ++i) before += ends[run + i] < place.coarse ? 1 : 0;
  return before;
}

size_t PageDirectory::Chunk::Before(ItemPlace place) const {
  size_t before = CoarselyBefore(place);
  while (before < entries.size() && entries[before].range.last < place) ++before;
  return before;
}

// ---- stored

bool PageDirectory::Load(storage::Reader& engine, std::string_view root, uint64_t stamp) {
  const std::string first(ChunkKey(root, 0).get());
  const std::string prefix = first.substr(0, kChunkNumberAt);
  const auto cursor = engine.NewCursor(storage::Keyspace::kMeta);
  cursor->StopAt(prefix + std::string(4, '\xff'));
  std::vector<Chunk> found;
  bool is_sound = true;
  for (cursor->Seek(prefix); cursor->Valid() && cursor->key().starts_with(prefix); cursor->Next()) {
    const std::string_view key = cursor->key();
    if (key.size() != first.size() || !key.ends_with(root.substr(kStoreKeyPrefix))) continue;
    const auto number = static_cast<uint32_t>(LoadBig<4>(&key[kChunkNumberAt]));
    next_number_ = std::max(next_number_, number + 1);
    auto entries = DecodeChunk(key, cursor->value(), stamp);
    is_sound = is_sound && entries;
    entries && !entries->empty()
        ? found.push_back({.number = number, .entries = *std::move(entries)})
        : unused_.push_back(number);
  }
  std::ranges::sort(found, {}, [](const Chunk& chunk) { return chunk.entries[0].range.first; });
  for (Chunk& chunk : found) {
    is_sound = is_sound && (lasts_.empty() || lasts_.back() < chunk.entries[0].range.first);
    for (const Entry& entry : chunk.entries) Count(entry, 1);
    AddChunk(chunks_.size(), std::move(chunk));
  }
  if (!is_sound) Clear();
  return is_sound && next_number_ != 0;
}

void PageDirectory::Save(storage::Engine& engine, std::string_view root) {
  for (Chunk* const chunk : changed_) {
    PutChunk(engine, ChunkKey(root, chunk->number).get(), chunk->entries);
    chunk->has_changed = false;
  }
  changed_.clear();
  for (const uint32_t number : unused_)
    engine.Delete(storage::Keyspace::kMeta, ChunkKey(root, number).get());
  unused_.clear();
  if (!chunks_.empty()) return;
  next_number_ = 1;
  PutChunk(engine, ChunkKey(root, unused_.emplace_back(0)).get(), {});
}

void PageDirectory::Erase(storage::Engine& engine, std::string_view root) {
  Clear();
  for (const uint32_t number : unused_)
    engine.Delete(storage::Keyspace::kMeta, ChunkKey(root, number).get());
  unused_.clear();
}

// ---- changes

void PageDirectory::Set(Entry entry) {
  entry.bytes = (entry.bytes + kBytesRounded / 2) / kBytesRounded * kBytesRounded;
  Count(entry, 1);
  if (chunks_.empty()) {
    AddChunk(0, {.number = NewNumber(), .entries = {entry}});
    return NoteChange(0);
  }
  const bool is_last_found = LastFoundAt(entry.range.first) != nullptr;
  const size_t index =
      is_last_found ? last_found_.chunk : std::min(ChunkAt(entry.range.first), chunks_.size() - 1);
  std::vector<Entry>& entries = chunks_[index]->entries;
  stamps_[index] = std::max(stamps_[index], entry.stamp);
  const auto at = entries.begin() +
                  static_cast<ptrdiff_t>(is_last_found ? last_found_.entry
                                                       : chunks_[index]->Before(entry.range.first));
  if (at != entries.end() && at->range == entry.range) {
    const Entry before = std::exchange(*at, entry);
    Count(before, kTakenOff);
    if (before.items == entry.items && before.bytes == entry.bytes) return;
    sums_.Add(index, uint64_t{entry.items} - before.items);
  } else {
    entries.insert(at, entry);
    chunks_[index]->NoteEnds();
    sums_.Add(index, entry.items);
  }
  NoteChange(index);
  if (entries.size() == kPagesInChunk) Split(index);
}

void PageDirectory::Remove(PageRange range) {
  const size_t index = ChunkAt(range.first);
  if (index == chunks_.size()) return;
  Chunk& chunk = *chunks_[index];
  const auto at = chunk.entries.begin() + static_cast<ptrdiff_t>(chunk.Before(range.first));
  if (at->range != range) return;
  Count(*at, kTakenOff);
  sums_.Add(index, kTakenOff * at->items);
  chunk.entries.erase(at);
  chunk.NoteEnds();
  if (!chunk.entries.empty()) return NoteChange(index);
  unused_.push_back(chunk.number);
  std::erase(changed_, &chunk);
  const auto offset = static_cast<ptrdiff_t>(index);
  chunks_.erase(chunks_.begin() + offset);
  lasts_.erase(lasts_.begin() + offset);
  stamps_.erase(stamps_.begin() + offset);
  sums_.Erase(index);
}

void PageDirectory::Clear() {
  PageDirectory empty;
  empty.next_number_ = next_number_;
  empty.unused_ = std::move(unused_);
  for (const auto& chunk : chunks_) empty.unused_.push_back(chunk->number);
  *this = std::move(empty);
}

void PageDirectory::AddChunk(size_t index, Chunk chunk) {
  uint64_t items = 0;
  for (const Entry& entry : chunk.entries) items += entry.items;
  sums_.Insert(index, items);
  chunk.NoteEnds();
  const auto offset = static_cast<ptrdiff_t>(index);
  lasts_.insert(lasts_.begin() + offset, chunk.entries.back().range.last);
  stamps_.insert(stamps_.begin() + offset,
                 std::ranges::max(chunk.entries, {}, &Entry::stamp).stamp);
  chunks_.insert(chunks_.begin() + offset, std::make_unique<Chunk>(std::move(chunk)));
}

void PageDirectory::Split(size_t index) {
  std::vector<Entry>& lower = chunks_[index]->entries;
  Chunk upper{.number = NewNumber(), .entries = {lower.begin() + kPagesInChunk / 2, lower.end()}};
  lower.resize(kPagesInChunk / 2);
  lower.shrink_to_fit();  // in a list or a stream, this half is not expected to grow again
  chunks_[index]->NoteEnds();
  for (const Entry& entry : upper.entries) sums_.Add(index, kTakenOff * entry.items);
  AddChunk(index + 1, std::move(upper));
  NoteChange(index);
  NoteChange(index + 1);
}

void PageDirectory::Count(const Entry& entry, uint64_t sign) {
  items_[static_cast<size_t>(TypeOfPage(entry.range)) - 1] += sign * entry.items;
  bytes_ += sign * entry.bytes;
  pages_ += sign;
}

void PageDirectory::NoteChange(size_t index) {
  Chunk& chunk = *chunks_[index];
  lasts_[index] = chunk.entries.back().range.last;
  if (!std::exchange(chunk.has_changed, true)) changed_.push_back(&chunk);
}

uint32_t PageDirectory::NewNumber() {
  if (unused_.empty()) return next_number_++;
  const uint32_t number = unused_.back();
  unused_.pop_back();
  return number;
}

// ---- questions

// Returns the page of the last lookup if that page holds the place, or else nullptr.
const DirectoryEntry* PageDirectory::LastFoundAt(ItemPlace place) const {
  if (last_found_.chunk >= chunks_.size()) return nullptr;
  const std::vector<Entry>& entries = chunks_[last_found_.chunk]->entries;
  const bool has =
      last_found_.entry < entries.size() && entries[last_found_.entry].range.Has(place);
  return has ? &entries[last_found_.entry] : nullptr;
}

// Returns the index of the first chunk that ends at or after `place`, or chunks_.size() if none
// does.
size_t PageDirectory::ChunkAt(ItemPlace place) const {
  if (lasts_.empty()) return 0;
  // Try the first and the last chunk before searching: queues and streams are mostly used there.
  if (place <= lasts_.front()) return 0;
  if (lasts_.size() == 1 || place > lasts_.end()[-2])
    return lasts_.size() - (place <= lasts_.back() ? 1 : 0);
  size_t index = 0;
  for (size_t left = lasts_.size(); left > 1; left -= left / 2) {
    index += lasts_[index + left / 2].coarse < place.coarse ? left / 2 : 0;
  }
  index += lasts_[index].coarse < place.coarse ? 1 : 0;
  if (place <= lasts_[index]) return index;
  return static_cast<size_t>(std::ranges::lower_bound(lasts_, place) - lasts_.begin());
}

const DirectoryEntry* PageDirectory::From(ItemPlace place) const {
  const size_t index = ChunkAt(place);
  return index == chunks_.size() ? nullptr
                                 : &chunks_[index]->entries[chunks_[index]->Before(place)];
}

const DirectoryEntry* PageDirectory::Before(PageRange range) const {
  const ItemPlace first = QuarterOf(range.first).first;
  if (range.first == first) return nullptr;
  const Entry beside = At(range.first.previous());
  if (beside.stamp != 0) return From(beside.range.first);
  return beside.range.first == first ? nullptr : From(beside.range.first.previous());
}

const DirectoryEntry* PageDirectory::ChangedFrom(ItemPlace place, uint64_t since) const {
  for (size_t index = ChunkAt(place); index < stamps_.size(); ++index) {
    if (stamps_[index] <= since) continue;
    for (const Entry& entry : chunks_[index]->entries) {
      if (entry.stamp > since && entry.range.last >= place) return &entry;
    }
  }
  return nullptr;
}

[[gnu::flatten]] DirectoryEntry PageDirectory::At(ItemPlace place) const {
  if (const Entry* const found = LastFoundAt(place)) return *found;
  PageRange gap = QuarterOf(place);
  const size_t index = ChunkAt(place);
  if (index > 0) gap.first = std::max(gap.first, lasts_[index - 1].next());
  if (index == chunks_.size()) return {.range = gap};
  const std::vector<Entry>& entries = chunks_[index]->entries;
  last_found_ = {index, chunks_[index]->Before(place)};
  const auto at = entries.begin() + static_cast<ptrdiff_t>(last_found_.entry);
  if (at->range.Has(place)) return *at;
  gap.last = std::min(gap.last, at->range.first.previous());
  if (at != entries.begin()) gap.first = std::max(gap.first, (at - 1)->range.last.next());
  return {.range = gap};
}

size_t PageDirectory::PrefetchChunk(ItemPlace place) const {
  constexpr size_t kCacheLine = 64;
  const size_t index = ChunkAt(place);
  if (index == chunks_.size()) return index;
  for (size_t at = 0; at < sizeof(Chunk) + kCacheLine; at += kCacheLine)
    __builtin_prefetch(reinterpret_cast<const char*>(chunks_[index].get()) +
                       std::min(at, sizeof(Chunk) - 1));
  return index;
}

void PageDirectory::PrefetchEntry(size_t chunk, ItemPlace place) const {
  if (chunk == chunks_.size()) return;
  const Entry* const entry = chunks_[chunk]->entries.data() + chunks_[chunk]->CoarselyBefore(place);
  __builtin_prefetch(entry);
  __builtin_prefetch(&entry->live);
  asm volatile("");  // without this, g++ optimizes away a function that only prefetches
}

uint64_t PageDirectory::ItemsBefore(ItemPlace place) const {
  const size_t index = ChunkAt(place);
  uint64_t items = sums_.Before(index);
  if (index == chunks_.size()) return items;
  const std::vector<Entry>& entries = chunks_[index]->entries;
  for (const Entry& entry : std::span(entries).first(chunks_[index]->Before(place)))
    items += entry.items;
  return items;
}

const DirectoryEntry& PageDirectory::OfRank(uint64_t& rank) const {
  const size_t chunk = sums_.Find(rank);
  const std::vector<Entry>& entries = chunks_[chunk]->entries;
  uint64_t left = rank;
  size_t entry = 0;
  for (; left >= entries[entry].items; ++entry) left -= entries[entry].items;
  rank = left;
  last_found_ = {chunk, entry};
  return entries[entry];
}

Type PageDirectory::type() const {
  for (const Type type : kCollectionTypes) {
    if (ItemsOf(type) == 0) continue;
    const bool lacks_anchor = type == Type::kChunkedString && ItemsBefore(kBehindAnchor) == 0;
    return lacks_anchor ? Type::kRemains : type;
  }
  return Type::kString;
}

size_t PageDirectory::memory_bytes() const {
  return chunks_.size() * (sizeof(Chunk) + kPagesInChunk * sizeof(Entry));
}

}  // namespace cartwheel::cluster
