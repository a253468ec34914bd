// A replica's answer to the read of a large collection: the pages that know a write which the
// coordinator may lack. It looks only at pages that have changed since it last told that node.
#pragma once

#include <cstddef>
#include <expected>

#include "cluster/base/refusal.h"
#include "cluster/replica/page_store.h"
#include "cluster/wire/page_reads.h"

namespace cartwheel::cluster {

// Of a collection that a node which is no owner can ask for.
inline constexpr size_t kMostBorrowedBytes = 16UL << 20;

// What an owner asks with.
DotList BasesOf(const ReceivedDots& received);

// The pages borrow from the engine. Refuses with kFailed if one is damaged, or with kTooLarge.
std::expected<PagesTold, Refusal> TellPages(PageStore& pages, const LargeCollection& large,
                                            const PagesAsked& asked);

}  // namespace cartwheel::cluster
