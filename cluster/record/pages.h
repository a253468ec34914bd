// A large collection as a root and pages, each a container and a record of its own.
//
// The context of a container holds for every part of its range. So a container can be cut at any
// place, and each part gets the whole context (docs/versions.md: R7). Pages are never joined.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

// Returns a root that brings all items as one page. A root stays as it is.
Container AsPaged(Container container);
// Sync of two roots.
Container SyncPaged(Container a, Container b);
// Whether commands have to look at the key's pages: no string hides them.
bool ShowsPages(const Container& container, int64_t now_ms);

// Returns the parts that begin at the range's first place and at each of the `cuts`, which ascend.
std::vector<Page> Cut(const Container& page, PageRange range, std::span<const ItemPlace> cuts);
// Whether the places ascend, and leave no part of the range empty.
bool AreCutsOf(PageRange range, std::span<const ItemPlace> cuts);
Container PartOf(const Container& page, PageRange range);
// Returns where to cut a page so that its parts have room to grow to `page_bytes`, or nothing if
// it is small enough.
std::vector<ItemPlace> CutsOf(const Container& page, size_t page_bytes);
// What the items take in a record, about.
size_t StoredBytesOfItems(const Container& container);

// Returns the dots of the elements, and of the last increment of each live counter entry.
DotList LiveDotsOfItems(const Container& page);

// Paging::cleared has the *cleared* dots, whose items are deleted (docs/versions.md: R11). Then for
// each *draft*, a collection that is not shown yet (R15): u64 actor, varint first number, varint
// last number. A draft has ended once its first dot is cleared, and is left out then.
ReceivedDots DecodeCleared(std::string_view cleared);
Context DecodeDrafts(std::string_view cleared);
std::string EncodeCleared(const ReceivedDots& cleared, const Context& drafts = {});
std::string JoinCleared(std::string_view a, std::string_view b);
bool HasDrafts(const Container& root);
// Removes the items and resets the counts that have these dots. Returns whether there were any.
bool DropIf(Container& page, const std::function<bool(Dot)>& goes);
bool DropCleared(Container& page, const ReceivedDots& cleared);

}  // namespace cartwheel::cluster
