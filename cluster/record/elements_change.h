// What a command does to a collection: which elements it removes and adds, and what it increments.
//
// The elements to remove are named by their dots. So if the change is applied some time after the
// command ran, it does not remove elements that have arrived in between.
#pragma once

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <forward_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/record/dot.h"
#include "cluster/record/hlc.h"
#include "cluster/record/item.h"
#include "cluster/record/page_range.h"
#include "cluster/record/stream_item.h"
#include "cluster/record/type.h"

namespace cartwheel::cluster {

struct ElementsChange {
  struct Put {
    ItemOrder order = 0;
    std::string_view name;
    std::string_view value;
    // Identifies the new element until it has a real dot, so that the same command or atomic block
    // can drop it again. It is 0 if the element needs no such number.
    uint64_t number = 0;
    ExpireAt expire_at = kNoExpiry;
    Hlc time{};  // if only the expiry changes: the time of the write that gave the value
  };
  struct Added {
    std::string_view name;
    int64_t integer = 0;  // the increment of a hash's field
    double score = 0;     // the increment of a score in a sorted set
  };

  Type type = Type::kHash;
  // Whether the change first removes all that the key holds, because the key is new or overwritten.
  bool replaces = false;
  bool has_siblings = false;  // several of `puts` have the same name
  // A collection that is written in slices is a draft, which no command sees
  // (docs/internals/versions.md: R15). The change that ends the draft has no items, and replaces
  // what the key held.
  enum class Draft : uint8_t { kNone, kBegins, kGoesOn, kEnds };
  Draft draft = Draft::kNone;
  // The collection's new expiry. Without `replaces` only a small collection can get one, and
  // kNoExpiry leaves its expiry as it is.
  ExpireAt expire_at = kNoExpiry;
  boost::container::small_vector<Dot, 1> dropped;
  boost::container::small_vector<ItemPlace, 1> dropped_at;  // the place of each `dropped` element
  // All items that are stored in these ranges of a large list or stream go, before any is put.
  std::vector<PageRange> trimmed;
  // A hint for Edit (packed_elements.h): the byte offset of the packed item that was read last.
  // That is mostly the dropped item or the last item of the collection.
  std::optional<size_t> found_at;
  boost::container::small_vector<Put, 1> puts;
  boost::container::small_vector<Added, 1> added;
  // The names of the items whose counters are reset.
  boost::container::small_vector<std::string_view, 1> reset;

  static ElementsChange Replacing(Type type, ExpireAt expire_at = kNoExpiry) {
    ElementsChange change;
    change.type = type;
    change.replaces = true;
    change.expire_at = expire_at;
    return change;
  }

  // Takes over `bytes`, and returns a view of them that is valid for as long as the change lives.
  std::string_view Own(std::string bytes) {
    if (bytes.empty()) return {};  // most items have only a name or only a value
    return owned_.emplace_front(std::move(bytes));
  }
  // As Own, for a copy of the bytes. Many short copies share one allocation.
  std::string_view OwnCopy(std::string_view bytes);
  // Adds an item at the end of a collection that is written anew, and copies the item's bytes.
  // `before` is the number of items in earlier slices.
  void Append(const Item& item, uint64_t before = 0) {
    ItemOrder order = before + puts.size();
    if (type == Type::kSortedSet) order = OrderOf(item.score);
    if (type == Type::kList) order = kMiddlePlace + order * kPlaceStep;
    if (type == Type::kStream) order = OrderOfStreamItem(item.name);
    if (IsSortedByName(type)) order = 0;
    puts.push_back({.order = order,
                    .name = OwnCopy(item.name),
                    .value = OwnCopy(item.value),
                    .expire_at = item.expire_at});
  }

  void Drop(Dot dot, ItemPlace place) {
    dropped.push_back(dot);
    dropped_at.push_back(place);
  }
  // Adds `other`, the change to another page of the same collection. The names and values are not
  // copied, so their bytes must outlive this change.
  void Join(const ElementsChange& other);
  // Copies all bytes that the change borrows, so that it owns them.
  void OwnAll();
  // Adds the change of the next command of an atomic block. Both changes must own their bytes.
  void Follow(ElementsChange next);

  bool is_unseen() const { return draft == Draft::kBegins || draft == Draft::kGoesOn; }
  bool empty() const {
    return !replaces && dropped.empty() && puts.empty() && added.empty() && reset.empty() &&
           trimmed.empty();
  }

 private:
  std::forward_list<std::string> owned_;
};

}  // namespace cartwheel::cluster
