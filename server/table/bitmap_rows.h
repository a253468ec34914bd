// Rows of the command table: commands on bits inside strings.
#pragma once

#include "server/ops/parsers.h"
#include "server/table/handlers.h"
#include "server/table/row_helpers.h"

namespace cartwheel::server {

// BITFIELD only reads if all its operations are well-formed GETs: bitfieldGetKeys of Redis.
inline uint32_t KeyFlagsOfBitField(Args args) {
  for (size_t i = 2; i < args.size(); ++i) {
    size_t left = args.size() - i - 1;
    if (EqualsIgnoreCase(args[i], "get") && left >= 2) {
      i += 2;
    } else if (EqualsIgnoreCase(args[i], "overflow") && left >= 1) {
      i += 1;
    } else {
      return kKeyRw | kKeyAccess | kKeyUpdate;
    }
  }
  return kKeyRo | kKeyAccess;
}

inline constexpr Command kBitmapRows[] = {
    {.name = "bitcount",
     .arity = -2,
     .flags = kReadOnly,
     .acl = kAclBitmap,
     .keys = OneKey(kKeyRo | kKeyAccess),
     .parse = ParseBitCount,
     .group = "bitmap",
     .since = "2.6.0",
     .complexity = "O(N), N being the bytes looked at",
     .syntax = "key [start end [BYTE | BIT]]",
     .summary = "Counts the bits that are one."},
    {.name = "bitfield",
     .arity = -2,
     .flags = kWrite | kDenyOom,
     .acl = kAclBitmap,
     .keys = OneKeyByArgs(KeyFlagsOfBitField),
     .parse = ParseBitField,
     .ordering = Ordering::kInHome,
     .group = "bitmap",
     .since = "3.2.0",
     .complexity = "O(1) for each operation",
     .syntax = "key [<GET encoding offset | [OVERFLOW <WRAP | SAT | FAIL>] <SET encoding offset "
               "value | INCRBY encoding offset increment>> ...]",
     .summary = "Reads and changes integers of any width inside a string."},
    {.name = "bitfield_ro",
     .arity = -2,
     .flags = kReadOnly | kFast,
     .acl = kAclBitmap,
     .keys = OneKey(kKeyRo | kKeyAccess),
     .parse = ParseBitFieldRo,
     .group = "bitmap",
     .since = "6.0.0",
     .complexity = "O(1) for each operation",
     .syntax = "key [GET encoding offset [GET encoding offset ...]]",
     .summary = "Reads integers of any width inside a string."},
    {.name = "bitop",
     .arity = -4,
     .flags = kWrite | kDenyOom,
     .acl = kAclBitmap,
     .keys = {2, -1, 1, kKeyOw | kKeyUpdate, kKeyRo | kKeyAccess},
     .parse = ParseBitOp,
     .ordering = Ordering::kLikeKey,
     .group = "bitmap",
     .since = "2.6.0",
     .complexity = "O(N), N being the length of the longest string",
     .syntax = "<AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey key [key ...]",
     .summary = "Combines strings bit by bit into a destination."},
    {.name = "bitpos",
     .arity = -3,
     .flags = kReadOnly,
     .acl = kAclBitmap,
     .keys = OneKey(kKeyRo | kKeyAccess),
     .parse = ParseBitPos,
     .group = "bitmap",
     .since = "2.8.7",
     .complexity = "O(N), N being the bytes looked at",
     .syntax = "key bit [start [end [BYTE | BIT]]]",
     .summary = "Finds the first bit that is zero or one."},
    {.name = "getbit",
     .arity = 3,
     .flags = kReadOnly | kFast,
     .acl = kAclBitmap,
     .keys = OneKey(kKeyRo | kKeyAccess),
     .parse = ParseGetBit,
     .group = "bitmap",
     .since = "2.2.0",
     .syntax = "key offset",
     .summary = "Returns one bit."},
    {.name = "setbit",
     .arity = 4,
     .flags = kWrite | kDenyOom,
     .acl = kAclBitmap,
     .keys = OneKey(kKeyRw | kKeyAccess | kKeyUpdate),
     .parse = ParseSetBit,
     .ordering = Ordering::kInHome,
     .group = "bitmap",
     .since = "2.2.0",
     .syntax = "key offset value",
     .summary = "Sets one bit and returns it as it was."},
};

}  // namespace cartwheel::server
