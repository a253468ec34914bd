#include "server/features/search/index_room.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "cluster/record/store_key.h"

namespace cartwheel::server {

uint64_t IndexRoom::limit() const {
  const Config& config = parts_.config;
  return config.search_max_memory != 0 ? config.search_max_memory : config.max_memory() / 2;
}

// Writers may be quicker than the eviction, so they are also refused a quarter above the limit.
void IndexRoom::Inspect(Now now) {
  const uint64_t bytes = parts_.indexer.Inspect(now.unix_ms());
  space_.SetIndexBytes(bytes);
  const bool is_full = limit() != 0 && bytes > limit();
  if (is_full && !is_evicting_ && parts_.config.eviction_policy != EvictionPolicy::kNoEviction) {
    std::vector<std::string> victims = ChooseVictims(bytes - limit(), now.unix_ms());
    is_evicting_ = !victims.empty();
    if (is_evicting_) {
      eraser_.Erase(std::move(victims),
                    [this](const std::string& /*error*/, size_t deleted, Now then) {
                      statistics_.evicted_keys += deleted;
                      is_evicting_ = false;
                      if (deleted > 0) Inspect(then);
                    });
    }
  }
  if (!is_full || (is_evicting_ && bytes - limit() < limit() / 4))
    return space_.RefuseDocuments(nullptr);
  space_.RefuseDocuments([this](std::string_view key) { return parts_.indexer.Covers(key); });
}

// Each index gives by its size. The other owners of a document choose too, so this takes only a
// part.
std::vector<std::string> IndexRoom::ChooseVictims(uint64_t bytes, int64_t now_ms) {
  constexpr double kMostAtOnce = 1000;
  const double share = static_cast<double>(bytes) / static_cast<double>(space_.index_bytes()) /
                       parts_.member.default_levels().n;
  size_t documents = 0;
  for (const auto& [name, named] : parts_.indexer.all()) documents += named->index.size();
  std::set<std::string> keys;
  for (const auto& [name, named] : parts_.indexer.all()) {
    const SearchIndex& index = named->index;
    const double count = static_cast<double>(index.size()) *
                         std::min(share, kMostAtOnce / static_cast<double>(documents + 1));
    for (size_t i = 0; static_cast<double>(i) < count; ++i) {
      if (const auto victim = ChooseVictim(index, now_ms)) keys.emplace(index.KeyOf(*victim));
    }
  }
  return {keys.begin(), keys.end()};
}

// It takes the coldest of some samples, as the Evictor does.
std::optional<DocumentId> IndexRoom::ChooseVictim(const SearchIndex& index, int64_t now_ms) {
  constexpr int kDrawsForSample = 4;
  const EvictionPolicy policy = parts_.config.eviction_policy;
  std::optional<std::pair<uint64_t, DocumentId>> coldest;
  for (int samples = std::min(parts_.config.maxmemory_samples, 64),
           draws = kDrawsForSample * samples;
       samples > 0 && draws > 0; --draws) {
    auto document = static_cast<DocumentId>(cluster::NextRandom(random_state_) % index.end());
    if (draws == 1 && !coldest && !index.by_deadline().empty())
      document = index.by_deadline().begin()->second;
    const int64_t deadline_ms = index.DeadlineOf(document);
    if (!index.IsLive(document) ||
        (cluster::TakesOnlyWhatExpires(policy) && deadline_ms == INT64_MAX))
      continue;
    --samples;
    uint64_t coldness =
        policy == EvictionPolicy::kVolatileTtl ? static_cast<uint64_t>(INT64_MAX - deadline_ms) : 0;
    if (cluster::GoesByUse(policy))
      coldness = parts_.replica.evictor().usage().ColdnessOf(
          cluster::UseHashOf(cluster::KeyRef{0, index.StoredNameOf(document)}), now_ms);
    if (!coldest || coldness > coldest->first) coldest = {coldness, document};
  }
  return coldest.transform([](const auto& it) { return it.second; });
}

}  // namespace cartwheel::server
