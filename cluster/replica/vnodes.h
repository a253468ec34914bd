// The vnodes of this node, and how they are kept on disk without being stored with every record.
//
// A write changes its vnode by one dot. Storing the vnode each time would double the writes. So a
// turn stores the dots of all its writes as one entry of a journal, about six bytes a write. When
// the journal is large, one batch stores the vnodes that have changed and deletes the journal. A
// node that starts loads the stored vnodes and replays the journal. The keyspace kMeta holds:
//
//   "vnode" u16 partition    vnode_codec.h
//   "actors" u16 partition   vnode_codec.h
//   "behind" u16 partition   u64 actor: the vnode is only behind, while it has this actor
//   "losses"                 u64 how often the whole disk has lost writes
//   "dots" u64 number        a journal entry. For each write: u16 partition (top bit: the vnode's
//                            own write; next bit: the vnode rebuilds), varint actor number,
//                            varint write number. Then a u32 checksum seeded with the key.
// An own write also gives the vnode's actor, counter and rebuild flag at that time. So if these
// change without a write, the journal gets their new values in the form of an own write.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/context.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/vnode.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

class Vnodes {
 public:
  // Loads the vnodes from the engine. `actor_seed` is the seed for new actors; it must come from a
  // cryptographic source, anew for each run of the process. Each damage that is found adds a line
  // to `damage`. A damaged vnode goes on under a new actor and rebuilds. If its actor table is lost
  // too, the records that name the lost actors count as damaged.
  static Vnodes Load(storage::Engine& engine, uint64_t actor_seed,
                     std::vector<std::string>& damage);

  // Gives the vnode a new actor, and makes it rebuild. Call it when committed writes may have been
  // lost: their dots must not be given to other writes. The change takes effect at once, and is
  // stored with the next commit that succeeds.
  void Rotate(Partition partition);
  // Calls NoteLossOfAll, and rotates the vnodes of all partitions. That includes vnodes without any
  // write, since these may have lost all their writes.
  void RotateAll();
  // Notes that the disk may have lost any of its data, including the terms that this node has
  // promised. `losses` returns how often that has happened, over all runs of the node.
  void NoteLossOfAll();
  uint64_t losses() const { return losses_; }
  // Call it when the vnode's own writes with these dots have been undone. The writes may come back
  // as copies from other nodes, so their dots no longer count as received. The vnode also takes a
  // new actor, so that the contexts of its later writes do not cover these dots.
  void Withdraw(Partition partition, std::span<const Dot> dots);
  // Gives every vnode a new actor, without a rebuild. Call it when the stored data may be old, so
  // that the next numbers of the present actors may have been used for writes already.
  void TakeNewActors();
  // Does what Rotate does, and also forgets all received dots. Call it, for example, when the
  // partition moves to this node, or when records of it were lost here. Otherwise a write that
  // counts as received but is not in the records would look deleted when another owner sends it.
  void Renew(Partition partition);
  // Adds another replica's received dots. All those writes must be in the committed records here.
  // The change takes effect at once, and is stored with the next commit that succeeds.
  void JoinReceived(Partition partition, const ReceivedDots& received);
  // Ends the rebuild. Call it when the replica has every write that it has ever acknowledged.
  void MarkComplete(Partition partition);
  void MarkAllComplete();
  bool IsRebuilding(Partition partition) const {
    return held_[partition] != nullptr && held_[partition]->vnode.rebuilding;
  }
  // Call it right after the Rotate of a complete vnode that has lost nothing, and has only missed
  // writes. The vnode is *only behind* until it is complete or is rotated again. It then has every
  // write that it has acknowledged, and so counts for a majority.
  void NoteOnlyBehind(Partition partition);
  bool IsOnlyBehind(Partition partition) const { return only_behind_[partition]; }

  // Returns the vnode's present actor. A vnode that has none yet gets a new one.
  ActorId ActorOf(Partition partition);
  // Whether the dot has the vnode's present actor and a number that this actor has not used yet. If
  // another node or a client knows such a dot, this replica's data have gone back to an older
  // state.
  bool IsBehind(Partition partition, Dot dot) const;
  // Whether the context covers any such dot: one of the present actor, with a number not used yet.
  bool IsBehind(Partition partition, const Context& context) const;

  const Vnode& Of(Partition partition);
  // Returns the actor table with which the partition's records are decoded and encoded. A caller
  // that adds actors to the table must then call NoteActors, so that the table is stored.
  ActorTable& ActorsOf(Partition partition) { return At(partition).vnode.actors; }
  void NoteActors(Partition partition);
  // Returns nullptr if the partition has no vnode yet.
  const ActorTable* FindActors(Partition partition) const {
    return held_[partition] == nullptr ? nullptr : &held_[partition]->vnode.actors;
  }

