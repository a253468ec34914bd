#include "cluster/coordinator/copies_waits.h"

#include <memory>

namespace cartwheel::cluster {

RequestId CopiesWaits::Begin(const OwnWrites& writes, const CopiesWait::Terms& terms, Time now) {
  CopiesWait::Options options = options_;
  options.rpc_timeout_us += context_.peers.latency().LongestRoundTrip();
  const RequestId id = context_.numbers.Take();
  Pump(table_.Add(id, std::make_unique<Request>(CopiesWait(context_.ring, writes.Ranges(), terms,
                                                           options, now.monotonic_us))),
       now);
  return id;
}

size_t CopiesWaits::End(RequestId id) {
  const Request* const request = table_.Find(id);
  if (request == nullptr) return 0;
  const size_t replicas = request->quorum.replicas();
  table_.Erase(id);
  return replicas;
}

std::optional<WaitDone> CopiesWaits::TakeDone() {
  const Request* const request = table_.TakeDone();
  if (request == nullptr) return std::nullopt;
  const WaitDone done{request->id, *request->quorum.outcome(), request->quorum.copies() > 0};
  table_.Erase(done.id);
  return done;
}

void CopiesWaits::Pump(Request& request, Time now) {
  CopiesWait& wait = request.quorum;
  if (wait.IsRoundDue(now.monotonic_us)) {
    for (const NodeId node : wait.BeginRound(routing_.Healthy(), now.monotonic_us)) {
      const AskReceived question{
          .id = request.id, .writes = wait.WritesAt(node), .on_disk = wait.on_disk()};
      if (node == context_.self) {
        wait.Answered(node, AnswerTo(question), now.monotonic_us);
      } else if (!context_.peers.Send(node, question)) {
        wait.Lost(node, now.monotonic_us);
      }
    }
  }
  wait.IsOver() ? table_.NoteDone(request) : table_.Schedule(request);
}

// Returns the partitions in which this node has all writes that `question` names. The answer is
// safe before the turn's commit: writes of other nodes count as received only once they are
// committed, and no node can ask yet about this node's own writes of this turn. If the question is
// about the disk, the commit syncs, and the answer is sent only if that commit succeeds.
std::vector<Partition> CopiesWaits::AnswerTo(const AskReceived& question) const {
  if (question.on_disk && !has_disk_) return {};
  Replica& store = context_.store;
  if (question.on_disk) store.SyncNextCommit();
  std::vector<Partition> held;
  for (auto at = question.writes.begin(); at != question.writes.end();) {
    const Partition partition = at->partition;
    const ReceivedDots& received = store.vnodes().Of(partition).received;
    bool all = context_.ring.Owns(context_.self, partition) && store.IsComplete(partition);
    for (; at != question.writes.end() && at->partition == partition; ++at)
      all = all && received.HasAll(at->actor, at->first, at->last);
    if (all) held.push_back(partition);
  }
  return held;
}

void CopiesWaits::On(NodeId from, const AskReceived& message, Time /*now*/) {
  context_.peers.Send(from, ReceivedReply{.id = message.id, .held = AnswerTo(message)});
}

bool CopiesWaits::On(NodeId from, const ReceivedReply& message, Time now) {
  Request* const request = table_.Find(message.id);
  if (request == nullptr) return false;
  request->quorum.Answered(from, message.held, now.monotonic_us);
  Pump(*request, now);
  return true;
}

void CopiesWaits::PeerDown(NodeId peer, Time now) {
  table_.ForEach([&](Request& request) {
    request.quorum.Lost(peer, now.monotonic_us);
    Pump(request, now);
  });
}

void CopiesWaits::OnTime(Time now) {
  while (Request* const request = table_.TakeDue(now.monotonic_us)) {
    request->quorum.OnTime(now.monotonic_us);
    Pump(*request, now);
  }
}

}  // namespace cartwheel::cluster
