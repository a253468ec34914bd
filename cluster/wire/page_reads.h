// What a read of a large collection asks a replica besides the key's root, and what it is told: the
// pages that know a write which the coordinator lacks (docs/versions.md: R13).
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/page_range.h"

namespace cartwheel::cluster {

// How far a replica has sent its changed pages. A *stamp* is the number of a change of a page,
// counted within one `run` of that replica.
struct PageCursor {
  uint64_t run = 0;
  uint64_t since = 0;  // all changes up to this stamp
  // During a pass over the pages: also the changes up to stamp `began`, before the place `next`.
  uint64_t began = 0;
  ItemPlace next = 0;

  static void Fields(auto& io, auto& m) {
    io.U64(m.run).Varint(m.since).Varint(m.began).Varint(m.next);
  }
  bool operator==(const PageCursor&) const = default;
};

struct PagesAsked {
  DotList bases{};                  // the coordinator has received each actor's writes up to these
  std::vector<ItemPlace> places{};  // asks only for the pages of these places; empty asks for all
  PageCursor cursor{};
  bool at_once = false;  // the coordinator is no owner, and cannot keep a part

  static void Fields(auto& io, auto& m) {
    io.List(m.bases).List(m.places).Value(m.cursor).Bits(m.at_once);
  }
  bool operator==(const PagesAsked&) const = default;
};

struct PagesTold {
  PageCursor cursor{};  // of the run 0 if places were asked for
  bool is_all = false;
  Container pages{};  // a root that only carries the pages

  static void Fields(auto& io, auto& m) {
    io.Value(m.cursor).Bits(m.is_all).Value(m.pages);
    io.Require(m.pages.paging && m.pages.context.empty());
  }
  bool operator==(const PagesTold&) const = default;
};

}  // namespace cartwheel::cluster
