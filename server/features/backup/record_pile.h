// Lays the pieces of a full backup and of its changes over each other, in an engine of its own. The
// result is the records of the last moment.
//
// The pieces may be of different owners, which split a collection into other pages, or into none.
// So a page replaces a range of items, and cuts the pages that it overlaps.
//
// Invariant: a key that has pages here has a root.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/page_range.h"
#include "server/features/moment/piece.h"
#include "storage/engine.h"

namespace cartwheel::server {

class RecordPile {
 public:
  // `engine` is empty, and must outlive this object. The caller commits it.
  explicit RecordPile(storage::Engine& engine) : engine_(engine) {}

  // Returns false if a container is ill-formed.
  bool Add(const Piece& piece);
  // Calls `each` with the pieces of Reading::kKeys, until it returns false.
  void ForEach(const std::function<bool(const Piece&)>& each);

 private:
  void Drop(const Piece& piece);
  void AddRecord(const Piece& piece);
  void AddPage(const Piece& piece);
  void MakePaged(std::string_view root);
  void Sweep(std::string_view root, std::string_view old_record, std::string_view new_record);
  std::vector<cluster::PageRange> RangesIn(std::string_view root, cluster::PageRange range);
  std::string TakePage(std::string_view root, cluster::PageRange range);
  void PutPage(std::string_view root, cluster::PageRange range, std::string_view container);
  bool ForEachPage(std::string_view root, cluster::PageRange range,
                   const std::function<bool(cluster::PageRange, std::string_view)>& each);
  cluster::Container Decode(std::string_view bytes);

  storage::Engine& engine_;
  bool is_sound_ = true;
};

}  // namespace cartwheel::server
