#include "server/features/backup/key_slicer.h"

#include <vector>

#include "cluster/record/pages.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/small_collection.h"
#include "cluster/record/string_bytes.h"
#include "cluster/wire/change_codec.h"
#include "server/blocks/spanning/sibling_export.h"

namespace cartwheel::server {

bool KeySlicer::Add(const Piece& piece) {
  if (!DecodeContainer(piece.container, container_)) return false;
  if (piece.kind == Piece::Kind::kRecord) {
    AddRecord(piece.ref());
  } else if (large_ && piece.kind == Piece::Kind::kEndOfPages) {
    EndLarge(piece.ref());
  } else if (large_) {
    cluster::Container page = cluster::PartOf(container_, piece.range);
    piece.kind == Piece::Kind::kCountedPage ? large_->pages.Count(page)
                                            : AddPage(piece.ref(), std::move(page));
  }
  return true;
}

void KeySlicer::AddRecord(const cluster::KeyRef& ref) {
  // Only the pages tell the type. Any type shows whether a string or an expiry hides them.
  if (container_.paging) container_.paging->type = cluster::Type::kList;
  std::string text;
  const auto value = cluster::ShownValue(container_, now_ms_, text);
  if (!value) return;
  const bool is_filter = value->type == cluster::Type::kBloom;
  const cluster::ExpireAt of_collection = cluster::ExpiryOfCollection(container_);
  if (container_.paging && value->type != cluster::Type::kString &&
      !cluster::IsExpired(of_collection, now_ms_)) {
    large_.emplace(ShownPages(container_, is_filter), of_collection, std::nullopt);
    if (is_filter)
      large_->filter =
          cluster::Change::PutOwned(std::string(value->bytes), value->expire_at, value->type);
    return;
  }
  std::vector<cluster::Change> changes;
  if (!cluster::IsCollection(value->type)) {
    changes.push_back(value->is_sparse
                          ? cluster::Change::PutSparse(std::string(value->bytes), value->expire_at)
                          : cluster::Change::Put(value->bytes, value->expire_at, value->type));
    if (container_.versions.size() > 1) AddHiddenVersions(container_, now_ms_, changes);
  } else if (!container_.paging) {
    auto whole = cluster::ElementsChange::Replacing(value->type, value->expire_at);
    AddItems(cluster::HasMarks(container_) ? cluster::AsShown(container_) : container_, 0, whole);
    if (!whole.puts.empty()) changes.push_back(cluster::Change::Elements(std::move(whole)));
  }
  Give(ref, /*is_first=*/true, changes);
}

// Returns about how many bytes the items have.
size_t KeySlicer::AddItems(const cluster::Container& items, uint64_t before,
                           cluster::ElementsChange& slice) const {
  constexpr size_t kBytesBesideItem = 16;
  size_t bytes = 0;
  cluster::SmallCollection(&items, slice.type, {}).ForEach([&](const cluster::Item& item) {
    if (cluster::IsExpired(item.expire_at, now_ms_)) return;
    slice.Append(item, before);
    bytes += kBytesBesideItem + item.name.size() + item.value.size();
  });
  AddHiddenItems(items, now_ms_, slice);
  return bytes;
}

void KeySlicer::AddPage(const cluster::KeyRef& ref, cluster::Container page) {
  constexpr size_t kBytesOfSlice = 128 << 10;
  Large& large = *large_;
  const auto type = large.pages.ShownType();
  if (!type) return;
  if (large.bytes >= kBytesOfSlice) {
    const bool is_first = large.slice->replaces;
    large.items_before += large.slice->puts.size();
    large.bytes = 0;
    const auto change = cluster::Change::Elements(*std::exchange(large.slice, std::nullopt));
    Give(ref, is_first, {&change, 1});
  }
  if (!large.slice) {
    large.slice.emplace().type = *type;
    large.slice->replaces = large.items_before == 0;
  }
  large.pages.Hide(page);
  large.bytes += AddItems(page, large.items_before, *large.slice);
}

// The expiry comes last. A key that went between two slices would come back as a part of itself.
void KeySlicer::EndLarge(const cluster::KeyRef& ref) {
  Large large = *std::exchange(large_, std::nullopt);
  std::vector<cluster::Change> changes;
  if (large.slice && !large.slice->puts.empty())
    changes.push_back(cluster::Change::Elements(*std::move(large.slice)));
  const bool has_items = large.items_before > 0 || !changes.empty();
  if (has_items && large.expire_at != cluster::kNoExpiry)
    changes.push_back(cluster::Change::Expire(large.expire_at));
  if (large.filter)
    changes.push_back(has_items
                          ? cluster::Change::Sibling(*std::move(large.filter), cluster::Hlc{1})
                          : *std::move(large.filter));
  Give(ref, large.items_before == 0, changes);
}

void KeySlicer::Give(const cluster::KeyRef& ref, bool is_first,
                     std::span<const cluster::Change> changes) {
  if (!changes.empty()) take_({ref, is_first, cluster::EncodeChanges(changes)});
}

}  // namespace cartwheel::server
