#include "server/ops/encodings.h"

#include <algorithm>

#include "cluster/record/string_bytes.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;
using cluster::Item;

// Returns the form of a listpack that holds the items, or `otherwise` if they pass these limits.
Encoding ListpackOr(Encoding otherwise, Collection& collection, uint64_t items, uint64_t bytes) {
  if (collection.size() > items) return otherwise;
  size_t longest = 0;
  bool expires = false;
  collection.ForEach([&](const Item& item) {
    longest = std::max({longest, item.name.size(), item.value.size()});
    expires |= item.expire_at != cluster::kNoExpiry;
  });
  if (longest > bytes) return otherwise;
  return expires ? Encoding::kListpackEx : Encoding::kListpack;
}

bool HasOnlyIntegers(Collection& set) {
  bool only_integers = true;
  set.ForEach([&](const Item& item) {
    only_integers = only_integers && ParseInteger(item.name).has_value();
  });
  return only_integers;
}

std::string_view EncodingOfString(const cluster::Value& string) {
  constexpr size_t kLongestInteger = 20;
  constexpr size_t kLongestEmbedded = 44;
  const uint64_t length = cluster::LengthOf(string);
  if (length <= kLongestInteger && ParseInteger(cluster::WholeBytesOf(string))) return "int";
  return length <= kLongestEmbedded ? "embstr" : "raw";
}

}  // namespace

std::string_view NameOf(Encoding encoding) {
  switch (encoding) {
    case Encoding::kListpack: return "listpack";
    case Encoding::kHashtable: return "hashtable";
    case Encoding::kIntset: return "intset";
    case Encoding::kSkiplist: return "skiplist";
    case Encoding::kQuicklist: return "quicklist";
    case Encoding::kListpackEx: return "listpackex";
    case Encoding::kStream: return "stream";
  }
  return "unknown";
}

std::string_view NameOfEncoding(const cluster::Value& value, cluster::Collection* collection,
                                const EncodingLimits& limits) {
  if (value.type == cluster::Type::kString) return EncodingOfString(value);
  if (value.type >= cluster::Type::kJson) return "raw";
  return NameOf(EncodingOf(*collection, limits));
}

std::string_view NameOf(cluster::Type type) {
  switch (type) {
    case cluster::Type::kChunkedString:
    case cluster::Type::kString: return "string";
    case cluster::Type::kList: return "list";
    case cluster::Type::kSet: return "set";
    case cluster::Type::kSortedSet: return "zset";
    case cluster::Type::kHash: return "hash";
    case cluster::Type::kStream: return "stream";
    case cluster::Type::kJson: return "ReJSON-RL";
    case cluster::Type::kChunkedFilter:
    case cluster::Type::kBloom: return "MBbloom--";
    case cluster::Type::kRemains:
    case cluster::Type::kExpiry: break;
  }
  return "none";
}

cluster::ExpireAt FirstExpiryIn(Collection& hash) {
  cluster::ExpireAt first = cluster::kNoExpiry;
  hash.ForEach([&first](const Item& field) { first = cluster::EarlierOf(first, field.expire_at); });
  return first;
}

Encoding EncodingOf(Collection& collection, const EncodingLimits& limits) {
  const uint64_t size = collection.size();
  switch (collection.type()) {
    case cluster::Type::kList: return Encoding::kQuicklist;
    case cluster::Type::kSet:
      return size <= limits.set_integers && HasOnlyIntegers(collection) ? Encoding::kIntset
                                                                        : Encoding::kHashtable;
    case cluster::Type::kSortedSet:
      return ListpackOr(Encoding::kSkiplist, collection, limits.zset_entries, limits.zset_value);
    case cluster::Type::kStream: return Encoding::kStream;
    default:
      return ListpackOr(Encoding::kHashtable, collection, limits.hash_entries, limits.hash_value);
  }
}

}  // namespace cartwheel::server
