// Lists the live block records (block_record.h) of this replica, and finds the intents on a key.
//
// The RecordStore keeps the list up to date, however a record comes or goes. The list is stored
// too, in the batch of the record, so that a start need not look at all keys.
#pragma once

#include <boost/unordered_map.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/record/block_record.h"
#include "cluster/record/key_hash.h"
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
  // Names begin alike, so their last bytes are compared first.
  struct NameBefore {
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
    bool operator()(std::string_view a, std::string_view b) const;
  };
  using ByName = std::map<std::string, Listed, NameBefore>;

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
  // Returns the databases of which a listing could show a part, since a flush has intents here.
  DatabaseSet flushing() const;
  const ByName& all() const { return records_; }
  // Grows whenever an intent may have ended, or has another state.
  uint64_t changes() const { return changes_; }

 private:
  IntentState FindIntent(const KeyRef& ref) const;
  IntentState StateOf(const Listed& intent) const;
  bool Add(std::string_view name, uint32_t beats);

  storage::Engine* engine_;
  ByName records_;
  boost::unordered_multimap<KeyRef, const Listed*, KeyHash> intents_;
  std::multimap<Partition, const Listed*> flushes_;  // those of `intents_` that are on flush keys
  BlockScope own_scope_ = kHomeScope;
  bool is_home_ = true;
  uint64_t changes_ = 0;
};

}  // namespace cartwheel::cluster
