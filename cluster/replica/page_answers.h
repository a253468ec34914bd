// A replica's answer to the read of a large collection: the pages that know a write which the
// coordinator may lack. Unless the request names places, only pages that have changed since the
// request's cursor are looked at.
#pragma once

#include <cstddef>
#include <expected>

#include "cluster/base/refusal.h"
#include "cluster/replica/page_store.h"
#include "cluster/wire/page_reads.h"

namespace cartwheel::cluster {

// The size of the largest collection that a node which is no owner can ask for.
inline constexpr size_t kMostBorrowedBytes = 16UL << 20;

// Returns PagesAsked::bases: for each actor, the number up to which all its writes were received.
DotList BasesOf(const ReceivedDots& received);

// The pages borrow from the engine. Refuses with kFailed if one is damaged, or with kTooLarge.
std::expected<PagesTold, Refusal> TellPages(PageStore& pages, const LargeCollection& large,
                                            const PagesAsked& asked);

}  // namespace cartwheel::cluster
