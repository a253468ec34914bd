// Ends this node's decisions in doubt (docs/terms-and-leases.md: Decisions in doubt).
//
// A doubt ends when a majority of the owners has stored its write under its term. One that is
// overdue is sent again until that happens. If an owner has promised a later term, this node drops
// the key instead, and its partition rebuilds.
//
// Doubts may build on each other, so a *group* of them is sent or dropped as a whole: all doubts
// while every node owns every key, and otherwise those of one partition.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/deciders.h"
#include "cluster/members/peers.h"
#include "cluster/repair/doubt_gate.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class DoubtResolver {
 public:
  // Sets what the copy of a doubt takes from the write's request, if that is still under way.
  using FillHead = std::function<void(uint64_t doubt, Replicate& head)>;

  // All references outlive it.
  DoubtResolver(Replica& store, const Ring& ring, Peers& peers, DoubtGate& gate,
                const Deciders& deciders, NodeId self, FillHead fill_head);

  // An owner has answered the copy of a write. Nothing happens unless that write is in doubt.
  void Answered(NodeId from, Partition partition, uint64_t id, const ReplicateReply& reply);
  // The same if the write's request is over.
  void Answered(NodeId from, uint64_t id, const ReplicateReply& reply);
  // The answer to the question whether an owner has received an overdue write by now.
  void On(NodeId from, const ReceivedReply& reply);
  // A majority has the write, or it was never stored here.
  void End(Partition partition, uint64_t id);
  // The write has not reached a majority in time.
  void MakeOverdue(Partition partition, uint64_t id);

  // Whether the partition's group has a write of several keys. A copy of one of these keys must
  // not reach an owner that lacks the others.
  bool HasBlock(Partition partition);
  // Sends the owner all keys of the partition's group as they are now.
  void SendGroup(Partition partition, NodeId owner);

  // Drops the groups that no majority can take any more, and returns their partitions. All writes
  // of the store must be committed.
  std::vector<Partition> DropRefused();

  void Wake() { next_us_ = 0; }
  // Returns whether the store has something to commit.
  bool OnTime(int64_t now_us);
  int64_t NextDeadline() const;

  uint64_t dropped() const { return dropped_; }

 private:
  std::vector<Partition> GroupOf(Partition partition);
  bool MustDrop(Partition partition);
  void Send(NodeId owner, Partition partition, std::span<Doubt* const> of_key);
  void AskWhetherReceived(NodeId owner, Partition partition);
  void EndUnresolvable();

  Replica& store_;
  Doubts& doubts_;
  const Ring& ring_;
  Peers& peers_;
  DoubtGate& gate_;
  const Deciders& deciders_;
  NodeId self_;
  FillHead fill_head_;
  int64_t next_us_ = 0;
  bool may_drop_ = false;
  uint64_t dropped_ = 0;
};

}  // namespace cartwheel::cluster
