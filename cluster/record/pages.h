// A large collection as a root and pages, each a container and a record of its own.
//
// The context of a page holds for every part of the page's range. So a page can be cut at any
// place, and each part gets the whole context (docs/internals/versions.md: R7). Pages with one
// context can be joined again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/cleared_dots.h"
#include "cluster/record/container.h"
#include "cluster/record/dot_list.h"

namespace cartwheel::cluster {

// Converts a small collection into a root that carries all items in one page (Paging::pages). A
// container that is already a root is returned unchanged.
Container AsPaged(Container container);
// Merges two roots as Sync does, and joins their cleared dots and drafts. The pages that they carry
// are only gathered in one list, and not merged.
Container SyncPaged(Container a, Container b);
// Whether commands have to look at the key's pages: the container is a root, and no string or
// counter of the key hides the collection.
bool ShowsPages(const Container& container, int64_t now_ms);

// Splits the items of `page` that lie in `range` into pages. The first page begins at
// `range.first`, and a further page at each of the `cuts`, which must ascend.
std::vector<Page> Cut(const Container& page, PageRange range, std::span<const ItemPlace> cuts);
// Whether `cuts` are valid for Cut: they ascend within `range`, and each part has at least one
// place.
bool AreCutsOf(PageRange range, std::span<const ItemPlace> cuts);
Container PartOf(const Container& page, PageRange range);
// Adds the items and the context of `other`, a page of other places, to `page`. The caller knows
// that both contexts hold for the places of both.
void JoinPages(Container& page, const Container& other);
// Returns the places at which to cut a page whose items take more than `page_bytes`. The cuts leave
// room for more items. Returns no places if the page is small enough, or cannot be cut.
std::vector<ItemPlace> CutsOf(const Container& page, size_t page_bytes);
// Returns an estimate of the bytes that the container's elements and their counters take in a
// record.
size_t StoredBytesOfItems(const Container& container);

// Returns the dots of the elements, and of the last increment of each live counter entry.
DotList LiveDotsOfItems(const Container& page);

// Removes the elements for which `goes(dot)` is true, and resets the counter entries of items for
// whose last increment it is true. Returns whether it has changed anything.
bool DropIf(Container& page, const std::function<bool(Dot)>& goes);
bool DropCleared(Container& page, const ClearedDots& cleared);

}  // namespace cartwheel::cluster
