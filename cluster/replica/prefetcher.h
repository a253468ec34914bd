// Loads the records that the next requests need into the processor's cache, several at a time, so
// that the waits for memory overlap. It changes no data.
#pragma once

#include <array>
#include <functional>
#include <optional>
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
  // These prefetch pages of the large collections among the keys of the last call of Prefetch,
  // which they have to follow at once.
  // Their functions get a key's index in that call. `arguments_of` returns the two arguments behind
  // the key in its command, or empty ones.
  using Arguments = std::array<std::string_view, 2>;
  void PrefetchPagesOfCommands(const std::function<Arguments(size_t key)>& arguments_of);
  void PrefetchPagesAt(const std::function<std::optional<ItemPlace>(size_t key, Type)>& place_of);

 private:
  RecordStore& records_;
  PageStore& pages_;
  std::span<const std::string_view> roots_;  // the store keys of the last Prefetch
  std::vector<std::string> page_keys_;       // a reused buffer, as is `views_`
  std::vector<std::string_view> views_;
};

}  // namespace cartwheel::cluster
