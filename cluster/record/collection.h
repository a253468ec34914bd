// The content of a key that is not a string, as commands see it: the fields of a hash, the members
// of a set or a sorted set, the entries of a list, the items of a stream. A key that does not exist
// appears as an empty collection.
//
// Items have an order, and an item's *rank* is its index in that order, from 0. A list has its own
// order, a sorted set that of score and then member, a small hash or set that of insertion.
//
// Each read sees all earlier changes. The views in a returned Item are valid until the next change.
// Names and values that are passed in are not copied, and must stay valid until the command's
// changes are stored. For bytes that do not live so long, Keep returns a view that does.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/base/scan_place.h"
#include "cluster/record/item.h"
#include "cluster/record/type.h"

namespace cartwheel::cluster {

class PendingIndex;

class Collection {
 public:
  using Each = std::function<void(const Item&)>;

  virtual ~Collection() = default;

  virtual Type type() const = 0;
  virtual uint64_t size() const = 0;
  virtual std::string_view Keep(std::string bytes) = 0;

  // Returns how many bytes the items take in the store, or nullopt if that is not known without
  // reading them.
  virtual std::optional<uint64_t> stored_bytes() const { return std::nullopt; }
  // Calls `each` for all items, in the order that costs least. The items of a list always come in
  // the order of the list.
  virtual void ForEach(const Each& each) { Range(0, size(), each); }

  // ---- by name (not for lists)

  virtual std::optional<Item> Find(std::string_view name) = 0;
  // Calls `each` for the item's siblings that Find does not show, the latest first.
  virtual void ForEachHidden(std::string_view /*name*/, const Each& /*each*/) {}
  virtual std::optional<uint64_t> RankOf(std::string_view name) = 0;
  // Adds the item, or replaces the one that has its name.
  virtual void Put(const Item& item) = 0;
  // As Put, and keeps both name and value. An atomic block that puts one item again and again then
  // holds only its last value.
  virtual void PutOwned(std::string_view name, std::string value) {
    Put({.name = Keep(std::string(name)), .value = Keep(std::move(value))});
  }
  // Returns false if no item has this name.
  virtual bool Remove(std::string_view name) = 0;
  // AddInteger adds to the integer in a field of a hash, and AddScore to the score of a member. A
  // missing item counts as 0. Concurrent increments at several nodes add up, whereas a Put replaces
  // the increments that it has seen. The caller has checked that the sum is a valid integer or
  // score.
  virtual void AddInteger(std::string_view name, int64_t delta) = 0;
  virtual void AddScore(std::string_view name, double delta) = 0;
  // Changes the expiry of an existing field. The value keeps its time of writing and its
  // increments, so this change does not win over a concurrent write of the field.
  virtual void Expire(std::string_view name, ExpireAt expire_at) = 0;

  // Calls `each` for about `count` items from the cursor `from` on, in an order that clients cannot
  // rely on. Returns the cursor for the next call, or 0 at the end. A full scan visits every item
  // that exists during all of the scan. Cursors are below 2^48, as in scan_place.h.
  virtual ScanPlace Scan(ScanPlace from, size_t count, const Each& each) = 0;

  // ---- by rank

  // Calls `each` for `count` items from this rank on, or for fewer if there are no more.
  virtual void Range(uint64_t first, uint64_t count, const Each& each) = 0;
  // As Range, but from the rank `first` down towards rank 0.
  virtual void RangeBack(uint64_t first, uint64_t count, const Each& each) = 0;
  // `rank` must be below the size.
  virtual Item At(uint64_t rank) = 0;
  // Removes `count` items from the rank `first` on. All of these items must exist.
  virtual void Erase(uint64_t first, uint64_t count) = 0;
  // Removes the items that have these ranks. The ranks must be in ascending order.
  virtual void EraseEach(std::span<const uint64_t> ranks) = 0;

  // ---- a sorted set, a stream, a JSON document and chunks

  // Returns how many members have a score below `score`. With `with_equal`, members with exactly
  // that score count too.
  virtual uint64_t CountBelow(double score, bool with_equal) = 0;
  // Returns how many members sort before `member` by their bytes. With `with_equal`, `member`
  // itself counts too. In a sorted set all members must have the same score. In a stream, the items
  // are compared in the order that their names give (stream_item.h).
  virtual uint64_t CountBefore(std::string_view member, bool with_equal) = 0;

  // ---- a stream

  // Returns the index of the pending entries, or nullptr if the caller has to look at each of them.
  // If a large stream has many of them and no index yet, it begins to build one for later calls.
  virtual const PendingIndex* IndexOfPending() { return nullptr; }

  // ---- a list

  // Inserts the values, in their order, from this rank on; `rank` is at most the size.
  virtual void Insert(uint64_t rank, std::span<const std::string_view> values) = 0;
  virtual void Replace(uint64_t rank, std::string_view value) = 0;
};

}  // namespace cartwheel::cluster
