#include "cluster/repair/actor_retirement.h"

#include <algorithm>
#include <utility>

#include "cluster/record/retraction.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// Adds the actors that the first tombstones of pages and roots name. A hinted page comes without
// dots (docs/internals/versions.md: R8), so a stand-in's actor may be known from nowhere else.
void AddActorsOfTombstones(RecordStore& records, Partition partition, std::set<ActorId>& actors) {
  constexpr size_t kMostLoaded = 16;
  size_t loaded = 0;
  StoredRecord record;
  for (const std::string_view store_key : records.tombstones().Take(partition)) {
    records.tombstones().Note(partition, store_key);
    if (++loaded > kMostLoaded) continue;
    record.store_key = store_key;
    records.Load(record);
    const bool is_paged = record.is_page() || record.container.paging;
    if (record.state != StoredRecord::State::kSound || !is_paged) continue;
    for (const Context::Interval& each : record.container.context.intervals()) {
      if (each.actor != kRetractions) actors.insert(each.actor);
    }
  }
}

}  // namespace

bool ActorRetirement::OnTime(int64_t now_us) {
  if (now_us < next_us_) return false;
  next_us_ = now_us + options_.every_us;
  if (!waiting_.empty()) Abandon();  // a member has not answered in the last round
  asked_ = FindAll();
  if (asked_.empty()) {
    passed_.clear();
    return false;
  }
  round_ = RequestId{static_cast<uint64_t>(round_) + 1};
  const AskFormer question = Question();
  for (const AskFormer::Actor& asked : question.actors) {
    if (IsKept(asked)) asked_.erase(asked.partition);
  }
  for (const Member& member : ring_.members()) {
    if (member.node == self_) continue;
    if (!peers_.Send(member.node, question)) {
      Abandon();
      return false;
    }
    waiting_.insert(member.node);
  }
  return waiting_.empty() && EndRound();
}

// ---- the node that asks

std::optional<std::vector<const OwnerWord*>> ActorRetirement::WordsOfOthers(
    Partition partition) const {
  std::vector<const OwnerWord*> words;
  for (const NodeId owner : ring_.OwnersEverywhereOf(partition)) {
    if (owner == self_) continue;
    const OwnerWord* const word = collector_.LastWordOf(partition, owner);
    if (word == nullptr || word->rebuilding) return std::nullopt;
    words.push_back(word);
  }
  return words;
}

// Returns the actors that might be closed: no owner writes as them, and all owners have received
// the same writes of them. Returns none unless this node is the partition's first owner, all owners
// are complete, and the partition does not move.
ActorRetirement::Actors ActorRetirement::FindIn(Partition partition) const {
  const auto owners = ring_.OwnersOf(partition);
  const bool asks = !owners.empty() && owners.front() == self_ &&
                    !ring_.IsMovingAnywhere(partition) && store_.IsComplete(partition);
  const auto words = asks ? WordsOfOthers(partition) : std::nullopt;
  if (!words) return {};
  const Vnode& vnode = store_.vnodes().Of(partition);
  std::set<ActorId> known(std::from_range, vnode.received.actors());
  // To keep a round short, a quarter of the partitions have their turn, for two rounds in a row.
  if ((next_us_ / options_.every_us / 2 + partition) % 4 == 0)
    AddActorsOfTombstones(store_.records(), partition, known);
  Actors found;
  for (const ActorId actor : known) {
    const bool is_present =
        actor == vnode.actor || std::ranges::any_of(*words, [actor](const OwnerWord* word) {
          return word->actor == actor;
        });
    const bool is_same = std::ranges::all_of(*words, [&](const OwnerWord* word) {
      return word->received.IsSameOf(actor, vnode.received);
    });
    const bool is_former = !is_present && !vnode.received.IsClosed(actor);
    if (is_former && is_same && found.size() < options_.most_actors) found.push_back(actor);
  }
  return found;
}

ActorRetirement::Found ActorRetirement::FindAll() const {
  Found found;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    Actors actors = FindIn(partition);
    if (!actors.empty()) found.emplace(partition, std::move(actors));
  }
  return found;
}

AskFormer ActorRetirement::Question() const {
  AskFormer question{.id = round_};
  for (const auto& [partition, actors] : asked_) {
    for (const ActorId actor : actors) {
      question.actors.push_back({partition, ring_.EpochOf(partition), actor});
    }
  }
  return question;
}

void ActorRetirement::Abandon() {
  waiting_.clear();
  asked_.clear();
  passed_.clear();
}

void ActorRetirement::PeerDown(NodeId) {
  Abandon();
}

void ActorRetirement::RingChanged(const PartitionSet& changed) {
  for (Found* found : {&asked_, &passed_}) {
    std::erase_if(*found, [&](const auto& entry) { return changed[entry.first]; });
  }
}

bool ActorRetirement::On(NodeId from, const FormerReply& message) {
  if (message.id != round_ || waiting_.erase(from) == 0) return false;
  for (const Partition partition : message.kept) asked_.erase(partition);
  return waiting_.empty() && EndRound();
}

// Ends a round in which all members have answered. The actors to which no member has objected pass
// the round. A partition's actors are closed when they have passed two rounds in a row, and FindIn
// still finds the same ones. Returns whether any actor was closed.
bool ActorRetirement::EndRound() {
  const Found before = std::exchange(passed_, std::exchange(asked_, {}));
  bool changed = false;
  for (auto entry = passed_.begin(); entry != passed_.end();) {
    const auto& [partition, actors] = *entry;
    const auto earlier = before.find(partition);
    const bool twice = earlier != before.end() && earlier->second == actors;
    const bool now = twice || IsPlanted(Mutation::kClosesUnasked);
    if (!now || FindIn(partition) != actors) {
      ++entry;
      continue;
    }
    Close(partition, actors);
    changed = true;
    entry = passed_.erase(entry);
  }
  return changed;
}

void ActorRetirement::Close(Partition partition, const Actors& actors) {
  ReceivedDots closed;
  for (const ActorId actor : actors) closed.Close(actor);
  store_.vnodes().JoinReceived(partition, closed);
  collector_.TellSoon(partition);
  closed_ += actors.size();
}

// ---- the node that is asked

bool ActorRetirement::IsKept(const AskFormer::Actor& asked) const {
  if (IsPlanted(Mutation::kClosesUnasked)) return false;
  return asked.epoch != ring_.EpochOf(asked.partition) || !cleanup_.IsDrained() ||
         logged_[asked.partition] || store_.vnodes().Of(asked.partition).actor == asked.actor;
}

bool ActorRetirement::On(NodeId from, const AskFormer& message) {
  FormerReply reply{.id = message.id};
  std::set<Partition> kept;
  bool changed = false;
  for (const AskFormer::Actor& asked : message.actors) {
    if (!IsKept(asked)) continue;
    kept.insert(asked.partition);
    const bool is_own = store_.vnodes().Of(asked.partition).actor == asked.actor;
    const bool is_owner = ring_.Owns(self_, asked.partition) || ring_.IsMoving(asked.partition);
    if (!is_own || is_owner || !cleanup_.IsDrained()) continue;
    store_.vnodes().Renew(asked.partition);
    changed = true;
  }
  reply.kept.assign(kept.begin(), kept.end());
  peers_.Send(from, reply);
  return changed;
}

}  // namespace cartwheel::cluster
