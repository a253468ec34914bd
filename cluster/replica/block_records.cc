#include "cluster/replica/block_records.h"

#include <algorithm>

#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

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
  const auto [first, end] = intents_.equal_range({ref.database, ref.key});
  const auto intent =
      std::find_if(first, end, [&](const auto& each) { return each.second == &found->second; });
  if (intent != end) intents_.erase(intent);
  records_.erase(found);
  ++changes_;
}

// Returns false if the name is listed already, or is ill-formed.
bool BlockRecords::Add(std::string_view name, uint32_t beats) {
  if (!BlockRecordName::Decode(name)) return false;
  const auto [at, is_new] = records_.try_emplace(std::string(name));
  if (!is_new) return false;
  Listed& listed = at->second = {*BlockRecordName::Decode(at->first), beats};
  if (listed.name.kind == BlockRecordName::Kind::kIntent)
    intents_.emplace(std::pair(listed.name.ref.database, listed.name.ref.key), &listed);
  return true;
}

void BlockRecords::EraseAll() {
  while (!records_.empty()) Note(records_.begin()->first, /*is_live=*/false);
}

void BlockRecords::Load() {
  intents_.clear();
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
  for (auto [at, end] = intents_.equal_range({ref.database, ref.key}); at != end; ++at) {
    if (!IsInScope(at->second->name.scope)) continue;
    const bool is_too_old =
        IsPlanted(Mutation::kPassesOldIntent) && at->second->beats >= kBeatsInDeadline;
    state = std::max(state, is_too_old ? IntentState::kPassable : at->second->state);
  }
  return state;
}

}  // namespace cartwheel::cluster
