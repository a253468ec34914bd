#include "cluster/members/recovery.h"

#include <algorithm>
#include <utility>

#include "cluster/base/node_name.h"
#include "cluster/ring/enough_owners.h"
#include "cluster/ring/moves.h"

namespace cartwheel::cluster {
namespace {

// A recovery adds at least this much to the epoch. Ordinary changes, at ten a second, would need 13
// years to add as much. Epochs end at 2^62, which leaves room for 500 million recoveries.
constexpr uint64_t kRecoveryLeap = uint64_t{1} << 32;
// The least difference of two epochs that counts as a recovery. It is below kRecoveryLeap because
// two recoveries from one record differ only by their random numbers, which are hardly ever closer
// than this. A member that has really missed so many ordinary changes mistakes them for a recovery,
// and then asks at the addresses of the members that have gone meanwhile (former_members.h).
constexpr uint64_t kLeastRecoveryGap = uint64_t{1} << 16;

}  // namespace

bool IsRecovery(uint64_t earlier_epoch, uint64_t later_epoch) {
  return later_epoch >= earlier_epoch + kLeastRecoveryGap;
}

Recovery::Recovery(const Record& record, const Topology& topology, std::set<NodeId> answering,
                   std::vector<TopologyMember> newcomers)
    : record_(record),
      topology_(topology),
      answering_(std::move(answering)),
      newcomers_(std::move(newcomers)) {
  // A member that answers has no successor. If a newcomer has that member's address, the member now
  // runs at another address. Such a newcomer is left out, so that it does not replace the member.
  for (const NodeId node : answering_) {
    const NodeAddress& address = FindMember(topology_, node)->address;
    std::erase_if(newcomers_, [&](const TopologyMember& it) { return it.address == address; });
  }
}

NodeId Recovery::SuccessorOf(NodeId node) const {
  const TopologyMember* const member = FindMember(topology_, node);
  if (member == nullptr) return kNoNode;
  const auto found = std::ranges::find(newcomers_, member->address, &TopologyMember::address);
  return found == newcomers_.end() ? kNoNode : found->node;
}

std::vector<NodeId> Recovery::VotersAtHand() const {
  std::vector<NodeId> voters;
  for (const NodeId voter : record_.voters) {
    if (answering_.contains(voter)) voters.push_back(voter);
  }
  for (const NodeId voter : record_.voters) {
    if (const NodeId successor = SuccessorOf(voter); successor != kNoNode) {
      voters.push_back(successor);
    }
  }
  return voters;
}

bool Recovery::HasEnoughSuccessors() const {
  return VotersAtHand().size() >= MajorityOf(record_.voters.size());
}

Topology Recovery::Next(GivesUp gives_up) const {
  Topology next = With(topology_, newcomers_, Placing::kByMoves);
  std::set<NodeId> away;
  for (const TopologyMember& member : topology_.members) {
    if (answering_.contains(member.node)) continue;
    away.insert(member.node);
    if (gives_up == GivesUp::kAllThatDoNotAnswer) {
      next = Without(next, member.node, Placing::kByMoves);
    }
  }
  if (next.halt != kCancelled) next.halt.clear();
  return WithEnoughOwners(next, away, Placing::kByMoves);
}

Record Recovery::RecordOf(Topology next, uint64_t random) const {
  const uint64_t epoch = record_.epoch + kRecoveryLeap + random % kRecoveryLeap;
  std::ranges::fill(next.epochs, epoch);
  // Answering voters and successors come first, so that they are a majority of the next voters.
  std::vector<NodeId> preferred = VotersAtHand();
  const bool one_has_voted = !preferred.empty() && answering_.contains(preferred.front());
  if (!one_has_voted) preferred.insert(preferred.begin(), *answering_.begin());
  preferred.resize(std::min(preferred.size(), kMaxVoters));
  std::set<NodeId> away;
  for (const TopologyMember& member : topology_.members) {
    if (!answering_.contains(member.node)) away.insert(member.node);
  }
  return {.epoch = epoch, .voters = VotersOf(next, preferred, away), .bytes = EncodeTopology(next)};
}

std::vector<std::string> Recovery::Losses(const Topology& next, const Levels& levels) const {
  std::vector<std::string> lines;
  for (const TopologyMember& member : topology_.members) {
    const TopologyMember* const after = FindMember(next, member.node);
    if (after != nullptr && !after->gone) continue;
    const bool is_succeeded = !member.gone && SuccessorOf(member.node) != kNoNode;
    lines.push_back("the member " + Text(member.node) + " at " + Text(member.address) +
                    (is_succeeded ? ": a new node there takes its place" : ": it does not answer"));
  }
  const Ring ring = RingOf(next);
  size_t emptied = 0;
  size_t at_risk = 0;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    const auto owners = ring.OwnersOf(partition);
    const auto is_gone = [&ring](NodeId owner) { return ring.IsGone(owner); };
    const auto gone = static_cast<size_t>(std::ranges::count_if(owners, is_gone));
    if (gone == owners.size()) {  // then the owners in all other regions are gone too
      ++emptied;
    } else if (gone >= levels.w || std::ranges::any_of(ring.FarHoldersOf(partition), is_gone)) {
      ++at_risk;
    }
  }
  const std::string of_all = " of the " + std::to_string(kPartitions) + " partitions";
  lines.push_back("all keys in " + std::to_string(emptied) + of_all +
                  ", which have no other owner");
  lines.push_back("writes that only these members have, in " + std::to_string(at_risk) + of_all);
  return lines;
}

}  // namespace cartwheel::cluster
