#include "cluster/replica/vnodes.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/base/encoding.h"
#include "cluster/base/rendezvous.h"
#include "cluster/base/varint.h"
#include "cluster/record/record_checksum.h"
#include "cluster/replica/vnode_codec.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

using storage::Keyspace;

constexpr std::string_view kActorsPrefix = "actors";
constexpr std::string_view kBehindPrefix = "behind";
constexpr std::string_view kDotsPrefix = "dots";
constexpr std::string_view kDotsEnd = "dott";
constexpr std::string_view kLossesKey = "losses";
constexpr std::string_view kVnodePrefix = "vnode";

// The vnodes are stored when the journal reaches this size. With six bytes a write and 1,024
// vnodes, at most one vnode is stored for every 42 writes, or for every 3 turns if each turn has
// only one write. A longer journal would take up to twice its size in memory.
constexpr uint64_t kMostJournalBytes = 256 << 10;
constexpr uint64_t kBesideEntry = 64;  // about the engine's overhead for a journal entry

constexpr uint64_t kOwnBit = 1 << 15;
constexpr uint64_t kRebuildingBit = 1 << 14;
static_assert(kPartitions <= kRebuildingBit);

std::string KeyOf(std::string_view prefix, Partition partition) {
  std::string key(prefix);
  key.resize(prefix.size() + 2);
  StoreBig<2>(partition, key.data() + prefix.size());
  return key;
}

std::string EntryKey(uint64_t number) {
  std::string key(kDotsPrefix);
  key.resize(kDotsPrefix.size() + 8);
  StoreBig<8>(number, key.data() + kDotsPrefix.size());
  return key;
}

// Returns the partition that `key` names, or nullopt if KeyOf cannot make `key` from `prefix`.
std::optional<Partition> PartitionIn(std::string_view key, std::string_view prefix) {
  if (key.size() != prefix.size() + 2 || !key.starts_with(prefix)) return std::nullopt;
  const auto partition = static_cast<Partition>(LoadBig<2>(key.data() + prefix.size()));
  if (partition >= kPartitions) return std::nullopt;
  return partition;
}

std::string NameOf(Partition partition) {
  return "partition " + std::to_string(partition);
}

}  // namespace

// ---- loading, when the node starts

Vnodes Vnodes::Load(storage::Engine& engine, uint64_t actor_seed,
                    std::vector<std::string>& damage) {
  Vnodes vnodes(engine, actor_seed);
  vnodes.losses_ = vnodes.stored_losses_ =
      ByteReader(engine.Get(Keyspace::kMeta, kLossesKey).value_or("")).U64();
  const std::vector<Partition> damaged = vnodes.LoadVnodes(damage);
  vnodes.LoadActors(damage);
  const bool journal_is_good = vnodes.LoadJournal();
  vnodes.LoadOnlyBehind();
  for (const Partition partition : damaged) {
    vnodes.Rotate(partition);
    vnodes.At(partition).period = kFirstPeriod;
  }
  // The next commit replaces what is damaged, so that the node does not find the same damage when
  // it starts again.
  vnodes.vnodes_due_ = !damaged.empty() || !journal_is_good;
  if (!journal_is_good) {
    damage.emplace_back("the journal of write numbers: all partitions go on under new actors");
    vnodes.RotateAll();
  }
  return vnodes;
}

// Returns the partitions whose stored vnode is damaged.
std::vector<Partition> Vnodes::LoadVnodes(std::vector<std::string>& damage) {
  std::vector<Partition> damaged;
  const auto cursor = engine_->NewCursor(Keyspace::kMeta);
  for (cursor->Seek(kVnodePrefix); cursor->Valid() && cursor->key().starts_with(kVnodePrefix);
       cursor->Next()) {
    const auto partition = PartitionIn(cursor->key(), kVnodePrefix);
    if (!partition) continue;
    Held& held = At(*partition);
    if (!DecodeVnode(cursor->key(), cursor->value(), held.vnode)) {
      damage.push_back(NameOf(*partition) + ": goes on under a new actor");
      damaged.push_back(*partition);
    }
  }
  return damaged;
}

