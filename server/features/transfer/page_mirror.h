// What a Redis replica has of one large collection: for each page, the names of its items and a
// digest of each. With that, only the pages that have changed need to be read to find the changes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/replica/paged_collection.h"

namespace cartwheel::server {

// Neighbouring pages that have changed. Between two runs stands an item that has not.
struct ChangedRun {
  struct Known {
    std::string name;
    uint64_t digest = 0;
  };
  struct Present : Known {
    std::string value;
    double score = 0;
    cluster::ExpireAt expire_at = cluster::kNoExpiry;

    cluster::Item item() const { return {name, value, score, expire_at}; }
  };

  uint64_t rank = 0;  // of the first item of `after`, in the order of pages
  std::vector<Known> before{};
  std::vector<Present> after{};
};

class PageMirror {
 public:
  // Takes on the pages as they are now. All their items are of the collection's type. Returns the
  // runs in ascending order, or nullopt if less than half of the items are in unchanged pages.
  std::optional<std::vector<ChangedRun>> Follow(const cluster::PageDirectory& directory,
                                                cluster::PagedCollection& items);

  size_t memory_bytes() const { return item_bytes_ + pages_.size() * sizeof(Page); }

 private:
  struct Page {
    cluster::PageRange range;
    uint64_t stamp = 0;
    uint32_t count = 0;
    std::string items{};  // of each: u64 digest, name with its length

    bool Is(const cluster::PageDirectory::Entry& entry) const {
      return range == entry.range && stamp == entry.stamp && count == entry.items;
    }
  };

  bool IsMostlyUnchanged(const cluster::PageDirectory& directory) const;
  void Drop(const Page& page, ChangedRun* run);
  Page Read(const cluster::PageDirectory::Entry& entry, uint64_t rank,
            cluster::PagedCollection& items, ChangedRun* run);

  std::vector<Page> pages_;  // ascending
  uint64_t count_ = 0;
  size_t item_bytes_ = 0;
};

}  // namespace cartwheel::server
