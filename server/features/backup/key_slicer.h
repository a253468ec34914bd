// Turns the records of a backup into the changes that write each key anew, with its siblings. Dots
// belong to the cluster that has made them, so none comes along.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "server/blocks/spanning/formats.h"
#include "server/features/moment/piece.h"
#include "server/features/transfer/shown_pages.h"

namespace cartwheel::server {

class KeySlicer {
 public:
  // What has expired at `now_ms` is left out. `take` gets the stored name of the backup.
  KeySlicer(int64_t now_ms, std::function<void(const KeySlice&)> take)
      : now_ms_(now_ms), take_(std::move(take)) {}

  // Takes the pieces of Reading::kKeys. Returns false if one is ill-formed.
  bool Add(const Piece& piece);

 private:
  struct Large {
    ShownPages pages;
    cluster::ExpireAt expire_at;
    std::optional<cluster::Change> filter;  // a plain one of the root
    std::optional<cluster::ElementsChange> slice{};
    uint64_t items_before = 0;
    size_t bytes = 0;  // of the slice
  };

  void AddRecord(const cluster::KeyRef& ref);
  void AddPage(const cluster::KeyRef& ref, cluster::Container page);
  void EndLarge(const cluster::KeyRef& ref);
  size_t AddItems(const cluster::Container& items, uint64_t before,
                  cluster::ElementsChange& slice) const;
  void Give(const cluster::KeyRef& ref, bool is_first, std::span<const cluster::Change> changes);

  int64_t now_ms_;
  std::function<void(const KeySlice&)> take_;
  cluster::Container container_;
  std::optional<Large> large_;
};

}  // namespace cartwheel::server
