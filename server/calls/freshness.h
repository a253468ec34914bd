// Says whether this node's replica is up to date enough that a command need not read other
// replicas. A read needs the lease for that. A write needs no lease, and so no clock: it needs a
// coordinator that is current (catch_up.h).
#pragma once

#include <cstddef>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

class Freshness {
 public:
  // All references must outlive this object.
  Freshness(cluster::Node& node, cluster::Replica& store, DirtyReads& dirty)
      : node_(node), store_(store), dirty_(dirty) {}

  // Whether a read of the key may be answered from this replica alone. If `options` have no
  // session, the caller has to check HasReceived too.
  bool MayReadLocally(const cluster::KeyRef& ref, cluster::Needs needs, const CallOptions& options,
                      cluster::Time now);
  // Whether this replica has all that the call's client has seen of the call's keys.
  bool HasAllSeen(const CoordinatedCall& call);
  // Whether this replica has received all writes that a client has seen of a key. `seen` is nullptr
  // if the client has seen none.
  bool HasReceived(const cluster::Seen* seen, cluster::Partition partition);
  // Lets the client's session remember the record that a local read has shown, and notes whether
  // the read is dirty.
  void NoteLocalRead(const cluster::KeyRef& ref, const cluster::Container& read,
                     const CallOptions& options, Writers& writers);
  void NoteLocalRead(CoordinatedCall& call, const cluster::KeyRef& ref,
                     const cluster::Container& read);
  // Whether the call is an increment that may run without a read. The increments of different nodes
  // add up in a merge, so a complete replica need not first read the increments that it lacks.
  bool CountsLocally(const CoordinatedCall& call);
  // Whether the call is a blind write that may run without a read. It replaces what this replica
  // has of its keys, so an owner that may have lost one of their records has to read first. The
  // client's session cannot make up for the loss: it leaves out the writes that all owners had.
  bool MayWriteBlindly(const CoordinatedCall& call);
  // Whether the call is a plain update that may run without a read.
  bool MaySkipRead(const CoordinatedCall& call);
  // Whether a decision may use its key with the index `key` without a read.
  bool NeedsNoRead(const CoordinatedCall& call, size_t key);
  // Whether an atomic block may use a key that it has not declared without a read. The caller has
  // to check that the block still has its term.
  bool MayUseUnread(const CoordinatedCall& call, const cluster::KeyRef& ref);

 private:
  bool IsCurrent(const CoordinatedCall& call, cluster::Partition partition);

  cluster::Node& node_;
  cluster::Replica& store_;
  DirtyReads& dirty_;
};

}  // namespace cartwheel::server
