// Brings the records of the next requests into the processor's cache, all at once. It changes
// nothing.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/value.h"
#include "cluster/replica/page_store.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

class Prefetcher {
 public:
  // `pages` outlives the Prefetcher.
  explicit Prefetcher(PageStore& pages) : records_(pages.records()), pages_(pages) {}

  void Prefetch(std::span<const KeyRef> keys);
  // Prefetches the pages of the last call's keys. `item_of` guesses the item that a command names.
  void PrefetchPages(const std::function<std::string_view(size_t key, Type type)>& item_of);

 private:
  RecordStore& records_;
  PageStore& pages_;
  std::vector<std::string> store_keys_;  // reused, like `views_`
  std::vector<std::string_view> views_;
};

}  // namespace cartwheel::cluster
