#include "server/json/json_search.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>
#include <map>

#include "server/json/json_number.h"
#include "server/json/json_regex.h"
#include "server/text/text.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {

struct JsonSearch::Patterns : std::map<std::string, JsonRegex, std::less<>> {};

JsonSearch::JsonSearch(JsonDocument& document, const JsonRules& rules)
    : document_(document), rules_(rules) {}
JsonSearch::~JsonSearch() = default;

// Valkey notices a syntax error only if the steps before it match.
JsonNodes JsonSearch::Find(const JsonPath& path) {
  const Steps steps(path.steps.data(), path.steps.size());
  code_of_miss_ = "NONEXISTENT";
  JsonNodes found = Follow(RootFor(steps), steps);
  if (path.error && !(rules_.is_of_valkey && found.empty())) document_.Fail(*path.error);
  if (!document_.ok()) found.clear();
  if (rules_.is_of_valkey && path.has_descent()) DropRepeats(found);
  return found;
}

JsonNodes JsonSearch::FindParents(const JsonPath& path) {
  const Steps steps(path.steps.data(), path.steps.size() - 1);
  JsonNodes found = Follow(RootFor(steps), steps);
  DropRepeats(found);
  return found;
}

JsonError JsonSearch::Miss(const JsonPath& path) const {
  return {rules_.is_of_valkey ? code_of_miss_ : "ERR",
          "Path '" + std::string(ShownInError(path.text, 100)) + "' does not exist"};
}

// ---- steps

JsonNode JsonSearch::RootFor(Steps steps) {
  const bool needs_only_members = !steps.empty() && steps[0].kind == JsonStep::Kind::kName &&
                                  (steps.size() == 1 || !steps[1].is_in_union);
  return needs_only_members ? JsonDocument::RootObject() : document_.Root();
}

JsonNodes JsonSearch::Follow(JsonNode from, Steps steps) {
  JsonNodes nodes(1, from);
  for (size_t width = 1; !steps.empty() && !nodes.empty(); steps = steps.subspan(width)) {
    for (width = 1; width < steps.size() && steps[width].is_in_union;) ++width;
    if (width == 1 && nodes.size() == 1 && steps[0].kind <= JsonStep::Kind::kIndex) {
      const auto next = TakeOne(steps[0], nodes[0]);
      next ? void(nodes[0] = *next) : nodes.clear();
      continue;
    }
    // To Valkey `*[?(...)]` on an array is the same as `[?(...)]`.
    const bool keeps_arrays = rules_.is_of_valkey && steps[0].kind == JsonStep::Kind::kChildren &&
                              steps.size() > 1 && steps[1].kind == JsonStep::Kind::kFilter;
    JsonNodes next;
    for (size_t i = 0; i < nodes.size() && document_.Spend(width); ++i) {
      for (const JsonStep& step : steps.first(width))
        keeps_arrays&& nodes[i].is_array() ? next.push_back(nodes[i]) : Take(step, nodes[i], next);
      if (next.size() > document_.most_matches()) document_.FailForWork();
    }
    nodes = std::move(next);
  }
  return nodes;
}

std::optional<JsonNode> JsonSearch::TakeOne(const JsonStep& step, const JsonNode& from) {
  if (step.kind == JsonStep::Kind::kName) return document_.Member(from, step.name);
  const auto element = document_.Element(from, step.index);
  if (!element) code_of_miss_ = from.is_array() ? "OUTOFBOUNDARIES" : "WRONGTYPE";
  return element;
}

void JsonSearch::Take(const JsonStep& step, const JsonNode& from, JsonNodes& out) {
  switch (step.kind) {
    using enum JsonStep::Kind;
    case kName:
    case kIndex:
      if (const auto found = TakeOne(step, from)) out.push_back(*found);
      return;
    case kSlice: return TakeSlice(step, from, out);
    case kChildren: return document_.Children(from, out);
    case kDescendants: return TakeDescendants(from, out);
    case kFilter: return TakeFiltered(*step.filter, from, out);
  }
}

void JsonSearch::TakeSlice(const JsonStep& step, const JsonNode& array, JsonNodes& out) {
  if (!array.is_array()) return;
  const auto size = static_cast<int64_t>(document_.SizeOf(array));
  const bool goes_back = step.stride < 0;
  const auto border = [=](int64_t index) {
    return static_cast<uint64_t>(std::clamp<int64_t>(index < 0 ? index + size : index, 0, size)) +
           (goes_back ? 1 : 0);
  };
  JsonNodes all;
  document_.Slice(array, border(goes_back ? step.end : step.index),
                  border(goes_back ? step.index : step.end), all);
  if (goes_back) std::ranges::reverse(all);
  const auto stride = static_cast<size_t>(std::abs(std::max(step.stride, -INT64_MAX)));
  for (size_t i = 0; i < all.size(); i += stride) out.push_back(all[i]);
}

