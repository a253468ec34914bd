// The writes of this node while all their owners are well.
//
// Such a write needs no WriteQuorum, no timer and no memory of its own. It takes the next position
// (its RequestId) in one queue, its copy goes to each owner after the commit, and each owner
// answers once a turn with the positions that it has stored. A logged write stands here too, but
// its team's log carries it, and the answers come as LogNews.
//
// If an owner refuses a copy, is lost or is late, Writes takes the write out of the stream and
// gives it a WriteQuorum in the state that it has reached. Stand-ins, hints and UNCERTAIN are
// that quorum's work alone.
//
// Invariant: the ring does not change while the stream has a write. Time is monotonic microseconds.
#pragma once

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
  // One bit for each owner of a partition, in the order of Ring::OwnersOf.
  using Owners = uint8_t;
  // What a write waits for.
  struct Goal {
    Owners missing = 0;  // the owners that have not stored it
    Owners awaited = 0;  // those of them that may have a lease (read_leases.h)
    uint8_t needed = 0;  // how many more of them the levels need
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
    bool is_logged = false;  // the log of its team takes it to the other owners
    bool is_in_place = false;
    bool deletes = false;
    Goal goal;
    Database database = 0;
    Partition partition = 0;
    Levels levels;

    int64_t sent_us = 0;
    int64_t reached_us = 0;  // when the levels were reached
    uint64_t block = 0;      // as Writes::Block::id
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

  // A larger copy gets a WriteQuorum, which frees it as soon as it is sent.
  static constexpr size_t kMostCopyBytes = 64UL << 10;

  // All references outlive it.
  Stream(const Ring& ring, Peers& peers, const ReadLeases& lone_reads, NodeId self,
         const WriteQuorum::Options& options)
      : ring_(ring), peers_(peers), leases_(lone_reads), self_(self), options_(options) {}

  // Returns what a write waits for, or nullopt if it cannot be a write of the stream.
  std::optional<Goal> GoalOf(Partition partition, const Levels& levels, bool is_logged) const;
  // The caller fills in the other fields. A Write is valid until the next Add or Trim.
  Write& Add(RequestId id, const KeyRef& ref);
  void SetCopy(Write& write, std::string_view copy, std::string_view delta);
  // Sends the committed write to the other owners, unless it is logged. Returns those to which it
  // cannot be sent.
  Owners Send(Write& write, int64_t now_us);
  // A node has stored the write. This may come twice.
  void Stored(Write& write, NodeId node, int64_t now_us);
  // Call if the write goes on under a WriteQuorum, or was not made.
  void Remove(Write& write) { writes_.End(write); }

  // Returns nullptr if the stream has no such write.
  Write* Find(RequestId id) { return writes_.Find(id); }
  std::vector<RequestId> All() const;
  size_t size() const { return writes_.size(); }
  std::string_view BytesOf(Bytes bytes) const {
    return std::string_view(bytes_).substr(bytes.at, bytes.size);
  }
  // Whether an owner that answers now is quick enough to be awaited.
  bool IsInTime(const Write& write, int64_t now_us) const {
    return write.goal.needed > 0 || now_us < write.reached_us + options_.patience_us;
  }

  // Returns each write once, when it has reached its goal, or nullopt if there is none.
  std::optional<Acknowledged> TakeAcknowledged();
  // Returns the writes for which a WriteQuorum would have something to do by now.
  std::vector<RequestId> TakeLate(int64_t now_us);
  // As WriteQuorum::Postpone, for all writes.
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
  std::string bytes_;  // the keys, copies and deltas of the writes
  std::vector<Acknowledged> acknowledged_;
  size_t taken_ = 0;  // how many of acknowledged_ have been returned
  int64_t next_look_us_ = INT64_MAX;
  Replicate head_;  // scratch, reused
};

}  // namespace cartwheel::cluster
