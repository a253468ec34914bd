// The messages by which owners make their replicas equal in the background (cluster/repair/).
//
// A field `epoch` holds the epoch of the partition, as the sender knows it. If an answer has a
// `refusal` other than kNone, only its `id` and that `refusal` have a meaning.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/base/refusal.h"
#include "cluster/base/slot.h"
#include "cluster/record/container.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/floor_tracker.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/record/received_dots.h"
#include "cluster/record/value.h"
#include "cluster/wire/message_kind.h"

namespace cartwheel::cluster {

// Reports which writes the sender has received, for partitions that both nodes own
// (floor_tracker.h).
struct TellReceived {
  struct OfPartition {
    Partition partition = 0;
    uint64_t epoch = 0;
    OwnerWord told{};

    static void Fields(auto& io, auto& m) { io.Value(m.partition).Varint(m.epoch).Value(m.told); }
    bool operator==(const OfPartition&) const = default;
  };
  std::vector<OfPartition> partitions{};

  static void Fields(auto& io, auto& m) { io.List(m.partitions); }
  bool operator==(const TellReceived&) const = default;
};
constexpr MessageKind<TellReceived> KindOf(MessageType<10>) {
  return {"TellReceived"};
}

// Lists the partitions in which the sender's replica is not complete. The sender sends the whole
// list whenever it changes, and also on each new link unless the list is empty.
struct RebuildingReplicas {
  std::vector<Partition> partitions{};

  static void Fields(auto& io, auto& m) { io.Ascending(m.partitions); }
  bool operator==(const RebuildingReplicas&) const = default;
};
constexpr MessageKind<RebuildingReplicas> KindOf(MessageType<45>) {
  return {"RebuildingReplicas"};
}

// ---- a replica that rebuilds fetches records: partition_fetcher.h

// Asks for the next records of a partition in the order of their store keys, up to about
// `max_bytes`. The receiver leaves out a record if all of its writes are among the dots in `known`.
struct Fetch {
  RequestId id{};
  Partition partition = 0;
  uint64_t epoch = 0;
  uint64_t max_bytes = 0;
  // The answer begins after this store key. The field is empty in the first Fetch.
  std::string_view after{};
  ReceivedDots known{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.partition).Varint(m.epoch).Varint(m.max_bytes);
    io.Bytes(m.after).Value(m.known);
  }
  bool operator==(const Fetch&) const = default;
};
constexpr MessageKind<Fetch> KindOf(MessageType<21>) {
  return {"Fetch"};
}

struct Fetched {
  struct Item {
    KeyRef ref{};
    Container container{};

    static void Fields(auto& io, auto& m) { io.Value(m.ref).Value(m.container); }
    bool operator==(const Item&) const = default;
  };
  RequestId id{};
  Refusal refusal = Refusal::kNone;
  bool last = false;        // true if no more records follow the ones in `items`
  OwnerWord word{};         // which writes the sender's replica has received (floor_tracker.h)
  std::string_view next{};  // the value for `after` in the next Fetch
  std::vector<Item> items{};

  static void Fields(auto& io, auto& m) { Fields(io, m, m.items); }
  static void Fields(auto& io, auto& m, auto& items) {
    io.U64(m.id).Value(m.refusal).Bits(m.last);
    if (m.refusal == Refusal::kNone) io.Value(m.word).Bytes(m.next).List(items);
  }
  bool operator==(const Fetched&) const = default;
};
constexpr MessageKind<Fetched> KindOf(MessageType<22>) {
  return {"Fetched"};
}

// Asks an owner which writes of a partition it has received. The answer is a Fetched message
// without items.
struct AskWord {
  RequestId id{};
  Partition partition = 0;
  uint64_t epoch = 0;

  static void Fields(auto& io, auto& m) { io.U64(m.id).Value(m.partition).Varint(m.epoch); }
  bool operator==(const AskWord&) const = default;
};
constexpr MessageKind<AskWord> KindOf(MessageType<23>) {
  return {"AskWord"};
}

