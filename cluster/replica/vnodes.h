// The vnodes of this node, and how they stay true on disk without being written with every record.
//
// A write changes its vnode by one dot. Storing the vnode each time would double the writes, so a
// turn stores the dots of all its writes as one entry of a journal in the keyspace kMeta, some six
// bytes a write; when the journal has grown, the vnodes that it speaks of are stored and it is
// deleted, all in one batch. At the start a vnode is what was stored plus what the journal says.
//
//   "vnode" u16 partition    vnode_codec.h
//   "actors" u16 partition   vnode_codec.h
//   "losses"                 u64 how often the whole disk has lost writes
//   "dots" u64 number        of each write: u16 partition (top bit: by the vnode itself; the next:
//                            which rebuilds), varint actor number, varint number; u32 checksum
//                            seeded with the key. Of an own one the vnode is known as it was then:
//                            so a change without a write is noted as its last write once more.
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
  // `actor_seed` is of a cryptographic source and new for every start; new actors come from it.
  // `damage` gets a line for each damage. A damaged vnode begins anew under another actor, and the
  // records that name actors it no longer knows are damaged too.
  static Vnodes Load(storage::Engine& engine, uint64_t actor_seed,
                     std::vector<std::string>& damage);

  // The vnode takes a new actor, and rebuilds: when committed writes may have been lost, their dots
  // must not be given again. This holds at once, and is stored with the next commit that succeeds.
  void Rotate(Partition partition);
  // Rotates all vnodes, also those without writes, which may have lost all. Calls NoteLossOfAll.
  void RotateAll();
  // The disk may have lost anything, promises too. `losses` counts how often, over all runs.
  void NoteLossOfAll();
  uint64_t losses() const { return losses_; }
  // The writes with these dots of the vnode's own are undone, and may come back as copies. So they
  // are not received, and the vnode goes on as another actor, whose contexts do not cover them.
  void Withdraw(Partition partition, std::span<const Dot> dots);
  // All vnodes take new actors, and need no rebuild for that. The numbers that their present actors
  // would give next may have been given already.
  void TakeNewActors();
  // As Rotate, but nothing counts as received any more: the partition comes to this node, or
  // records of it were lost here. So nothing that other owners send looks removed.
  void Renew(Partition partition);
  // Adds another replica's received dots. All those writes must be in the committed records here.
  // This holds at once, and is stored with the next commit that succeeds.
  void JoinReceived(Partition partition, const ReceivedDots& received);
  // Ends the rebuild: the replica has all that it ever acknowledged.
  void MarkComplete(Partition partition);
  void MarkAllComplete();
  bool IsRebuilding(Partition partition) const {
    return held_[partition] != nullptr && held_[partition]->vnode.rebuilding;
  }
  // Returns the vnode's present actor. A vnode that has none yet gets a new one.
  ActorId ActorOf(Partition partition);
  // Whether the dot is one that the vnode's present actor is still to give. If another node or a
  // client knows such a dot, this replica's data went back in time.
  bool IsBehind(Partition partition, Dot dot) const;
  // The same of any dot that the context covers.
  bool IsBehind(Partition partition, const Context& context) const;

  const Vnode& Of(Partition partition);
  // The table for decoding and encoding records. A caller that adds actors calls NoteActors next.
  ActorTable& ActorsOf(Partition partition) { return At(partition).vnode.actors; }
  void NoteActors(Partition partition);

  // The next dot of the vnode's own. If the turn's commit fails, this run does not give the number
  // again, but the next run may. So it does not count as received until a later one is stored.
  Dot Mint(Partition partition);
  // A write of another actor is in the batch. It counts as received once that is committed.
  void Receive(Partition partition, Dot dot);
  bool IsOfTurn(Partition partition, Dot dot) const;
  // Whether a write has arrived here. A node that is no owner knows only its own writes.
  bool HasReceived(Partition partition, Dot dot) { return Of(partition).received.Has(dot); }
  // The same with the writes of this turn, which are not committed yet.
  bool HasReceivedInTurn(Partition partition, Dot dot) {
    return HasReceived(partition, dot) || IsOfTurn(partition, dot);
  }
  // Returns those of the dots for which HasReceived holds.
  DotList ReceivedOf(Partition partition, const DotList& dots);
  // ForgetReceiptsSince undoes this turn's calls of Receive since `receipts` returned that number.
  uint64_t receipts() const { return receipts_; }
  void ForgetReceiptsSince(uint64_t receipts);
  // What will count as received once the batch is committed.
  ReceivedDots ReceivedWithTurn(Partition partition);

  // The last thing before the engine's commit: what the turn changed goes into the batch, ...
  void Stage();
  // ... and what became of it.
  void Settle(bool committed);

  // Brings the vnode into the processor's cache: each record is decoded with its actors.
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
    size_t stored_actors = 0;  // size of the table as it is on disk
    uint64_t period = 0;       // `period_` when the vnode last changed
    uint64_t unstored = 0;     // the last so many numbers are of commits that have failed
  };
  // Further from 0 than StageVnodes looks back.
  static constexpr uint64_t kFirstPeriod = 2;
  struct Received {
    Partition partition;
    Dot dot;
    uint64_t receipt;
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
  void Note(Partition partition, Dot dot, uint64_t flags);
  void NoteOwn(Partition partition);
  void ForgetOwnOfTurn(Partition partition);
  void ForgetMinted();
  void StageActors();
  void StageVnodes();
  void LoadActors(std::vector<std::string>& damage);
  std::vector<Partition> LoadVnodes(std::vector<std::string>& damage);
  bool LoadJournal();
  bool Replay(std::string_view key, std::string_view bytes);

  storage::Engine* engine_;
  uint64_t actor_state_;
  std::array<std::unique_ptr<Held>, kPartitions> held_;  // nullptr: never written here
  std::vector<Partition> restated_;  // changed without a write, and not stored; may repeat
  std::vector<Partition> grown_;     // whose tables have actors that are not stored; may repeat
  std::vector<Received> received_;   // of the turn
  std::vector<Minted> minted_;       // of the turn
  std::string entry_;                // of the turn
  std::string scratch_;
  uint64_t receipts_ = 0;
  uint64_t losses_ = 0;
  uint64_t stored_losses_ = 0;
  uint64_t next_entry_ = 0;
  uint64_t journal_bytes_ = 0;
  uint64_t period_ = kFirstPeriod;  // grows when the vnodes take the journal's place
  bool vnodes_due_ = false;         // in the next commit, however short the journal is
  bool vnodes_staged_ = false;
};

// For a check of a store from outside: the table of actors in an entry of kMeta.
struct ActorsEntry {
  Partition partition = 0;
  bool damaged = false;
  ActorTable actors;
};
// nullopt: the entry is not one that holds a table.
std::optional<ActorsEntry> ReadActorsEntry(std::string_view key, std::string_view value);

}  // namespace cartwheel::cluster
