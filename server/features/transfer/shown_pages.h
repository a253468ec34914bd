// What commands would show of a large collection whose root and pages come as pieces.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "cluster/record/cleared_dots.h"
#include "cluster/record/container.h"
#include "cluster/record/eras.h"

namespace cartwheel::server {

class ShownPages {
 public:
  // `has_filter`: the root shows a plain Bloom filter, which unites with one in chunks.
  ShownPages(const cluster::Container& root, bool has_filter);

  // Removes the items from `page` that the root hides.
  void Hide(cluster::Container& page) const;
  // As Hide. Call it for each page, before the next two.
  void Count(cluster::Container& page);
  // Returns nullopt if the key has no collection.
  std::optional<cluster::Type> ShownType() const;
  uint64_t ItemsOf(cluster::Type type) const { return items_[static_cast<size_t>(type)]; }

 private:
  cluster::ClearedDots cleared_;
  cluster::Context drafts_;
  cluster::Eras eras_;
  bool has_filter_;
  bool has_anchor_ = false;
  std::array<uint64_t, static_cast<size_t>(cluster::Type::kChunkedString) + 1> items_{};
};

}  // namespace cartwheel::server
