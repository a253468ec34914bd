// The one value that ordinary commands, such as GET, show of a container. Their clients know
// nothing of siblings.
//
// A string hides a collection. Of concurrent collections, the one whose Type has the smallest
// number is shown. The Value of a collection has no bytes: small_collection.h reads its items.
//
// A string's value is that of the version that Winner (container.h) chooses. If that is an integer,
// or there is no version, the counter's sum is added. Once all versions have expired, the counter
// is hidden too, because an increment belongs to the value to which it was added. Siblings that are
// all HyperLogLogs are shown as their union.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/record/container.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

// Parses an integer as Redis does: decimal, without '+', spaces or leading zeros. Returns nullopt
// for any other text, and if the number does not fit in int64_t.
std::optional<int64_t> IntegerIn(std::string_view bytes);

// Whether the key has several versions that have not expired, and all of these are HyperLogLogs
// or all are Bloom filters. Commands then see their union, so no sibling is hidden.
bool HasSiblingsThatUnite(const Container& container, int64_t now_ms);

// Returns the value that commands see, or nullopt if the key does not exist for them. The value's
// bytes are a view into the container's bytes or into `text`. `text` is the buffer for bytes that
// have to be computed: the digits of a counter, or a union of HyperLogLogs.
std::optional<Value> ShownValue(const Container& container, int64_t now_ms, std::string& text);
std::optional<Value> ShownValue(const PlainKey& key, int64_t now_ms, std::string& text);

// Returns the time at which all versions of the key and its collection will have expired, unless
// the key is written again. Returns kNoExpiry if one of them never expires, or if there are none.
ExpireAt GoneAt(const Container& container);

// Whether the key, which is gone at `gone_at`, is hidden only by the clock. No write says yet that
// it has expired, so a node with a slower clock still shows it.
bool IsDue(const Container& container, ExpireAt gone_at, int64_t now_ms);

}  // namespace cartwheel::cluster
