// What a key that is no string holds, as commands see it: the fields of a hash, the members of a
// set or a sorted set, the elements of a list, the items of a stream. A key that does not exist is
// an empty one.
//
// Items stand in an order and have ranks, from 0 on: a list in its own order, a sorted set by score
// and then by member, a small hash or set in the order in which items were added.
//
// The next look at the items sees a change. What an item borrows is valid until the next
// change. What is put in is borrowed until the command has ended and its changes are stored: Keep
// keeps what does not live so long.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/base/scan_place.h"
#include "cluster/record/item.h"
#include "cluster/record/type.h"

namespace cartwheel::cluster {

class Collection {
 public:
  using Each = std::function<void(const Item&)>;

  virtual ~Collection() = default;

  virtual Type type() const = 0;
  virtual uint64_t size() const = 0;
  virtual std::string_view Keep(std::string bytes) = 0;

  // What the items take in the store, if that is known without a look at them.
  virtual std::optional<uint64_t> stored_bytes() const { return std::nullopt; }
  // Calls `each` for all items, in the order that costs least. That of a list is its own.
  virtual void ForEach(const Each& each) { Range(0, size(), each); }

  // ---- by name: not in a list

  virtual std::optional<Item> Find(std::string_view name) = 0;
  virtual std::optional<uint64_t> RankOf(std::string_view name) = 0;
  // Adds the item, or replaces the one that has its name.
  virtual void Put(const Item& item) = 0;
  // Returns false if there is none.
  virtual bool Remove(std::string_view name) = 0;
  // Adds to the integer that a hash's field holds, or to the score of a member; an absent one is 0.
  // Increments of several nodes add up, where a Put would replace those that it has seen. The
  // caller has checked that the sum is a valid integer or score.
  virtual void AddInteger(std::string_view name, int64_t delta) = 0;
  virtual void AddScore(std::string_view name, double delta) = 0;
  // Gives a field that is there another expiry. Its value keeps its time and its increments, so
  // this undoes no concurrent write of the field.
  virtual void Expire(std::string_view name, ExpireAt expire_at) = 0;

  // Calls `each` for about `count` items from this place on, in no order that a client knows.
  // Returns the place at which to go on, or 0 at the end. Items that are there throughout are all
  // met. Places are below 2^48, as in scan_place.h.
  virtual ScanPlace Scan(ScanPlace from, size_t count, const Each& each) = 0;

  // ---- by rank

  // Calls `each` for `count` items from this rank on, or for fewer if there are no more.
  virtual void Range(uint64_t first, uint64_t count, const Each& each) = 0;
  // As Range, but from the rank `first` down towards rank 0.
  virtual void RangeBack(uint64_t first, uint64_t count, const Each& each) = 0;
  // `rank` must be below the size.
  virtual Item At(uint64_t rank) = 0;
  // Removes `count` items from this rank on; all of them are there.
  virtual void Erase(uint64_t first, uint64_t count) = 0;
  // Removes the items of these ranks, which are ascending.
  virtual void EraseEach(std::span<const uint64_t> ranks) = 0;

  // ---- a sorted set, and a stream

  // How many members have a score below this one, or, `with_equal`, up to it.
  virtual uint64_t CountBelow(double score, bool with_equal) = 0;
  // The same by the bytes of the members, all of which have one score. In a stream: by the order
  // of names.
  virtual uint64_t CountBefore(std::string_view member, bool with_equal) = 0;

  // ---- a list

  // Inserts the values, in their order, from this rank on; `rank` is at most the size.
  virtual void Insert(uint64_t rank, std::span<const std::string_view> values) = 0;
  virtual void Replace(uint64_t rank, std::string_view value) = 0;
};

}  // namespace cartwheel::cluster
