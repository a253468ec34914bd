// *Packed* items are the items of a collection in their encoded form, as the record holds them. A
// command on one item of a hundred searches these bytes, changes a few of them and copies the rest.
// That is cheaper than to decode all items and encode them again.
//
// This works only for a collection with one type and no siblings. Others are decoded, and so are
// the counters of the items.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/actor_table.h"
#include "cluster/record/element.h"
#include "cluster/record/element_codec.h"
#include "storage/patch.h"

namespace cartwheel::cluster {

struct PackedElements {
  std::string_view bytes;  // the encoded items, whose numbers are distances from `base`
  uint64_t count = 0;      // the number of items; if it is 0, the other fields mean nothing
  ElementBase base{Type::kHash};
  std::string_view base_bytes;
  // When the whole collection expires, and the encoded kExpiry elements that say so. In the record
  // these bytes come before the items.
  ExpireAt expire_at = kNoExpiry;
  std::string_view expiry_bytes;
  ExpireAt fields_due = kNoExpiry;  // the earliest expiry of a hash's fields, or kNoExpiry
  const ActorTable* actors = nullptr;

  Type type() const { return base.type; }
  bool empty() const { return count == 0; }
  void clear() { count = 0; }
};

// Points `packed` at the items in `bytes`, the part of a record that follows the counters. Leaves
// `packed` empty if the items cannot be used in packed form, so that the caller has to decode them.
void PeekElements(std::string_view bytes, const ActorTable& actors, PackedElements& packed);
size_t MostBytes(const PackedElements& packed);
char* PutPacked(const PackedElements& packed, char* at);

// Iterates over packed items in their order. It never reads outside the bytes, even if they are
// damaged. Call Next to get to the first item.
class PackedWalk {
 public:
  // The walk begins at the byte offset `from`, where an item must begin. `passed` is the number of
  // items before that offset, or a smaller number if the caller does not know it.
  explicit PackedWalk(const PackedElements& packed, size_t from = 0, uint64_t passed = 0)
      : packed_(packed),
        item_(packed.bytes.data() + from),
        end_(item_),
        limit_(packed.bytes.data() + packed.bytes.size()),
        left_(packed.count - passed) {}

  // Moves to the next item. Returns false if there is none, or if the bytes are damaged.
  bool Next() {
    if (left_ == 0) return false;
    --left_;
    item_ = end_;
    if (item_ == limit_) [[unlikely]]
      return Fail();
    uint64_t length = static_cast<uint8_t>(*item_);
    body_ = item_ + 1;
    if (length >= 0x80) body_ = TakeVarint(item_, limit_, length);
    if (body_ == nullptr || length == 0 || length > static_cast<uint64_t>(limit_ - body_))
        [[unlikely]] {
      return Fail();
    }
    end_ = body_ + length;
    return true;
  }
  // Has the effect of `items` calls of Next. Returns false if one of those calls would.
  bool Advance(uint64_t items);
  // Moves forward to the item with this name, and returns how many items it skipped on the way. If
  // there is no such item, returns nullopt, and the walk stays at the last item.
  std::optional<size_t> SeekName(std::string_view name);
  bool is_damaged() const { return is_damaged_; }

