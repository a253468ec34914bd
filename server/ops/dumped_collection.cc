#include "server/ops/dumped_collection.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "server/ops/collection_value.h"
#include "server/ops/dumped_stream.h"
#include "server/ops/encodings.h"
#include "server/ops/intset.h"
#include "server/ops/listpack.h"
#include "server/ops/payload_budget.h"
#include "server/ops/rdb_objects.h"
#include "server/ops/rdb_strings.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;
using cluster::Item;

void AppendRdbObject(RdbObject object, std::string& out) {
  out.push_back(static_cast<char>(object));
}

void EachItemOf(Collection& collection, const Collection::Each& each) {
  collection.Range(0, collection.size(), each);
}

// ---- lists

// Redis puts an element into a listpack with others while the sum stays below a limit, to which it
// adds this much for what the element may take besides its bytes.
constexpr uint64_t kBesideAnElement = 8;
constexpr uint64_t kLargestCountedNode = 8192;  // if the limit is a number of elements
constexpr int64_t kMostElementsInNode = 32767;
constexpr uint64_t kLargeElement = 1UL << 30;  // is a node of its own, as it is

bool NodeHasRoom(const ListpackWriter& node, size_t element, int64_t list_size) {
  const uint64_t size = node.size() + element + kBesideAnElement;
  if (list_size < 0) return size <= 4096UL << (std::min<int64_t>(-list_size, 5) - 1);
  return size <= kLargestCountedNode &&
         static_cast<int64_t>(node.count()) < std::min(list_size, kMostElementsInNode);
}

// Nodes as a Redis makes them whose elements were all pushed at the end.
class ListNodes {
 public:
  explicit ListNodes(int64_t list_size) : list_size_(list_size) {}

  void Add(std::string_view element) {
    const bool large = element.size() >= kLargeElement || HasTwoFormsInListpack(element);
    if (large || !NodeHasRoom(node_, element.size(), list_size_)) EndNode();
    if (large) return AppendNode(kPlainNode, element, 1);
    node_.Add(element);
  }

  void AppendTo(std::string& out) {
    EndNode();
    AppendRdbLength(count_, out);
    out.append(nodes_);
  }

 private:
  void EndNode() {
    if (const uint64_t items = node_.count(); items > 0)
      AppendNode(kListpackNode, node_.Finish(), items);
  }
  void AppendNode(uint64_t kind, std::string_view bytes, uint64_t items) {
    AppendRdbLength(kind, nodes_);
    budget_.Append(bytes, items, nodes_);
    ++count_;
  }

  int64_t list_size_;
  ListpackWriter node_;  // the last one, which may have room
  std::string nodes_;
  PayloadBudget budget_;
  uint64_t count_ = 0;
};

void DumpList(Collection& list, int64_t list_size, std::string& out) {
  ListNodes nodes(list_size);
  EachItemOf(list, [&](const Item& item) { nodes.Add(item.value); });
  AppendRdbObject(RdbObject::kListOfListpacks, out);
  nodes.AppendTo(out);
}

// ---- sets

void DumpIntegerSet(Collection& set, std::string& out) {
  std::vector<int64_t> integers;
  EachItemOf(set,
             [&](const Item& item) { integers.push_back(ParseInteger(item.name).value_or(0)); });
  AppendRdbObject(RdbObject::kSetIntset, out);
  AppendRdbString(EncodeIntset(std::move(integers)), out);
}

void DumpSet(Collection& set, std::string& out) {
  AppendRdbObject(RdbObject::kSet, out);
  AppendRdbLength(set.size(), out);
  PayloadBudget budget;
  EachItemOf(set, [&](const Item& item) { budget.Append(item.name, 1, out); });
}

// ---- sorted sets

// Whole numbers up to 2^62 in all their digits.
void AddScore(double score, ListpackWriter& listpack) {
  constexpr double kLargestWhole = 1UL << 62;
  const bool whole = std::abs(score) <= kLargestWhole && std::trunc(score) == score;
  whole ? listpack.AddInteger(static_cast<int64_t>(score)) : listpack.Add(FormatScore(score));
}