// No step goes on from a leaf, as which the runs of a packed array count.
void JsonSearch::TakeDescendants(const JsonNode& from, JsonNodes& out) {
  if (!from.has_id()) return;
  out.push_back(from);
  JsonNodes children;
  from.is_packed() ? document_.ItemsWithin(from, children) : document_.Children(from, children);
  for (const JsonNode& child : children) TakeDescendants(child, out);
}

// ---- filters

// Valkey tests anything but an array itself, and lists the matches of one alternative after the
// other.
void JsonSearch::TakeFiltered(const JsonFilter& filter, const JsonNode& from, JsonNodes& out) {
  JsonNodes nodes;
  if (rules_.is_of_valkey && filter.kind == JsonFilter::Kind::kAny) {
    for (const JsonFilter* const part : filter.parts) TakeFiltered(*part, from, nodes);
    DropRepeats(nodes);
    return void(out.insert(out.end(), nodes.begin(), nodes.end()));
  }
  rules_.is_of_valkey && !from.is_array() ? nodes.push_back(from) : document_.Children(from, nodes);
  for (const JsonNode& node : nodes) {
    if (Holds(filter, node)) out.push_back(node);
  }
}

bool JsonSearch::Holds(const JsonFilter& filter, const JsonNode& at) {
  using enum JsonFilter::Kind;
  if (!document_.Spend(1)) return false;
  const auto holds = [&](const JsonFilter* part) { return Holds(*part, at); };
  if (filter.kind == kAny) return std::ranges::any_of(filter.parts, holds);
  if (filter.kind == kAll) return std::ranges::all_of(filter.parts, holds);
  if (filter.kind == kNot) return !holds(filter.parts[0]);
  const JsonNodes left = ValuesOf(filter.left, at);
  if (filter.kind == kExists) return !left.empty() && filter.left.literal != "false";
  const JsonNodes right = ValuesOf(filter.right, at);
  if (left.empty() || right.empty()) return filter.kind == kUnequal && !rules_.is_of_valkey;
  return document_.Spend(left.size() * right.size() - 1) &&
         std::ranges::any_of(left, [&](const JsonNode& a) {
           return std::ranges::any_of(
               right, [&](const JsonNode& b) { return Compare(filter.kind, a, b); });
         });
}

JsonNodes JsonSearch::ValuesOf(const JsonFilter::Operand& operand, const JsonNode& at) {
  if (!operand.literal.empty()) return {JsonNode{.text = operand.literal}};
  const Steps steps(operand.steps.data(), operand.steps.size());
  return Follow(operand.is_from_root ? RootFor(steps) : at, steps);
}

bool JsonSearch::Compare(JsonFilter::Kind kind, const JsonNode& a, const JsonNode& b) {
  using enum JsonFilter::Kind;
  if (kind <= kUnequal)
    return AreEqualJson(document_, a, document_, b, /*is_strict=*/false) == (kind == kEqual);
  if (a.kind() == b.kind() && (a.is_in_pieces() || b.is_in_pieces()))
    return Compare(kind, document_.Whole(a), document_.Whole(b));
  if (a.kind() != b.kind() || a.has_id() || !document_.Spend((a.text.size() + b.text.size()) / 64))
    return false;
  if (kind == kMatches) return a.kind() == JsonKind::kString && Matches(a.string(), b.string());
  const std::partial_ordering order =
      a.kind() == JsonKind::kNumber ? CompareJsonNumbers(a.text, b.text) : a.text <=> b.text;
  return order == 0 ? kind == kAtMost || kind == kAtLeast
                    : (order < 0) == (kind == kAtMost || kind == kLess);
}

bool JsonSearch::Matches(std::string_view text, std::string_view pattern) {
  constexpr size_t kMostKept = 16;
  if (patterns_ == nullptr) patterns_ = std::make_unique<Patterns>();
  auto found = patterns_->find(pattern);
  if (found == patterns_->end()) {
    if (patterns_->size() == kMostKept) patterns_->clear();
    found = patterns_->try_emplace(std::string(pattern), document_, pattern, rules_).first;
  }
  return found->second.Matches(text);
}

void DropRepeats(JsonNodes& nodes) {
  if (nodes.size() < 2) return;
  boost::unordered_flat_set<std::string_view, storage::NameHash> seen(nodes.size());
  const auto repeats = std::ranges::remove_if(
      nodes, [&seen](const JsonNode& node) { return !seen.insert(node.name).second; });
  nodes.erase(repeats.begin(), repeats.end());
}

}  // namespace cartwheel::server
