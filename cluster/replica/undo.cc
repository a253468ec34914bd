#include "cluster/replica/undo.h"

#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "cluster/record/container_codec.h"
#include "cluster/record/pages.h"
#include "cluster/record/store_key.h"
#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

struct ImagesOfKey {
  std::vector<std::string_view> splices;  // the splicings that undo changes before that of `root`
  std::optional<BeforeImage> root;
  std::map<PageRange, BeforeImage> pages;
};

// Decodes the image. Returns nullopt if the record did not exist or was damaged. In the second
// case, the partition rebuilds anyway.
std::optional<Container> ContainerIn(RecordStore& records, const BeforeImage& image) {
  Container container;
  const ActorTable& actors = records.ActorsOf(PartitionOf(SlotIn(image.store_key)));
  if (image.record.empty() || !DecodeStored(image.store_key, image.record, actors, container))
    return std::nullopt;
  return container;
}

// Erases the present pages that have an image. If such a page did not exist before, its hints are
// passed on to the root and to the earlier pages that overlap its range.
void ErasePages(PageStore& pages, LargeCollection& large, const ImagesOfKey& images) {
  StoredRecord page;
  for (const auto& [range, image] : images.pages) {
    const PageDirectory::Entry listed = large.directory.At(range.first);
    if (listed.stamp == 0 || listed.range != range) continue;
    pages.LoadToChange(large, range, page);
    pages.Erase(large, range, page);
    if (!image.record.empty() || !pages.hints().IsOwed(image.store_key)) continue;
    pages.hints().PassOn(image.store_key, large.store_key);
    for (const auto& [other, earlier] : images.pages) {
      if (!earlier.record.empty() && other.Overlaps(range))
        pages.hints().PassOn(image.store_key, earlier.store_key);
    }
  }
}

// Saves the pages as their images have them, but without the items that the root lists as cleared.
// A sweep may have passed the page since the image was taken, and would not remove them again.
void SavePages(PageStore& pages, LargeCollection& large, const ImagesOfKey& images) {
  StoredRecord page;
  for (const auto& [range, image] : images.pages) {
    std::optional<Container> before = ContainerIn(pages.records(), image);
    if (!before) continue;
    pages.LoadToChange(large, range, page);
    page.container = *std::move(before);
    DropCleared(page.container, large.cleared);
    pages.Save(large, range, page);
  }
}

// Returns the key's record as it was before its first splice. If the record has been damaged since,
// so is the result.
std::string BeforeSplices(RecordStore& records, std::string_view store_key,
                          const ImagesOfKey& images) {
  std::string record(images.root
                         ? images.root->record
                         : records.engine().Get(storage::Keyspace::kData, store_key).value_or(""));
  for (const std::string_view encoded : images.splices | std::views::reverse) {
    if (const auto inverse = storage::Splicing::Decode(encoded)) inverse->ApplyTo(record);
  }
  return record;
}

void UndoKey(PageStore& pages, const std::string& store_key, const ImagesOfKey& images) {
  RecordStore& records = pages.records();
  const bool has_root = images.root || !images.splices.empty();
  const std::string record = has_root ? BeforeSplices(records, store_key, images) : "";
  LargeCollection* large = pages.Find(store_key);
  if (large != nullptr) ErasePages(pages, *large, images);
  StoredRecord root;
  root.store_key = store_key;
  if (has_root) {
    records.LoadToChange(root);
    std::optional<Container> before = ContainerIn(records, {store_key, record});
    if (!before && !images.splices.empty()) records.NoteLoss(root.partition(), store_key);
    if (before) {
      root.container = *std::move(before);
      records.Save(root, 0);
    } else {
      root.container = {};
      records.Erase(root);
    }
    large = pages.FollowRoot(root);
  }
  if (large != nullptr) {
    SavePages(pages, *large, images);
    pages.Settle(*large);
  }
  records.feed().Note(root.ref(), Cause::kRepair);
}

}  // namespace

void Undo(PageStore& pages, std::span<const BeforeImage> images) {
  std::map<std::string, ImagesOfKey> by_key;
  std::string store_key;
  for (const BeforeImage& image : images) {
    const StoreKeyParts parts = *DecodeStoreKey(image.store_key);
    const KeyRef ref{parts.database, parts.key};
    storage::Check(!pages.records().open_keys().Has(ref), "a key is closed before its undo");
    EncodeStoreKey(ref, store_key);
    ImagesOfKey& of_key = by_key[store_key];
    if (parts.page) of_key.pages.try_emplace(*parts.page, image);
    if (parts.page || of_key.root) continue;
    image.is_of_splice() ? of_key.splices.push_back(image.record.substr(1))
                         : void(of_key.root = image);
  }
  pages.records().SetRestoring(true);
  for (const auto& [root, of_key] : by_key) UndoKey(pages, root, of_key);
  pages.records().SetRestoring(false);
}

}  // namespace cartwheel::cluster
