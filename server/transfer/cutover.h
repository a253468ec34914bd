// The end of an import from a running Redis. When it succeeds, every write that the source has
// acknowledged is here, and the source acknowledges no more.
//
// 1. It waits until the import is close behind the source.
// 2. It *fences* the source with min-replicas-to-write. CLIENT PAUSE would not do: when the pause
// ended, the source would acknowledge the writes that had waited.
// 3. It waits for the rest of the stream, and copies the keys in doubt.
//
// A cutover that fails takes the fence away again, and the import goes on.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/transfer/replica_link.h"
#include "server/transfer/source_client.h"
#include "server/transfer/source_slots.h"

namespace cartwheel::server {

class Cutover {
 public:
  // All outlive it, and `source` is not asking. Without `fences` the operator has stopped the
  // writers. `slots` is nullptr for a source that is in no cluster.
  Cutover(SourceClient& source, const ReplicaLink& replica, Loader& loader, SourceSlots* slots,
          bool fences, Now now);

  // Returns nullopt until it is over; then why it has failed, or "".
  std::optional<std::string> Work(Now now);
  // The stream has to stand still.
  bool is_copying() const { return stage_ == Stage::kCopying; }

 private:
  enum class Stage : uint8_t { kLooking, kCatchingUp, kDraining, kCopying, kUnfencing, kOver };

  void AskForState();
  void OnAnswers(const std::vector<FlatReply>& answers, Now now);
  void OnCaughtUp(Now now);
  void AskForCopies();
  void Copy(const StoredKey& key, const FlatReply& expiry, const FlatReply& dump, int64_t now_ms);
  void Abort(const std::string& why);

  SourceClient& source_;
  const ReplicaLink& replica_;
  Loader& loader_;
  SourceSlots* slots_;
  bool fences_;
  Stage stage_ = Stage::kLooking;
  SourceInfo info_;
  std::string unfenced_;  // the source's own min-replicas-to-write
  int64_t asked_us_;
  int64_t until_us_;
  std::vector<StoredKey> to_copy_;  // the last one first
  uint64_t failed_changes_ = 0;     // before the copies
  std::string error_;
};

}  // namespace cartwheel::server
