// The stream of writes: the fast path for the writes that this node coordinates while all owners
// are *well*, that is, healthy and with room on their disks.
//
// Such a write needs no WriteQuorum, no timer and no allocation of its own. It takes the next
// position (its RequestId) in one queue, and its copy goes to each owner after the commit. Each
// owner answers once a turn with the positions that it has stored. A *logged* write, that of a
// decision, is in the queue too, but its team's log carries it, and the answers come as LogNews.
//
// If an owner refuses a copy, loses its link or is late, the class Writes takes the write out of
// the stream, and gives it a WriteQuorum that knows the answers so far. Only a WriteQuorum uses
// stand-ins, stores hints or reports UNCERTAIN.
//
// Invariant: the ring does not change while the stream has a write. Time is monotonic microseconds.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/open_entries.h"
#include "cluster/coordinator/read_leases.h"
#include "cluster/coordinator/write_quorum.h"
#include "cluster/members/peers.h"
#include "cluster/replica/effect.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class Stream {
 public:
  // A set of owners of a partition: bit i stands for the owner at index i of Ring::OwnersOf.
  using Owners = uint8_t;
  // The answers that a write still waits for.
  struct Goal {
    Owners missing = 0;  // the owners that have not yet confirmed that they have stored the write
    Owners awaited = 0;  // the missing owners that may have a lease, and so must answer too
    uint8_t needed = 0;  // how many more owners must store the write to reach W and PW
  };
  struct Bytes {
    size_t at = 0;
    size_t size = 0;
  };
  struct Write {
    RequestId id{};
    bool has_ended = false;
    bool is_sent = false;
    bool is_acknowledged = false;
    bool is_logged = false;  // the write travels in its team's log, and not as a copy of its own
    bool is_in_place = false;
    bool deletes = false;
    Goal goal;
    Database database = 0;
    Partition partition = 0;
    Levels levels;

    int64_t sent_us = 0;
    int64_t reached_us = 0;  // when goal.needed became 0; until then, when the write was sent
    uint64_t block = 0;      // the Writes::Block::id of the write; 0 if it travels alone
    Bytes key;
    Bytes copy;
    Bytes delta;
    DotList dots{};
    PageRanges pages{};
  };
  struct Acknowledged {
    RequestId id;
    bool is_everywhere;  // all owners have the write
  };

  // A write with a larger copy does not stay in the stream, which keeps copies until all owners
  // have answered. It gets a WriteQuorum, which frees the copy as soon as it is sent.
  static constexpr size_t kMostCopyBytes = 64UL << 10;

  // Everything that the arguments refer to must outlive this object.
  Stream(const Ring& ring, Peers& peers, const ReadLeases& lone_reads, NodeId self,
         const WriteQuorum::Options& options)
      : ring_(ring), peers_(peers), leases_(lone_reads), self_(self), options_(options) {}

  // Returns what a new write with these levels would wait for. Returns nullopt if the write cannot
  // use the stream: it needs DW, the partition moves, this node is no owner, or an owner is not
  // well.
  std::optional<Goal> GoalOf(Partition partition, const Levels& levels, bool is_logged) const;
  // Appends a write, and sets only its id, database and key: the caller fills in the other fields.
  // A reference to a Write is valid until the next Add or Trim.
  Write& Add(RequestId id, const KeyRef& ref);
  void SetCopy(Write& write, const DotList& dots, std::string_view copy, std::string_view delta);
  // Call after the write's commit. Sends its copy to the other owners, unless the write is logged,
  // and begins its timeouts. Returns the owners to which the copy could not be sent.
  Owners Send(Write& write, int64_t now_us);
  // Notes that `node` has stored the write. A second call for the same node does nothing.
  void Stored(Write& write, NodeId node, int64_t now_us);
  // Removes the write from the stream. Call when a WriteQuorum takes the write over, or when the
  // write was not made after all.
  void Remove(Write& write) {
    if (!write.dots.empty()) --changes_[write.partition];
    writes_.End(write);
  }
  // Whether a write that began before `id` has not reached its goal yet.
  bool HasWaitingBefore(RequestId id) const;
  // Whether the stream has a write that has changed the partition.
  bool HasAnyOf(Partition partition) const { return changes_[partition] > 0; }

  // Returns the write with this id, or nullptr if it is not in the stream.
  Write* Find(RequestId id) { return writes_.Find(id); }
  std::vector<RequestId> All() const;
  size_t size() const { return writes_.size(); }
  std::string_view BytesOf(Bytes bytes) const {
    return std::string_view(bytes_).substr(bytes.at, bytes.size);
  }
  // Whether an owner's answer to the write is in time if it comes now: the write still needs
  // answers for its levels, or has reached them less than patience_us ago.
  bool IsInTime(const Write& write, int64_t now_us) const {
    return write.goal.needed > 0 || now_us < write.reached_us + options_.patience_us;
  }

  // Returns the next write that has reached its goal, so that its client can get the reply, or
  // nullopt if there is none. Each write is returned once.
  std::optional<Acknowledged> TakeAcknowledged();
  // Returns the writes whose answers are overdue. The caller gives each of them a WriteQuorum,
  // which handles the timeout.
  std::vector<RequestId> TakeLate(int64_t now_us);
  // Extends by `by_us` the timeouts of the writes that wait for the busy `node`, or of all writes
  // if `node` is kNoNode. WriteQuorum::Postpone does the same for one write.
  void Postpone(int64_t by_us, NodeId node);
  int64_t NextDeadline() const { return writes_.empty() ? INT64_MAX : next_look_us_; }
  // Gives back the memory of writes that have ended.
  void Trim();

 private:
  Bytes Keep(std::string_view bytes);
  Owners SendCopies(const Write& write);
  void Advance(Write& write);

  const Ring& ring_;
  Peers& peers_;
  const ReadLeases& leases_;
  NodeId self_;
  const WriteQuorum::Options& options_;
  OpenEntries<Write> writes_;
  std::array<uint32_t, kPartitions> changes_{};  // how many of them have dots, by partition
  std::string bytes_;                            // the keys, copies and deltas of the writes
  std::vector<Acknowledged> acknowledged_;
  size_t taken_ = 0;  // how many of acknowledged_ have been returned
  int64_t next_look_us_ = INT64_MAX;
  Replicate head_;  // the message for the copy being sent; a member so that its memory is reused
};

}  // namespace cartwheel::cluster
