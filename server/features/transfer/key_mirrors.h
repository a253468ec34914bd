// The large collections of this node that a Redis replica follows item by item. Each goes whole at
// its first change, and again after a change of most of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/replica/replica.h"
#include "cluster/ring/tag_rules.h"
#include "server/config/config.h"
#include "server/features/transfer/item_commands.h"
#include "server/features/transfer/key_reader.h"
#include "server/text/now.h"

namespace cartwheel::server {

class KeyMirrors {
 public:
  static constexpr uint64_t kLeastKeyBytes = 64UL << 10;
  static constexpr size_t kMostMemoryBytes = 256UL << 20;
  static constexpr int64_t kUnusedUs = 600'000'000;

  struct Update {
    std::optional<DumpedKey> whole{};
    std::string commands{};  // without `whole`
    int64_t cost_us = 0;     // of finding the commands, about
  };

  // The references outlive it. No client knows the `marker`.
  KeyMirrors(cluster::Replica& store, const cluster::Tagging& tagging, const Config& config,
             std::string marker)
      : store_(store), tagging_(tagging), config_(config), marker_(std::move(marker)) {}

  // Returns what makes the replica's key equal to this node's, which the caller has to send. With
  // nullopt the key is not followed here, and the caller has to read it whole.
  std::optional<Update> Follow(const StoredKey& key, Now now);
  // The replica's keys were flushed.
  void Clear();
  void DropUnused(int64_t now_us);

 private:
  struct Mirror {
    PageMirror pages;
    cluster::Type type = cluster::Type::kString;
    cluster::ExpireAt expire_at = cluster::kNoExpiry;
    StreamOutline stream;
    int64_t used_us = 0;
  };

  cluster::LargeCollection* Open(const cluster::KeyRef& ref, Now now, cluster::Value& value);
  std::optional<std::string> Changes(std::string_view key, Mirror& mirror,
                                     const cluster::LargeCollection& large,
                                     cluster::PagedCollection& items, int64_t& cost_us) const;

  cluster::Replica& store_;
  const cluster::Tagging& tagging_;
  const Config& config_;
  std::string marker_;
  KeyMap<Mirror> mirrors_;
  size_t memory_bytes_ = 0;
  cluster::Loaded loaded_;  // scratch, reused
};

}  // namespace cartwheel::server
