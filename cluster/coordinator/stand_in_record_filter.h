// Keeps a read from bringing back a deleted value that a stand-in still holds. It collects the
// stand-ins' records of one key, for a read whose coordinator is not a complete owner.
//
// A stand-in can keep a hinted value after the owners have deleted it and forgotten the tombstone.
// Such a value looks like a new one, except that the owners have received its dot. So the read asks
// the owners which of the stand-ins' dots they have received (docs/internals/versions.md: R14). The
// answer of an owner that rebuilds can be as old, and is treated like a stand-in's record.
#pragma once

#include <optional>
#include <span>

#include "cluster/record/dot_list.h"
#include "cluster/record/owned_container.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

class StandInRecordFilter {
 public:
  // Adds a stand-in's record, with its pages. Returns true if the record has live dots that were
  // not in dots() before, so that the owners have to be asked about them.
  bool Add(const Container& record);
  const DotList& dots() const { return dots_; }

  // `record` is the answer of a complete owner, with its pages, and `received` lists those of
  // dots() that this owner has received. If the owner has received a write and has no trace of it,
  // it has deleted the value and forgotten the deletion. Returns `record` with such deletions
  // added, or nullopt if there are none.
  std::optional<Container> WithDeletions(const Container& record,
                                         std::span<const Dot> received) const;

 private:
  OwnedContainer all_;
  DotList dots_;
  ReceivedDots asked_;  // the same dots as dots_, in a form that is fast to search
};

}  // namespace cartwheel::cluster
