#include "cluster/repair/merkle_root_queries.h"

#include <algorithm>
#include <utility>

#include "storage/check.h"

namespace cartwheel::cluster {

void MerkleRootQueries::Ask(NodeId peer, std::vector<RootsReply::OfPartition> roots,
                            int64_t now_us) {
  for (const auto& root : roots)
    storage::Check(asked_.insert({root.partition, peer}).second, "a pair is in one question");
  SameRoots message{.id = context_.NextId(), .roots = std::move(roots)};
  context_.peers.Send(peer, message);
  questions_[message.id] = {peer, std::move(message.roots), now_us + context_.options.timeout_us};
}

void MerkleRootQueries::On(NodeId from, const OtherRoots& message, Time now) {
  const int64_t now_us = now.monotonic_us;
  const auto found = questions_.find(message.id);
  if (found == questions_.end() || found->second.peer != from) return;
  for (const auto& [partition, epoch, root] : found->second.roots) {
    const ComparedPair pair{partition, from};
    asked_.erase(pair);
    if (std::ranges::count(message.not_yet, partition) > 0) {
      schedule_.NotBefore(pair, now_us + context_.options.busy_us);
    } else if (std::ranges::count(message.partitions, partition) > 0) {
      schedule_.NoteOtherRoot(pair, now_us);
    } else if (schedule_.due_us().contains(pair) && epoch == context_.ring.EpochOf(partition) &&
               context_.store.IsComplete(partition)) {
      comparisons_.NoteSameRoots(pair);
      schedule_.NoteAgreed(pair, now_us);
      ++context_.totals.compared;
    }
  }
  questions_.erase(found);
  schedule_.LookBy(now_us);
}

void MerkleRootQueries::OnTime(int64_t now_us) {
  std::erase_if(questions_, [&](const auto& each) {
    const Question& question = each.second;
    if (now_us < question.deadline_us) return false;
    for (const auto& root : question.roots) {
      asked_.erase({root.partition, question.peer});
      schedule_.NoteOtherRoot({root.partition, question.peer}, now_us);
    }
    schedule_.SetLook(now_us);
    return true;
  });
}

int64_t MerkleRootQueries::NextDeadline() const {
  int64_t next_us = INT64_MAX;
  for (const auto& [id, question] : questions_) next_us = std::min(next_us, question.deadline_us);
  return next_us;
}

void MerkleRootQueries::PeerDown(NodeId peer) {
  std::erase_if(questions_, [peer](const auto& each) { return each.second.peer == peer; });
  std::erase_if(asked_, [peer](const ComparedPair& pair) { return pair.second == peer; });
}

void MerkleRootQueries::DropAll() {
  questions_.clear();
  asked_.clear();
}

}  // namespace cartwheel::cluster