// Runs after LoadVnodes, since the actor table that is stored with a vnode may be the older one.
void Vnodes::LoadActors(std::vector<std::string>& damage) {
  const auto cursor = engine_->NewCursor(Keyspace::kMeta);
  for (cursor->Seek(kActorsPrefix); cursor->Valid() && cursor->key().starts_with(kActorsPrefix);
       cursor->Next()) {
    const auto partition = PartitionIn(cursor->key(), kActorsPrefix);
    if (!partition) continue;
    Held& held = At(*partition);
    ActorTable actors;
    if (!DecodeActors(cursor->key(), cursor->value(), actors)) {
      damage.push_back(NameOf(*partition) + ": one copy of its actors");
    } else if (actors.size() >= held.vnode.actors.size()) {
      held.vnode.actors = std::move(actors);
      held.stored_actors = held.vnode.actors.size();
    }
  }
}

// A release that does not know these entries leaves them, but takes a new actor after a loss.
void Vnodes::LoadOnlyBehind() {
  const auto cursor = engine_->NewCursor(Keyspace::kMeta);
  for (cursor->Seek(kBehindPrefix); cursor->Valid() && cursor->key().starts_with(kBehindPrefix);
       cursor->Next()) {
    const auto partition = PartitionIn(cursor->key(), kBehindPrefix);
    if (!partition) continue;
    const Vnode& vnode = At(*partition).vnode;
    was_behind_.set(*partition);
    only_behind_[*partition] =
        vnode.rebuilding && ByteReader(cursor->value()).Name<ActorId>() == vnode.actor;
  }
}

bool Vnodes::LoadJournal() {
  bool good = true;
  const auto cursor = engine_->NewCursor(Keyspace::kMeta);
  for (cursor->Seek(kDotsPrefix); cursor->Valid() && cursor->key() < kDotsEnd; cursor->Next()) {
    if (cursor->key().size() == kDotsPrefix.size() + 8) {
      next_entry_ = LoadBig<8>(cursor->key().data() + kDotsPrefix.size()) + 1;
    }
    journal_bytes_ += cursor->value().size() + kBesideEntry;
    good = Replay(cursor->key(), cursor->value()) && good;
  }
  return good;
}

bool Vnodes::Replay(std::string_view key, std::string_view bytes) {
  if (bytes.size() < kChecksumBytes) return false;
  const std::string_view covered = bytes.substr(0, bytes.size() - kChecksumBytes);
  const uint64_t stored = LoadLittle<kChecksumBytes>(covered.data() + covered.size());
  if (stored != RecordChecksum(key, covered)) return false;
  const char* at = covered.data();
  const char* const end = at + covered.size();
  while (at != end) {
    if (end - at < 2) return false;
    const uint64_t head = LoadBig<2>(at);
    const bool own = (head & kOwnBit) != 0;
    const auto partition = static_cast<Partition>(head & ~(kOwnBit | kRebuildingBit));
    uint64_t actor_number = 0;
    uint64_t number = 0;
    at = TakeVarint(at + 2, end, actor_number);
    if (at != nullptr) at = TakeVarint(at, end, number);
    if (at == nullptr || partition >= kPartitions) return false;
    Held& held = At(partition);
    const auto actor = held.vnode.actors.ActorOf(actor_number);
    if (!actor) return false;
    held.period = period_;
    if (own) {
      held.vnode.actor = *actor;
      held.vnode.counter = IsPlanted(Mutation::kForgetsNumbers) ? number - 1 : number;
      held.vnode.rebuilding = (head & kRebuildingBit) != 0;
      // All numbers up to this one count as received, also those that were used in failed commits:
      // no node has a write with such a number.
      held.vnode.received.RaiseBase(*actor, number);
    } else {
      held.vnode.received.Add({*actor, number});
    }
  }
  return true;
}

// ---- during a turn

Vnodes::Held& Vnodes::Add(Partition partition) {
  return *(held_[partition] = std::make_unique<Held>());
}

// Mint does not add the vnode's own dots to its received dots. They are added here.
const Vnode& Vnodes::Of(Partition partition) {
  Held& held = At(partition);
  Vnode& vnode = held.vnode;
  if (vnode.counter > held.unstored)
    vnode.received.RaiseBase(vnode.actor, vnode.counter - held.unstored);
  return vnode;
}

void Vnodes::NoteActors(Partition partition) {
  const Held& held = At(partition);
  if (held.vnode.actors.size() != held.stored_actors) grown_.push_back(partition);
}

