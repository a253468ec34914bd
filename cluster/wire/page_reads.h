// The parts of Read and ReadReply that are for a large collection. Besides the key's root, the
// coordinator asks a replica for the pages that have a write which the coordinator lacks
// (docs/internals/versions.md: R13).
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/page_range.h"

namespace cartwheel::cluster {

// How far a replica has sent its changed pages to a coordinator. The replica numbers the changes of
// its pages, and such a number is a *stamp*. Stamps are comparable only within one `run` of the
// replica.
struct PageCursor {
  uint64_t run = 0;
  uint64_t since = 0;  // the replica has sent all changes up to this stamp
  // One walk over the pages may take several answers. During such a walk, the pages before the
  // place `next` have also been sent with their changes up to the stamp `began`.
  uint64_t began = 0;
  ItemPlace next{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.run).Varint(m.since).Varint(m.began);
    io.Place(m.next, [&io](uint64_t& number) { io.Varint(number); });
  }
  bool operator==(const PageCursor&) const = default;
};

struct PagesAsked {
  // For each actor, the dot up to which the coordinator has received all its writes.
  DotList bases{};
  // Asks only for the pages that hold these places; if it is empty, asks for all pages.
  std::vector<ItemPlace> places{};
  PageCursor cursor{};
  // Asks for all pages in one answer: the coordinator is no owner, and so cannot store a part.
  bool at_once = false;

  static void Fields(auto& io, auto& m) {
    io.List(m.bases).List(m.places).Value(m.cursor).Bits(m.at_once);
  }
  bool operator==(const PagesAsked&) const = default;
};

struct PagesTold {
  // Where the next question continues; its `run` is 0 if places were asked for.
  PageCursor cursor{};
  bool is_all = false;
  Container pages{};  // a container in the form of a root, which holds nothing but the pages

  static void Fields(auto& io, auto& m) {
    io.Value(m.cursor).Bits(m.is_all).Value(m.pages);
    io.Require(m.pages.paging && m.pages.context.empty());
  }
  bool operator==(const PagesTold&) const = default;
};

}  // namespace cartwheel::cluster
