// Which form Redis 7.0 would give a collection of this content.
#pragma once

#include <string_view>

#include "cluster/record/collection.h"
#include "cluster/record/value.h"
#include "server/ops/encoding_limits.h"

namespace cartwheel::server {

enum class Encoding : uint8_t {
  kListpack,
  kHashtable,
  kIntset,
  kSkiplist,
  kQuicklist,
  kListpackEx,
  kStream
};

// As OBJECT ENCODING names it.
std::string_view NameOf(Encoding encoding);

// Redis does not go back to a compact form when a collection shrinks; what is here is the present
// content alone.
Encoding EncodingOf(cluster::Collection& collection, const EncodingLimits& limits);

// The name of any value's form. `collection`: what the value holds; not looked at for a string.
std::string_view NameOfEncoding(const cluster::Value& value, cluster::Collection* collection,
                                const EncodingLimits& limits);

// Returns when the first field of a hash expires, or kNoExpiry.
cluster::ExpireAt FirstExpiryIn(cluster::Collection& hash);

// As TYPE names it.
std::string_view NameOf(cluster::Type type);

}  // namespace cartwheel::server
