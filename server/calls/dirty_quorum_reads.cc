#include "server/calls/dirty_quorum_reads.h"

#include <algorithm>
#include <utility>

#include "server/peers/cluster_errors.h"
#include "storage/mutation.h"

namespace cartwheel::server {

// ---- at the node that has read

// A client that asks for R=1 wants no other node to be waited for.
void DirtyQuorumReads::NoteWriter(const cluster::KeyRef& ref, cluster::Partition partition,
                                  const cluster::Levels& levels, Writers& writers) {
  if (levels.r == 1 || IsPlanted(Mutation::kAnswersDirtyReads)) return;
  const bool may_be_writing = node_.writes().MayHaveAnyOf(partition);
  if (!may_be_writing && vnodes_.LastReceiptOf(partition) == found_clean_[partition]) return;
  const cluster::NodeId writer = node_.routing().CoordinatorOf(ref);
  const bool is_own = writer == node_.self();
  if (is_own && may_be_writing) vnodes_.CountReceipt(partition);
  if (is_own ? !may_be_writing : vnodes_.LastReceiptOf(partition) <= writers_[writer].clean) {
    found_clean_[partition] = vnodes_.LastReceiptOf(partition);
    return;
  }
  if (std::ranges::count(writers, writer) == 0) writers.push_back(writer);
}

// The context of a large collection says nothing about its items.
void DirtyQuorumReads::NoteMerged(const cluster::KeyRef& ref, const cluster::Container& merged,
                                  const cluster::Levels& levels, Writers& writers) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (!merged.paging && merged.context.empty()) return;
  const auto received = [&](cluster::ActorId actor) {
    return vnodes_.Of(partition).received.BaseOf(actor);
  };
  if (merged.paging || !merged.context.IsWithin(received)) vnodes_.CountReceipt(partition);
  NoteWriter(ref, partition, levels, writers);
}

void DirtyQuorumReads::Delay(CallResult result, const Writers& writers, cluster::Time now) {
  Delayed read{std::move(result), writers, vnodes_.receipts(), now.monotonic_us + kPatienceUs};
  std::erase_if(read.writers, [&](auto writer) { return writers_[writer].clean == read.receipts; });
  if (read.writers.empty()) return results_.push_back(std::move(read.result));
  for (const cluster::NodeId writer : read.writers) writers_[writer].wanted = read.receipts;
  delayed_.push_back(std::move(read));
  must_ask_ = true;
  ++total_;
}

void DirtyQuorumReads::Ask() {
  for (auto& [node, writer] : writers_) {
    if (writer.wanted <= writer.asked) continue;
    const cluster::AwaitWrites question{writer.asked = vnodes_.receipts()};
    if (node == node_.self()) {
      On(node, question);
    } else {
      node_.peers().SendAnyway(node, question);
    }
  }
}

void DirtyQuorumReads::On(cluster::NodeId from, const cluster::WritesEnded& message) {
  Writer& writer = writers_[from];
  writer.clean = std::clamp(message.number, writer.clean, writer.asked);
  for (Delayed& read : delayed_) {
    if (read.receipts > writer.clean) break;
    std::erase(read.writers, from);
    if (read.writers.empty()) results_.push_back(std::move(read.result));
  }
  std::erase_if(delayed_, [](const Delayed& read) { return read.writers.empty(); });
}

// ---- at the writer

void DirtyQuorumReads::On(cluster::NodeId from, const cluster::AwaitWrites& message) {
  questions_.push_back({from, message.number, node_.writes().Mark()});
}

void DirtyQuorumReads::Answer() {
  auto next = questions_.begin();
  for (; next != questions_.end() && node_.writes().HaveEnded(next->mark); ++next) {
    const cluster::WritesEnded answer{next->number};
    if (next->from == node_.self()) {
      On(next->from, answer);
    } else {
      node_.peers().SendAnyway(next->from, answer);
    }
  }
  questions_.erase(questions_.begin(), next);
}

// ---- links and time

void DirtyQuorumReads::PeerDown(cluster::NodeId peer) {
  std::erase_if(questions_, [peer](const Question& question) { return question.from == peer; });
  On(peer, cluster::WritesEnded{UINT64_MAX});
}

void DirtyQuorumReads::Committed(bool committed, cluster::Time now) {
  if (std::exchange(must_ask_, false)) {
    for (Delayed& read : delayed_) {
      Reply& reply = read.result.reply;
      if (std::exchange(reply.uncommitted, false) && !committed)
        read.result = {read.result.origin,
                       ErrorReply(DescribeFailedRead(cluster::kNothingRead, node_.in_cluster()))};
    }
    Ask();
  }
  if (!questions_.empty()) Answer();
  while (now.monotonic_us >= NextDeadline())
    On(delayed_[0].writers[0], cluster::WritesEnded{delayed_[0].receipts});
}

int64_t DirtyQuorumReads::NextDeadline() const {
  if (must_ask_) return 0;
  return delayed_.empty() ? INT64_MAX : delayed_[0].until_us;
}

}  // namespace cartwheel::server