// ---- two owners compare a partition: anti_entropy.h

// If `branches` is empty, this message begins a comparison, and `root` is the root digest of the
// sender's Merkle tree (merkle_tree.h). Otherwise the message asks for the digests of the leaves
// under the branches that it lists.
struct AskTree {
  RequestId id{};  // the same in all messages of the comparison
  Partition partition = 0;
  uint64_t epoch = 0;
  ActorId actor{};      // the actor under which the sender writes in this partition
  uint32_t leaves = 0;  // the number of leaves in the sender's tree
  uint64_t root = 0;
  std::vector<uint32_t> branches{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.partition).Varint(m.epoch).U64(m.actor);
    io.Leaves(m.leaves).U64(m.root).Numbers(m.branches);
  }
  bool operator==(const AskTree&) const = default;
};
constexpr MessageKind<AskTree> KindOf(MessageType<24>) {
  return {"AskTree"};
}

struct TreeReply {
  RequestId id{};
  Refusal refusal = Refusal::kNone;
  ActorId actor{};      // the actor under which the sender writes in this partition
  uint32_t leaves = 0;  // the number of leaves in the smaller of the two owners' trees
  // The answer to the first AskTree has the digests of all branches, or none if the two roots are
  // equal. The answer to a later AskTree has the digests of the leaves that it asked for.
  std::vector<uint64_t> digests{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.refusal);
    if (m.refusal == Refusal::kNone) io.U64(m.actor).Leaves(m.leaves).List(m.digests);
  }
  bool operator==(const TreeReply&) const = default;
};
constexpr MessageKind<TreeReply> KindOf(MessageType<25>) {
  return {"TreeReply"};
}

// Asks for the ids and digests of the live keys in the leaves that `numbers` lists. If `numbers` is
// empty, the message asks for nothing and ends the comparison.
struct AskKeys {
  RequestId id{};
  Partition partition = 0;
  uint64_t epoch = 0;
  uint32_t leaves = 0;
  bool equal = false;               // in the last message: whether the two replicas are equal now
  std::vector<uint32_t> numbers{};  // the numbers of the leaves whose keys are asked for

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.partition).Varint(m.epoch);
    io.Leaves(m.leaves).Bits(m.equal).Numbers(m.numbers);
  }
  bool operator==(const AskKeys&) const = default;
};
constexpr MessageKind<AskKeys> KindOf(MessageType<26>) {
  return {"AskKeys"};
}

struct KeysReply {
  RequestId id{};
  Refusal refusal = Refusal::kNone;
  std::vector<KeyDigest> keys{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.refusal);
    if (m.refusal == Refusal::kNone) io.List(m.keys);
  }
  bool operator==(const KeysReply&) const = default;
};
constexpr MessageKind<KeysReply> KindOf(MessageType<27>) {
  return {"KeysReply"};
}

// Carries the sender's records of keys on which the two owners differ. The receiver merges these
// records into its own, and then answers with its records of the `wanted` keys.
struct Swap {
  RequestId id{};
  Partition partition = 0;
  uint64_t epoch = 0;
  std::vector<uint64_t> wanted{};  // the ids (KeyIdOf) of the keys asked for, in ascending order
  std::vector<Fetched::Item> items{};

  static void Fields(auto& io, auto& m) { Fields(io, m, m.items); }
  static void Fields(auto& io, auto& m, auto& items) {
    io.U64(m.id).Value(m.partition).Varint(m.epoch).List(m.wanted).List(items);
  }
  bool operator==(const Swap&) const = default;
};
constexpr MessageKind<Swap> KindOf(MessageType<28>) {
  return {"Swap"};
}

struct Swapped {
  RequestId id{};
  Refusal refusal = Refusal::kNone;
  std::vector<Fetched::Item> items{};

  static void Fields(auto& io, auto& m) { Fields(io, m, m.items); }
  static void Fields(auto& io, auto& m, auto& items) {
    io.U64(m.id).Value(m.refusal);
    if (m.refusal == Refusal::kNone) io.List(items);
  }
  bool operator==(const Swapped&) const = default;
};
constexpr MessageKind<Swapped> KindOf(MessageType<29>) {
  return {"Swapped"};
}

