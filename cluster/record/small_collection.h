// A collection that lives in one container: that of its key, or one page of a large collection.
//
// A new element has no real dot until it is stored. Its provisional dot has no actor, and a number
// that is unique within the command or atomic block.
//
// If an item has several versions, the one with the latest time is shown, with the item's
// increments added. A command that sets or removes the item replaces all its versions and
// increments.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/changing_collection.h"
#include "cluster/record/container.h"
#include "cluster/record/elements_change.h"
#include "cluster/record/item_siblings.h"
#include "cluster/record/packed_elements.h"

namespace cartwheel::cluster {

class SmallCollection final : public ChangingCollection {
 public:
  struct Options {
    // Whether increments go into counters, so that concurrent increments on other nodes add up.
    // Otherwise an increment puts a new element with the sum.
    bool counts = false;
    uint64_t next_number = 1;  // the number in the provisional dot of the next new element
    // Whether the collection serves several commands. It then copies the names and values that it
    // is given, because a command's arguments do not live that long.
    bool lasts = false;
  };
  // `container` must outlive the collection. It is nullptr if the key does not exist.
  SmallCollection(const Container* container, Type type, const Options& options);
  // For a record whose items are packed. `rest` has their counters, and may be nullptr if there are
  // none. It must outlive the collection, and so must the bytes of the items.
  SmallCollection(const PackedElements& packed, const Container* rest, const Options& options);
  SmallCollection(SmallCollection&&) noexcept;
  ~SmallCollection() override;

  bool has_changes() const override { return !change_.empty(); }
  bool is_damaged() const override { return is_damaged_; }
  ElementsChange TakeChange() override;
  std::span<const ItemSiblings> siblings() override { return siblings_; }
  const ElementsChange& change() const { return change_; }

  Type type() const override { return type_; }
  uint64_t size() const override { return size_; }
  std::string_view Keep(std::string bytes) override { return change_.Own(std::move(bytes)); }

  std::optional<Item> Find(std::string_view name) override;
  void ForEachHidden(std::string_view name, const Each& each) override;
  std::optional<uint64_t> RankOf(std::string_view name) override;
  void Put(const Item& item) override;
  void PutOwned(std::string_view name, std::string value) override {
    PutOwned(name, std::move(value), options_.lasts);
  }
  void PutOwned(std::string_view name, std::string value, bool lasts);
  bool Remove(std::string_view name) override;
  void AddInteger(std::string_view name, int64_t delta) override;
  void AddScore(std::string_view name, double delta) override;
  void Expire(std::string_view name, ExpireAt expire_at) override;
  ScanPlace Scan(ScanPlace from, size_t count, const Each& each) override;

  void Range(uint64_t first, uint64_t count, const Each& each) override;
  void RangeBack(uint64_t first, uint64_t count, const Each& each) override;
  Item At(uint64_t rank) override;
  void Erase(uint64_t first, uint64_t count) override;
  void EraseEach(std::span<const uint64_t> ranks) override;

  uint64_t CountBelow(double score, bool with_equal) override;
  uint64_t CountBefore(std::string_view member, bool with_equal) override;

  void Insert(uint64_t rank, std::span<const std::string_view> values) override;
  void Replace(uint64_t rank, std::string_view value) override;

  // These two serve a list that is stored in pages. The neighbours of a new item may be in other
  // pages, so the caller reads them with OfRank, and computes the item's position itself.
  const Element& OfRank(uint64_t rank);
  void InsertAt(PositionsBetween::Position position, std::string_view value);

 private:
  class Index;

  // Whether the items are still packed and unchanged, so that a rank can be found in their bytes. A
  // name is found there after a change too.
  bool IsPacked() const { return !packed_.empty() && change_.empty() && !lacks_counts_; }
  bool AreAsPacked(uint64_t first, uint64_t count) const;
  std::optional<size_t> LookInPacked(std::string_view name);
  void SeekInPacked(std::string_view name);
  void NoteFound(PackedWalk& walk);
  void UnpackItems();
  uint64_t CountBeforeInStream(std::string_view name, bool with_equal);
  template <typename IsBefore>
  uint64_t CountInPacked(const IsBefore& is_before);

