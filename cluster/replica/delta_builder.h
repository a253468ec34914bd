// Builds the delta of one write, which other nodes apply directly to their stored bytes (delta.h).
// The delta describes a change of items in one record, or in each of a few pages.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "cluster/record/delta.h"
#include "cluster/record/elements_change.h"

namespace cartwheel::cluster {

class DeltaBuilder {
 public:
  // A write to more pages sends them whole. This bounds the memory that the builder keeps.
  static constexpr size_t kMostPages = 128;

  // What a write has done to one record or page.
  struct Part {
    const Container& after;
    const ElementsChange& change;
    std::span<const Element> puts;  // the elements that the change adds, with their dots
    uint64_t digest;                // DigestOfItems before the change
  };

  void AppendOfRecord(const Part& part, std::string& out);

  void ClearPages() { pages_ = 0; }
  void AddPage(PageRange range, const Part& part, std::span<const ItemPlace> cuts);
  size_t pages() const { return pages_; }
  void AppendOfPages(std::string& out) const;

 private:
  size_t pages_ = 0;
  Container record_;  // a buffer that AppendOfRecord reuses
  // These two hold what AddPage has gathered since ClearPages. AppendOfPages encodes them.
  Container root_;
  Delta delta_;
};

}  // namespace cartwheel::cluster