// Asks for the root digests of the Merkle trees of all partitions that the receiver owns and in
// which its replica is complete.
struct AskRoots {
  RequestId id{};

  static void Fields(auto& io, auto& m) { io.U64(m.id); }
  bool operator==(const AskRoots&) const = default;
};
constexpr MessageKind<AskRoots> KindOf(MessageType<30>) {
  return {"AskRoots"};
}

struct RootsReply {
  struct OfPartition {
    Partition partition = 0;
    uint64_t epoch = 0;
    uint64_t root = 0;

    static void Fields(auto& io, auto& m) { io.Value(m.partition).Varint(m.epoch).U64(m.root); }
    bool operator==(const OfPartition&) const = default;
  };
  RequestId id{};
  // The roots are sorted by partition. A partition whose tree is not built yet is left out.
  std::vector<OfPartition> roots{};

  static void Fields(auto& io, auto& m) { io.U64(m.id).List(m.roots); }
  bool operator==(const RootsReply&) const = default;
};
constexpr MessageKind<RootsReply> KindOf(MessageType<31>) {
  return {"RootsReply"};
}

// Carries root digests of the sender's Merkle trees, and asks in which of these partitions the
// receiver has a different root. Most comparisons end with the answer, as the roots are equal.
struct SameRoots {
  RequestId id{};
  std::vector<RootsReply::OfPartition> roots{};

  static void Fields(auto& io, auto& m) { io.U64(m.id).List(m.roots); }
  bool operator==(const SameRoots&) const = default;
};
constexpr MessageKind<SameRoots> KindOf(MessageType<35>) {
  return {"SameRoots"};
}

struct OtherRoots {
  RequestId id{};
  // The partitions whose roots differ, or for which the sender cannot tell that the replicas are
  // equal.
  std::vector<Partition> partitions{};
  std::vector<Partition> not_yet{};  // the partitions whose trees the sender is still building

  static void Fields(auto& io, auto& m) { io.U64(m.id).List(m.partitions).List(m.not_yet); }
  bool operator==(const OtherRoots&) const = default;
};
constexpr MessageKind<OtherRoots> KindOf(MessageType<36>) {
  return {"OtherRoots"};
}

// ---- any member looks into an owner's tree: differing_keys.h

// Asks for the keys in the leaves that `numbers` lists. If `numbers` is empty, it asks for the
// digests of all leaves instead. If the receiver's tree has more than `leaves` leaves, the receiver
// first combines neighbouring leaves until that many are left.
struct AskDigests {
  RequestId id{};
  Partition partition = 0;
  uint64_t epoch = 0;
  uint32_t leaves = 0;
  std::vector<uint32_t> numbers{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.partition).Varint(m.epoch).Leaves(m.leaves).Numbers(m.numbers);
  }
  bool operator==(const AskDigests&) const = default;
};
constexpr MessageKind<AskDigests> KindOf(MessageType<37>) {
  return {"AskDigests"};
}

struct Digests {
  struct OfKey {
    KeyRef ref{};
    uint64_t digest = 0;

    static void Fields(auto& io, auto& m) { io.Value(m.ref).U64(m.digest); }
    bool operator==(const OfKey&) const = default;
  };
  RequestId id{};
  Refusal refusal = Refusal::kNone;
  std::vector<uint64_t> leaves{};
  std::vector<OfKey> keys{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.refusal);
    if (m.refusal == Refusal::kNone) io.List(m.leaves).List(m.keys);
  }
  bool operator==(const Digests&) const = default;
};
constexpr MessageKind<Digests> KindOf(MessageType<38>) {
  return {"Digests"};
}

// ---- the first owner of some partitions asks all members: actor_retirement.h

