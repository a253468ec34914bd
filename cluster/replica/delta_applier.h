// Applies a delta, the coordinator's change of a few items or bytes, directly to the record or
// pages here (delta.h), and saves them. It refuses the delta, and changes nothing, if the items
// here differ from those that the coordinator had before the change. Only a damaged page can make
// it refuse a delta after it has changed other pages.
#pragma once

#include <cstdint>
#include <optional>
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
  // Whether MakeInRecord or MakeInPages would take the delta. Nothing is changed.
  bool FitsRecord(StoredRecord& record, const Container& changed, const Delta& delta,
                  std::span<const Dot> dots);
  bool FitsPages(LargeCollection& large, std::span<const Page> changed, const Delta& delta,
                 std::span<const Dot> dots, size_t first_checked = 0);
  void OnCommit() { page_.Trim(); }

 private:
  Made MakeInPage(LargeCollection& large, const Page& changed, const Delta& delta,
                  std::span<const Dot> dots);
  Made MakeInString(StoredRecord& record, const Container& changed, const Delta& delta,
                    int64_t now_ms);
  std::optional<Container> MergedString(const StoredRecord& record, const Container& changed,
                                        const Delta& delta) const;
  bool AreNew(const StoredRecord& record, const Container& changed) const;
  bool FitsItems(const StoredRecord& record, const Container& changed, const Delta& delta,
                 Dot last) const;
  bool MakeInPlace(StoredRecord& record, const Container& changed, const Delta& delta, Dot last);
  bool MakePacked(StoredRecord& record, const Container& changed, const Delta& delta);
  static void MakeUnpacked(Container& own, const Container& changed, const Delta& delta);

  PageStore* pages_;
  RecordStore* records_;
  StoredRecord page_;  // scratch, reused
};

}  // namespace cartwheel::cluster
