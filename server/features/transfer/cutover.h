// The end of an import from a running Redis. When it succeeds, every write that the source has
// acknowledged is here, and the source acknowledges no more.
//
// 1. It waits until the import is close behind all primaries.
// 2. It *fences* them with min-replicas-to-write. CLIENT PAUSE would not do: when the pause ended,
// the source would acknowledge the writes that had waited.
// 3. It waits for the rest of their changes, and has the keys in doubt copied.
// 4. If it scans, it compares all keys (last_comparison.h).
//
// It fails if the import has left something out, unless the operator accepts that.
//
// A cutover that fails takes the fences away again, and the import goes on.
#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/features/transfer/cutover_options.h"
#include "server/features/transfer/last_comparison.h"
#include "server/features/transfer/shard.h"
#include "server/invoke/access_control.h"

namespace cartwheel::server {

class Cutover {
 public:
  // The shards stay as they are until it is over. All references outlive it.
  Cutover(const Shard::Shared& shared, std::list<Shard>& shards, AccessControl& access,
          const CutoverOptions& options, Now now);

  // Returns nullopt until it is over; then why it has failed, or "".
  std::optional<std::string> Work(Now now, size_t uncertain_keys);
  // Returns what is not here as it is at the source, as far as that is known by now, or "".
  std::string WhatIsLeftOut() const;
  // Makes it fail, unless it has failed already.
  void Abort(const std::string& why);

  // Large keys must not rest.
  bool is_urgent() const { return stage_ == Stage::kDraining || is_copying(); }
  // The changes of the shards have to stand still.
  bool is_copying() const { return stage_ == Stage::kCopying || stage_ == Stage::kComparing; }

 private:
  enum class Stage : uint8_t {
    kLooking,
    kCatchingUp,
    kDraining,
    kCopying,
    kComparing,
    kUnfencing,
    kOver
  };
  // A primary.
  struct Part {
    Shard& shard;
    SourceClient client;
    std::string unfenced{};  // its own min-replicas-to-write
  };

  void AskForState(Part& part) const;
  std::string OnAnswers(Part& part, const std::vector<FlatReply>& answers, Now now);
  void OnUsers(const Part& part, const FlatReply& list, Now now);
  void RefuseLeftOut();
  void Compare(Now now);
  void End();
  std::string WhyNotAllPrimaries(std::string_view cluster_nodes) const;
  void GoOn(Now now);
  void OnCaughtUp(Now now);

  Shard::Shared shared_;
  std::vector<Part> parts_;
  AccessControl& access_;
  CutoverOptions options_;
  Stage stage_ = Stage::kLooking;
  int64_t asked_us_;
  int64_t until_us_;
  size_t uncertain_keys_ = 0;  // no stage ends while there are any (write_queue.h)
  uint64_t steps_ = 0;
  uint64_t failures_before_;  // of the copier
  std::set<std::string> missing_users_;
  std::string why_no_users_;  // the source's answer, if it does not list them
  std::optional<LastComparison> comparison_;
  std::string error_;
};

}  // namespace cartwheel::server
