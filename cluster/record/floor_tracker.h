// The reports of a partition's other owners on the writes that they have received, and the floor
// that follows from these reports. A *base* is the number up to which an owner has all writes of an
// actor.
//
// FloorTracker keeps the two conditions that floor.h asks for. A report counts only once this node
// has received every write that the reporting owner had made by then. Until then the owner's
// earlier report counts, as bases only grow. When an owner comes back with another actor, its
// earlier reports are forgotten.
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
  ActorId actor{};       // the actor under which the owner writes now
  uint64_t counter = 0;  // the number in the dot of the owner's last own write
  // Whether the owner's replica rebuilds. While a report that says so counts, the floor is empty.
  bool rebuilding = false;
  ReceivedDots received;
  // The term that the owner has promised. A receiver that rebuilds takes this promise as its own.
  Term promised = kNoTerm;

  bool operator==(const OwnerWord&) const = default;
};

// Returns the report of this vnode. The field `promised` is left unset.
OwnerWord WordOf(const Vnode& vnode);

class FloorTracker {
 public:
  // Notes `told`, the latest report of `owner`. `received` are this node's present received dots.
  void Heard(NodeId owner, OwnerWord told, const ReceivedDots& received);

  // Returns the partition's floor. `others` are its other owners, during a move also the earlier
  // ones. The floor is empty while one of them rebuilds or has no report that counts. An actor that
  // no owner uses any more is marked as former (floor.h), unless all owners have *closed* it, which
  // means that they count all its writes as received.
  Floor FloorOf(std::span<const NodeId> others, const Vnode& own);

  // Whether all `others` have reported, and `received` has every write that they have reported as
  // received. A replica that rebuilds then lacks nothing, as if it had compared every record with
  // each of these owners.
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
