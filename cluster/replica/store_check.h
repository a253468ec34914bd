// Checks a store for damage. The caller reads the store and passes in its contents. Each record is
// checked by its checksum, the expiry index against the records, and the counts against both.
//
// The caller passes all contents two or three times, in any order. The first pass reads the tables
// of actors, which are needed to decode records. The second pass finds the faults. The third names
// the keys whose record and expiry index disagree. The check needs 16 bytes for each key that
// expires.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/actor_table.h"
#include "cluster/record/container.h"
#include "cluster/record/container_codec.h"
#include "cluster/replica/counts.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

class StoreCheck {
 public:
  // lines() holds at most this many lines. Further lines are only counted, in lines_left_out().
  static constexpr size_t kMaxLines = 100;

  // The first pass: call this once for each key and value of every keyspace.
  void Learn(storage::Keyspace keyspace, std::string_view key, std::string_view value);
  // The second pass: call this once for each key and value of every keyspace.
  void Visit(storage::Keyspace keyspace, std::string_view key, std::string_view value);
  // Ends the second pass: compares the expiry index and the counts with the records.
  void Compare();

  // Whether a third pass is needed to name the keys on which the expiry index and the records
  // disagree. If so, call Name once for each key and value of every keyspace.
  bool WantsNames() const { return !unindexed_.empty() || !stale_.empty(); }
  void Name(storage::Keyspace keyspace, std::string_view key, std::string_view value);

  const DatabaseCounts& found() const { return found_; }
  uint64_t damaged_records() const { return damaged_; }
  // The number of hints. A key counts once for each node that it is hinted for.
  uint64_t hints() const { return hints_; }
  // The number of records whose expiry is missing from the expiry index. Such a key expires for
  // clients, but its record is not removed in the background.
  uint64_t unindexed_records() const { return unindexed_.size(); }
  // The number of entries in the expiry index that match no record. Damaged records leave such
  // entries. They are harmless, and are removed when their time has passed.
  uint64_t stale_entries() const { return stale_.size(); }
  bool counts_agree() const { return counts_agree_; }
  bool sound() const {
    return damaged_ == 0 && foreign_ == 0 && unindexed_.empty() && counts_agree_;
  }
  // Describes the faults that were found, one in each line.
  const std::vector<std::string>& lines() const { return lines_; }
  uint64_t lines_left_out() const { return lines_left_out_; }

 private:
  // Decodes the record into `container_`, and returns its time in the expiry index.
  std::expected<ExpireAt, ContainerFault> GoneAtOf(std::string_view store_key,
                                                   std::string_view record);
  void VisitRecord(std::string_view key, std::string_view value);
  void VisitEntry(std::string_view entry);
  void VisitMeta(std::string_view key, std::string_view value);
  void VisitHint(std::string_view key, std::string_view value);
  void Say(std::string line);

  std::array<ActorTable, kPartitions> actors_;
  Container container_;  // scratch
  DatabaseCounts found_{};
  bool has_counts_ = false;
  bool counts_readable_ = true;
  DatabaseCounts stored_{};
  bool counts_agree_ = true;
  uint64_t damaged_ = 0;
  uint64_t hints_ = 0;
  uint64_t foreign_ = 0;  // the number of records whose store key is ill-formed or wrong
  // Each value in the next four lists is a hash of an expiry and a store key. Compare sorts them.
  std::vector<uint64_t> expected_;  // one for each record that expires
  std::vector<uint64_t> indexed_;   // one for each entry of the expiry index
  std::vector<uint64_t> unindexed_;
  std::vector<uint64_t> stale_;
  std::vector<std::string> lines_;
  uint64_t lines_left_out_ = 0;
};

}  // namespace cartwheel::cluster
