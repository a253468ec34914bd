// The records that stand-ins hold of a key, in a read whose coordinator is no complete owner.
//
// A hint can outlast the deletion of its value: the owners forget the deletion once all of them
// have seen it. Only an owner's received dots tell such a value from one that is new. So the read
// asks the owners about the dots that stand-ins hold (docs/versions.md: R14).
#pragma once

#include <optional>
#include <span>

#include "cluster/record/dot_list.h"
#include "cluster/record/owned_container.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

class OldHints {
 public:
  // Takes in a stand-in's record, with its pages. Returns whether there are more dots to ask about
  // now.
  bool Add(const Container& record);
  const DotList& dots() const { return dots_; }

  // `received`: those of dots() that the complete owner with this record and these pages has
  // received. Returns that owner's record plus the deletions that the owner has forgotten, or
  // nullopt if there are none.
  std::optional<Container> WithDeletions(const Container& record,
                                         std::span<const Dot> received) const;

 private:
  OwnedContainer all_;
  DotList dots_;
  ReceivedDots asked_;  // the same as dots_, for looking up
};

}  // namespace cartwheel::cluster