// The random generator permutes a counter that begins at the seed, so one process never makes the
// same actor twice.
ActorId Vnodes::NewActor() {
  uint64_t actor = 0;
  while (actor == 0) actor = NextRandom(actor_state_);
  return ActorId{actor};
}

Dot Vnodes::Mint(Partition partition, uint64_t count) {
  Held& held = At(partition);
  Vnode& vnode = held.vnode;
  if (vnode.actor == ActorId{}) vnode.actor = NewActor();
  const Dot dot{vnode.actor, vnode.counter + 1};
  vnode.counter += count;
  const Dot first{vnode.actor, dot.number - std::exchange(held.unstored, 0)};
  if (minted_.empty() || minted_.back().first.actor != first.actor)
    minted_.push_back({partition, first});
  NoteOwn(partition);
  return dot;
}

void Vnodes::Receive(Partition partition, Dot dot) {
  Received* const last = received_.empty() ? nullptr : &received_.back();
  if (last != nullptr && last->partition == partition && last->receipt + last->count == receipts_ &&
      dot == Dot{last->first.actor, last->first.number + last->count}) {
    ++last->count;
  } else {
    received_.push_back({partition, dot, receipts_});
  }
  CountReceipt(partition);
}

void Vnodes::Received::AddTo(ReceivedDots& dots) const {
  const uint64_t last = first.number + count - 1;
  if (count == 1) return void(dots.Add(first));
  dots.BaseOf(first.actor) + 1 >= first.number ? dots.RaiseBase(first.actor, last)
                                               : dots.AddAll(first.actor, first.number, last);
}

void Vnodes::ForgetReceiptsSince(uint64_t receipts) {
  while (!received_.empty() && received_.back().receipt >= receipts) received_.pop_back();
  if (received_.empty()) return;
  Received& last = received_.back();
  last.count = std::min(last.count, receipts - last.receipt);
}

bool Vnodes::IsOfTurn(Partition partition, Dot dot) const {
  return std::any_of(received_.rbegin(), received_.rend(), [&](const Received& each) {
    return each.partition == partition && each.first.actor == dot.actor &&
           dot.number >= each.first.number && dot.number < each.first.number + each.count;
  });
}

DotList Vnodes::ReceivedOf(Partition partition, const DotList& dots) {
  DotList received;
  for (const Dot dot : dots) {
    if (HasReceived(partition, dot)) received.push_back(dot);
  }
  return received;
}

ReceivedDots Vnodes::ReceivedWithTurn(Partition partition) {
  ReceivedDots received = Of(partition).received;
  for (const Received& each : received_) {
    if (each.partition == partition) each.AddTo(received);
  }
  return received;
}

void Vnodes::NoteOwn(Partition partition) {
  const Vnode& vnode = At(partition).vnode;
  Note(partition, {vnode.actor, vnode.counter}, 1,
       kOwnBit | (vnode.rebuilding ? kRebuildingBit : 0));
}

[[gnu::flatten]] void Vnodes::Note(Partition partition, Dot first, uint64_t count, uint64_t flags) {
  char bytes[2 + 2 * kMaxVarintBytes];
  StoreBig<2>(partition | flags, bytes);
  Held& held = At(partition);
  char* const of_number = PutVarint(held.vnode.actors.NumberOf(first.actor), bytes + 2);
  for (uint64_t number = first.number; number < first.number + count; ++number)
    entry_.append(bytes, static_cast<size_t>(PutVarint(number, of_number) - bytes));
  held.period = period_;
  NoteActors(partition);
}

void Vnodes::Rotate(Partition partition) {
  At(partition).vnode.rebuilding = true;
  only_behind_.reset(partition);
  TakeNewActor(partition);
}

void Vnodes::NoteOnlyBehind(Partition partition) {
  storage::Check(IsRebuilding(partition), "a vnode that is behind rebuilds");
  only_behind_.set(partition);
  was_behind_.set(partition);
  Restate(partition);
}

void Vnodes::TakeNewActor(Partition partition) {
  Of(partition);  // called for its effect: the present actor's writes become received dots
  Held& held = At(partition);
  held.vnode.actor = NewActor();
  held.vnode.counter = held.unstored = 0;
  Restate(partition);
}

