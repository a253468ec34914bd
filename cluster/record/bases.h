// The reports of a partition's other owners on the writes that they have received, and the floor
// that follows. A *base* is the number up to which an owner has all writes of an actor.
//
// Bases keeps the two conditions that floor.h asks for. A report counts only once this node has
// received every write that the reporting owner had made by then. Until then the owner's earlier
// report counts, as bases only grow. When an owner comes back with another actor, its earlier
// reports are forgotten.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>

#include "cluster/base/node_id.h"
#include "cluster/record/floor.h"
#include "cluster/record/received_dots.h"
#include "cluster/record/term.h"
#include "cluster/record/vnode.h"

namespace cartwheel::cluster {

// An owner's report on a partition. All fields are of the same moment.
struct OwnerWord {
  ActorId actor{};       // its incarnation
  uint64_t counter = 0;  // of its last own write
  // The owner rebuilds. While such a report counts, the floor is empty.
  bool rebuilding = false;
  ReceivedDots received;
  Term promised = kNoTerm;  // an owner that rebuilds adopts this promise

  bool operator==(const OwnerWord&) const = default;
};

// Returns this vnode's own report, without `promised`.
OwnerWord WordOf(const Vnode& vnode);

class Bases {
 public:
  // Notes the report `told` of an owner. `received` has this node's present received dots.
  void Heard(NodeId owner, OwnerWord told, const ReceivedDots& received);

  // `others` are the partition's other owners, with the earlier owners during a move. The floor is
  // empty while one of them rebuilds or has no report that counts. An actor that no owner uses any
  // more is marked as former (floor.h), unless all owners have closed it.
  Floor FloorOf(std::span<const NodeId> others, const Vnode& own);

  // Whether all `others` have reported, and `received` has all their writes: a vnode that rebuilds
  // is complete then, as if it had compared every record with each.
  bool IsAllHere(std::span<const NodeId> others, const ReceivedDots& received) const;

  // Returns the owner's last report, or nullptr if there is none.
  const OwnerWord* LastOf(NodeId owner) const {
    const auto found = owners_.find(owner);
    return found == owners_.end() ? nullptr : found->second.last();
  }

 private:
  struct Owner {
    std::optional<OwnerWord> counts;
    std::optional<OwnerWord> latest;  // a report that does not count yet

    const OwnerWord* last() const { return latest ? &*latest : counts ? &*counts : nullptr; }
  };
  static void Promote(Owner& owner, const ReceivedDots& received);

  std::map<NodeId, Owner> owners_;
};

}  // namespace cartwheel::cluster
