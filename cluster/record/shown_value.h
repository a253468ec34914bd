// What plain commands see of a container: the one value that a client without an idea of siblings
// is shown.
//
// A string hides a collection. Of concurrent collections the one of the smallest type is shown; it
// has no bytes, and small_collection.h has its items.
//
// The value is the winner's; where that is an integer, or there is none, what was counted beside it
// is added. A key with versions is gone when all of them have expired, counted or not: an increment
// belongs to the value that it found. Siblings that are all HyperLogLogs are shown as their union.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/record/container.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

// Parses an integer as Redis does: decimal, without '+', spaces or leading zeros. Else nullopt.
std::optional<int64_t> IntegerIn(std::string_view bytes);

// Whether the key has several live versions, all of which are HyperLogLogs. None hides another.
bool HasSiblingsThatUnite(const Container& container, int64_t now_ms);

// nullopt: nothing is shown. `text` holds the digits of a counter's value, or a union; the value's
// bytes are a view into the container's or into `text`.
std::optional<Value> ShownValue(const Container& container, int64_t now_ms, std::string& text);

// When the key will be gone if nobody writes it: when the last of its versions expires, and its
// collection. kNoExpiry: never, or it is gone already.
ExpireAt GoneAt(const Container& container);

}  // namespace cartwheel::cluster
