// Makes another node's change of a few items in place (delta.h), and saves what it changes. It
// refuses a delta, and changes nothing, if the items here are others than the coordinator's were.
#pragma once

#include <cstdint>
#include <span>

#include "cluster/record/delta.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

class DeltaApplier {
 public:
  enum class Made : uint8_t { kRefused, kEarlier, kNow };

  explicit DeltaApplier(PageStore& pages) : pages_(&pages), records_(&pages.records()) {}

  // `dots` are the dots of the write that the delta describes.
  Made MakeInRecord(StoredRecord& record, const Container& changed, const Delta& delta,
                    std::span<const Dot> dots, int64_t now_ms);
  Made MakeInPages(LargeCollection& large, std::span<const Page> changed, const Delta& delta,
                   std::span<const Dot> dots);
  void OnCommit() { page_.Trim(); }

 private:
  Made MakeInPage(LargeCollection& large, const Page& changed, const Delta& delta,
                  std::span<const Dot> dots);
  bool FitsPage(LargeCollection& large, const Page& changed, const Delta& delta,
                std::span<const Dot> dots);
  bool AreNew(const StoredRecord& record, const Container& changed) const;
  bool MakeInPlace(StoredRecord& record, const Container& changed, const Delta& delta, Dot last);
  bool MakePacked(StoredRecord& record, const Container& changed, const Delta& delta);
  static bool MakeUnpacked(Container& own, const Container& changed, const Delta& delta, Dot last);

  PageStore* pages_;
  RecordStore* records_;
  StoredRecord page_;  // scratch, reused
};

}  // namespace cartwheel::cluster
