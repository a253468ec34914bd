// A collection that lives in one container: that of its key, or one page of a large collection.
//
// A new element has no real dot yet. Its dot has no actor, and a number that the command or atomic
// block has given to no other element.
//
// Of several versions of one item the one with the latest time is shown, and what was counted is
// added to it. A command that changes the item replaces all of that.
#pragma once

#include <cstdint>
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
    // Increments are kept apart from values, since other nodes may count too.
    bool counts = false;
    uint64_t next_number = 1;  // of a new element
    bool lasts =
        false;  // it serves several commands, so it keeps a copy of the bytes that it is given
  };
  // `container` must outlive the collection. It is nullptr if the key does not exist.
  SmallCollection(const Container* container, Type type, const Options& options);
  // For a container that holds only these packed items. Their bytes must outlive the collection.
  SmallCollection(const PackedElements& packed, const Options& options);
  SmallCollection(SmallCollection&&) noexcept;
  ~SmallCollection() override;

  bool has_changes() const override { return !change_.empty(); }
  bool is_damaged() const override { return is_damaged_; }
  ElementsChange TakeChange() override { return std::move(change_); }
  std::span<const ItemSiblings> siblings() override { return siblings_; }
  const ElementsChange& change() const { return change_; }

  Type type() const override { return type_; }
  uint64_t size() const override { return size_; }
  std::string_view Keep(std::string bytes) override { return change_.Own(std::move(bytes)); }

  std::optional<Item> Find(std::string_view name) override;
  std::optional<uint64_t> RankOf(std::string_view name) override;
  void Put(const Item& item) override;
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

  // For a list of pages, where the neighbours of an item may be in other ones.
  const Element& OfRank(uint64_t rank);
  void InsertAt(PositionsBetween::Position position, std::string_view value);

 private:
  class Index;

  // While nothing has changed, commands on one item look for it in the packed bytes.
  bool IsPacked() const { return !packed_.empty() && change_.empty(); }
  std::optional<size_t> LookInPacked(std::string_view name);
  void NoteFound(PackedWalk& walk);
  void UnpackItems();
  uint64_t CountBeforeInStream(std::string_view name, bool with_equal);

  // The items in their order.
  std::span<const Element> Items();
  // The same, but there may be gaps, and new items out of order.
  std::span<const Element> UntidyItems();
  // Returns the item's index in UntidyItems() or in the packed items, or nullopt if it is absent.
  std::optional<size_t> Look(std::string_view name);
  // The element that Look has found at this index.
  const Element& Found(size_t place) { return IsPacked() ? found_ : UntidyItems()[place]; }

  Item Show(const Element& element);
  void CopyItems();
  void MergeSiblings();
  void AddCounts();

  std::string_view Lasting(std::string_view bytes) {
    return options_.lasts ? Keep(std::string(bytes)) : bytes;
  }
  Element New(ElementsChange::Put put);
  std::string_view WithoutCounts(const Element& shown) const;
  void DropVersions(const Element& element);
  void Append(const Element& element);
  void ReplaceAt(size_t place, const Element& element);
  void RemoveAt(size_t place);
  void NoteGone(const Element& element);
  void Count(const ElementsChange::Added& added, const Item& sum);

  const Container* container_ = nullptr;
  std::unique_ptr<Container> shown_;  // container_, if the key has eras
  PackedElements packed_;             // until other commands want the items
  std::vector<Element> unpacked_;
  // The last item that was looked for in what is packed.
  std::optional<std::string_view> looked_for_;
  std::optional<size_t> found_rank_;
  size_t found_at_ = 0;  // where it begins
  Element found_;
  // Of a stream: the first item of the last range. A search for a later entry begins there.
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
  ItemOrder next_order_ = 0;  // of what is added to a hash or a set
  ElementsChange change_;
  // What is seen: the container's elements or, at the first look after a change, a copy of them.
  std::span<const Element> items_;
  std::vector<Element> copy_;
  std::vector<ItemSiblings> siblings_;
  bool is_copy_ = false;
  bool is_untidy_ = false;
  size_t lookups_ = 0;
  std::unique_ptr<Index> index_;
};

// Returns when the first of the fields that the container shows expires, or kNoExpiry.
ExpireAt FieldsDue(const Container& container);

// Makes the change in the view of an atomic block, where new elements keep the dots that name no
// actor. The change's bytes have to live as long as the container.
void MakeInView(const ElementsChange& change, Container& container);

}  // namespace cartwheel::cluster
