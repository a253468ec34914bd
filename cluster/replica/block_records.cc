#include "cluster/replica/block_records.h"

#include <algorithm>
#include <cstring>

#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

void EraseListed(auto& index, const auto& key, const BlockRecords::Listed& listed) {
  const auto [first, end] = index.equal_range(key);
  const auto at =
      std::find_if(first, end, [&](const auto& each) { return each.second == &listed; });
  if (at != end) index.erase(at);
}

}  // namespace

bool BlockRecords::NameBefore::operator()(std::string_view a, std::string_view b) const {
  const auto end_of = [](std::string_view name) {
    uint64_t end = 0;
    if (name.size() >= sizeof(end))
      std::memcpy(&end, &name[name.size() - sizeof(end)], sizeof(end));
    return end;
  };
  return end_of(a) != end_of(b) ? end_of(a) < end_of(b) : a < b;
}

// The stored list has each name as a key of the keyspace kMeta, without a value.
void BlockRecords::Note(std::string_view name, bool is_live) {
  if (is_live) {
    if (Add(name, 0)) engine_->PutRemains(storage::Keyspace::kMeta, name, {});
    return;
  }
  const auto found = records_.find(name);
  if (found == records_.end()) return;
  engine_->Delete(storage::Keyspace::kMeta, name);
  const KeyRef& ref = found->second.name.ref;
  EraseListed(intents_, ref, found->second);
  if (!flushes_.empty()) EraseListed(flushes_, PartitionOfKey(ref.key), found->second);
  records_.erase(found);
  ++changes_;
}

// Returns false if the name is listed already, or is ill-formed.
bool BlockRecords::Add(std::string_view name, uint32_t beats) {
  if (!BlockRecordName::Decode(name)) return false;
  const auto [at, is_new] = records_.try_emplace(std::string(name));
  if (!is_new) return false;
  Listed& listed = at->second = {*BlockRecordName::Decode(at->first), beats};
  if (listed.name.kind != BlockRecordName::Kind::kIntent) return true;
  const KeyRef& ref = listed.name.ref;
  intents_.emplace(ref, &listed);
  if (FlushedBy(ref.key).any()) flushes_.emplace(PartitionOfKey(ref.key), &listed);
  return true;
}

void BlockRecords::EraseAll() {
  while (!records_.empty()) Note(records_.begin()->first, /*is_live=*/false);
}

void BlockRecords::Load() {
  intents_.clear();
  flushes_.clear();
  const ByName before = std::exchange(records_, {});
  const auto cursor = engine_->NewCursor(storage::Keyspace::kMeta);
  for (cursor->Seek(kBlockRecordPrefix); cursor->Valid() && IsBlockRecord(cursor->key());
       cursor->Next()) {
    const auto known = before.find(cursor->key());
    Add(cursor->key(), known == before.end() ? 0 : known->second.beats);
  }
  ++changes_;
}

void BlockRecords::Beat() {
  for (auto& [name, listed] : records_) ++listed.beats;
  ++changes_;
}

void BlockRecords::SetState(std::string_view name, IntentState state) {
  const auto found = records_.find(name);
  storage::Check(found != records_.end() && state != IntentState::kNone, "an intent is listed");
  changes_ += std::exchange(found->second.state, state) == state ? 0 : 1;
}

void BlockRecords::SetRegion(std::string_view name, bool is_home) {
  own_scope_ = ScopeOfRegion(name);
  is_home_ = is_home;
  ++changes_;
}

IntentState BlockRecords::FindIntent(const KeyRef& ref) const {
  IntentState state = IntentState::kNone;
  for (auto [at, end] = intents_.equal_range(ref); at != end; ++at)
    state = std::max(state, StateOf(*at->second));
  if (flushes_.empty() || IsBlockRecord(ref.key) || IsPlanted(Mutation::kPassesFlush)) return state;
  for (auto [at, end] = flushes_.equal_range(PartitionOfKey(ref.key)); at != end; ++at) {
    if (FlushedBy(at->second->name.ref.key)[ref.database])
      state = std::max(state, StateOf(*at->second));
  }
  return state;
}

IntentState BlockRecords::StateOf(const Listed& intent) const {
  if (!IsInScope(intent.name.scope)) return IntentState::kNone;
  const bool is_too_old = IsPlanted(Mutation::kPassesOldIntent) && intent.beats >= kBeatsInDeadline;
  return is_too_old ? IntentState::kPassable : intent.state;
}

DatabaseSet BlockRecords::flushing() const {
  DatabaseSet databases;
  for (const auto& [partition, intent] : flushes_) {
    if (IsInScope(intent->name.scope)) databases |= FlushedBy(intent->name.ref.key);
  }
  return databases;
}

}  // namespace cartwheel::cluster
