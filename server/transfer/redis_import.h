// An import from a running Redis or Valkey, over two connections: as its replica, and as its
// client.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/transfer/cutover.h"
#include "server/transfer/import.h"
#include "server/transfer/replica_link.h"
#include "server/transfer/source_client.h"
#include "server/transfer/source_slots.h"

namespace cartwheel::server {

class RedisImport final : public Import {
 public:
  RedisImport(SourceAddress address, int databases)
      : address_(std::move(address)),
        replica_(address_, loader_.emplace(Loader::Source::kLive, databases)),
        source_(address_) {}

  bool Work(Now now, ImportStatus& status) override;
  // Only in the state kFollowing.
  void BeginCutover(bool fences) { wants_fence_ = fences; }

  const SourceAddress& address() const { return address_; }
  SourceLink& link(size_t index) { return index == 0 ? replica_.link() : source_.link(); }

 private:
  void Poll(Now now);
  void OnPolled(const std::vector<FlatReply>& answers);
  ImportStatus::State StateNow() const;

  SourceAddress address_;
  ReplicaLink replica_;
  SourceClient source_;
  std::optional<SourceInfo> info_;    // nothing is imported before it is known
  std::optional<SourceSlots> slots_;  // of a source in a Redis Cluster
  int64_t poll_at_us_ = 0;
  std::optional<bool> wants_fence_;  // while a cutover is asked for
  std::optional<Cutover> cutover_;
};

}  // namespace cartwheel::server
