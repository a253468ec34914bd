// DYN.EXPORT CUTOVER. When it succeeds, this node's Redis replicas have every write that the
// cluster has acknowledged, and the cluster acknowledges no more.
//
// 1. It waits until the replicas are close behind.
// 2. It sets dyn-read-only, whose reply comes when the peers have it. Their last writes, and their
// news of these, have come over the same links before.
// With other regions, it waits until their writes are here (region_drain.h), and then asks the
// peers once more.
// 3. It waits for the leases of this node's partitions, which show that no earlier write is missing
// here (docs/internals/terms-and-leases.md: E1). Where a lease does not come, a write is missing
// that no node is going to send, so it has the owners compare those partitions.
// 4. It waits until the replicas have acknowledged all keys that changed.
// 5. It asks each replica whether commands have failed there.
//
// It fails if one of these steps leaves a doubt, unless the operator accepts that. A cutover that
// fails lets the cluster take writes again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/features/transfer/redis_replicas.h"
#include "server/features/transfer/region_drain.h"
#include "server/features/transfer/replica_errors.h"
#include "server/features/transfer/source_client.h"

namespace cartwheel::server {

class ExportCutover {
 public:
  struct Options {
    std::vector<std::string> auth{};  // the arguments of AUTH at the replicas
    bool accepts_doubts = false;
  };

  // All references outlive it.
  ExportCutover(const Config& config, const Member& member, Clients& clients,
                RedisReplicas& replicas, RegionDrain& drain, Dialer& dialer, Options options,
                Session& caller, Now now);

  // Returns true once the caller has its reply.
  bool Work(Now now);
  bool is_urgent() const { return stage_ != Stage::kCatchingUp; }

 private:
  enum class Stage : uint8_t {
    kCatchingUp,
    kFencing,
    kAwaitingRegions,
    kAwaitingLeases,
    kDraining,
    kAsking,
    kUnfencing
  };

  bool IsDrained(Now now);
  std::string WhyGiveUp(Now now) const;
  bool HasLeases(Now now) const;
  bool AreAcknowledged(bool needs_all_keys);
  std::string Doubt() const;
  std::string WhyNotSure() const;

  const Config& config_;
  const Member& member_;
  Clients& clients_;
  RedisReplicas& replicas_;
  RegionDrain& drain_;
  SourceClient client_;
  ReplicaErrors replica_errors_;
  Options options_;
  Caller caller_;
  bool was_read_only_;
  Stage stage_ = Stage::kCatchingUp;
  // For each replica, the offset that it was asked to tell in this stage.
  std::map<SessionId, std::optional<uint64_t>> awaited_;
  int64_t until_us_;
  int64_t fenced_us_ = 0;
  int64_t compares_us_ = 0;  // when it next asks the owners to compare
  bool lacks_leases_ = false;
  bool lacks_regions_ = false;
  std::string error_;
};

}  // namespace cartwheel::server
