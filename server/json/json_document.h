// Reads a JSON document from its items (json_item.h), and bounds the work of one command on it.
// After the first error all objects and arrays seem empty, so each walk ends soon.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "cluster/record/collection.h"
#include "cluster/record/elements_change.h"
#include "server/json/json_item.h"
#include "server/json/json_rules.h"

namespace cartwheel::server {

using JsonNodes = boost::container::small_vector<JsonNode, 4>;

class JsonDocument {
 public:
  // The items must outlive this object, and not change while it is used.
  explicit JsonDocument(cluster::Collection& items) : items_(&items), size_(items.size()) {}
  // The same, for a change that has a whole document in the order of its names.
  explicit JsonDocument(const cluster::ElementsChange& whole);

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
  // Returns the siblings that the node hides.
  JsonNodes HiddenBy(const JsonNode& node);

  bool HasId(JsonId id);
  std::optional<JsonNode> AnchorOf(JsonId id);
  uint64_t items() const { return size_; }
  uint64_t stored_bytes() const {
    return items_ == nullptr ? 0 : items_->stored_bytes().value_or(0);
  }

  // Counts work, in steps that take about as long as a look at one value. Returns ok().
  bool Spend(uint64_t steps) {
    steps_ += steps;
    if (steps_ > kFreeSteps + kStepsOfItem * size_) [[unlikely]]
      FailForWork();
    return ok();
  }
  void FailForWork();
  void Fail(JsonError error) {
    if (ok()) error_ = std::move(error);
  }
  bool ok() const { return !error_; }
  const JsonError& error() const { return *error_; }

  static constexpr uint64_t kFreeSteps = 2'000'000;
  static constexpr uint64_t kStepsOfItem = 16;
  static constexpr uint64_t kBytesOfStep = 256;

 private:
  bool IsListed();
  std::optional<cluster::Item> Find(std::string_view name);
  uint64_t CountBefore(JsonId id, bool with_anchor);
  std::pair<uint64_t, uint64_t> RanksOf(const JsonNode& node);

  cluster::Collection* items_ = nullptr;
  uint64_t size_;
  uint64_t searches_ = 0;
  // All items, once the searches have cost as much as this list does.
  std::vector<std::pair<std::string_view, std::string_view>> list_;
  uint64_t steps_ = 0;
  std::optional<JsonError> error_;
};

// Members may have any order. If `is_strict`, 3 and 3.0 differ.
bool AreEqualJson(JsonDocument& of_a, const JsonNode& a, JsonDocument& of_b, const JsonNode& b,
                  bool is_strict);

}  // namespace cartwheel::server