// From the highest score down.
void DumpSortedSet(Collection& set, std::string& out) {
  AppendRdbObject(RdbObject::kSortedSet, out);
  AppendRdbLength(set.size(), out);
  PayloadBudget budget;
  set.RangeBack(set.size() - 1, set.size(), [&](const Item& item) {
    budget.Append(item.name, 1, out);
    cluster::ByteWriter(out).U64(std::bit_cast<uint64_t>(item.score));
  });
}

// ---- hashes

void DumpHashForValkey(Collection& hash, std::string& out) {
  AppendRdbObject(RdbObject::kHashExpiringInValkey, out);
  AppendRdbLength(hash.size(), out);
  PayloadBudget budget;
  EachItemOf(hash, [&](const Item& item) {
    budget.Append(item.name, 1, out);
    budget.Append(item.value, 0, out);
    const bool stays = item.expire_at == cluster::kNoExpiry;
    cluster::ByteWriter(out).U64(stays ? UINT64_MAX : static_cast<uint64_t>(item.expire_at));
  });
}

// Fields that expire need the form of Redis 7.4, which counts their times from the first one.
void DumpHash(Collection& hash, const EncodingLimits& limits, std::string& out) {
  const cluster::ExpireAt first = FirstExpiryIn(hash);
  const bool expires = first != cluster::kNoExpiry;
  if (expires && limits.has_hashes_of_valkey) return DumpHashForValkey(hash, out);
  AppendRdbObject(expires ? RdbObject::kHashExpiring : RdbObject::kHash, out);
  if (expires) cluster::ByteWriter(out).U64(static_cast<uint64_t>(first));
  AppendRdbLength(hash.size(), out);
  PayloadBudget budget;
  EachItemOf(hash, [&](const Item& item) {
    const bool stays = item.expire_at == cluster::kNoExpiry;
    if (expires)
      AppendRdbLength(stays ? 0 : static_cast<uint64_t>(item.expire_at - first + 1), out);
    budget.Append(item.name, 1, out);
    budget.Append(item.value, 0, out);
  });
}

// ---- small hashes and sorted sets

// A collection is dumped as a large one if some server could not read its listpack.
void DumpSmall(Collection& collection, const EncodingLimits& limits, std::string& out) {
  const bool is_hash = collection.type() == cluster::Type::kHash;
  ListpackWriter listpack;
  bool fits = true;
  EachItemOf(collection, [&](const Item& item) {
    fits = fits && !HasTwoFormsInListpack(item.name) && !HasTwoFormsInListpack(item.value);
    listpack.Add(item.name);
    is_hash ? listpack.Add(item.value) : AddScore(item.score, listpack);
  });
  if (!fits) return is_hash ? DumpHash(collection, limits, out) : DumpSortedSet(collection, out);
  AppendRdbObject(is_hash ? RdbObject::kHashListpack : RdbObject::kSortedSetListpack, out);
  PayloadBudget().Append(listpack.Finish(), collection.size(), out);
}

}  // namespace

void AppendDumped(Collection& collection, const EncodingLimits& limits, std::string& out) {
  const cluster::Type type = collection.type();
  switch (EncodingOf(collection, limits)) {
    case Encoding::kQuicklist: return DumpList(collection, limits.list_size, out);
    case Encoding::kIntset: return DumpIntegerSet(collection, out);
    case Encoding::kSkiplist: return DumpSortedSet(collection, out);
    case Encoding::kStream:
      return AppendDumpedStream(collection, limits.has_short_back_lengths, out);
    case Encoding::kListpackEx: return DumpHash(collection, limits, out);
    case Encoding::kListpack: return DumpSmall(collection, limits, out);
    case Encoding::kHashtable:
      return type == cluster::Type::kSet ? DumpSet(collection, out)
                                         : DumpHash(collection, limits, out);
  }
}

}  // namespace cartwheel::server
