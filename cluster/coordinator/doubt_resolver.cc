#include "cluster/coordinator/doubt_resolver.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "cluster/wire/message_codec.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

constexpr int64_t kResolvesEveryUs = 100'000;

bool IsIn(const Doubt::Nodes& nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

void AddOnce(Doubt::Nodes& nodes, NodeId node) {
  if (!IsIn(nodes, node)) nodes.push_back(node);
}

}  // namespace

DoubtResolver::DoubtResolver(Replica& store, const Ring& ring, Peers& peers, DoubtGate& gate,
                             const Deciders& deciders, NodeId self, FillHead fill_head)
    : store_(store),
      doubts_(store.doubts()),
      ring_(ring),
      peers_(peers),
      gate_(gate),
      deciders_(deciders),
      self_(self),
      fill_head_(std::move(fill_head)) {}

// ---- answers

// An owner that rebuilds may need this node's records to become complete. If only such owners lack
// the write, no later term can have decided without it, and waiting would never end.
void DoubtResolver::Answered(NodeId from, Partition partition, uint64_t id,
                             const ReplicateReply& reply) {
  Doubt* const doubt = doubts_.Find(partition, id);
  if (doubt == nullptr) return;
  if (reply.refusal == Refusal::kNone) AddOnce(doubt->stored_at, from);
  if (reply.refusal == Refusal::kRebuilding) AddOnce(doubt->rebuilding, from);
  if (reply.refusal == Refusal::kLaterTerm) doubt->is_refused = may_drop_ = true;
  const auto has_answered = [&](NodeId owner) {
    return owner == self_ || IsIn(doubt->stored_at, owner) || IsIn(doubt->rebuilding, owner);
  };
  if (deciders_.AreMajority(partition, {doubt->stored_at.data(), doubt->stored_at.size()}) ||
      std::ranges::all_of(ring_.HoldersOf(partition), has_answered))
    End(partition, id);
}

void DoubtResolver::Answered(NodeId from, uint64_t id, const ReplicateReply& reply) {
  const auto has_it = [&](const auto& each) { return doubts_.Find(each.first, id) != nullptr; };
  const auto found = std::ranges::find_if(doubts_.open(), has_it);
  if (found == doubts_.open().end()) return;
  peers_.LearnActor(from, found->first, reply.actor);
  Answered(from, found->first, id, reply);
}

// The disk names doubts that had ended before a crash. Their term may be over by now.
void DoubtResolver::On(NodeId from, const ReceivedReply& reply) {
  for (const Partition partition : reply.held)
    Answered(from, partition, static_cast<uint64_t>(reply.id), {});
}

void DoubtResolver::End(Partition partition, uint64_t id) {
  doubts_.Remove(partition, id);
  gate_.Release();
}

void DoubtResolver::MakeOverdue(Partition partition, uint64_t id) {
  if (doubts_.Find(partition, id) == nullptr) return;
  for (Doubt& doubt : doubts_.open().at(partition)) doubt.is_overdue |= doubt.id <= id;
  gate_.Discard(partition);
  may_drop_ = true;
  Wake();
}

// ---- sending again

std::vector<Partition> DoubtResolver::GroupOf(Partition partition) {
  std::vector<Partition> group;
  for (const auto& [each, doubts] : doubts_.open()) {
    if (each == partition || !ring_.owners_of_all().empty()) group.push_back(each);
  }
  return group;
}

bool DoubtResolver::HasBlock(Partition partition) {
  return std::ranges::any_of(GroupOf(partition), [this](Partition each) {
    return std::ranges::any_of(doubts_.open().at(each), &Doubt::is_of_block);
  });
}

void DoubtResolver::SendGroup(Partition partition, NodeId owner) {
  const Peers::Whole whole(peers_);
  for (const Partition each : GroupOf(partition)) {
    if (!ring_.Owns(owner, each)) continue;
    std::map<std::pair<Database, std::string_view>, std::vector<Doubt*>> by_key;
    for (Doubt& doubt : doubts_.open().at(each))
      by_key[{doubt.database, doubt.key}].push_back(&doubt);
    for (const auto& [key, of_key] : by_key) {
      Send(owner, each, of_key);
      if (IsPlanted(Mutation::kResolvesKeyByKey)) return;
    }
  }
}

