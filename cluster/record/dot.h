// A dot is the name of a write: the actor that made the write, and the write's number at that
// actor.
//
// An actor is one incarnation of one vnode (this node's replica of one partition). After its data
// were lost or rolled back, the vnode takes a new actor, so a dot names one write for ever. Numbers
// begin at 1 and count the actor's writes to its whole partition, not those to one key. So a key
// that was forgotten and is written again cannot get the same dot twice.
//
// Dots are those of "Dotted Version Vectors: Logical Clocks for Optimistic Replication" (Preguiça
// et al., 2010).
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>

namespace cartwheel::cluster {

// The id of an actor. It is drawn from a cryptographic random source, and is never 0.
enum class ActorId : uint64_t {};
inline constexpr size_t kActorBytes = sizeof(ActorId);  // in stored records and messages

// The largest number of a dot. No actor ever makes so many writes, and the sum of two numbers
// cannot overflow. Decoders refuse larger numbers.
inline constexpr uint64_t kMaxDotNumber = (uint64_t{1} << 62) - 1;

struct Dot {
  ActorId actor{};
  uint64_t number = 0;

  auto operator<=>(const Dot&) const = default;
};

}  // namespace cartwheel::cluster
