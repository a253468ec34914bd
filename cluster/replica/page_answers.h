// Builds a replica's answer to the read of a large collection. The answer holds the pages whose
// contexts name a write that the coordinator may lack. If the request names places, only their
// pages are examined. Otherwise the pages that have changed since the request's cursor are
// examined.
#pragma once

#include <cstddef>
#include <expected>

#include "cluster/base/refusal.h"
#include "cluster/replica/page_store.h"
#include "cluster/wire/page_reads.h"

namespace cartwheel::cluster {

// The most bytes that a collection may have if a node that does not own it asks for all its pages.
inline constexpr size_t kMostBorrowedBytes = 16UL << 20;

// Returns the value for PagesAsked::bases: for each actor, the number up to which all writes of
// that actor were received.
DotList BasesOf(const ReceivedDots& received);

// Returns the answer to `asked`. Its pages point into the engine's memory, so encode them before
// the next write. Refuses with kFailed if a page is damaged, and with kTooLarge if `asked.at_once`
// is set and the collection has more than kMostBorrowedBytes.
std::expected<PagesTold, Refusal> TellPages(PageStore& pages, const LargeCollection& large,
                                            const PagesAsked& asked);

}  // namespace cartwheel::cluster
