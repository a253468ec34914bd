// A JSON document is a collection with one item for each of its values, sorted by their names. Each
// object and array has an *id* of 7 bytes, with which the names of its values begin. So those are a
// range of ranks.
//
//   item                  name                                     value
//   the root              (nothing)                                0, text
//   a member              id, 3 bytes of its name's hash, name     its ordinal, text
//   an array's element    id, position (json_position.h)           0, text
//   an *anchor*           id                                       the next ordinal, [item's name]
//
// An ordinal is a varint that keeps members in their order. An anchor shows that its id is taken,
// and by which item if it is a hash. The *text* of a value is '{' or '[' and its id, '"' and the
// bytes of a string, or else its JSON as the client has sent it. A packed array has a 'p' behind
// its id, and items of two more kinds (packed_array.h). A long string lies in *pieces*, so that no
// turn has to write all of it. Its text is 'l' and that of an array, whose runs are strings.
//
// An object's id is a hash of its item's name. So objects that two nodes create at one path are
// one, and their members merge. An array's id is random, so two such arrays are siblings. Any
// subset of the items is a valid document.
#pragma once

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "cluster/record/element.h"
#include "cluster/record/new_formats.h"
#include "storage/check.h"

namespace cartwheel::server {

inline constexpr size_t kJsonIdBytes = 7;
inline constexpr size_t kMemberNameAt = kJsonIdBytes + 3;
// About what a record needs for an item beside its name and value.
inline constexpr size_t kBesideJsonItem = 6;
inline constexpr uint64_t kNumbersInRun = 128;  // of a packed array

// It is below 2^55, and odd for an array.
using JsonId = uint64_t;
inline constexpr JsonId kIdOfRootObject = 0;
constexpr JsonId JsonIdFrom(uint64_t number, bool is_array) {
  return (number << 10 >> 9) | (is_array ? 1 : 0);
}
// Returns the id with which the bytes begin, or UINT64_MAX if they are too few.
JsonId JsonIdIn(std::string_view bytes);

class JsonName {
 public:
  explicit JsonName(JsonId id, std::string_view rest = {});
  static JsonName OfMember(JsonId object, std::string_view member);

  std::string_view get() const { return {bytes_.data(), bytes_.size()}; }

 private:
  boost::container::small_vector<char, 56> bytes_;
};

enum class JsonKind : uint8_t { kNull, kBoolean, kNumber, kString, kArray, kObject };

// A value of a document. Its views are valid until the collection changes.
struct JsonNode {
  std::string_view name{};
  std::string_view text{};  // never empty
  uint64_t ordinal = 0;
  int depth = 0;
  bool is_in_run = false;  // it is a number of a packed array, and no item

  // Accepts any item.
  static JsonNode Of(const cluster::Item& item, int depth);

  JsonKind kind() const {
    switch (text[0]) {
      case '{': return JsonKind::kObject;
      case '[': return JsonKind::kArray;
      case '"':
      case 'l': return JsonKind::kString;
      case 't':
      case 'f': return JsonKind::kBoolean;
      case 'n': return JsonKind::kNull;
      default: return JsonKind::kNumber;
    }
  }
  bool is_object() const { return text[0] == '{'; }
  bool is_array() const { return text[0] == '['; }
  bool has_id() const { return is_object() || is_array(); }
  bool is_packed() const { return is_array() && text.size() > 1 + kJsonIdBytes; }
  JsonId id() const { return JsonIdIn(text.substr(1)); }
  bool is_in_pieces() const { return text[0] == 'l' && text.size() > 1; }
  JsonNode pieces() const { return {.text = text.substr(1)}; }
  // Call it on what JsonDocument::Whole returns.
  std::string_view string() const {
    storage::Check(!is_in_pieces(), "the pieces of a string are joined");
    return text.substr(1);
  }
  std::string_view member() const {
    return name.size() < kMemberNameAt ? "" : name.substr(kMemberNameAt);
  }
};

using JsonNodes = boost::container::small_vector<JsonNode, 4>;

using cluster::IsOfPackedArray;

// Removes the first one from numbers with commas between them, and returns it.
inline std::string_view TakeFirstNumber(std::string_view& numbers) {
  const std::string_view first = numbers.substr(0, numbers.find(','));
  numbers.remove_prefix(std::min(first.size() + 1, numbers.size()));
  return first;
}

// Returns the member's name, "" for another value, or nullopt if the item's siblings can hide
// nothing.
std::optional<std::string_view> NameOfJsonConflict(std::span<const cluster::Element> siblings);

}  // namespace cartwheel::server