void Vnodes::TakeNewActors() {
  if (IsPlanted(Mutation::kKeepsActorsAfterLoss)) return;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (held_[partition] != nullptr) TakeNewActor(partition);
  }
}

// Renew and Withdraw remove received dots. The journal can only add dots, so both functions make
// the next commit store the whole vnode.
void Vnodes::Renew(Partition partition) {
  Held& held = At(partition);
  held.vnode.counter = 0;
  held.vnode.received = {};
  held.period = period_;
  vnodes_due_ = true;
  std::erase_if(received_, [&](const Received& each) { return each.partition == partition; });
  ForgetOwnOfTurn(partition);
  Rotate(partition);
}

void Vnodes::Withdraw(Partition partition, std::span<const Dot> dots) {
  Held& held = At(partition);
  ForgetOwnOfTurn(partition);
  TakeNewActor(partition);
  ReceivedDots& received = held.vnode.received;
  for (const Dot dot : dots) {
    if (received.Has(dot) && !received.IsClosed(dot.actor) &&
        !IsPlanted(Mutation::kKeepsUndoneReceived))
      received.RemoveAll(dot.actor, dot.number, dot.number);
  }
  held.period = period_;
  vnodes_due_ = true;
}

// Removes the partition's writes from this turn's journal entry. Otherwise Replay would find an own
// write there when the node starts again, and count all earlier writes of its actor as received.
void Vnodes::ForgetOwnOfTurn(Partition partition) {
  std::string kept;
  const char* const end = entry_.data() + entry_.size();
  for (const char* at = entry_.data(); at != end;) {
    uint64_t unused = 0;
    const char* const next = TakeVarint(TakeVarint(at + 2, end, unused), end, unused);
    if ((LoadBig<2>(at) & ~(kOwnBit | kRebuildingBit)) != partition) kept.append(at, next);
    at = next;
  }
  entry_ = std::move(kept);
}

void Vnodes::JoinReceived(Partition partition, const ReceivedDots& received) {
  Held& held = At(partition);
  held.vnode.received.Join(received);
  held.period = period_;
  vnodes_due_ = true;
  Restate(partition);
}

void Vnodes::RotateAll() {
  if (IsPlanted(Mutation::kKeepsActorsAfterLoss)) return;
  NoteLossOfAll();
  for (Partition partition = 0; partition < kPartitions; ++partition) Rotate(partition);
}

void Vnodes::NoteLossOfAll() {
  if (!IsPlanted(Mutation::kVotesAfterLoss)) ++losses_;
}

void Vnodes::MarkComplete(Partition partition) {
  if (!IsRebuilding(partition)) return;
  At(partition).vnode.rebuilding = false;
  only_behind_.reset(partition);
  Restate(partition);
}

void Vnodes::MarkAllComplete() {
  for (Partition partition = 0; partition < kPartitions; ++partition) MarkComplete(partition);
}

ActorId Vnodes::ActorOf(Partition partition) {
  Vnode& vnode = At(partition).vnode;
  if (vnode.actor == ActorId{}) {
    vnode.actor = NewActor();
    Restate(partition);
  }
  return vnode.actor;
}

bool Vnodes::IsBehind(Partition partition, Dot dot) const {
  const Held* const held = held_[partition].get();
  return held != nullptr && dot.actor == held->vnode.actor && dot.number > held->vnode.counter;
}

bool Vnodes::IsBehind(Partition partition, const Context& context) const {
  const Held* const held = held_[partition].get();
  return held != nullptr && context.Highest(held->vnode.actor) > held->vnode.counter;
}

// ---- the end of a turn

