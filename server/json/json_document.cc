#include "server/json/json_document.h"

#include <algorithm>
#include <tuple>

#include "server/json/json_number.h"

namespace cartwheel::server {

// ---- items

uint64_t JsonDocument::CountBefore(JsonId id, bool with_anchor) {
  Counted& last = counted_[with_anchor ? 1 : 0];
  if (last.id != id) last = {id, items_.CountBefore(JsonName(id).get(), with_anchor)};
  return last.items;
}

// The depth also ends a circle, which two sides of a cut could make by ids that collide.
bool JsonDocument::MayEnter(const JsonNode& node) {
  return node.has_id() && node.depth < JsonRules::kDeepest && Spend(1);
}

std::pair<uint64_t, uint64_t> JsonDocument::RanksOf(const JsonNode& node) {
  if (!MayEnter(node)) return {};
  const uint64_t end = CountBefore(node.id() + 1, /*with_anchor=*/false);
  return {std::min(CountBefore(node.id(), /*with_anchor=*/true), end), end};
}

void JsonDocument::SliceOfItems(const JsonNode& node, uint64_t first, uint64_t end,
                                JsonNodes& out) {
  const auto [lowest, behind] = RanksOf(node);
  end = std::min(end, behind - lowest);
  if (first >= end || !Spend(end - first)) return;
  if (out.empty()) out.reserve(end - first);
  items_.Range(lowest + first, lowest + end,
               [&out, depth = node.depth + 1](const cluster::Item& item) {
                 out.push_back(JsonNode::Of(item, depth));
               });
}

void JsonDocument::ItemsWithin(const JsonNode& node, JsonNodes& out) {
  SliceOfItems(node, 0, UINT64_MAX, out);
}

PackedArray& JsonDocument::PackedOf(JsonId array) {
  const auto [at, is_new] = packed_.try_emplace(array, items_, array);
  if (is_new) values_ += at->second.end_index() - at->second.first_index();
  return at->second;
}

bool JsonDocument::HasOnlyRuns(const JsonNode& node) {
  return node.is_packed() && MayEnter(node) && PackedOf(node.id()).is_unchanged();
}

bool JsonDocument::HasId(JsonId id) {
  return items_.size() > 0 && CountBefore(id, false) != CountBefore(id + 1, false);
}

std::optional<JsonNode> JsonDocument::AnchorOf(JsonId id) {
  const auto anchor = items_.Find(JsonName(id).get());
  return anchor ? std::optional(JsonNode::Of(*anchor, 0)) : std::nullopt;
}

void JsonDocument::FailForWork() {
  Fail({"LIMIT", "the path needs too much work for a document of this size"});
}

// ---- values

JsonNode JsonDocument::RootObject() {
  static constexpr char kText[1 + kJsonIdBytes] = {'{'};
  return {.text = {kText, sizeof(kText)}};
}

// Members hide a concurrent root of another kind, so a path that begins with a name needs no look
// at the root.
JsonNode JsonDocument::Root() {
  const auto item = items_.Find("");
  const JsonNode root = item ? JsonNode::Of(*item, 0) : RootObject();
  return root.is_object() || SizeOf(RootObject()) == 0 ? root : RootObject();
}

std::optional<JsonNode> JsonDocument::Member(const JsonNode& object, std::string_view name) {
  if (!object.is_object() || !Spend(1 + name.size() / kBytesOfStep)) return std::nullopt;
  const auto item = items_.Find(JsonName::OfMember(object.id(), name).get());
  return item ? std::optional(JsonNode::Of(*item, object.depth + 1)) : std::nullopt;
}

std::optional<JsonNode> JsonDocument::Element(const JsonNode& array, int64_t index) {
  if (!array.is_array() || !Spend(1)) return std::nullopt;
  if (array.is_packed()) {
    const uint64_t rank = (index < 0 ? SizeOf(array) : 0) + static_cast<uint64_t>(index);
    JsonNodes found;
    Slice(array, rank, rank + 1, found);
    return found.empty() ? std::nullopt : std::optional(found[0]);
  }
  const auto item = items_.At(CountBefore(array.id() + (index < 0 ? 1 : 0), index >= 0) +
                              static_cast<uint64_t>(index));
  if (!item || item->name.size() <= kJsonIdBytes || JsonIdIn(item->name) != array.id())
    return std::nullopt;
  return JsonNode::Of(*item, array.depth + 1);
}

uint64_t JsonDocument::SizeOf(const JsonNode& node) {
  if (node.is_packed()) return MayEnter(node) ? PackedOf(node.id()).size() : 0;
  const auto [first, end] = RanksOf(node);
  return end - first;
}

void JsonDocument::Children(const JsonNode& node, JsonNodes& out) {
  const auto before = std::ssize(out);
  Slice(node, 0, UINT64_MAX, out);
  if (!node.is_object()) return;
  std::sort(out.begin() + before, out.end(), [](const JsonNode& a, const JsonNode& b) {
    return std::tie(a.ordinal, a.name) < std::tie(b.ordinal, b.name);
  });
}

void JsonDocument::Slice(const JsonNode& array, uint64_t first, uint64_t end, JsonNodes& out) {
  if (!array.is_packed()) return SliceOfItems(array, first, end, out);
  end = std::min(end, SizeOf(array));
  if (first + most_matches() < end) FailForWork();
  if (first >= end || !Spend(end - first)) return;
  if (out.empty()) out.reserve(end - first);
  Spend(PackedOf(array.id()).Slice(first, end, array.depth + 1, out));
}

size_t JsonDocument::BytesOfText(const JsonNode& node) {
  if (!node.is_in_pieces()) return node.text.size();
  JsonNodes pieces;
  ItemsWithin(node.pieces(), pieces);
  size_t bytes = 1;
  for (const JsonNode& piece : pieces) bytes += piece.text.size() - 1;
  return bytes;
}

JsonNode JsonDocument::Joined(JsonNode string) {
  const auto [joined, is_new] = joined_.try_emplace(string.pieces().id(), "\"");
  if (is_new) {
    JsonNodes pieces;
    ItemsWithin(string.pieces(), pieces);
    joined->second.reserve(BytesOfText(string));
    for (const JsonNode& piece : pieces) joined->second += piece.text.substr(1);
  }
  string.text = joined->second;
  return string;
}

JsonNodes JsonDocument::HiddenBy(const JsonNode& node) {
  JsonNodes hidden;
  if (node.is_in_run) return hidden;
  items_.ForEachHidden(node.name, [&](const cluster::Item& item) {
    const JsonNode other = JsonNode::Of(item, node.depth);
    if (other.text != node.text) hidden.push_back(other);
  });
  return hidden;
}

bool AreEqualJson(JsonDocument& of_a, const JsonNode& a, JsonDocument& of_b, const JsonNode& b,
                  bool is_strict) {
  if (a.kind() == b.kind() && (a.is_in_pieces() || b.is_in_pieces()))
    return of_a.BytesOfText(a) == of_b.BytesOfText(b) &&
           AreEqualJson(of_a, of_a.Whole(a), of_b, of_b.Whole(b), is_strict);
  if (a.kind() != b.kind() ||
      !of_a.Spend(1 + std::min(a.text.size(), b.text.size()) / JsonDocument::kBytesOfStep))
    return false;
  if (a.kind() == JsonKind::kNumber)
    return of_a.Spend((a.text.size() + b.text.size()) / 32) &&
           CompareJsonNumbers(a.text, b.text) == 0 &&
           (!is_strict || !JsonIntegerIn(a.text) == !JsonIntegerIn(b.text));
  if (!a.has_id()) return a.text == b.text;
  if (of_a.SizeOf(a) != of_b.SizeOf(b)) return false;
  JsonNodes children;
  of_a.Children(a, children);
  int64_t index = 0;
  return std::ranges::all_of(children, [&](const JsonNode& child) {
    const auto other = a.is_array() ? of_b.Element(b, index++) : of_b.Member(b, child.member());
    if (!of_b.ok()) of_a.FailForWork();
    return other && AreEqualJson(of_a, child, of_b, *other, is_strict);
  });
}

}  // namespace cartwheel::server
