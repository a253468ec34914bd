// Gathers the frames that leave for each peer after the turn's commit.
//
// A message may depend on changes that the turn has made. So if the commit fails, the outbox takes
// back the messages of that turn, except those that were sent with SendAnyway.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/members/open_questions.h"
#include "cluster/members/peer_table.h"
#include "cluster/wire/message_codec.h"

namespace cartwheel::cluster {

class Outbox {
 public:
  // HasRoom is false for a peer while more than `max_backlog_bytes` wait to be sent to that peer.
  explicit Outbox(size_t max_backlog_bytes) : max_backlog_bytes_(max_backlog_bytes) {}

  void SetPeers(std::span<const NodeId> peers);
  // `peer` must be among the peers given to SetPeers. LinkDown drops the output that waits for the
  // peer.
  void LinkUp(NodeId peer);
  void LinkDown(NodeId peer);

  // Appends the message to the output for the peer. Returns false, and appends nothing, if the peer
  // has no link or the message is too long for a frame.
  template <typename M>
  bool Send(NodeId node, const M& message) {
    Queue* const queue = queues_.Find(node);
    if (queue == nullptr || !queue->linked) return false;
    if (queue->output.empty()) queue->output.reserve(queue->last_output);
    const size_t begin = queue->output.size();
    if (!AppendFrame(message, queue->output)) return false;
    if (const size_t bytes = queue->output.size() - begin; bytes >= kLargeFrameBytes)
      queue->large_backlog = std::min(queue->large_backlog + bytes, kMostLargeBacklog);
    if (!std::exchange(queue->touched, true)) touched_.push_back(node);
    return true;
  }
  // As Send, for a message that leaves even if the turn's commit fails.
  template <typename M>
  bool SendAnyway(NodeId node, const M& message) {
    Queue* const queue = queues_.Find(node);
    const size_t begin = queue == nullptr ? 0 : queue->output.size();
    if (!Send(node, message)) return false;
    queue->standing.emplace_back(begin, queue->output.size());
    return true;
  }
  // Sends the message to each peer for which HasRoom is true. The other peers never get it.
  template <typename M>
  void SendToAll(const M& message) {
    for (const auto& [node, queue] : queues_) {
      if (HasRoom(queue)) Send(node, message);
    }
  }

  // While a Whole exists, the messages to each peer are gathered. At its end they become one
  // Together message, which the peer handles as a unit. They stay apart if they are too long for
  // one frame, or if only some came from SendAnyway. A Whole within another Whole does nothing.
  class Whole {
   public:
    explicit Whole(Outbox& outbox) : outbox_(outbox), begins_(outbox.BeginWhole()) {}
    ~Whole() {
      if (begins_) outbox_.EndWhole();
    }
    Whole(const Whole&) = delete;
    Whole& operator=(const Whole&) = delete;

   private:
    Outbox& outbox_;
    const bool begins_;
  };

  // Call Mark when a turn begins. Unsend takes back the messages that were added since Mark, except
  // those of SendAnyway.
  void Mark();
  void Unsend();

  // The peers for which messages were added since their last TakeOutput. Each is listed once.
  std::span<const NodeId> touched() const { return touched_; }
  std::string TakeOutput(NodeId node);

  // Notes that the last message to the peer is one that the peer answers at once, such as a copy.
  void NoteQuestion(NodeId node);
  void NoteHeard(NodeId node) {
    if (Queue* const queue = queues_.Find(node)) queue->questions.Heard();
  }
  // Whether the output should wait for the peer's next message (open_questions.h).
  bool MayHoldOutput(NodeId node) const;
  // Keeps the output for a later turn. A failed commit of that turn does not take this output back.
  void HoldOutput(NodeId node);

  // The *backlog* of a peer is the number of bytes that its link has been given and not yet sent.
  void SetBacklog(NodeId node, size_t bytes);
  size_t Backlog(NodeId node) const;
  // Returns how many of the bytes that wait for the peer are in large frames. The limits on the
  // backlog do not count these bytes, since one large value is no sign that the peer is too slow.
  size_t LargeBacklog(NodeId node) const;
  // Whether the peer has a link, and at most `max_backlog_bytes` wait for it besides large frames.
  bool HasRoom(NodeId node) const {
    const Queue* const queue = queues_.Find(node);
    return queue != nullptr && HasRoom(*queue);
  }
  // Whether so much waits for the peer that no commands or replies should be added. This becomes
  // true well before HasRoom is false.
  bool IsCongested(NodeId node) const {
    const Queue* const queue = queues_.Find(node);
    return queue != nullptr && queue->linked &&
           queue->backlog + queue->output.size() > max_backlog_bytes_ / 4;
  }

 private:
  static constexpr size_t kLargeFrameBytes = 4UL << 20;
  static constexpr size_t kMostLargeBacklog = 2 * kMaxFrameBytes;

  struct Queue {
    bool linked = false;
    bool touched = false;
    size_t backlog = 0;
    size_t large_backlog = 0;  // the bytes of large frames within `backlog` and `output`
    size_t last_output = 0;    // the room to reserve for the next output: the last size, capped
    // The next three are offsets in `output`. `whole_from` is where the current Whole began, and
    // `mark` where the turn began. `standing` has the begin and end of each frame that SendAnyway
    // has added since `mark`.
    size_t whole_from = 0;
    size_t mark = 0;
    std::vector<std::pair<size_t, size_t>> standing;
    std::string output;
    OpenQuestions questions;
  };

  bool HasRoom(const Queue& queue) const {
    return queue.linked &&
           queue.backlog + queue.output.size() <= max_backlog_bytes_ + queue.large_backlog;
  }
  Queue& QueueOf(NodeId peer);
  bool BeginWhole();
  void EndWhole();
  static void PutTogether(Queue& queue);

  size_t max_backlog_bytes_;
  PeerTable<Queue> queues_;
  std::vector<NodeId> touched_;
  bool in_whole_ = false;
};

}  // namespace cartwheel::cluster
