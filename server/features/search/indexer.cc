#include "server/features/search/indexer.h"

#include <algorithm>
#include <utility>

#include "cluster/base/stored_name.h"
#include "cluster/record/block_record.h"
#include "cluster/replica/database_walk.h"
#include "server/text/log.h"
#include "server/text/text.h"

namespace cartwheel::server {

NamedIndex* Indexer::Find(std::string_view name) const {
  const auto found = indexes_.find(name);
  return found == indexes_.end() ? nullptr : found->second.get();
}

NamedIndex* Indexer::Find(std::string_view name, IndexVersion version) const {
  NamedIndex* const named = Find(name);
  return named != nullptr && named->version == version ? named : nullptr;
}

void Indexer::Define(std::string_view name, IndexVersion version, std::string_view words) {
  OrError<IndexDefinition> definition = IndexDefinition::Parse(SplitWords(words));
  if (!definition) {
    LogWarning("the index " + Quoted(name) + " is left out: " + definition.error());
    return Drop(name);
  }
  auto named = std::make_unique<NamedIndex>(name, version, words, *std::move(definition));
  Drop(name);
  if (indexes_.empty()) position_ = replica_.feed().end();
  MarkBusy(*named);
  indexes_.emplace(named->name, std::move(named));
  ListPrefixes();
}

void Indexer::Drop(std::string_view name) {
  const auto found = indexes_.find(name);
  if (found == indexes_.end()) return;
  std::erase(busy_, found->second.get());
  dropped_.push_back(std::move(found->second));
  indexes_.erase(found);
  ListPrefixes();
  may_free_ = true;
}

void Indexer::ListPrefixes() {
  std::vector<std::pair<std::string_view, NamedIndex*>> prefixes;
  prefix_sizes_.clear();
  for (const auto& [name, named] : indexes_) {
    for (const std::string& prefix : named->index.definition().prefixes) {
      prefixes.emplace_back(prefix, named.get());
      prefix_sizes_.insert(prefix.size());
    }
  }
  by_prefix_ = {prefixes.begin(), prefixes.end()};
}

void Indexer::ForEachCovering(std::string_view key, const auto& each) const {
  for (const size_t size : prefix_sizes_) {
    if (size > key.size()) return;
    const auto [first, last] = by_prefix_.equal_range(key.substr(0, size));
    for (auto at = first; at != last; ++at) each(*at->second);
  }
}

bool Indexer::Covers(std::string_view key) const {
  bool is_covered = false;
  ForEachCovering(key, [&](const NamedIndex& /*named*/) { is_covered = true; });
  return is_covered;
}

bool Indexer::IsBehindWith(std::string_view key) const {
  bool is_behind = false;
  ForEachCovering(
      key, [&](const NamedIndex& named) { is_behind |= named.index.stale() > kMostStaleKeys; });
  return is_behind;
}

// ---- the feed

void Indexer::ReadFeed() {
  if (!indexes_.empty())
    replica_.feed().ReadFrom(position_, [this](const auto& event) { Take(event); });
}

// A failed commit has changed the keys of its turn once more.
void Indexer::AfterCommit(bool has_failed) {
  if (has_failed) {
    position_ = turn_began_;
    ++failed_commits_;
  }
  ReadFeed();
  turn_began_ = replica_.feed().end();
}

void Indexer::Take(const cluster::KeyEvent& event) {
  if (event.database != 0 || event.cause == cluster::Cause::kCommitFailed) return;
  if (event.names_key()) {
    return ForEachCovering(cluster::ClientNameOf(event.key), [&](NamedIndex& named) {
      named.index.MarkStale(event.key);
      is_behind_ |= named.index.stale() > kMostStaleKeys;
      MarkBusy(named);
    });
  }
  busy_.clear();
  for (auto& [name, named] : indexes_) {
    auto fresh = std::make_unique<NamedIndex>(name, named->version, named->words,
                                              *IndexDefinition::Parse(SplitWords(named->words)));
    MarkBusy(*fresh);
    dropped_.push_back(std::exchange(named, std::move(fresh)));
  }
  ListPrefixes();
}

// ---- slices

void Indexer::MarkBusy(NamedIndex& named) {
  if (!std::exchange(named.is_busy, true)) busy_.push_back(&named);
}

// Searches wait for stale keys and for builds, so these come first. But upkeep frees memory, and so
// always gets a little.
void Indexer::Work(Budget& budget) {
  constexpr int64_t kLeastUpkeepShare = 8;
  Budget upkeep(budget.left_ns() / kLeastUpkeepShare);
  for (size_t i = 0; i < busy_.size() && !budget.is_spent(); ++i) {
    NamedIndex& named = *busy_[i];
    Build(named, budget);
    named.index.CatchUp(named.index.marks(), reader_.now_ms(), reader_, budget);
  }
  for (size_t i = 0; i < busy_.size() && !upkeep.is_spent(); ++i)
    busy_[i]->index.FreeNumbers(upkeep);
  if (may_free_) FreeDropped(upkeep);
  for (size_t i = 0; i < busy_.size() && !budget.is_spent(); ++i) busy_[i]->index.DoUpkeep(budget);
  is_behind_ = false;
  std::erase_if(busy_, [this](NamedIndex* named) {
    is_behind_ |= named->index.stale() > kMostStaleKeys;
    named->is_busy = !named->is_built() || named->index.has_work(reader_.now_ms());
    return !named->is_busy;
  });
  if (!busy_.empty()) std::rotate(busy_.begin(), busy_.begin() + 1, busy_.end());
}

// Keys are not stored by their prefixes, so it walks all. Builds that stand at one place, as after
// a start, share the walk. Its keys queue with those of writes. So it goes on when its last ones
// are read, and further if more keys wait: steady writes cannot keep it from its end.
void Indexer::Build(NamedIndex& named, Budget& budget) {
  constexpr size_t kFewestSteps = 256;
  constexpr size_t kMostSteps = 4096;
  constexpr size_t kStepNs = 200;
  while (!named.is_built() && !budget.is_spent() &&
         named.index.CatchUp(named.marks_of_build, reader_.now_ms(), reader_, budget)) {
    const size_t steps = std::clamp(named.index.stale(), kFewestSteps, kMostSteps);
    const cluster::ScanPlace from = named.built_until;
    const auto takes_part = [from](const NamedIndex& other) {
      return other.built_until == from && other.index.stale() < kMostStaleKeys / 2;
    };
    std::vector<NamedIndex*> building = {&named};
    for (NamedIndex* const other : busy_) {
      if (other != &named && takes_part(*other)) building.push_back(other);
    }
    {
      cluster::DatabaseWalk walk(replica_.engine(), 0, steps);
      for (walk.Seek(from); walk.AtKey() && (!walk.Spent() || walk.place() == from); walk.Next()) {
        if (cluster::IsBlockRecord(walk.key())) continue;
        ForEachCovering(cluster::ClientNameOf(walk.key()), [&](NamedIndex& other) {
          if (std::ranges::contains(building, &other)) other.index.MarkStale(walk.key());
        });
      }
      for (NamedIndex* const other : building) {
        other->built_until = walk.place();
        other->marks_of_build = other->index.marks();
      }
    }
    budget.Spend(steps * kStepNs);
  }
}

void Indexer::FreeDropped(Budget& budget) {
  constexpr size_t kShrinkNs = 20'000;
  const auto is_unused = [](const auto& named) { return !named->index.has_searches(); };
  for (auto at = dropped_.begin(); !budget.is_spent(); budget.Spend(kShrinkNs)) {
    at = std::find_if(at, dropped_.end(), is_unused);
    may_free_ = at != dropped_.end();
    if (!may_free_) return;
    if (!(*at)->index.Shrink()) at = dropped_.erase(at);
  }
}

uint64_t Indexer::Inspect(int64_t now_ms) {
  uint64_t bytes = 0;
  for (const auto& [name, named] : indexes_) {
    if (named->index.has_work(now_ms)) MarkBusy(*named);
    bytes += named->index.memory_bytes();
  }
  may_free_ = !dropped_.empty();
  return bytes;
}

}  // namespace cartwheel::server