// The first doubt of a key brings its record with the writes of all. The others only follow it.
void DoubtResolver::Send(NodeId owner, Partition partition, std::span<Doubt* const> of_key) {
  Doubt& first = *of_key.front();
  Replicate head{.ref = first.ref(),
                 .epoch = ring_.EpochOf(partition),
                 .target = peers_.ActorAt(owner, partition),
                 .term = first.term};
  PageRanges pages;
  for (const Doubt* const doubt : of_key) {
    head.dots.insert(head.dots.end(), doubt->dots.begin(), doubt->dots.end());
    pages.insert(pages.end(), doubt->pages.begin(), doubt->pages.end());
  }
  std::string copy;
  if (!store_.EncodeCopy(first.ref(), pages, copy)) {
    first.is_overdue = first.is_refused = may_drop_ = true;  // the record is damaged
    return;
  }
  for (Doubt* const doubt : of_key) {
    head.id = RequestId{doubt->id};
    fill_head_(doubt->id, head);
    if (!(doubt == &first ? peers_.Send(owner, ReplicateEncoded{head, copy})
                          : peers_.Send(owner, head))) {
      first.is_too_large = peers_.IsLinked(owner);
      return;
    }
    AddOnce(doubt->sent_again, owner);
    head.dots.clear();
    head.after = first.dots.back();
  }
}

// The dots of one write are consecutive.
void DoubtResolver::AskWhetherReceived(NodeId owner, Partition partition) {
  for (const Doubt& doubt : doubts_.open().at(partition)) {
    const Dot last = doubt.dots.back();
    if (!doubt.is_overdue || doubt.dots.front().actor != last.actor) continue;
    peers_.Send(
        owner,
        AskReceived{.id = RequestId{doubt.id},
                    .writes = {{partition, last.actor, doubt.dots.front().number, last.number}}});
  }
}

// These become plain writes: no message can hold the record, or the other owners are forgotten.
void DoubtResolver::EndUnresolvable() {
  std::set<Partition> ended;
  for (const auto& [partition, doubts] : doubts_.open()) {
    if (!doubts_.IsOverdue(partition) || !store_.Owns(partition) || ended.contains(partition))
      continue;
    if (deciders_.AreMajority(partition, {}) || std::ranges::any_of(doubts, &Doubt::is_too_large)) {
      for (const Partition each : GroupOf(partition)) ended.insert(each);
    }
  }
  for (const Partition partition : ended) {
    while (const Doubt* const doubt = doubts_.LastOf(partition)) End(partition, doubt->id);
  }
}

bool DoubtResolver::OnTime(int64_t now_us) {
  if (now_us < NextDeadline()) return false;
  next_us_ = now_us + kResolvesEveryUs;
  EndUnresolvable();
  std::set<std::pair<Partition, NodeId>> groups;  // by one of their partitions
  for (const auto& [partition, doubts] : doubts_.open()) {
    if (!doubts_.IsOverdue(partition)) continue;
    may_drop_ = true;
    for (const NodeId owner : ring_.HoldersOf(partition)) {
      if (!peers_.IsHealthy(owner) || !store_.Owns(partition)) continue;
      AskWhetherReceived(owner, partition);
      groups.emplace(ring_.owners_of_all().empty() ? partition : 0, owner);
    }
  }
  for (const auto& [partition, owner] : groups) SendGroup(partition, owner);
  const bool has_stale = doubts_.has_stale();
  doubts_.StoreSoon();
  return has_stale;
}

int64_t DoubtResolver::NextDeadline() const {
  return doubts_.empty() && !doubts_.has_stale() ? INT64_MAX : next_us_;
}

// ---- dropping

// A node that was taken out keeps its data, whatever they are.
bool DoubtResolver::MustDrop(Partition partition) {
  const auto is_lost = [&](const Doubt& doubt) {
    return doubt.is_overdue &&
           (doubt.is_refused || (!store_.Owns(partition) && ring_.members().size() > 1));
  };
  const auto found = doubts_.open().find(partition);
  return found != doubts_.open().end() && std::ranges::any_of(found->second, is_lost);
}

std::vector<Partition> DoubtResolver::DropRefused() {
  if (!std::exchange(may_drop_, false)) return {};
  std::set<Partition> lost;
  for (const auto& [partition, doubts] : doubts_.open()) {
    if (lost.contains(partition) || !MustDrop(partition)) continue;
    for (const Partition each : GroupOf(partition)) lost.insert(each);
  }
  // A command that holds a key is still writing it. OnTime tries again.
  const auto is_held = [this](const Doubt& doubt) {
    return store_.page_work().IsHeld(doubt.ref());
  };
  for (const Partition partition : lost) {
    if (std::ranges::any_of(doubts_.open().at(partition), is_held)) return {};
  }
  for (const Partition partition : lost) {
    dropped_ += doubts_.open().at(partition).size();
    store_.DropDoubts(partition);
    gate_.Discard(partition);
  }
  return {lost.begin(), lost.end()};
}

}  // namespace cartwheel::cluster
