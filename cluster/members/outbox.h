// Gathers the frames that leave for each peer after the turn's commit.
//
// A message may rest on changes of the turn. So if the commit fails, the outbox takes back the
// messages of that turn, but for those of SendAnyway.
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
  // A peer has no room while more than `max_backlog_bytes` wait for its link.
  explicit Outbox(size_t max_backlog_bytes) : max_backlog_bytes_(max_backlog_bytes) {}

  void SetPeers(std::span<const NodeId> peers);
  // `peer` must be one of SetPeers. LinkDown drops the output that waits for the peer.
  void LinkUp(NodeId peer);
  void LinkDown(NodeId peer);

  // Returns false if there is no link, or if the message is too long for a frame.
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
  // A peer without a link, or without room, misses the message.
  template <typename M>
  void SendToAll(const M& message) {
    for (const auto& [node, queue] : queues_) {
      if (HasRoom(queue)) Send(node, message);
    }
  }

  // While a Whole lives, the messages to each peer gather in one Together, unless that would be too
  // long for a frame. A Whole within another does nothing.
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

  // A turn begins: Unsend takes back the messages from here on.
  void Mark();
  void Unsend();

  // The peers that have output, each once.
  std::span<const NodeId> touched() const { return touched_; }
  std::string TakeOutput(NodeId node);

  // The last message to the peer is one that it answers at once, such as a copy.
  void NoteQuestion(NodeId node);
  void NoteHeard(NodeId node) {
    if (Queue* const queue = queues_.Find(node)) queue->questions.Heard();
  }
  // Whether the output should wait for the peer's next message (open_questions.h).
  bool MayHoldOutput(NodeId node) const;
  // Keeps the output for a later turn. A failed commit of that turn does not take this output back.
  void HoldOutput(NodeId node);

  // The bytes that the link has been given, and has not sent yet.
  void SetBacklog(NodeId node, size_t bytes);
  size_t Backlog(NodeId node) const;
  // The bytes of large frames that wait for the peer. Limits on its backlog leave them out, since
  // one large value is no sign that the peer is behind.
  size_t LargeBacklog(NodeId node) const;
  // Whether the peer has a link, and not too much waits for it.
  bool HasRoom(NodeId node) const {
    const Queue* const queue = queues_.Find(node);
    return queue != nullptr && HasRoom(*queue);
  }

 private:
  static constexpr size_t kLargeFrameBytes = 4UL << 20;
  static constexpr size_t kMostLargeBacklog = 2 * kMaxFrameBytes;

  struct Queue {
    bool linked = false;
    bool touched = false;
    size_t backlog = 0;
    size_t large_backlog = 0;  // in `backlog` and `output`
    size_t last_output = 0;    // the size of the output that was taken last
    // Offsets in `output`: where the Whole and the turn began, and the frames of SendAnyway since.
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