  // Returns the dot for a new write of this vnode. If the turn's commit fails, this run of the node
  // does not use the dot's number again, but the next run may. So after such a failure the dot does
  // not count as received until a later dot of the vnode is stored. With a `count` above 1,
  // the next numbers are the caller's too.
  Dot Mint(Partition partition, uint64_t count = 1);
  // Notes that the write with this dot, made by another actor, is in the turn's batch. The write
  // counts as received once the batch is committed.
  void Receive(Partition partition, Dot dot);
  bool IsOfTurn(Partition partition, Dot dot) const;
  // Whether the write with this dot counts as received here. For a partition that this node does
  // not own, only the node's own writes count.
  bool HasReceived(Partition partition, Dot dot) { return Of(partition).received.Has(dot); }
  // As HasReceived, but also true for the uncommitted writes that Receive has noted in this turn.
  bool HasReceivedInTurn(Partition partition, Dot dot) {
    return HasReceived(partition, dot) || IsOfTurn(partition, dot);
  }
  // Returns those of the dots for which HasReceived holds.
  DotList ReceivedOf(Partition partition, const DotList& dots);
  // ForgetReceiptsSince undoes this turn's calls of Receive since `receipts` returned that number.
  uint64_t receipts() const { return receipts_; }
  void ForgetReceiptsSince(uint64_t receipts);
  // Counts a receipt of a write whose dot is not known.
  void CountReceipt(Partition partition) { last_receipts_[partition] = ++receipts_; }
  // Returns what `receipts` was just after the partition's latest receipt.
  uint64_t LastReceiptOf(Partition partition) const { return last_receipts_[partition]; }
  // Returns the partition's received dots as they will be once this turn's batch is committed.
  ReceivedDots ReceivedWithTurn(Partition partition);

  // Adds this turn's changes of the vnodes to the batch. Call it last before the engine's commit.
  void Stage();
  // Ends the turn. Call it after the engine's commit, and say whether that commit has succeeded.
  void Settle(bool committed);

  // Loads the vnode into the processor's cache, since decoding a record needs the vnode's actors.
  [[gnu::always_inline]] void Prefetch(Partition partition) const {
    const Held* const held = held_[partition].get();
    if (held == nullptr) return;
    constexpr size_t kCacheLine = 64;
    for (size_t at = 0; at < sizeof(Held); at += kCacheLine)
      __builtin_prefetch(reinterpret_cast<const char*>(held) + at);
  }

 private:
  struct Held {
    Vnode vnode;
    size_t stored_actors = 0;  // the number of actors in the table that is on disk
    uint64_t period = 0;       // the value of `period_` when the vnode last changed
    uint64_t unstored = 0;     // how many of the actor's latest numbers were used in failed commits
  };
  // StageVnodes stores the vnodes that have changed in the present period or the one before it.
  // Periods begin at 2, so that it skips a vnode that has not changed, whose Held::period is 0.
  static constexpr uint64_t kFirstPeriod = 2;
  // Writes that follow each other, both in their dots and in their receipts.
  struct Received {
    Partition partition;
    Dot first;
    uint64_t receipt;  // of the first
    uint64_t count = 1;

    void AddTo(ReceivedDots& dots) const;
  };
  struct Minted {
    Partition partition;
    Dot first;  // the first dot that counts as received only if the turn's commit succeeds
  };

  explicit Vnodes(storage::Engine& engine, uint64_t actor_seed)
      : engine_(&engine), actor_state_(actor_seed) {}

  Held& At(Partition partition) {
    return held_[partition] != nullptr ? *held_[partition] : Add(partition);
  }
  Held& Add(Partition partition);
  ActorId NewActor();
  void TakeNewActor(Partition partition);
  void Restate(Partition partition) { restated_.push_back(partition); }
  void Note(Partition partition, Dot first, uint64_t count, uint64_t flags);
  void NoteOwn(Partition partition);
  void ForgetOwnOfTurn(Partition partition);
  void ForgetMinted();
  void StageOnlyBehind(Partition partition);
  void StageActors();
  void StageVnodes();
  void LoadActors(std::vector<std::string>& damage);
  std::vector<Partition> LoadVnodes(std::vector<std::string>& damage);
  void LoadOnlyBehind();
  bool LoadJournal();
  bool Replay(std::string_view key, std::string_view bytes);

  storage::Engine* engine_;
  uint64_t actor_state_;
  // The vnode of each partition, or nullptr if it has been neither loaded nor used.
  std::array<std::unique_ptr<Held>, kPartitions> held_;
  // The partitions whose vnode has changed without a write, and is not stored yet; a partition may
  // be listed several times.
  std::vector<Partition> restated_;
  // The partitions whose actor table has to be stored with this turn's batch; a partition may be
  // listed several times.
  std::vector<Partition> grown_;
  std::vector<Received> received_;  // the writes that Receive has noted in this turn
  std::vector<Minted> minted_;      // where the dots begin that Mint has returned in this turn
  std::string entry_;               // the journal entry of this turn
  std::string scratch_;
  uint64_t receipts_ = 0;
  std::array<uint64_t, kPartitions> last_receipts_{};
  PartitionSet only_behind_;
  PartitionSet was_behind_;  // the engine may have an entry "behind" of these partitions
  uint64_t losses_ = 0;
  uint64_t stored_losses_ = 0;
  uint64_t next_entry_ = 0;
  uint64_t journal_bytes_ = 0;
  // Grows by one each time the vnodes are stored and the journal is deleted.
  uint64_t period_ = kFirstPeriod;
  bool vnodes_due_ = false;  // the next commit stores the vnodes, even if the journal is short
  bool vnodes_staged_ = false;
};

// The actor table that one entry of the keyspace kMeta holds. The check of a store (store_check.h)
// reads the tables in this form, without a Vnodes object.
struct ActorsEntry {
  Partition partition = 0;
  bool damaged = false;
  ActorTable actors;
};
// Decodes an entry of kMeta. Returns nullopt if `key` is not that of a vnode or an actor table.
std::optional<ActorsEntry> ReadActorsEntry(std::string_view key, std::string_view value);

}  // namespace cartwheel::cluster
