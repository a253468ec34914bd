#include "cluster/repair/shared_eviction.h"

#include <algorithm>

#include "cluster/base/rendezvous.h"
#include "cluster/record/store_key.h"

namespace cartwheel::cluster {
namespace {

// The keys of the items are views into `doomed`.
std::vector<Evict::Item> ItemsOf(const std::vector<Evictor::Doomed>& doomed) {
  std::vector<Evict::Item> items(doomed.size());
  for (size_t i = 0; i < doomed.size(); ++i) {
    items[i].ref = {doomed[i].database, doomed[i].key};
    for (const Dot dot : doomed[i].dots) items[i].dots.push_back(dot);
  }
  return items;
}

std::vector<Evictor::Doomed> DoomedOf(const std::vector<Evict::Item>& items) {
  std::vector<Evictor::Doomed> doomed;
  doomed.reserve(items.size());
  for (const auto& [ref, dots] : items)
    doomed.push_back({ref.database, std::string(ref.key), dots});
  return doomed;
}

uint64_t ColdnessIn(Replica& store, const Evictor::Doomed& doomed, Time now) {
  const uint64_t hash = UseHashOf(KeyRef{doomed.database, doomed.key});
  return store.evictor().usage().ColdnessOf(hash, now.unix_ms);
}

// Turns the eviction of a key into a write: gives it a dot, and adds a hint for each of `owners`.
// Its tombstone then stays until they all have it. Without that, an owner that misses the eviction
// would keep the value even after a client's DEL, which finds no key here and so writes nothing.
// Returns the dot, or nullopt if the record is damaged or absent.
std::optional<Dot> OweAsWrite(Replica& store, const KeyRef& ref, const Ring::Nodes& owners,
                              int64_t now_ms) {
  RecordStore& records = store.records();
  StoredRecord record;
  EncodeStoreKey(ref, record.store_key);
  records.LoadToChange(record);
  if (record.state != StoredRecord::State::kSound) return std::nullopt;
  const Dot dot = records.vnodes().Mint(record.partition());
  NoteDeletion(record.container, dot);
  records.Save(record, now_ms);
  for (const NodeId owner : owners) store.foreign().AddHint(owner, ref, {&dot, 1}, now_ms);
  return dot;
}

}  // namespace

// The tombstones of evicted keys are soon forgotten. So they count as free room, unless the node is
// completely full.
void SharedEviction::SetNeed(const Need& need, int64_t now_us) {
  const bool needed = need_.bytes > 0;
  need_ = need;
  if (!need.is_full) need_.bytes -= static_cast<int64_t>(left_bytes_);
  const bool needs = evicts() && need_.bytes > 0;
  if (!needs || !needed) progress_us_ = now_us;
  if (!needs) {
    is_stuck_ = false;
    return;
  }
  Wake(std::max(step_us_, now_us));
}

void SharedEviction::PeerUp(NodeId peer, int64_t now_us) {
  for (UnconfirmedEvictions::Eviction& lost : unconfirmed_.Take(peer))
    Tell(peer, {lost.partition, std::move(lost.keys)}, {}, now_us);
}

void SharedEviction::RingChanged(const PartitionSet& changed) {
  for (const NodeId receiver : unconfirmed_.Receivers()) {
    if (!peers_.IsMember(receiver)) unconfirmed_.Take(receiver);
  }
  asked_.clear();
  uses_.clear();
  std::erase_if(left_, [&](const auto& of_partition) {
    const auto& [partition, left] = of_partition;
    if (!changed[partition]) return false;
    left_keys_ -= left.size();
    for (const Left& each : left) left_bytes_ -= each.bytes;
    return true;
  });
}

// Returns the first owner that is this node or a healthy peer, or kNoNode if there is none. An
// owner that has never had a link to this node does not count as healthy.
NodeId SharedEviction::ChooserOf(Partition partition) const {
  for (const NodeId owner : ring_.OwnersOf(partition)) {
    if (owner == self_ || peers_.IsHealthy(owner)) return owner;
  }
  return kNoNode;
}

bool SharedEviction::OnTime(Time now) {
  const int64_t now_us = now.monotonic_us;
  if (now_us < next_us_) return false;
  next_us_ = INT64_MAX;
  if (now_us >= tell_us_) TellUses();
  Wake(tell_us_);
  bool changed = now_us >= forget_us_ && ForgetLeft(now);
  Wake(forget_us_);
  const bool needs = evicts() && need_.bytes > 0;
  if (!needs) return changed;
  if (now_us < step_us_) {
    Wake(step_us_);
    return changed;
  }
  step_us_ = now_us + options_.step_every_us;
  Wake(step_us_);
  DropLate(now_us);
  if (LetOldKeysGo(now) > 0) return true;
  changed = Ask(now) || changed;
  const bool alone = need_.is_full && now_us - progress_us_ >= options_.alone_after_us;
  if (alone) {
    const size_t gone = DecideAlone(now);
    is_stuck_ = gone == 0;
    changed = changed || gone > 0;
  }
  return changed;
}

void SharedEviction::DropLate(int64_t now_us) {
  totals_.unanswered += std::erase_if(
      asked_, [now_us](const auto& asked) { return now_us >= asked.second.until_us; });
}

// Returns a partition that this node owns and that does not move, or nullopt if it finds none. The
// choice is random, so that all keys have the same chance. If the policy evicts only keys with an
// expiry and the last choice found no key, it prefers a partition that has a key with an expiry.
std::optional<Partition> SharedEviction::NextPartition() {
  const auto may_evict_in = [this](Partition partition) {
    return ring_.Owns(self_, partition) && !ring_.IsMoving(partition);
  };
  const uint64_t random = NextRandom(random_state_);
  if (found_none_ && TakesOnlyWhatExpires(terms_.policy)) {
    const auto partition = store_.evictor().PartitionNextToExpire(random);
    if (partition && may_evict_in(*partition)) return partition;
  }
  constexpr int kTries = 64;
  for (int i = 0; i < kTries; ++i) {
    const auto partition = static_cast<Partition>(NextRandom(random_state_) % kPartitions);
    if (may_evict_in(partition)) return partition;
  }
  return std::nullopt;
}

// Asks the choosers of random partitions to evict keys. It asks for only 1/N of the bytes that this
// node needs, since the other owners ask too. Returns whether keys were evicted here at once.
bool SharedEviction::Ask(Time now) {
  uint64_t asked_bytes = 0;
  for (const auto& [id, asked] : asked_) asked_bytes += asked.bytes;
  const auto share = std::max<uint64_t>(static_cast<uint64_t>(need_.bytes) / ring_.copies(), 1);
  bool changed = false;
  for (size_t i = 0; i < options_.requests_a_step && asked_bytes < share; ++i) {
    if (asked_.size() >= options_.most_requests) break;
    const auto partition = NextPartition();
    if (!partition) break;
    const uint64_t bytes = std::min(options_.bytes_a_request, share - asked_bytes);
    asked_bytes += bytes;
    const NodeId chooser = ChooserOf(*partition);
    if (chooser == self_) {
      changed = Decide(*partition, bytes, kNoNode, {}, now) > 0 || changed;
      continue;
    }
    const EvictRequest request{.id = RequestId{next_id_++},
                               .partition = *partition,
                               .epoch = ring_.EpochOf(*partition),
                               .bytes = bytes};
    if (!peers_.outbox().HasRoom(chooser) || !peers_.Send(chooser, request)) continue;
    asked_[request.id] = {.bytes = bytes, .until_us = now.monotonic_us + options_.answer_within_us};
    ++totals_.requests;
  }
  return changed;
}

bool SharedEviction::MayDecide(Partition partition, uint64_t epoch) const {
  return evicts() && ring_.Owns(self_, partition) && ring_.EpochOf(partition) == epoch &&
         !ring_.IsMoving(partition);
}

// Serves another owner's request at once, without a queue. A request that this node may not serve
// gets no answer, and times out at its sender.
void SharedEviction::On(NodeId from, const EvictRequest& message, Time now) {
  if (!ring_.Owns(from, message.partition)) return;
  if (!MayDecide(message.partition, message.epoch)) return;
  ++totals_.served;
  Decide(message.partition, message.bytes, from, message.id, now);
}

SharedEviction::Choice SharedEviction::Choose(Partition partition, uint64_t bytes, Time now) {
  return {partition, store_.evictor().Choose(partition, terms_, bytes, options_.most_keys,
                                             random_state_, now.unix_ms)};
}

// In a partition with few keys, even the coldest (least used) key may be in frequent use. So this
// function also looks at the next partitions of which this node is the chooser. It leaves only the
// coldest of all these keys in `choice`, which may then name another partition.
void SharedEviction::LookFurther(Choice& choice, uint64_t bytes, Time now) {
  const Partition first = choice.partition;
  auto& doomed = choice.doomed;
  size_t found = doomed.size();
  uint64_t coldest = doomed.empty() ? 0 : ColdnessIn(store_, doomed.front(), now);
  doomed.resize(std::min<size_t>(doomed.size(), 1));
  const size_t most_partitions = 8 * terms_.samples;
  for (size_t i = 1; i < most_partitions && found < terms_.samples; ++i) {
    const auto next = static_cast<Partition>((first + i) % kPartitions);
    if (!MayDecide(next, ring_.EpochOf(next)) || ChooserOf(next) != self_) continue;
    Choice other = Choose(next, bytes, now);
    if (other.doomed.empty()) continue;
    found += other.doomed.size();
    const uint64_t coldness = ColdnessIn(store_, other.doomed.front(), now);
    if (!doomed.empty() && coldness <= coldest) continue;
    other.doomed.resize(1);
    choice = std::move(other);
    coldest = coldness;
  }
}

// Chooses keys, tells the other owners, and evicts the keys here. `asker` and `id` name the request
// that this answers, or are empty if there is none. Returns how many keys were evicted here.
size_t SharedEviction::Decide(Partition partition, uint64_t bytes, NodeId asker, RequestId id,
                              Time now) {
  Choice choice = Choose(partition, bytes, now);
  const bool may_look = GoesByUse(terms_.policy) && !TakesOnlyWhatExpires(terms_.policy);
  if (may_look && choice.doomed.size() < terms_.samples) LookFurther(choice, bytes, now);
  const auto& [of, doomed] = choice;
  found_none_ = doomed.empty();
  totals_.chosen += doomed.size();
  OweIfMissed(choice, now.unix_ms);
  TellOwners(choice, asker, id, now.monotonic_us);
  const size_t gone = LetGo(of, ItemsOf(doomed), now);
  totals_.by_self += gone;
  return gone;
}

void SharedEviction::OweIfMissed(const Choice& choice, int64_t now_ms) {
  Ring::Nodes others = ring_.OwnersEverywhereOf(choice.partition);
  others.erase(std::ranges::find(others, self_));
  const auto misses_it = [&](NodeId owner) {
    return !peers_.IsHealthy(owner) && !WillCompare(owner, choice.partition);
  };
  if (std::ranges::none_of(others, misses_it)) return;
  for (const Evictor::Doomed& each : choice.doomed) {
    const auto dot = OweAsWrite(store_, {each.database, each.key}, others, now_ms);
    if (!dot) continue;
    for (const NodeId owner : others) absences_.NoteMissed(owner, choice.partition, *dot);
  }
}

// Whether the absent owner is surely behind the horizon. Then it compares its keys when it is back,
// and needs no hints of evictions. Its last report is no proof, as it may have received more since.
// The proof is that the horizon covers a write which the owner is known to have missed.
bool SharedEviction::WillCompare(NodeId owner, Partition partition) const {
  const std::optional<Dot> missed = absences_.FirstMissedBy(owner, partition);
  return missed && horizons_.Covers(partition, *missed);
}

// Sends the choice to the other owners whose links have room. The node that has asked always gets
// an answer. It is empty if no key was chosen, if that node does not own the chosen partition, or
// if its link has no room.
void SharedEviction::TellOwners(const Choice& choice, NodeId asker, RequestId id, int64_t now_us) {
  const auto tell = [&](NodeId owner) {
    if (owner != self_ && !choice.doomed.empty() && peers_.outbox().HasRoom(owner))
      Tell(owner, choice, owner == asker ? std::exchange(id, {}) : RequestId{}, now_us);
  };
  std::ranges::for_each(ring_.HoldersOf(choice.partition), tell);
  std::ranges::for_each(ring_.FarHoldersOf(choice.partition), tell);
  if (id != RequestId{}) Tell(asker, {.partition = choice.partition, .doomed = {}}, id, now_us);
}

void SharedEviction::Tell(NodeId owner, const Choice& choice, RequestId id, int64_t now_us) {
  const auto& [partition, doomed] = choice;
  peers_.Send(owner, Evict{.id = id,
                           .partition = partition,
                           .epoch = ring_.EpochOf(partition),
                           .items = ItemsOf(doomed)});
  if (!doomed.empty() && peers_.health().Answers(owner))
    unconfirmed_.Add(owner, {now_us, partition, doomed});
}

// Evicts keys at this node only, and returns how many. The other owners are not told: they may not
// need room, and asking the choosers has brought nothing.
size_t SharedEviction::DecideAlone(Time now) {
  constexpr size_t kTries = 64;
  size_t gone = 0;
  for (size_t i = 0; i < kTries && need_.bytes > 0; ++i) {
    const auto partition = NextPartition();
    if (!partition) break;
    const int64_t last_progress_us = progress_us_;
    gone += DecideAloneIn(*partition, now);
    // Evicting alone does not count as progress, so the node goes on alone until a shared eviction
    // makes room here again.
    progress_us_ = last_progress_us;
  }
  return gone;
}

size_t SharedEviction::DecideAloneIn(Partition partition, Time now) {
  const auto doomed = store_.evictor().Choose(partition, terms_, options_.bytes_a_request,
                                              options_.most_keys, random_state_, now.unix_ms);
  found_none_ = doomed.empty();
  const size_t gone = LetGo(partition, ItemsOf(doomed), now);
  totals_.alone += gone;
  return gone;
}

// Evicts keys, at this node only, from replicas that rebuild behind the horizon and still hold old
// records. Asking would not help: the chooser would pick keys that such a replica lacks so far.
size_t SharedEviction::LetOldKeysGo(Time now) {
  if (horizons_.empty()) return 0;
  size_t gone = 0;
  for (size_t i = 0; i < options_.requests_a_step && need_.bytes > 0; ++i) {
    const auto partition = NextPartition();
    if (partition && !store_.IsComplete(*partition) &&
        store_.records().HoldsEarlierRecords(*partition) &&
        horizons_.IsBehind(*partition, store_.vnodes().Of(*partition).received))
      gone += DecideAloneIn(*partition, now);
  }
  return gone;
}

Floor SharedEviction::FloorOf(Partition partition) {
  Floor floor = collector_.FloorOf(partition);
  floor.ForgetFormer();
  return floor;
}

void SharedEviction::On(NodeId from, const Evict& message, Time now) {
  asked_.erase(message.id);
  if (!evicts()) return;  // the operator has configured this node to evict nothing
  if (!ring_.Keeps(from, message.partition)) return;
  if (!ring_.Owns(self_, message.partition)) return;
  if (ring_.EpochOf(message.partition) != message.epoch) return;
  if (message.id != RequestId{}) found_none_ = message.items.empty();
  // This node also keeps the eviction for the other owners, to repeat it on a new link. An owner
  // that has missed it may come back and read from this node before its link to the chooser is up.
  // The chooser may notice an absence later than this node, and keeps no hints until then. It needs
  // a few unanswered pings at most.
  constexpr int64_t kChooserNoticesUs = 3 * kSecondUs;
  const PeerHealth& health = peers_.health();
  for (const NodeId owner : ring_.HoldersOf(message.partition)) {
    const bool may_seem_present =
        health.Answers(owner) || now.monotonic_us < health.HeardAt(owner) + kChooserNoticesUs;
    if (owner != from && owner != self_ && may_seem_present && !message.items.empty())
      unconfirmed_.Add(owner, {now.monotonic_us, message.partition, DoomedOf(message.items)});
  }
  const size_t gone = LetGo(message.partition, message.items, now);
  totals_.by_others += gone;
  totals_.passed_over += message.items.size() - gone;
}

size_t SharedEviction::LetGo(Partition partition, const std::vector<Evict::Item>& items, Time now) {
  if (items.empty()) return 0;
  const Floor floor = FloorOf(partition);
  size_t gone = 0;
  for (const auto& [ref, dots] : items) {
    auto [evicted, context_bytes] = store_.evictor().LetGo(ref, dots, floor, now.unix_ms);
    if (context_bytes > 0) Remember(partition, ref, context_bytes, now.monotonic_us);
    if (!evicted) continue;
    ++gone;
    need_.bytes -= static_cast<int64_t>(evicted->bytes);
    evicted_.push_back(*std::move(evicted));
  }
  collector_.TellSoon(partition);
  if (gone > 0) {
    progress_us_ = now.monotonic_us;
    is_stuck_ = false;
  }
  return gone;
}

// ---- the tombstones of evicted keys, which are forgotten when all owners have their writes

void SharedEviction::Remember(Partition partition, const KeyRef& ref, uint64_t bytes,
                              int64_t now_us) {
  if (left_keys_ >= options_.most_left) return;
  left_[partition].push_back({ref.database, std::string(ref.key), bytes});
  ++left_keys_;
  left_bytes_ += bytes;
  if (forget_us_ == INT64_MAX) forget_us_ = now_us + options_.forgets_every_us;
  Wake(forget_us_);
}

// Forgets tombstones of evicted keys, and returns whether it forgot any. Within a partition, older
// tombstones can mostly be forgotten first. So at the first one that has to stay, the function
// moves that one to the back of the queue, and goes on with the next partition.
bool SharedEviction::ForgetLeft(Time now) {
  size_t looks = options_.forgets_keys;
  bool changed = false;
  for (size_t partitions = left_.size(); partitions > 0 && looks > 0; --partitions) {
    auto at = left_.lower_bound(next_left_);
    if (at == left_.end()) at = left_.begin();
    auto& [partition, keys] = *at;
    next_left_ = static_cast<Partition>(partition + 1);
    const Floor floor = FloorOf(partition);
    while (!keys.empty() && looks > 0) {
      --looks;
      const Left& left = keys.front();
      if (!store_.evictor().ForgetDeletion({left.database, left.key}, floor)) {
        keys.push_back(std::move(keys.front()));
        keys.pop_front();
        break;
      }
      changed = true;
      --left_keys_;
      left_bytes_ -= left.bytes;
      keys.pop_front();
    }
    keys.empty() ? void(left_.erase(at)) : collector_.TellSoon(partition);
  }
  forget_us_ = left_.empty() ? INT64_MAX : now.monotonic_us + options_.forgets_every_us;
  return changed;
}

// ---- uses

void SharedEviction::NoteUse(const KeyRef& ref, Time now) {
  if (!store_.evictor().NoteUse(ref, now.unix_ms)) return;
  std::string store_key;
  EncodeStoreKey(ref, store_key);
  const Partition partition = PartitionOf(DecodeStoreKey(store_key)->slot);
  const uint64_t hash = UseHashOf(store_key);
  const uint8_t level = store_.evictor().usage().LevelOf(hash, now.unix_ms);
  // A key reaches this LFU level after about thirty uses. From then on all owners are told of its
  // uses, not only the chooser, so that OBJECT FREQ shows a hot key at any node.
  constexpr uint8_t kHotLevel = 8;
  const NodeId chooser = ChooserOf(partition);
  // Each region has its own chooser, whose evictions apply in all regions. So each needs the uses.
  const auto chooses = [&](NodeId owner) {
    if (!peers_.latency().IsFar(owner)) return owner == chooser;
    return std::ranges::any_of(ring_.regions(), [&](const Ring::Region& region) {
      return !region.holders[partition].empty() && region.holders[partition].front() == owner;
    });
  };
  for (const NodeId owner : ring_.OwnersEverywhereOf(partition)) {
    if (owner == self_ || (level < kHotLevel && !chooses(owner))) continue;
    auto& waiting = uses_[owner];
    if (waiting.size() >= options_.most_uses) {
      ++totals_.uses_dropped;
      continue;
    }
    waiting.push_back({.hash = hash, .level = level});
    if (tell_us_ == INT64_MAX) tell_us_ = now.monotonic_us + options_.tells_uses_every_us;
    Wake(tell_us_);
  }
}

void SharedEviction::TellUses() {
  tell_us_ = INT64_MAX;
  for (auto& [node, keys] : std::exchange(uses_, {})) {
    if (!peers_.outbox().HasRoom(node)) continue;
    totals_.uses_told += keys.size();
    peers_.Send(node, Used{.keys = std::move(keys)});
  }
}

void SharedEviction::On(NodeId, const Used& message, Time now) {
  for (const auto& [hash, level] : message.keys)
    store_.evictor().usage().Heard(hash, level, now.unix_ms);
}

void SharedEviction::TellRestored(const KeyRef& ref, const UsageSketch::Earlier& use) {
  for (const NodeId owner : ring_.OwnersOf(PartitionOfKey(ref.key))) {
    if (owner != self_ && peers_.outbox().HasRoom(owner))
      peers_.Send(owner, UsedEarlier{UseHashOf(ref), use.idle_s, use.frequency});
  }
}

void SharedEviction::On(NodeId, const UsedEarlier& message, Time now) {
  store_.evictor().ExpectRestored(message.hash, {message.idle_s, message.frequency}, now.unix_ms);
}

}  // namespace cartwheel::cluster
