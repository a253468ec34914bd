// CLUSTER VERIFY KEYS: finds the keys on which the owners of some partitions differ.
//
// The partitions are checked one after the other. First the owners are asked for the leaves of
// their Merkle trees, and then for the keys in the leaves that differ. Half a second later they are
// asked for these keys again, since writes may have been on their way. Only keys that differ both
// times are reported, up to the limits in Options. No data are changed: that is the work of CLUSTER
// REPAIR.
//
// Times are in microseconds of the monotonic clock, and never go back from one call to the next.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

struct DifferingKey {
  Partition partition = 0;
  Database database = 0;
  std::string key;
  // Each owner with the digest of its record of the key. The digest is 0 if it has no record.
  std::vector<std::pair<NodeId, RecordDigest>> at;
  bool operator==(const DifferingKey&) const = default;
};

class DifferingKeys {
 public:
  struct Options {
    size_t most_partitions = 32;
    size_t most_leaves = 64;  // how many differing leaves of each partition are examined
    size_t most_keys = 1'000;
    int64_t pause_us = 500'000;
    int64_t answer_within_us = 5'000'000;
  };
  struct Result {
    std::vector<DifferingKey> keys;  // sorted by partition, database and name
    std::vector<Partition> unknown;  // partitions for which an owner refused or did not answer
    bool more = false;               // a limit was reached, so more keys may differ
    bool operator==(const Result&) const = default;
  };
  // `ring` must outlive this object, and may change between calls. The questions get request ids
  // that count upwards from `first_id` + 1.
  DifferingKeys(const Ring& ring, std::vector<Partition> partitions, uint64_t first_id,
                const Options& options, int64_t now_us);

  // Returns the questions that the caller should send now, each with the node to send it to.
  std::vector<std::pair<NodeId, AskDigests>> TakeQuestions() {
    return std::exchange(questions_, {});
  }
  void Answered(NodeId node, const Digests& message, int64_t now_us);
  void Lost(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const { return IsOver() ? INT64_MAX : deadline_us_; }
  bool IsOver() const { return next_ == partitions_.size(); }
  const Result& result() const { return result_; }

 private:
  enum class Step : uint8_t { kLeaves, kKeys, kPause, kKeysAgain };
  using Name = std::pair<Database, std::string>;
  struct Answer {
    std::vector<RecordDigest> leaves;
    std::map<Name, RecordDigest> keys;
  };
  using Found = std::map<Name, std::vector<std::pair<NodeId, RecordDigest>>>;

  Partition partition() const { return partitions_[next_]; }
  void Ask(Step step, int64_t now_us);
  void EndStep(int64_t now_us);
  bool FindLeaves();
  Found KeysThatDiffer() const;
  void List(const Found& found);
  void GoToNext(int64_t now_us);

  const Ring& ring_;
  std::vector<Partition> partitions_;
  uint64_t id_;
  Options options_;
  size_t next_ = 0;  // the index in partitions_ of the partition that is being checked
  Step step_ = Step::kLeaves;
  int64_t deadline_us_ = 0;
  uint32_t leaves_ = kMostLeaves;    // how many leaves the compared trees have
  std::vector<LeafNumber> numbers_;  // the numbers of the leaves that differ
  std::set<NodeId> awaited_;
  std::map<NodeId, Answer> answers_;
  std::vector<std::pair<NodeId, AskDigests>> questions_;
  Found found_;  // the keys that differed before the pause
  Result result_;
};

}  // namespace cartwheel::cluster
