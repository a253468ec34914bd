// One step of the work that the intents on flush keys stand for
// (docs/internals/spanning-blocks.md). It deletes some of their keys. For a restore it then writes
// the keys of a parcel (docs/internals/restores.md).
//
// Each intent goes with the last of its work, or stores how far it has got. So a step may be
// repeated, and one that comes too late changes nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/replica/replica.h"
#include "server/blocks/spanning/formats.h"
#include "server/blocks/spanning/step_writes.h"

namespace cartwheel::server {

// A step keeps its node for some milliseconds.
class SweepStep {
 public:
  // `replica` must outlive this object, and have all keys of the partitions that are swept. Unless
  // all disks have room, a step that deletes keys writes none, so that a full disk takes it.
  SweepStep(cluster::Replica& replica, int64_t now_ms, bool have_disks_room)
      : replica_(replica), now_ms_(now_ms), have_disks_room_(have_disks_room) {}

  enum class Progress : uint8_t {
    kEnded,
    kGoesOn,   // the step is full
    kDamaged,  // the intent cannot be read
  };
  // `intent` names a stored intent, and must outlive this object.
  Progress Add(std::string_view intent);
  // Call once, at the end. The changes are to be made in one commit.
  std::span<const KeyView::Changed> Finish();

  // The keys that the step deletes, and whose records are damaged here.
  std::vector<StoredKey> DamagedKeys() const;
  // The parcels that cannot be read here. The step deletes them without writing their keys.
  const std::vector<StoredKey>& damaged_parcels() const { return damaged_parcels_; }

 private:
  static constexpr size_t kMostKeys = 2048;
  static constexpr size_t kMostBytes = 1 << 20;

  bool is_full() const { return looked_at_ >= kMostKeys || bytes_ >= kMostBytes; }
  // These two return false if work is left.
  bool AddDeletions(std::string_view flush_key, Sweep& sweep);
  bool AddParcel(cluster::Partition partition, Refill& refill);
  bool AddKeys(std::string_view parcel, Refill& refill);

  cluster::Replica& replica_;
  int64_t now_ms_;
  bool have_disks_room_;
  StepWrites writes_;
  std::vector<StoredKey> deleted_;
  std::vector<StoredKey> damaged_parcels_;
  size_t looked_at_ = 0;
  size_t bytes_ = 0;
};

}  // namespace cartwheel::server
