// The end of an import from a running Redis. When it succeeds, every write that the source has
// acknowledged is here, and the source acknowledges no more.
//
// 1. It waits until the import is close behind all primaries.
// 2. It *fences* them with min-replicas-to-write. CLIENT PAUSE would not do: when the pause ended,
// the source would acknowledge the writes that had waited.
// 3. It waits for the rest of their changes, and has the keys in doubt copied.
//
// A cutover that fails takes the fences away again, and the import goes on.
#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "server/features/transfer/shard.h"

namespace cartwheel::server {

class Cutover {
 public:
  // The shards stay as they are until it is over. Without `fences` the operator has stopped the
  // writers.
  Cutover(const Shard::Shared& shared, std::list<Shard>& shards, bool fences, Now now);

  // Returns nullopt until it is over; then why it has failed, or "".
  std::optional<std::string> Work(Now now, size_t uncertain_keys);
  // Makes it fail, unless it has failed already.
  void Abort(const std::string& why);

  // Large keys must not rest.
  bool is_urgent() const { return stage_ == Stage::kDraining || is_copying(); }
  // The changes of the shards have to stand still.
  bool is_copying() const { return stage_ == Stage::kCopying; }

 private:
  enum class Stage : uint8_t { kLooking, kCatchingUp, kDraining, kCopying, kUnfencing, kOver };
  // A primary.
  struct Part {
    Shard& shard;
    SourceClient client;
    std::string unfenced{};  // its own min-replicas-to-write
  };

  void AskForState(Part& part) const;
  std::string OnAnswers(Part& part, const std::vector<FlatReply>& answers);
  std::string WhyNotAllPrimaries(std::string_view cluster_nodes) const;
  void GoOn(Now now);
  void OnCaughtUp(Now now);

  Shard::Shared shared_;
  std::vector<Part> parts_;
  bool fences_;
  Stage stage_ = Stage::kLooking;
  int64_t asked_us_;
  int64_t until_us_;
  size_t uncertain_keys_ = 0;  // no stage ends while there are any (write_queue.h)
  uint64_t steps_ = 0;
  uint64_t failures_before_;  // of the copier
  std::string error_;
};

}  // namespace cartwheel::server