  // Returns the items as commands see them, with all changes, sorted and without gaps.
  std::span<const Element> Items();
  // As Items, but cheaper: removed items may still be there as gaps (kGap), and new or changed
  // items may be out of order.
  std::span<const Element> UntidyItems();
  // Returns the item's index in UntidyItems() or in the packed items, or nullopt if it is absent.
  std::optional<size_t> Look(std::string_view name);
  // Returns the element at the index that the last call of Look has returned.
  const Element& Found(size_t place) { return packed_.empty() ? UntidyItems()[place] : found_; }

  Item Show(const Element& element);
  void CopyItems();
  void MergeSiblings();

  void NoteCounters();
  const Element* FindStored(std::string_view name);
  std::optional<Item> FindAndCount(std::string_view name);
  void AddCounts();
  void AddSum(const Counter& counter, Element& element);

  std::string_view Lasting(std::string_view bytes) {
    return options_.lasts ? change_.OwnCopy(bytes) : bytes;
  }
  Element New(ElementsChange::Put put);
  std::string_view WithoutCounts(const Element& shown) const;
  void DropVersions(const Element& element);
  void Append(const Element& element);
  void ReplaceAt(size_t place, const Element& element);
  void RemoveAt(size_t place);
  void NoteGone(const Element& element);
  void Count(const ElementsChange::Added& added, const Item& sum, bool is_new);

  const Container* container_ = nullptr;
  // If the key has era marks: its visible part, to which `container_` points.
  std::unique_ptr<Container> shown_;
  PackedElements packed_;  // the packed items; empty once they are decoded into `unpacked_`
  std::vector<Element> unpacked_;
  // The name that was last looked for in the packed items. The next fields cache the result.
  bool has_looked_ = false;
  boost::container::small_vector<char, 40> looked_for_;
  std::optional<size_t> found_rank_;
  size_t found_at_ = 0;  // the byte offset of `found_` in the packed items
  Element found_;
  // Used only in a stream: the rank, byte offset and name of the first item that the last Range has
  // read. A search for a later entry begins there.
  struct Bookmark {
    uint64_t rank = 0;
    size_t at = 0;
    std::string_view name{};
  };
  Bookmark bookmark_;
  bool is_damaged_ = false;
  Type type_;
  Options options_;
  uint64_t size_ = 0;
  // The sort key (Element::order) for the next new item of a hash or a set. It counts up, so these
  // items stay in the order in which they were added.
  ItemOrder next_order_ = 0;
  ElementsChange change_;
  // The elements as they are stored. Once `is_copy_` is set, commands see `copy_` instead, in which
  // changes, siblings and increments are applied. The copy is made only when it is needed.
  std::span<const Element> items_;
  std::vector<Element> copy_;
  std::vector<ItemSiblings> siblings_;
  bool is_copy_ = false;
  // Whether increments, stored or in `change_`, are not yet added to the items. Find and further
  // increments leave it so, and work out their one item. `change_` then has nothing else.
  bool lacks_counts_ = false;
  bool is_untidy_ = false;
  size_t lookups_ = 0;
  std::unique_ptr<Index> index_;
  // The long values that PutOwned has got in an atomic block, by their names.
  std::unique_ptr<std::map<std::string, std::string, std::less<>>> owned_values_;
};

// Returns the earliest expiry among the container's fields, or kNoExpiry if no field expires. Of a
// field with siblings, only the version that is shown counts.
ExpireAt FieldsDue(const Container& container);

// Applies `change` to `container`, an atomic block's private view of a key. New elements keep their
// provisional dots, which have no actor. The change's bytes must live as long as the container.
void MakeInView(const ElementsChange& change, Container& container);

}  // namespace cartwheel::cluster
