// The items of a collection as its record holds them. A command on one item of a hundred looks at
// their bytes, changes a few of them and copies the rest, where it would otherwise take all apart
// and put them together again.
//
// Only of a collection that has one type, no siblings and nothing counted; others are decoded.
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
  std::string_view bytes;  // of the items, which are stored against `base`
  uint64_t count = 0;      // 0: there is nothing here
  ElementBase base{Type::kHash};
  std::string_view base_bytes;
  // The expiry of the whole collection, and its encoded elements, which stand before the items.
  ExpireAt expire_at = kNoExpiry;
  std::string_view expiry_bytes;
  ExpireAt fields_due = kNoExpiry;  // when the first of its fields expires
  const ActorTable* actors = nullptr;

  Type type() const { return base.type; }
  bool empty() const { return count == 0; }
  void clear() { count = 0; }
};

// Reads what follows the counters in a record. Leaves `packed` empty if that has to be decoded.
void PeekElements(std::string_view bytes, const ActorTable& actors, PackedElements& packed);
size_t MostBytes(const PackedElements& packed);
char* PutPacked(const PackedElements& packed, char* at);

// Goes through the items in their order. What it reads is bounded by the bytes, whatever they are.
class PackedWalk {
 public:
  // It begins at the byte `from`, before which there are at least `passed` items.
  explicit PackedWalk(const PackedElements& packed, size_t from = 0, uint64_t passed = 0)
      : packed_(packed),
        item_(packed.bytes.data() + from),
        end_(item_),
        limit_(packed.bytes.data() + packed.bytes.size()),
        left_(packed.count - passed) {}

  // Returns false at the end, and if the bytes are damaged.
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
  // As so many calls of Next. Returns false if one of them would.
  bool Advance(uint64_t items);
  // Goes on to the item with this name and returns how many it passed. Returns nullopt, at the last
  // item, if there is none.
  std::optional<size_t> SeekName(std::string_view name);
  bool is_damaged() const { return is_damaged_; }

  // The present item: whether it has this name, which none of a list has; where it begins and ends;
  // its order alone; and all of it.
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
    // Names differ at their ends, mostly.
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
      const char* const at = TakeVarint(body_ + 1, end_, code);  // the name's length
      if (at != nullptr && TakeVarint(at, end_, code) != nullptr)
        return packed_.base.order + FromZigZag(code);
    }
    const bool is_whole = packed_.type() == Type::kSortedSet &&
                          TakeVarint(body_ + 1, end_, code) != nullptr && (code & 1) == 0;
    if (!is_whole) return ReadOrder();
    return OrderOf(static_cast<double>(static_cast<int64_t>(FromZigZag(code >> 1))));
  }
  // Only where the base has expiries.
  ExpireAt expire_at() const {
    const size_t head = 1 + (static_cast<uint8_t>(*body_) & kHeadLength);
    if (head <= kExpiryBytes || head > static_cast<size_t>(end_ - body_)) return kNoExpiry;
    return static_cast<ExpireAt>(LoadLittle<kExpiryBytes>(body_ + head - kExpiryBytes));
  }
  size_t begin() const { return static_cast<size_t>(item_ - packed_.bytes.data()); }
  size_t end() const { return static_cast<size_t>(end_ - packed_.bytes.data()); }
  std::string_view body() const { return {body_, end_}; }  // behind its length
  Element Read();
  // What commands see of a field, a set's member or an item of a stream, at less cost than Read.
  Item ReadNamed();
  // Read().dot at less cost.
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
  const char* body_ = nullptr;  // behind the length
  const char* end_;
  const char* limit_;
  uint64_t left_;
  bool is_damaged_ = false;
};

// Appends the items and the expiries to `elements`. Returns false if the bytes are damaged.
bool Unpack(const PackedElements& packed, Elements& elements);
bool UnpackExpiries(const PackedElements& packed, Elements& elements);

// The whole items that an edit has left alone. Offsets count from the first item.
using UnchangedItems = boost::container::small_vector<storage::Unchanged, 3>;

// Makes a change of a few items: those with the dots `dropped` go, and `puts` come. `near`: where
// an item begins, which saves a search if it is the one that goes, or the last one. Overwrites
// `out` with the new bytes, and returns what is there then, whose `bytes` they are. Returns nullopt
// if an item that is to go is not there, or if a hash loses its last field that expires. Appends to
// `unchanged`.
std::optional<PackedElements> Edit(const PackedElements& packed, std::span<const Dot> dropped,
                                   std::optional<size_t> near, std::span<const Element> puts,
                                   ActorTable& actors, std::string& out,
                                   UnchangedItems* unchanged = nullptr);

}  // namespace cartwheel::cluster
