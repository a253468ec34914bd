// What nodes say to each other about moments (docs/internals/moments.md), backups and jobs. The
// order of the kinds, of their fields and of the enumerators is part of the protocol. A later
// release may add to their ends. Fields that are missing at the end of a message have their
// defaults.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/slot.h"
#include "cluster/record/page_range.h"

namespace cartwheel::server {

// ---- taking a moment

struct MomentTerms {
  int64_t number = 0;     // names a moment of the backups (features/backup/moment_clock.h)
  int64_t base = 0;       // the earlier moment since which the changes are going to be read, or 0
  bool is_whole = false;  // all records are going to be read
  bool is_base = false;   // a later moment may have this one as its base
};

struct MomentStep {
  enum class Kind : uint8_t { kHold, kFreeze, kResume, kKeep, kRelease };
  Kind kind = Kind::kHold;
  MomentTerms terms{};  // with kHold, as are the next two
  int64_t patience_us = 0;
  std::vector<cluster::NodeId> nodes{};
  std::string sources{};  // with kKeep: the partitions of which the node is a source
};

// What an owner has of one partition at the moment.
struct FrozenPartition {
  cluster::Partition partition = 0;
  bool is_complete = false;
  bool is_current = false;
  bool is_settled = false;     // it has no outcome of a block, and no entry that is not applied
  bool knows_changes = false;  // since the base
  std::string dots{};          // its ReceivedDots
};

struct StepAnswer {
  std::string refusal{};
  std::vector<FrozenPartition> partitions{};  // in the answer to kResume
};

// ---- reading a moment

enum class Reading : uint8_t {
  kKeys,     // all keys, as an RDB file needs them (piece.h)
  kRecords,  // all records
  kChanges,  // the records that have changed since the base
};

// Where a reading goes on. Only a cursor of kKeys means the same at another owner.
struct MomentCursor {
  cluster::Partition partition = 0;
  uint8_t pass = 0;     // over the pages of a key, or over the partition's changes
  uint64_t offset = 0;  // in the changes
  std::string store_key{};
  // With `offset` as its tiebreak, these are the place of the next page of a key.
  uint64_t coarse = 0;
  uint64_t fine = 0;

  cluster::ItemPlace place() const { return cluster::ItemPlace(coarse, fine, offset); }
  void set_place(cluster::ItemPlace place) {
    coarse = place.coarse;
    fine = place.fine;
    offset = place.tiebreak;
  }
};

struct AskPieces {
  uint64_t moment = 0;  // the mailbox from which its steps have come
  Reading reading = Reading::kKeys;
  std::string partitions{};
  MomentCursor from{};
  uint64_t bytes = 0;
};

struct Pieces {
  std::string error{};
  std::string bytes{};
  MomentCursor next{};    // at the end its partition is kPartitions
  uint64_t activity = 0;  // grows with each command and change at the source; 0 if it is unknown
};

// ---- backups

struct BackupStatus {
  int64_t taken = 0;        // the newest moment, which may not be stored yet
  int64_t covered_ms = 0;   // the newest time that can be restored
  int64_t full_ms = 0;      // the time of the newest full backup
  int64_t oldest_base = 0;  // no moment is going to have an earlier base
  uint64_t waiting_bytes = 0;
  std::string error{};
};

// What the writer has stored, by which other nodes can tell that they see the same location.
struct StoredHistory {
  uint64_t history = 0;  // 0 if it writes none, or has release 0.4
  int64_t newest = 0;    // the newest moment of that history, or 0
  int64_t covered = 0;   // the moment of `covered_ms`
};

struct BackupNews {
  std::vector<uint64_t> histories{};  // as in features/backup/own_histories.h
  bool is_of_writer = false;
  BackupStatus status{};
  int64_t before_flush = 0;  // the moments up to this one were taken before the last flush
  StoredHistory stored{};
};

enum class Occasion : uint8_t {
  kSchedule,
  kFlush,     // a moment before FLUSHALL or FLUSHDB; the answer comes when it is taken
  kRestore,   // the same before a restore
  kFull,      // a full backup; the answer comes when it is stored
  kTakeOver,  // the same, also in the location of another cluster
  kReading,   // no moment; the answer comes when those of kFlush and kRestore are stored
};

struct AskBackup {
  Occasion occasion = Occasion::kSchedule;
};

struct BackupAnswer {
  std::string error{};
  int64_t moment = 0;  // the newest moment that is taken; for kReading, that is stored
  uint64_t history = 0;
};

// Whether a restore fits into a node.
struct AskRoom {
  std::vector<uint64_t> bytes{};  // of its parcels, for each partition
  std::vector<uint64_t> keys{};
  uint64_t deleted_thousandths = 0;  // of the present keys, if they go first
};

struct TellRoom {
  std::string lack{};  // what the node would need, and what it has; or ""
};

// ---- jobs

struct AskJob {
  uint64_t job = 0;
};

struct TellJob {
  bool runs = false;
};

// Each mailbox gets this from its own node when the link to the "sender" has broken.
struct LinkLost {};

using MomentMessage = std::variant<MomentStep, StepAnswer, AskPieces, Pieces, BackupNews, AskBackup,
                                   BackupAnswer, LinkLost, AskRoom, TellRoom, AskJob, TellJob>;

struct MomentEnvelope {
  uint64_t to_mailbox = 0;
  uint64_t from_mailbox = 0;
  MomentMessage message{};
};

std::string EncodeEnvelope(MomentEnvelope envelope);
// Returns nullopt if the bytes are ill-formed, or of a kind that this release does not know.
std::optional<MomentEnvelope> DecodeEnvelope(std::string_view bytes);

// A set of partitions has one bit for each.
std::string BitsOfPartitions(const cluster::PartitionSet& partitions);
bool HasPartition(std::string_view bits, cluster::Partition partition);

}  // namespace cartwheel::server