void Vnodes::Stage() {
  if (losses_ != stored_losses_) {
    scratch_.clear();
    ByteWriter(scratch_).U64(losses_);
    engine_->PutRemains(Keyspace::kMeta, kLossesKey, scratch_);
  }
  for (const Received& each : received_) Note(each.partition, each.first, each.count, 0);
  // These notes follow the turn's writes, since Replay takes a vnode's state from its last own
  // note.
  for (const Partition partition : restated_) {
    NoteOwn(partition);
    if (was_behind_[partition]) StageOnlyBehind(partition);
  }
  StageActors();
  if (entry_.empty()) return;
  if (vnodes_due_ || journal_bytes_ + entry_.size() > kMostJournalBytes) StageVnodes();
  // A new journal uses the keys of the last one again, whose entries so leave the memory.
  const std::string key = EntryKey(vnodes_staged_ ? 0 : next_entry_);
  char checksum[kChecksumBytes];
  StoreLittle<kChecksumBytes>(RecordChecksum(key, entry_), checksum);
  entry_.append(checksum, kChecksumBytes);
  // A new state stays due until it is stored. So a full disk has to take it, or every turn fails.
  restated_.empty() ? engine_->Put(Keyspace::kMeta, key, entry_)
                    : engine_->PutRemains(Keyspace::kMeta, key, entry_);
}

void Vnodes::StageOnlyBehind(Partition partition) {
  const std::string key = KeyOf(kBehindPrefix, partition);
  if (!only_behind_[partition]) return engine_->Delete(Keyspace::kMeta, key);
  scratch_.clear();
  ByteWriter(scratch_).Name(At(partition).vnode.actor);
  engine_->Put(Keyspace::kMeta, key, scratch_);
}

void Vnodes::StageActors() {
  for (const Partition partition : grown_) {
    const Held& held = At(partition);
    const std::string key = KeyOf(kActorsPrefix, partition);
    EncodeActors(key, held.vnode.actors, scratch_);
    engine_->Put(Keyspace::kMeta, key, scratch_);
  }
}

// Adds the changed vnodes to the batch, and deletes the journal. This turn's entry begins the new
// journal, and the dots that it notes as received are not in the vnodes yet. So a vnode that has
// changed in this period is stored again at the end of the next period.
void Vnodes::StageVnodes() {
  vnodes_staged_ = true;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (held_[partition] == nullptr || held_[partition]->period + 1 < period_) continue;
    const std::string key = KeyOf(kVnodePrefix, partition);
    EncodeVnode(key, Of(partition), scratch_);
    engine_->Put(Keyspace::kMeta, key, scratch_);
  }
  engine_->DeleteRange(Keyspace::kMeta, kDotsPrefix, kDotsEnd);
}

void Vnodes::ForgetMinted() {
  for (const auto& [partition, first] : minted_) {
    Held& held = At(partition);
    Vnode& vnode = held.vnode;
    if (vnode.actor == first.actor)
      held.unstored = std::max(held.unstored, vnode.counter + 1 - first.number);
    const uint64_t base = vnode.received.BaseOf(first.actor);
    if (base >= first.number && !vnode.received.IsClosed(first.actor))
      vnode.received.RemoveAll(first.actor, first.number, base);
  }
}

void Vnodes::Settle(bool committed) {
  if (committed) {
    stored_losses_ = losses_;
    restated_.clear();  // if the commit fails, the list stays for the next commit
    if (vnodes_staged_) {
      vnodes_due_ = false;
      journal_bytes_ = next_entry_ = 0;
      ++period_;
    }
    journal_bytes_ += entry_.size() + kBesideEntry;
    if (!entry_.empty()) ++next_entry_;
    for (const Partition partition : grown_) {
      Held& held = At(partition);
      held.stored_actors = held.vnode.actors.size();
    }
    for (const Received& each : received_) each.AddTo(At(each.partition).vnode.received);
  }
  if (!committed) ForgetMinted();
  // After a failed commit nothing stored names the new actors, and NoteActors lists them again. If
  // they stayed due, a full disk would fail each later turn, with its answers to peers.
  grown_.clear();
  vnodes_staged_ = false;
  minted_.clear();
  received_.clear();
  entry_.clear();
}

std::optional<ActorsEntry> ReadActorsEntry(std::string_view key, std::string_view value) {
  ActorsEntry entry;
  if (const auto partition = PartitionIn(key, kActorsPrefix)) {
    entry.partition = *partition;
    entry.damaged = !DecodeActors(key, value, entry.actors);
    return entry;
  }
  if (const auto partition = PartitionIn(key, kVnodePrefix)) {
    Vnode vnode;
    entry.partition = *partition;
    entry.damaged = !DecodeVnode(key, value, vnode);
    entry.actors = std::move(vnode.actors);
    return entry;
  }
  return std::nullopt;
}

}  // namespace cartwheel::cluster
