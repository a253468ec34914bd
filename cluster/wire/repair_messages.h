// The messages by which owners make their replicas equal in the background (cluster/repair/).
//
// An `epoch` is that of the partition, as the sender knows it. In an answer with a refusal the
// other fields mean nothing.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/base/refusal.h"
#include "cluster/base/slot.h"
#include "cluster/record/bases.h"
#include "cluster/record/container.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/record/received_dots.h"
#include "cluster/record/value.h"
#include "cluster/wire/message_kind.h"

namespace cartwheel::cluster {

// The writes that the sender has received, in partitions that both nodes own (bases.h).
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

// The partitions in which the sender's replica is not complete. The sender reports each change, and
// sends the list on each new link unless it is empty.
struct RebuildingReplicas {
  std::vector<Partition> partitions{};

  static void Fields(auto& io, auto& m) { io.Ascending(m.partitions); }
  bool operator==(const RebuildingReplicas&) const = default;
};
constexpr MessageKind<RebuildingReplicas> KindOf(MessageType<45>) {
  return {"RebuildingReplicas"};
}

// ---- a replica that rebuilds fetches records: partition_fetcher.h

// Asks for the next records of a partition in store order, up to about `max_bytes`. The receiver
// leaves out records whose writes are all `known`.
struct Fetch {
  RequestId id{};
  Partition partition = 0;
  uint64_t epoch = 0;
  uint64_t max_bytes = 0;
  std::string_view after{};  // the last store key so far, or empty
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
  bool last = false;        // no records follow these
  OwnerWord word{};         // of the sender's replica
  std::string_view next{};  // the `after` of the next Fetch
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

// Asks an owner which writes of a partition it has received. A Fetched without items answers.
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

// Without branches it begins a comparison, with the root of the sender's tree (merkle_tree.h).
// Otherwise it asks for the leaves of these branches.
struct AskTree {
  RequestId id{};  // the same in all messages of the comparison
  Partition partition = 0;
  uint64_t epoch = 0;
  ActorId actor{};      // the sender's incarnation
  uint32_t leaves = 0;  // the size of the sender's tree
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
  ActorId actor{};      // the sender's incarnation
  uint32_t leaves = 0;  // the size of the smaller tree
  // The digests of all branches, or of the leaves that were asked for. Equal roots give none.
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

// Asks for the live keys in some leaves. Without leaves it ends the comparison.
struct AskKeys {
  RequestId id{};
  Partition partition = 0;
  uint64_t epoch = 0;
  uint32_t leaves = 0;
  bool equal = false;               // at the end: the two replicas are equal now
  std::vector<uint32_t> numbers{};  // of the leaves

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

// Brings the sender's records of keys that differ. The receiver joins them with its own, and then
// answers with its records of the `wanted` keys.
struct Swap {
  RequestId id{};
  Partition partition = 0;
  uint64_t epoch = 0;
  std::vector<uint64_t> wanted{};  // KeyIdOf, ascending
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

// Asks for the roots of all partitions that the receiver owns and is complete in.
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
  std::vector<OfPartition> roots{};  // ascending; a partition whose tree is not built is missing

  static void Fields(auto& io, auto& m) { io.U64(m.id).List(m.roots); }
  bool operator==(const RootsReply&) const = default;
};
constexpr MessageKind<RootsReply> KindOf(MessageType<31>) {
  return {"RootsReply"};
}

// Asks which of these roots differ at the other owner. Most comparisons need no more than this.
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
  std::vector<Partition> partitions{};  // their roots differ, or the sender cannot tell
  std::vector<Partition> not_yet{};     // their trees are still being built

  static void Fields(auto& io, auto& m) { io.U64(m.id).List(m.partitions).List(m.not_yet); }
  bool operator==(const OtherRoots&) const = default;
};
constexpr MessageKind<OtherRoots> KindOf(MessageType<36>) {
  return {"OtherRoots"};
}

// ---- any member looks into an owner's tree: differing_keys.h

// Asks for the keys in some leaves. Without numbers it asks for the digests of all leaves. A larger
// tree is folded to `leaves` first.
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

// Asks whether the receiver writes as one of these actors, or keeps a record with their writes.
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
  std::vector<Partition> kept{};  // in these the answer is yes, or the sender cannot tell

  static void Fields(auto& io, auto& m) { io.U64(m.id).Ascending(m.kept); }
  bool operator==(const FormerReply&) const = default;
};
constexpr MessageKind<FormerReply> KindOf(MessageType<40>) {
  return {"FormerReply"};
}

// ---- the owners of a partition make room together: shared_eviction.h

// The sender needs so many bytes of the partition's keys and values to go.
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

// The receiver drops exactly the named versions. Later versions and increments stay.
struct Evict {
  struct Item {
    KeyRef ref{};
    DotList dots{};

    static void Fields(auto& io, auto& m) { io.Value(m.ref).List(m.dots); }
    bool operator==(const Item&) const = default;
  };
  RequestId id{};  // of the receiver's EvictRequest, or 0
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

// The keys that clients have used at the sender, by their hashes (UseHashOf).
struct Used {
  struct Key {
    uint64_t hash = 0;
    uint8_t level = 0;  // UsageSketch::LevelOf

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

}  // namespace cartwheel::cluster
