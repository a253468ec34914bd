// Holds back the messages that would show another node a decision in doubt (replica/doubts.h),
// until a majority has that decision. If the decision is dropped instead, the messages are lost.
#pragma once

#include <cstdint>
#include <list>
#include <string>

#include "cluster/members/peers.h"
#include "cluster/replica/doubts.h"
#include "cluster/wire/message_codec.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

class DoubtGate {
 public:
  // Both outlive it.
  DoubtGate(const Doubts& doubts, Peers& peers) : doubts_(doubts), peers_(peers) {}

  // As Peers::Send, for a message with the record of this key, ...
  template <typename M>
  bool Send(NodeId to, const KeyRef& ref, const M& message) {
    if (doubts_.empty()) return peers_.Send(to, message);
    const Partition partition = PartitionOfKey(ref.key);
    return SendAfter(doubts_.LastOf(partition, ref), partition, to, message);
  }
  // ... or with any records of the partition.
  template <typename M>
  bool Send(NodeId to, Partition partition, const M& message) {
    return SendAfter(doubts_.LastOf(partition), partition, to, message);
  }

  // Sends the messages whose doubts have ended.
  void Release();
  void Discard(Partition partition);
  void PeerDown(NodeId peer);
  // Messages of a turn whose commit has failed are lost too.
  void Committed(bool committed);

 private:
  struct Held {
    NodeId to;
    Partition partition;
    uint64_t doubt;
    bool is_of_turn = true;
    std::string frame{};
  };

  // An overdue doubt may last for hours, and no node waits so long for a message.
  template <typename M>
  bool SendAfter(const Doubt* doubt, Partition partition, NodeId to, const M& message) {
    if (doubt == nullptr || IsPlanted(Mutation::kShowsDoubts)) return peers_.Send(to, message);
    Held held{.to = to, .partition = partition, .doubt = doubt->id};
    if (doubts_.IsOverdue(partition) || !peers_.IsLinked(to) || !AppendFrame(message, held.frame))
      return false;
    held_.push_back(std::move(held));
    return true;
  }

  const Doubts& doubts_;
  Peers& peers_;
  std::list<Held> held_;
};

}  // namespace cartwheel::cluster
