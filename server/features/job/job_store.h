// Reads and writes the block records of a job: its own, and its parcels
// (docs/internals/restores.md). Each call is exact. After an error it may still have had its
// effect.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/block_record.h"
#include "server/blocks/spanning/formats.h"
#include "server/features/job/turns.h"
#include "server/table/parts.h"
#include "server/text/or_error.h"
#include "storage/engine.h"

namespace cartwheel::server {

struct Parcel {
  std::string name;
  std::string bytes{};  // none if it is to be erased
};

// The step that replaces the present keys by those of a load.
struct Switch {
  cluster::DatabaseSet databases;
  Refill refill{};
  uint64_t tagging_epoch = 0;  // of the tag rules by which the parcels name their keys
};

class JobStore {
 public:
  virtual ~JobStore() = default;

  // If the job's record is `expected`, it becomes `desired`, and `with` is committed in the same
  // step. Returns the record as it is afterwards. "" stands for none, and `with` may be nullptr.
  virtual Task<OrError<std::string>> Replace(std::string expected, std::string desired,
                                             const Switch* with) = 0;
  virtual Task<OrError<>> Write(std::span<const Parcel> parcels) = 0;
  // Succeeds once no intent of a switch of these databases is left.
  virtual Task<OrError<>> AwaitSweep(cluster::DatabaseSet databases) = 0;
  // Whether this node is the one to look after the block record.
  virtual bool Coordinates(std::string_view name) const = 0;

  // These are as in TurnPart.
  virtual void Tick(Now now) = 0;
  virtual int64_t NextDeadline() const { return INT64_MAX; }
  virtual void AfterCommit(const storage::Error* /*failure*/, Now /*now*/) {}
};

// `turns`, and all that `core` refers to, must outlive the store.
std::unique_ptr<JobStore> NewClusterJobStore(const CoreParts& core, Turns& turns, uint64_t seed);
std::unique_ptr<JobStore> NewLoneJobStore(const CoreParts& core, Turns& turns);

}  // namespace cartwheel::server
