#include "server/features/transfer/key_mirrors.h"

#include <utility>

#include "server/execute/executor.h"
#include "server/features/transfer/talk.h"
#include "server/ops/redis_dump.h"

namespace cartwheel::server {

std::optional<KeyMirrors::Update> KeyMirrors::Follow(const StoredKey& key, Now now) {
  Mirror mirror;
  if (auto known = mirrors_.extract(key)) mirror = std::move(known.mapped());
  memory_bytes_ -= mirror.pages.memory_bytes();
  cluster::Value value;
  if (tagging_.IsPaused(RefOf(key))) return std::nullopt;
  const std::string name = tagging_.StoredNameOf(RefOf(key));
  cluster::LargeCollection* const large = Open({key.first, name}, now, value);
  if (large == nullptr || memory_bytes_ > kMostMemoryBytes) return std::nullopt;
  cluster::PagedCollection items(store_.pages(), store_.page_work(), *large);
  Update update;
  const bool expires = value.expire_at != cluster::kNoExpiry;
  if (auto commands = Changes(key.second, mirror, *large, items, update.cost_us)) {
    update.commands = *std::move(commands);
    if (value.expire_at != mirror.expire_at) {
      expires ? AppendRequest({"PEXPIREAT", key.second, std::to_string(value.expire_at)},
                              update.commands)
              : AppendRequest({"PERSIST", key.second}, update.commands);
    }
  } else {
    update.whole = {key, EncodeRedisDump(value, &items, EncodingsOf(config_)),
                    expires ? std::optional<int64_t>(value.expire_at) : std::nullopt};
  }
  if (items.is_damaged()) return std::nullopt;
  mirror.expire_at = value.expire_at;
  mirror.used_us = now.monotonic_us;
  memory_bytes_ += mirror.pages.memory_bytes();
  mirrors_.emplace(key, std::move(mirror));
  return update;
}

// Returns nullptr unless the pages here are the whole key, and hold just what commands are shown.
cluster::LargeCollection* KeyMirrors::Open(const cluster::KeyRef& ref, Now now,
                                           cluster::Value& value) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (!store_.pages().has_any() || !store_.Owns(partition) || !store_.IsComplete(partition))
    return nullptr;
  const auto shown = store_.Load(ref, now.unix_ms(), loaded_, cluster::Items::kMayStayPacked);
  // The items of a document do not tell their paths, so it goes whole. So do chunks.
  if (!shown || !*shown || !cluster::IsCollection((*shown)->type) ||
      cluster::IsSortedByName((*shown)->type))
    return nullptr;
  value = **shown;
  cluster::LargeCollection* const large = store_.LargeOf(loaded_);
  const bool is_followed = large != nullptr && large->directory.bytes() >= kLeastKeyBytes &&
                           !store_.page_work().IsSwept(ref) && !large->hides_any() &&
                           large->directory.items() == large->directory.ItemsOf(value.type);
  return is_followed ? large : nullptr;
}

// Returns nullopt if the key has to go whole. The mirror is up to date in either case.
std::optional<std::string> KeyMirrors::Changes(std::string_view key, Mirror& mirror,
                                               const cluster::LargeCollection& large,
                                               cluster::PagedCollection& items,
                                               int64_t& cost_us) const {
  constexpr uint64_t kPagesPerUs = 8;
  auto runs = mirror.pages.Follow(large.directory, items);
  if (std::exchange(mirror.type, items.type()) != items.type()) runs.reset();
  cost_us = static_cast<int64_t>(large.directory.pages() / kPagesPerUs);
  if (mirror.type == cluster::Type::kStream) {
    Stream stream(items);
    const StreamOutline before = std::exchange(mirror.stream, OutlineOf(stream));
    return runs ? CommandsForStream(key, *runs, before, stream) : std::nullopt;
  }
  if (!runs) return std::nullopt;
  return mirror.type == cluster::Type::kList ? CommandsForList(key, *runs, items, marker_)
                                             : CommandsForNamedItems(key, mirror.type, *runs);
}

void KeyMirrors::Clear() {
  mirrors_.clear();
  memory_bytes_ = 0;
}

void KeyMirrors::DropUnused(int64_t now_us) {
  std::erase_if(mirrors_, [&](const auto& each) {
    const bool is_unused = now_us - each.second.used_us > kUnusedUs;
    if (is_unused) memory_bytes_ -= each.second.pages.memory_bytes();
    return is_unused;
  });
}

}  // namespace cartwheel::server
