#include "tests/sim/feed_checker.h"

#include <algorithm>
#include <set>
#include <vector>

#include "cluster/record/block_record.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/small_collection.h"
#include "cluster/record/store_key.h"
#include "storage/checksum.h"
#include "tests/sim/flat_record.h"

namespace cartwheel::sim {

FeedChecker::FeedChecker(cluster::Replica& replica, int64_t now_ms)
    : replica_(replica), position_(replica.feed().end()) {
  for (const auto& [key, stored] : HashRecords()) keys_[key] = Look(key, stored, now_ms);
}

std::map<std::string, uint64_t> FeedChecker::HashRecords() {
  std::map<std::string, uint64_t> hashes;
  const auto cursor = replica_.engine().NewCursor(storage::Keyspace::kData);
  for (cursor->Seek({}); cursor->Valid(); cursor->Next()) {
    const auto parts = cluster::DecodeStoreKey(cursor->key());
    // No client sees a block record.
    if (!parts || cluster::IsBlockRecord(parts->key)) continue;
    uint64_t& hash = hashes[std::string(parts->key)];
    hash = storage::ChecksumOf(cursor->value(), hash);
  }
  return hashes;
}

FeedChecker::Key FeedChecker::Look(const std::string& key, uint64_t stored, int64_t now_ms) {
  Key seen{.stored = stored, .shown = ""};
  const auto flat = FlatRecord(replica_, key);
  if (!flat) return {.stored = stored, .shown = "damaged"};
  std::string text;
  const auto value = cluster::ShownValue(*flat, now_ms, text);
  if (!value) return seen;
  seen.good_until = value->expire_at;
  seen.shown = std::to_string(value->expire_at) + " " + std::string(value->bytes);
  if (value->type == cluster::Type::kString) return seen;
  std::vector<std::string> items;
  cluster::SmallCollection(&*flat, value->type, {}).ForEach([&items](const cluster::Item& item) {
    items.push_back(std::string(item.name) + "=" + std::string(item.value) + " " +
                    std::to_string(item.score));
  });
  if (value->type != cluster::Type::kList) std::ranges::sort(items);
  for (const std::string& item : items) seen.shown += "," + item;
  return seen;
}

std::optional<std::string> FeedChecker::AfterTurn(int64_t now_ms) {
  std::set<std::string> named;
  bool names_all = false;
  replica_.feed().ReadFrom(position_, [&](const cluster::KeyEvent& event) {
    named.insert(event.key);
    names_all |= !event.names_key();
  });
  std::map<std::string, uint64_t> hashes = HashRecords();
  for (const auto& [key, before] : keys_) hashes.emplace(key, 0);
  std::optional<std::string> unnamed;
  for (const auto& [key, stored] : hashes) {
    Key& before = keys_[key];
    if (before.stored == stored) continue;
    Key after = Look(key, stored, now_ms);
    const bool has_changed =
        after.shown != before.shown && !cluster::IsExpired(before.good_until, now_ms);
    if (has_changed && !names_all && !named.contains(key))
      unnamed = key + ", from '" + before.shown.substr(0, 60) + "' to '" +
                after.shown.substr(0, 60) + "'";
    before = std::move(after);
  }
  return unnamed;
}

}  // namespace cartwheel::sim
