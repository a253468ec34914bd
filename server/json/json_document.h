// Reads a JSON document from its items (json_item.h), and bounds the work of one command on it.
// After the first error all objects and arrays seem empty, so each walk ends soon.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "cluster/record/collection.h"
#include "cluster/record/elements_change.h"
#include "server/json/json_item.h"
#include "server/json/json_items.h"
#include "server/json/json_rules.h"
#include "server/json/packed_array.h"

namespace cartwheel::server {

class JsonDocument {
 public:
  // The items must outlive this object, and not change while it is used.
  explicit JsonDocument(cluster::Collection& items) : items_(items) {}
  // The same, for a change that has a whole document.
  explicit JsonDocument(const cluster::ElementsChange& whole) : items_(whole) {}
  JsonDocument(const JsonDocument&) = delete;
  JsonDocument& operator=(const JsonDocument&) = delete;

  // It stands for the root wherever only members matter, and costs nothing.
  static JsonNode RootObject();
  JsonNode Root();
  std::optional<JsonNode> Member(const JsonNode& object, std::string_view name);
  // A negative index counts from the end.
  std::optional<JsonNode> Element(const JsonNode& array, int64_t index);
  uint64_t SizeOf(const JsonNode& node);
  // These append values in their order. Slice is for arrays, and ends before `end`.
  void Children(const JsonNode& node, JsonNodes& out);
  void Slice(const JsonNode& array, uint64_t first, uint64_t end, JsonNodes& out);
  // As Children, in any order, but a packed array has its runs and holes instead of their numbers.
  void ItemsWithin(const JsonNode& node, JsonNodes& out);
  // Whether the node is an array that has nothing but runs.
  bool HasOnlyRuns(const JsonNode& node);
  // The array must be packed.
  PackedArray& PackedOf(JsonId array);
  // Returns the node, but a string in pieces as a leaf with all of its text.
  JsonNode Whole(const JsonNode& node) { return node.is_in_pieces() ? Joined(node) : node; }
  size_t BytesOfText(const JsonNode& node);  // of Whole(node)
  // Returns the siblings that the node hides.
  JsonNodes HiddenBy(const JsonNode& node);

  bool HasId(JsonId id);
  std::optional<JsonNode> AnchorOf(JsonId id);
  // Counts the items, and the numbers of the packed arrays that have been looked at.
  uint64_t values() const { return values_; }
  // A packed array takes a byte or two for a number, and its JsonNode some sixty.
  uint64_t most_matches() const {
    return kFreeSteps / 2 + std::min(values_, items_.size() + kMostNumbersAtOnce);
  }
  uint64_t stored_bytes() const { return items_.stored_bytes(); }

  // Counts work, in steps that take about as long as a look at one value. Returns ok().
  bool Spend(uint64_t steps) {
    steps_ += steps;
    if (steps_ > most_steps()) [[unlikely]]
      FailForWork();
    return ok();
  }
  uint64_t steps_left() const { return most_steps() - std::min(steps_, most_steps()); }
  void FailForWork();
  void Fail(JsonError error) {
    if (ok()) error_ = std::move(error);
  }
  bool ok() const { return !error_; }
  const JsonError& error() const { return *error_; }

  static constexpr uint64_t kFreeSteps = 2'000'000;
  static constexpr uint64_t kStepsOfValue = 16;
  static constexpr uint64_t kMostNumbersAtOnce = 3'000'000;
  static constexpr uint64_t kBytesOfStep = 256;

 private:
  struct Counted {
    std::optional<JsonId> id;
    uint64_t items = 0;
  };

  uint64_t most_steps() const { return kFreeSteps + kStepsOfValue * values_; }
  JsonNode Joined(JsonNode string);
  bool MayEnter(const JsonNode& node);
  uint64_t CountBefore(JsonId id, bool with_anchor);
  std::pair<uint64_t, uint64_t> RanksOf(const JsonNode& node);
  void SliceOfItems(const JsonNode& node, uint64_t first, uint64_t end, JsonNodes& out);

  JsonItems items_;
  // The last answers of CountBefore, without and with the anchor. A command on an array asks for
  // both of its ends again and again.
  std::array<Counted, 2> counted_;
  std::map<JsonId, PackedArray> packed_;
  std::map<JsonId, std::string> joined_;
  uint64_t values_ = items_.size();
  uint64_t steps_ = 0;
  std::optional<JsonError> error_;
};

// Members may have any order. If `is_strict`, 3 and 3.0 differ.
bool AreEqualJson(JsonDocument& of_a, const JsonNode& a, JsonDocument& of_b, const JsonNode& b,
                  bool is_strict);

}  // namespace cartwheel::server
