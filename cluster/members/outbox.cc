#include "cluster/members/outbox.h"

#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

void Outbox::SetPeers(std::span<const NodeId> peers) {
  queues_.SetPeers(peers);
  std::erase_if(touched_, [this](NodeId node) { return queues_.Find(node) == nullptr; });
}

Outbox::Queue& Outbox::QueueOf(NodeId peer) {
  Queue* const queue = queues_.Find(peer);
  storage::Check(queue != nullptr, "only a peer has a link");
  return *queue;
}

void Outbox::LinkUp(NodeId peer) {
  Queue& queue = QueueOf(peer);
  queue.linked = true;
  queue.backlog = queue.large_backlog = 0;
  queue.questions = {};
}

void Outbox::LinkDown(NodeId peer) {
  Queue& queue = QueueOf(peer);
  queue.linked = false;
  queue.output.clear();
  queue.standing.clear();
  queue.mark = 0;
}

void Outbox::Mark() {
  for (auto& [node, queue] : queues_) {
    queue.mark = queue.output.size();
    queue.standing.clear();
  }
}

void Outbox::Unsend() {
  for (auto& [node, queue] : queues_) {
    size_t end = queue.mark;
    for (const auto& [from, to] : std::exchange(queue.standing, {})) {
      std::copy(queue.output.data() + from, queue.output.data() + to, queue.output.data() + end);
      end += to - from;
    }
    queue.output.resize(end);
  }
}

bool Outbox::BeginWhole() {
  if (std::exchange(in_whole_, true)) return false;
  for (auto& [node, queue] : queues_) queue.whole_from = queue.output.size();
  return true;
}

void Outbox::EndWhole() {
  in_whole_ = false;
  if (IsPlanted(Mutation::kSplitsSteps)) return;
  for (auto& [node, queue] : queues_) {
    if (queue.output.size() > queue.whole_from) PutTogether(queue);
  }
}

// Replaces the frames of the Whole by one Together frame. It leaves them apart if only some of them
// came from SendAnyway, since Unsend cannot take back a part of a frame.
void Outbox::PutTogether(Queue& queue) {
  const std::string frames = queue.output.substr(queue.whole_from);
  const auto first = PeekFrame(frames);
  const bool is_one = first && kFrameHead + first->payload.size() == frames.size();
  if (is_one || frames.size() + 2 * kFrameHead > kMaxFrameBytes) return;
  const auto stands = std::ranges::lower_bound(queue.standing, queue.whole_from, {},
                                               &std::pair<size_t, size_t>::first);
  size_t standing = 0;
  for (auto at = stands; at != queue.standing.end(); ++at) standing += at->second - at->first;
  if (standing != 0 && standing != frames.size()) return;
  queue.output.resize(queue.whole_from);
  AppendFrame(Together{.frames = frames}, queue.output);
  queue.standing.erase(stands, queue.standing.end());
  if (standing != 0) queue.standing.emplace_back(queue.whole_from, queue.output.size());
}

std::string Outbox::TakeOutput(NodeId node) {
  Queue* const queue = queues_.Find(node);
  if (queue == nullptr) return {};
  if (std::exchange(queue->touched, false)) std::erase(touched_, node);
  queue->mark = 0;
  queue->standing.clear();
  constexpr size_t kMostReserved = 1UL << 20;
  queue->last_output = std::min(queue->output.size(), kMostReserved);
  queue->questions.Sent();
  return std::exchange(queue->output, {});
}

void Outbox::NoteQuestion(NodeId node) {
  if (Queue* const queue = queues_.Find(node)) queue->questions.Add();
}

void Outbox::HoldOutput(NodeId node) {
  Queue* const queue = queues_.Find(node);
  if (queue == nullptr) return;
  queue->mark = queue->output.size();
  queue->standing.clear();
}

bool Outbox::MayHoldOutput(NodeId node) const {
  const Queue* const queue = queues_.Find(node);
  return queue != nullptr && queue->questions.MayHold(queue->output.size());
}

void Outbox::SetBacklog(NodeId node, size_t bytes) {
  Queue* const queue = queues_.Find(node);
  if (queue == nullptr) return;
  queue->backlog = bytes;
  queue->large_backlog = std::min(queue->large_backlog, bytes + queue->output.size());
}

size_t Outbox::LargeBacklog(NodeId node) const {
  const Queue* const queue = queues_.Find(node);
  return queue == nullptr ? 0 : queue->large_backlog;
}

size_t Outbox::Backlog(NodeId node) const {
  const Queue* const queue = queues_.Find(node);
  return queue == nullptr ? 0 : queue->backlog;
}

}  // namespace cartwheel::cluster
