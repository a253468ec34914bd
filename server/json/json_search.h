// Finds the values that a path matches. Errors go to the document.
#pragma once

#include <memory>
#include <span>

#include "server/json/json_document.h"
#include "server/json/json_path.h"

namespace cartwheel::server {

class JsonSearch {
 public:
  // Both references must outlive this object.
  JsonSearch(JsonDocument& document, const JsonRules& rules);
  ~JsonSearch();

  // A value comes before those within it. A union can match a value twice.
  JsonNodes Find(const JsonPath& path);
  // Returns the values at which the last step begins, which is no union.
  JsonNodes FindParents(const JsonPath& path);
  // Returns the error for a legacy path that Find has just not found.
  JsonError Miss(const JsonPath& path) const;

 private:
  using Steps = std::span<const JsonStep>;
  struct Patterns;

  JsonNode RootFor(Steps steps);
  JsonNodes Follow(JsonNode from, Steps steps);
  std::optional<JsonNode> TakeOne(const JsonStep& step, const JsonNode& from);
  void Take(const JsonStep& step, const JsonNode& from, JsonNodes& out);
  void TakeSlice(const JsonStep& step, const JsonNode& array, JsonNodes& out);
  void TakeDescendants(const JsonNode& from, JsonNodes& out);
  void TakeFiltered(const JsonFilter& filter, const JsonNode& from, JsonNodes& out);
  bool Holds(const JsonFilter& filter, const JsonNode& at);
  JsonNodes ValuesOf(const JsonFilter::Operand& operand, const JsonNode& at);
  bool Compare(JsonFilter::Kind kind, const JsonNode& a, const JsonNode& b);
  bool Matches(std::string_view text, std::string_view pattern);

  JsonDocument& document_;
  const JsonRules& rules_;
  std::string_view code_of_miss_;
  std::unique_ptr<Patterns> patterns_;
};

// Keeps the first of equal nodes.
void DropRepeats(JsonNodes& nodes);

}  // namespace cartwheel::server
