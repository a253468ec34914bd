// Lists the live block records (block_record.h) of this replica, and finds the intents on a key.
//
// The RecordStore keeps the list up to date, however a record comes or goes. The list is stored
// too, in the batch of the record, so that a start need not look at all keys.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/record/block_record.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

class BlockRecords {
 public:
  // Ages are counted in beats, and not by a clock. So a long turn makes no record old.
  static constexpr uint32_t kBeatsInDeadline = 10;

  struct Listed {
    BlockRecordName name;
    uint32_t beats = 0;  // since this process has learnt of the record
    IntentState state = IntentState::kPending;
  };
  using ByName = std::map<std::string, Listed, std::less<>>;

  // `engine` must outlive this object.
  explicit BlockRecords(storage::Engine& engine) : engine_(&engine) { Load(); }
  BlockRecords(const BlockRecords&) = delete;
  BlockRecords& operator=(const BlockRecords&) = delete;

  void Note(std::string_view name, bool is_live);
  void EraseAll();
  // Reads the stored list again, as after a failed commit.
  void Load();
  void Beat();
  // Only an intent's block ends it. Whoever knows which teams are cut off says how it stands.
  void SetState(std::string_view name, IntentState state);

  // The records of other regions' blocks are replicated here too, but mean nothing.
  void SetRegion(std::string_view name, bool is_home);
  bool IsInScope(BlockScope scope) const {
    return scope == kHomeScope ? is_home_ : scope == own_scope_;
  }

  bool has_intents() const { return !intents_.empty(); }
  IntentState IntentOn(const KeyRef& ref) const {
    return intents_.empty() ? IntentState::kNone : FindIntent(ref);
  }
  const ByName& all() const { return records_; }
  // Grows whenever an intent may have ended, or has another state.
  uint64_t changes() const { return changes_; }

 private:
  IntentState FindIntent(const KeyRef& ref) const;
  bool Add(std::string_view name, uint32_t beats);

  storage::Engine* engine_;
  ByName records_;
  std::multimap<std::pair<Database, std::string_view>, const Listed*> intents_;
  BlockScope own_scope_ = kHomeScope;
  bool is_home_ = true;
  uint64_t changes_ = 0;
};

}  // namespace cartwheel::cluster
