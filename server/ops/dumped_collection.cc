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

// ---- sorted sets

// Whole numbers up to 2^62 in all their digits.
void AddScore(double score, ListpackWriter& listpack) {
  constexpr double kLargestWhole = 1UL << 62;
  const bool whole = std::abs(score) <= kLargestWhole && std::trunc(score) == score;
  whole ? listpack.AddInteger(static_cast<int64_t>(score)) : listpack.Add(FormatScore(score));
}

// ---- tables

// A sorted set begins with its highest score.
void DumpTable(Collection& items, const EncodingLimits& limits, std::string& out) {
  const cluster::Type type = items.type();
  TableDump table(type, type == cluster::Type::kHash ? FirstExpiryIn(items) : cluster::kNoExpiry,
                  limits);
  table.Begin(items.size(), out);
  const auto append = [&](const Item& item) { table.Append(item, out); };
  type == cluster::Type::kSortedSet ? items.RangeBack(items.size() - 1, items.size(), append)
                                    : EachItemOf(items, append);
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
  if (!fits) return DumpTable(collection, limits, out);
  AppendRdbObject(is_hash ? RdbObject::kHashListpack : RdbObject::kSortedSetListpack, out);
  PayloadBudget().Append(listpack.Finish(), collection.size(), out);
}

}  // namespace

void AppendDumped(Collection& collection, const EncodingLimits& limits, std::string& out) {
  switch (EncodingOf(collection, limits)) {
    case Encoding::kQuicklist: return DumpList(collection, limits.list_size, out);
    case Encoding::kIntset: return DumpIntegerSet(collection, out);
    case Encoding::kStream: return AppendDumpedStream(collection, limits, out);
    case Encoding::kListpack: return DumpSmall(collection, limits, out);
    case Encoding::kListpackEx:
    case Encoding::kSkiplist:
    case Encoding::kHashtable: return DumpTable(collection, limits, out);
  }
}

TableDump::TableDump(cluster::Type type, cluster::ExpireAt first_expiry,
                     const EncodingLimits& limits)
    : first_expiry_(first_expiry) {
  using enum RdbObject;
  if (type == cluster::Type::kList) object_ = kList;
  if (type == cluster::Type::kSet) object_ = kSet;
  if (type == cluster::Type::kSortedSet) object_ = kSortedSet;
  if (first_expiry != cluster::kNoExpiry)
    object_ = limits.has_hashes_of_valkey ? kHashExpiringInValkey : kHashExpiring;
}

void TableDump::Begin(uint64_t items, std::string& out) const {
  AppendRdbObject(object_, out);
  if (object_ == RdbObject::kHashExpiring)
    cluster::ByteWriter(out).U64(static_cast<uint64_t>(first_expiry_));
  AppendRdbLength(items, out);
}

// Redis 7.4 counts the expiries of fields from the first one.
void TableDump::Append(const Item& item, std::string& out) {
  using enum RdbObject;
  const bool stays = item.expire_at == cluster::kNoExpiry;
  if (object_ == kHashExpiring)
    AppendRdbLength(stays ? 0 : static_cast<uint64_t>(item.expire_at - first_expiry_ + 1), out);
  budget_.Append(object_ == kList ? item.value : item.name, 1, out);
  if (object_ == kSortedSet) {
    cluster::ByteWriter(out).U64(std::bit_cast<uint64_t>(item.score));
  } else if (object_ != kList && object_ != kSet) {
    budget_.Append(item.value, 0, out);
  }
  if (object_ == kHashExpiringInValkey)
    cluster::ByteWriter(out).U64(stays ? UINT64_MAX : static_cast<uint64_t>(item.expire_at));
}

}  // namespace cartwheel::server
