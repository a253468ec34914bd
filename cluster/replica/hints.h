// Stores this node's hints: for each *target* node, the keys of which that node lacks writes
// ("Dynamo", section 4.6, hinted handoff). A record with a hint is *owed* to the target.
//
// A hint holds no value. It refers to the key's ordinary record, which answers reads too, and a
// delivery sends that record as it is by then. A hint changes in the same batch as its record. The
// hints are also counted in memory, and only counted hints are delivered. So the node reads all
// stored hints when it starts.
//
//   u64 target (big endian), store key  ->  u8 format, u64 since (ms), u64 revision,
//       varint number of dots, of each: u64 actor, varint number; u32 checksum seeded with the key
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/dot_list.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

struct Hint {
  NodeId target = kNoNode;
  std::string store_key;
  int64_t since_ms = 0;   // when the hint was created, in Unix milliseconds
  uint64_t revision = 0;  // changes with each Hints::Add to this hint
  DotList dots;           // the writes that the target lacks, oldest first

  bool operator==(const Hint&) const = default;
};

class Hints {
 public:
  // The most dots in one hint; the oldest are dropped. Their writes still arrive with the record,
  // but the target has to learn in another way that it has received them.
  static constexpr size_t kMaxDots = 256;

  // Reads all stored hints, to count them.
  explicit Hints(storage::Engine& engine);

  // Notes that `target` lacks the writes `dots` of the record. Creates the hint, or adds to it.
  void Add(NodeId target, std::string_view store_key, std::span<const Dot> dots, int64_t now_ms);

  // Returns up to `max` hints for the target whose store keys come after `after`, in the store's
  // order. An empty `after` starts at the first hint. A damaged hint is returned without dots,
  // since its record still has to be delivered.
  std::vector<Hint> Next(NodeId target, std::string_view after, size_t max);

  // Call when the target has stored the record that was sent for the hint `delivered`. Deletes the
  // hint and returns true, unless Add has changed the hint since `delivered` was read. In that case
  // the hint stays, without the delivered dots, and the result is false.
  bool Done(const Hint& delivered);

  // Deletes the hint without a delivery, because the target no longer needs the record from here.
  void Drop(NodeId target, std::string_view store_key);

  // Call when data has moved from the record `from` to the record `to`, as in a page split. Gives
  // `to` a hint for each target that has a hint of `from`.
  void PassOn(std::string_view from, std::string_view to);

  // Whether a hint for any target refers to the record.
  bool IsOwed(std::string_view store_key);

  bool HasAnyFor(NodeId target) const { return minutes_.contains(target); }

  // Notes whether the target is given up (absences.h). ForeignRecords::AddHint adds no hints for
  // such a target to the records that this node owns.
  void SetGivenUp(NodeId target, bool is_given_up) {
    is_given_up ? void(given_up_.insert(target)) : void(given_up_.erase(target));
  }
  bool IsGivenUp(NodeId target) const { return given_up_.contains(target); }
  // An estimate of the bytes that all hints take in the store.
  uint64_t bytes() const { return bytes_; }

  // Deletes all hints. Costs nothing if there are none.
  void Clear();

  struct Waiting {
    uint64_t hints = 0;
    int64_t oldest_ms = 0;  // when the oldest hint was created, rounded down to the minute
    bool operator==(const Waiting&) const = default;
  };
  // Returns the number and age of the hints for each target. Targets without hints are left out.
  std::map<NodeId, Waiting> waiting() const;

  // Call after each commit. If the commit has failed, the counts in memory are rolled back.
  void Settle(bool committed);

 private:
  // For each minute, the number of hints whose `since_ms` is in that minute.
  using Minutes = std::map<int64_t, uint64_t>;
  struct Change {
    NodeId target;
    int64_t minute;
    bool added;
  };

  std::string_view KeyOf(NodeId target, std::string_view store_key);
  std::optional<Hint> Read(NodeId target, std::string_view store_key);
  void Put(const Hint& hint);
  void Count(const Hint& hint, bool added);
  void Adjust(const Change& change);
  void UndoChanges();

  storage::Engine* engine_;
  std::map<NodeId, Minutes> minutes_;
  std::vector<Change> changes_;  // this turn's changes of minutes_
  // If this turn has called Clear: `minutes_` as it was before the turn, for a failed commit.
  std::optional<std::map<NodeId, Minutes>> before_clear_;
  std::set<NodeId> given_up_;
  uint64_t bytes_ = 0;
  uint64_t committed_bytes_ = 0;
  uint64_t next_revision_ = 1;
  std::string key_;    // scratch, reused
  std::string value_;  // scratch, reused
};

// Decodes a stored hint. Returns nullopt if the entry is damaged, or `key` is not a hint's key.
std::optional<Hint> DecodeHint(std::string_view key, std::string_view value);

}  // namespace cartwheel::cluster
