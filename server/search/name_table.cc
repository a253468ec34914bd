#include "server/search/name_table.h"

#include <utility>

#include "storage/check.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {
namespace {

constexpr size_t kNameShards = 64;

size_t BytesOfName(std::string_view name) {
  constexpr size_t kEntryAndSlot = 56;
  constexpr size_t kLongestInPlace = 15;
  return kEntryAndSlot + (name.size() > kLongestInPlace ? name.size() + 8 : 0);
}

}  // namespace

NameTable::NameTable() : shards_(kNameShards, Shard(0, Hash(), Equal{&entries_})) {}

std::optional<uint32_t> NameTable::Find(std::string_view name) const {
  const uint64_t hash = storage::KeyedHash(name);
  const Shard& shard = shards_[hash % kNameShards];
  const auto found = shard.find(Sought{static_cast<uint32_t>(hash >> 32), name});
  return found != shard.end() && IsInUse(found->number) ? std::optional(found->number)
                                                        : std::nullopt;
}

NameTable::Used NameTable::Use(std::string_view name) {
  const uint64_t hash = storage::KeyedHash(name);
  Shard& shard = shards_[hash % kNameShards];
  const Sought sought{static_cast<uint32_t>(hash >> 32), name};
  if (const auto found = shard.find(sought); found != shard.end())
    return {found->number, std::exchange(entries_[found->number].released_at, kInUse) != kInUse};
  const uint32_t number = free_.empty() ? end() : free_.back();
  storage::Check(number < 1U << 30, "memory ends long before the numbers do");
  if (!free_.empty()) free_.pop_back();
  entries_.Reach(number) = {std::string(name), kInUse};
  shard.insert({sought.hash, number});
  memory_bytes_ += BytesOfName(name);
  return {number, true};
}

void NameTable::Release(uint32_t number, IndexTime now) {
  storage::Check(IsInUse(number) && now != kInUse, "a name is released once");
  entries_[number].released_at = now;
  released_.emplace_back(now, number);
}

std::optional<uint32_t> NameTable::NextToFree(IndexTime oldest_search) {
  while (HasToFree(oldest_search)) {
    const auto [time, number] = released_.front();
    released_.pop_front();
    if (entries_[number].released_at == time) return number;
  }
  return std::nullopt;
}

void NameTable::Free(uint32_t number) {
  const std::string name = std::exchange(entries_[number], {}).name;
  const uint64_t hash = storage::KeyedHash(name);
  shards_[hash % kNameShards].erase(Known{static_cast<uint32_t>(hash >> 32), number});
  free_.push_back(number);
  memory_bytes_ -= BytesOfName(name);
}

}  // namespace cartwheel::server
