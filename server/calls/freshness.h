// Says whether this node's replica is up to date enough that a command need not read other
// replicas. A local read needs the lease for that. A command under a term needs no lease, and so no
// clock: it needs a holder that is current (coordinator_catch_up.h).
#pragma once

#include <cstddef>
#include <span>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

// Returns ReplySummary::version of a read that has just run on these keys.
uint64_t VersionOf(std::span<const cluster::KeyRef> keys, cluster::Replica& store);

class Freshness {
 public:
  // All references must outlive this object.
  Freshness(cluster::Node& node, cluster::Replica& store) : node_(node), store_(store) {}

  // Whether a read of the key may be answered from this replica alone. If `options` have no
  // session, the caller has to check HasReceived too.
  bool MayReadLocally(const cluster::KeyRef& ref, cluster::Needs needs, const CallOptions& options,
                      cluster::Time now);
  // Whether this replica has all that the call's client has seen of the call's keys.
  bool HasAllSeen(const CoordinatedCall& call);
  // Whether this replica has received all writes that a client has seen of a key. `seen` is nullptr
  // if the client has seen none.
  bool HasReceived(const cluster::Seen* seen, cluster::Partition partition);
  // Lets the client's session remember the record that a local read has shown, and adds the entry
  // that its reply waits for to `shown`. Returns false if the record is due by this node's clock,
  // which only an entry may say.
  bool NoteLocalRead(const cluster::KeyRef& ref, const cluster::Loaded& read,
                     const CallOptions& options, cluster::Time now, ShownEntries& shown);
  bool NoteLocalRead(CoordinatedCall& call, const cluster::KeyRef& ref, const cluster::Loaded& read,
                     cluster::Time now);

  // Whether the call is a sloppy increment that may run without a read. The increments of different
  // nodes add up in a merge, so a complete replica need not first read the increments that it
  // lacks.
  bool CountsLocally(const CoordinatedCall& call);
  // Whether the call is a sloppy blind write that may run without a read. It replaces what this
  // replica has of its keys, so an owner that may have lost one of their records has to read first.
  // The client's session cannot make up for the loss: it leaves out the writes that all owners had.
  bool MayWriteBlindly(const CoordinatedCall& call);
  // Whether a call under a term may use its key with the index `key` without a read.
  bool NeedsNoRead(const CoordinatedCall& call, size_t key);
  // Returns the levels of the read that comes before the call.
  static cluster::Levels LevelsToRead(const CoordinatedCall& call);
  // Whether an atomic block may use a key that it has not declared without a read. The caller has
  // to check that the block still has its term.
  bool MayUseUnread(const CoordinatedCall& call, const cluster::KeyRef& ref, cluster::Time now);
  // Whether the read has to run in the home, because this region may lack entries of its stream.
  bool MayShowGap(const Command& command, std::span<const cluster::KeyRef> keys,
                  const cluster::Levels& levels) const {
    return command.HasTrait(kShowsEntries) && IsIncomplete(keys, levels);
  }

 private:
  bool IsIncomplete(std::span<const cluster::KeyRef> keys, const cluster::Levels& levels) const;
  bool MayShowOpen(const cluster::KeyRef& ref, cluster::Partition partition, cluster::Time now);

  cluster::Node& node_;
  cluster::Replica& store_;
};

}  // namespace cartwheel::server
