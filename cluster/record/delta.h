// The short form of a copy: what its write has changed (docs/versions.md: R9).
//
// The receiver makes the whole copy from the delta and its own record, and compares a digest. So a
// delta gives exactly the whole copy, or is refused (P33).
//
// A delta that is made *in place* is for a change of a few items in one record, or in each of a few
// pages. Its digest is that of the items before the change (DigestOfItems). A receiver with the
// same items changes them as the coordinator did, and neither of them builds the whole copy.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/eras.h"

namespace cartwheel::cluster {

// A delta travels with a container that has the copy's context, its new elements, its changed
// counters and its version without the bytes.
struct Delta {
  uint64_t digest = 0;       // of the whole copy, unless it is made in place
  DotList dropped{};         // elements; with a patch, the version that it is made of
  std::string_view patch{};  // of a string (storage/patch.h)
  // The last two are only of a delta that is made in place.
  std::vector<ItemPlace> cuts{};       // the page has become full, and is split at these places
  std::vector<Delta> of_more_pages{};  // one for each page of the container but the first

  bool operator==(const Delta&) const = default;
};

// Whether the container has items and nothing else, so that their digest says all about it.
inline bool HasOnlyItems(const Container& container) {
  return container.HoldsCollection() && !container.paging && !container.has_siblings &&
         container.versions.empty() && container.counter.empty() && !HasMarks(container);
}

// `encoded`: a copy in its form in a message.
uint64_t DigestOfCopy(std::string_view encoded);

// Removes from `items` all that the change has left alone. The change's dots begin at `first`.
void KeepChanged(Container& items, const ElementsChange& change, Dot first);

// Returns the whole copy, or nullopt if `own` is not what the write has changed. `own` is the key's
// record or, if `changed` brings a page, that page. The copy borrows from both, and from `bytes`.
std::optional<Container> WholeCopy(const Container& own, Container changed, const Delta& delta,
                                   std::string& bytes);

}  // namespace cartwheel::cluster
