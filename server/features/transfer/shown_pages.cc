#include "server/features/transfer/shown_pages.h"

#include "cluster/record/pages.h"
#include "cluster/record/small_collection.h"

namespace cartwheel::server {

ShownPages::ShownPages(const cluster::Container& root, bool has_filter)
    : cleared_(cluster::DecodeCleared(root.paging->cleared)),
      drafts_(cluster::DecodeDrafts(root.paging->cleared)),
      eras_(root),
      has_filter_(has_filter) {}

void ShownPages::Hide(cluster::Container& page) const {
  cluster::DropCleared(page, cleared_);
  if (!drafts_.empty() || eras_.hides_any())
    cluster::DropIf(page,
                    [this](cluster::Dot dot) { return drafts_.Covers(dot) || eras_.Hides(dot); });
}

void ShownPages::Count(cluster::Container& page) {
  Hide(page);
  for (const cluster::Type type : cluster::kCollectionTypes) {
    cluster::SmallCollection items(&page, type, {});
    items_[static_cast<size_t>(type)] += items.size();
    if (type == cluster::Type::kChunkedString) has_anchor_ |= items.Find("").has_value();
  }
}

std::optional<cluster::Type> ShownPages::ShownType() const {
  if (has_filter_) return cluster::Type::kChunkedFilter;
  for (const cluster::Type type : cluster::kCollectionTypes) {
    if (ItemsOf(type) > 0 && (type != cluster::Type::kChunkedString || has_anchor_)) return type;
  }
  return std::nullopt;
}

}  // namespace cartwheel::server
