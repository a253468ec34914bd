// A delta is the short form of a copy: it has only what one write changed
// (docs/internals/versions.md: R9).
//
// The receiver makes the whole copy from the delta and its own record, and compares a digest. So a
// delta gives exactly the whole copy, or is refused (P33).
//
// A delta that is made *in place* is for a change of items or the expiry in one record, or of items
// in a few pages. Its digest is that of the items before the change (DigestOfItems). A receiver
// with the same items changes them as the coordinator did, and neither of them builds the whole
// copy. Splices of a long string are made in place too. They need no digest: a dot names the bytes.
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

// A Delta is sent together with a container. That container has the context of the whole copy, the
// new elements, the changed counters and, for a string, the new version without its bytes.
struct Delta {
  // The digest of the whole copy. In a delta that is made in place, it is the digest of the items
  // before the change.
  uint64_t digest = 0;
  // The dots of the elements that the write removed. If there is a `patch`, the dot of the version
  // to which the patch applies.
  DotList dropped{};
  // The changes to the bytes of a string, or empty: a storage::Splicing in a delta that is made in
  // place, and else as in storage/patch.h.
  std::string_view patch{};
  // The next two fields are used only in a delta that is made in place.
  std::vector<ItemPlace> cuts{};  // the places at which the page is split, if it has become full
  std::vector<Delta> of_more_pages{};  // the deltas for the second and later pages of the container

  bool operator==(const Delta&) const = default;
};

// Whether the container is a small collection or a page without siblings, era marks, a string or a
// counter of the key. DigestOfItems is then enough to compare two such containers. A page may have
// nothing but counters that are reset. The record of a key may not, since that key is deleted.
inline bool HasOnlyItems(const Container& container, bool is_page) {
  return (container.HoldsCollection() || (is_page && !container.element_counters.empty())) &&
         !container.paging && !container.has_siblings && container.versions.empty() &&
         container.counter.empty() && !HasMarks(container);
}

// Returns the digest for Delta::digest. `encoded` is the whole copy as EncodeToMessage writes it.
uint64_t DigestOfCopy(std::string_view encoded);

// Removes from `items` all elements and counters that `change` has not touched. `first` is the
// first dot of the change: the new elements have that dot or later dots of the same actor.
void KeepChanged(Container& items, const ElementsChange& change, Dot first);

// Rebuilds the whole copy from a delta and the container `changed` that came with it. `own` is this
// replica's record of the key or, if `changed` brings a page, this replica's page. Returns nullopt
// if `own` differs from the state on which the write was made. A patched string is put into
// `bytes`. The result has views into `bytes` and into the bytes of `own` and `changed`.
std::optional<Container> WholeCopy(const Container& own, Container changed, const Delta& delta,
                                   std::string& bytes);

}  // namespace cartwheel::cluster
