// Answers the questions of a Retagger: which keys of the batch this node has, and whether it is
// done with them (docs/internals/retagging.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/wire/tag_messages.h"
#include "server/calls/cluster_calls.h"

namespace cartwheel::server {

class BatchAnswers {
 public:
  // A batch ends where one member has reached one of these, which keeps its pause short.
  static constexpr size_t kMostKeys = 500;
  static constexpr size_t kMostRecords = 20'000;  // also those that keep their names
  static constexpr uint64_t kMostBytes = 1 << 20;
  // A larger key is pinned, since it would be copied in one turn.
  static constexpr uint64_t kLargestKey = 8 << 20;

  // All references must outlive this object.
  BatchAnswers(const Config& config, Member& member, cluster::Replica& replica, ClusterCalls& calls)
      : config_(config), member_(member), replica_(replica), calls_(calls) {}

  // The question replaces an earlier one of the same node.
  void On(cluster::NodeId from, const cluster::AskBatch& ask) { open_[from] = {ask}; }
  // Call while the rules change. The answers are valid only if this turn is committed.
  std::vector<std::pair<cluster::NodeId, cluster::TellBatch>> TakeDue(int64_t now_ms);

 private:
  struct Question {
    cluster::AskBatch ask;
    std::optional<ClusterCalls::Mark> mark{};
  };

  cluster::TellBatch Answer(const cluster::AskBatch& ask, int64_t now_ms);
  std::string_view FindObstacle() const;
  bool HasFlush() const;
  bool HasBlockOnPausedKey() const;
  std::vector<StoredKey> ListOldNames(cluster::ScanPlace& until);
  uint64_t BytesOf(const cluster::KeyRef& ref);

  const Config& config_;
  Member& member_;
  cluster::Replica& replica_;
  ClusterCalls& calls_;
  std::map<cluster::NodeId, Question> open_;
};

}  // namespace cartwheel::server