  // The functions from here on read the current item. IsNamed returns whether the item has this
  // name. It is not for lists, whose items have no names.
  bool IsNamed(std::string_view name) const {
    const size_t head = 1 + (static_cast<uint8_t>(*body_) & kHeadLength);
    const auto size = static_cast<size_t>(end_ - body_);
    if (head > size || size < 2) return false;
    uint64_t length = size - head;
    if (packed_.base.has_names_and_values()) {
      length = static_cast<uint8_t>(body_[1]);
      if (length >= 0x80 && TakeVarint(body_ + 1, end_, length) == nullptr) return false;
      if (length > size - head) return false;
    }
    if (length != name.size()) return false;
    // Compares the last eight bytes first, because most names differ at their ends.
    const char* const at = body_ + head;
    if (length >= sizeof(uint64_t)) {
      const size_t last = length - sizeof(uint64_t);
      if (LoadLittle<8>(at + last) != LoadLittle<8>(name.data() + last)) return false;
    }
    return std::memcmp(at, name.data(), length) == 0;
  }
  ItemOrder order() const {
    uint64_t code = 0;
    if (packed_.type() == Type::kStream) {
      const char* const at = TakeVarint(body_ + 1, end_, code);  // skips the name's length
      if (at != nullptr && TakeVarint(at, end_, code) != nullptr)
        return packed_.base.order + FromZigZag(code);
    }
    const bool is_whole = packed_.type() == Type::kSortedSet &&
                          TakeVarint(body_ + 1, end_, code) != nullptr && (code & 1) == 0;
    if (!is_whole) return ReadOrder();
    return OrderOf(static_cast<double>(static_cast<int64_t>(FromZigZag(code >> 1))));
  }
  // Returns when the current field expires. Call it only if `base.has_expiries` is set.
  ExpireAt expire_at() const {
    const size_t head = 1 + (static_cast<uint8_t>(*body_) & kHeadLength);
    if (head <= kExpiryBytes || head > static_cast<size_t>(end_ - body_)) return kNoExpiry;
    return static_cast<ExpireAt>(LoadLittle<kExpiryBytes>(body_ + head - kExpiryBytes));
  }
  size_t begin() const { return static_cast<size_t>(item_ - packed_.bytes.data()); }
  size_t end() const { return static_cast<size_t>(end_ - packed_.bytes.data()); }
  std::string_view body() const { return {body_, end_}; }  // the item without its length prefix
  Element Read();
  // Returns the current item as commands see it, at less cost than Read. It is not for a list.
  Item ReadNamed();
  // Returns the same as ReadNamed().name, at less cost.
  std::string_view ReadName();
  // Returns the same as Read().dot, at less cost.
  Dot ReadDot();

 private:
  void SkipUnlessEnding(std::string_view name);
  void SkipUnlessNameEnding(std::string_view name);
  ItemOrder ReadOrder() const;
  bool Fail() {
    left_ = 0;
    is_damaged_ = true;
    return false;
  }

  const PackedElements& packed_;
  const char* item_;
  const char* body_ = nullptr;  // where the current item goes on after its length prefix
  const char* end_;
  const char* limit_;
  uint64_t left_;
  bool is_damaged_ = false;
};

// Appends the items and the expiries to `elements`. Returns false if the bytes are damaged.
bool Unpack(const PackedElements& packed, Elements& elements);
bool UnpackExpiries(const PackedElements& packed, Elements& elements);

// The runs of whole items that Edit has copied without a change. Their byte offsets count from the
// first item of the collection, not from the beginning of the record.
using UnchangedItems = boost::container::small_vector<storage::Unchanged, 3>;

// Edit walks over the items for each one that it puts. For more than this many, it is cheaper to
// unpack them.
inline constexpr size_t kFewChanges = 16;

// Changes a few packed items: removes those with the dots `dropped`, and inserts `puts`. Overwrites
// `out` with the new bytes, and returns the new items, whose `bytes` are a view into `out`. Returns
// nullopt if a dropped item is not found, or if a hash loses its last field that expires. `near` is
// the byte offset of any item. It saves a search if that item is the dropped one or the last one.
// The runs of items that were copied without a change are appended to `unchanged`.
std::optional<PackedElements> Edit(const PackedElements& packed, std::span<const Dot> dropped,
                                   std::optional<size_t> near, std::span<const Element> puts,
                                   ActorTable& actors, std::string& out,
                                   UnchangedItems* unchanged = nullptr);

// Replaces the collection's expiries with `expiry`, or with none if that is nullptr. Overwrites
// `out`, into which `packed.expiry_bytes` then points.
void EditExpiry(PackedElements& packed, const Element* expiry, ActorTable& actors,
                std::string& out);

}  // namespace cartwheel::cluster
