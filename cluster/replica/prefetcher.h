// Loads the records that the next requests need into the processor's cache, several at a time, so
// that the waits for memory overlap. It changes no data.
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
  // Prefetches pages of the large collections among the keys of the last call of Prefetch.
  // `item_of` gets a key's index in that call, and returns the name of the item that the command
  // probably uses, or an empty name if it has no guess.
  void PrefetchPages(const std::function<std::string_view(size_t key, Type type)>& item_of);

 private:
  RecordStore& records_;
  PageStore& pages_;
  std::vector<std::string> store_keys_;  // a reused buffer, as is `views_`
  std::vector<std::string_view> views_;
};

}  // namespace cartwheel::cluster