// Asks whether the receiver still writes under one of these actors, or keeps a record for another
// node that may hold writes of these actors.
struct AskFormer {
  struct Actor {
    Partition partition = 0;
    uint64_t epoch = 0;
    ActorId actor{};

    static void Fields(auto& io, auto& m) {
      io.Value(m.partition).Varint(m.epoch).U64(m.actor).Require(m.actor != ActorId{});
    }
    bool operator==(const Actor&) const = default;
  };
  RequestId id{};
  std::vector<Actor> actors{};

  static void Fields(auto& io, auto& m) { io.U64(m.id).List(m.actors); }
  bool operator==(const AskFormer&) const = default;
};
constexpr MessageKind<AskFormer> KindOf(MessageType<39>) {
  return {"AskFormer"};
}

struct FormerReply {
  RequestId id{};
  // The partitions for which the answer to AskFormer is yes, or for which the sender cannot tell.
  std::vector<Partition> kept{};

  static void Fields(auto& io, auto& m) { io.U64(m.id).Ascending(m.kept); }
  bool operator==(const FormerReply&) const = default;
};
constexpr MessageKind<FormerReply> KindOf(MessageType<40>) {
  return {"FormerReply"};
}

// ---- the owners of a partition make room together: shared_eviction.h

// The sender needs room. It asks the receiver to choose keys of the partition for eviction, whose
// keys and values add up to `bytes` bytes.
struct EvictRequest {
  RequestId id{};
  Partition partition = 0;
  uint64_t epoch = 0;
  uint64_t bytes = 0;

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.partition).Varint(m.epoch).Varint(m.bytes);
  }
  bool operator==(const EvictRequest&) const = default;
};
constexpr MessageKind<EvictRequest> KindOf(MessageType<32>) {
  return {"EvictRequest"};
}

// Tells the receiver to evict exactly the versions whose dots the items name. Later versions and
// increments of these keys stay.
struct Evict {
  struct Item {
    KeyRef ref{};
    DotList dots{};

    static void Fields(auto& io, auto& m) { io.Value(m.ref).List(m.dots); }
    bool operator==(const Item&) const = default;
  };
  RequestId id{};  // the id of the EvictRequest that this answers, or 0 if there is none
  Partition partition = 0;
  uint64_t epoch = 0;
  std::vector<Item> items{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Value(m.partition).Varint(m.epoch).List(m.items);
  }
  bool operator==(const Evict&) const = default;
};
constexpr MessageKind<Evict> KindOf(MessageType<33>) {
  return {"Evict"};
}

// Reports the keys that clients have used at the sender. Each key is named by its hash (UseHashOf).
struct Used {
  struct Key {
    uint64_t hash = 0;
    uint8_t level = 0;  // how often the key is used, as UsageSketch::LevelOf returns it

    static void Fields(auto& io, auto& m) { io.U64(m.hash).U8(m.level); }
    bool operator==(const Key&) const = default;
  };
  std::vector<Key> keys{};

  static void Fields(auto& io, auto& m) { io.List(m.keys); }
  bool operator==(const Used&) const = default;
};
constexpr MessageKind<Used> KindOf(MessageType<34>) {
  return {"Used"};
}

// Says that the next copy of the key is of a RESTORE with IDLETIME or FREQ.
struct UsedEarlier {
  uint64_t hash = 0;
  std::optional<int64_t> idle_s{};
  std::optional<uint8_t> frequency{};

  static void Fields(auto& io, auto& m) {
    bool has_idle = m.idle_s.has_value();
    bool has_frequency = m.frequency.has_value();
    io.U64(m.hash).Bits(has_idle, has_frequency);
    io.If(has_idle, m.idle_s, [&](auto& idle_s) { io.Varint(idle_s).Require(idle_s >= 0); });
    io.If(has_frequency, m.frequency, [&](auto& frequency) { io.U8(frequency); });
  }
  bool operator==(const UsedEarlier&) const = default;
};
constexpr MessageKind<UsedEarlier> KindOf(MessageType<88>) {
  return {"UsedEarlier"};
}

}  // namespace cartwheel::cluster
