#include "server/json/json_document.h"

#include <algorithm>
#include <tuple>

#include "server/json/json_number.h"

namespace cartwheel::server {
namespace {

constexpr auto kListedName = &std::pair<std::string_view, std::string_view>::first;

}  // namespace

JsonDocument::JsonDocument(const cluster::ElementsChange& whole) : size_(whole.puts.size()) {
  list_.reserve(size_);
  for (const auto& put : whole.puts) list_.emplace_back(put.name, put.value);
}

// ---- items

bool JsonDocument::IsListed() {
  constexpr uint64_t kFewSearches = 6;
  constexpr uint64_t kItemsForSearch = 32;
  if (items_ == nullptr || !list_.empty()) return true;
  if (++searches_ <= kFewSearches + size_ / kItemsForSearch) return false;
  list_.reserve(size_);
  items_->ForEach([this](const cluster::Item& item) { list_.emplace_back(item.name, item.value); });
  return true;
}

std::optional<cluster::Item> JsonDocument::Find(std::string_view name) {
  if (!IsListed()) return items_->Find(name);
  const auto found = std::ranges::lower_bound(list_, name, {}, kListedName);
  if (found == list_.end() || found->first != name) return std::nullopt;
  return cluster::Item{found->first, found->second};
}

uint64_t JsonDocument::CountBefore(JsonId id, bool with_anchor) {
  const JsonName anchor(id);
  if (!IsListed()) return items_->CountBefore(anchor.get(), with_anchor);
  const auto end = with_anchor ? std::ranges::upper_bound(list_, anchor.get(), {}, kListedName)
                               : std::ranges::lower_bound(list_, anchor.get(), {}, kListedName);
  return static_cast<uint64_t>(end - list_.begin());
}

// The depth also ends a circle, which two sides of a cut could make by ids that collide.
std::pair<uint64_t, uint64_t> JsonDocument::RanksOf(const JsonNode& node) {
  if (!node.has_id() || node.depth >= JsonRules::kDeepest || !Spend(1)) return {};
  const uint64_t end = CountBefore(node.id() + 1, /*with_anchor=*/false);
  return {std::min(CountBefore(node.id(), /*with_anchor=*/true), end), end};
}

bool JsonDocument::HasId(JsonId id) {
  return size_ > 0 && CountBefore(id, false) != CountBefore(id + 1, false);
}

std::optional<JsonNode> JsonDocument::AnchorOf(JsonId id) {
  const auto anchor = Find(JsonName(id).get());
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
  const auto item = Find("");
  const JsonNode root = item ? JsonNode::Of(*item, 0) : RootObject();
  return root.is_object() || SizeOf(RootObject()) == 0 ? root : RootObject();
}

std::optional<JsonNode> JsonDocument::Member(const JsonNode& object, std::string_view name) {
  if (!object.is_object() || !Spend(1 + name.size() / kBytesOfStep)) return std::nullopt;
  const auto item = Find(JsonName::OfMember(object.id(), name).get());
  return item ? std::optional(JsonNode::Of(*item, object.depth + 1)) : std::nullopt;
}

std::optional<JsonNode> JsonDocument::Element(const JsonNode& array, int64_t index) {
  if (!array.is_array() || !Spend(1)) return std::nullopt;
  const uint64_t rank =
      CountBefore(array.id() + (index < 0 ? 1 : 0), index >= 0) + static_cast<uint64_t>(index);
  if (rank >= (list_.empty() ? size_ : list_.size())) return std::nullopt;
  const cluster::Item item =
      list_.empty() ? items_->At(rank) : cluster::Item{list_[rank].first, list_[rank].second};
  if (item.name.size() <= kJsonIdBytes || JsonIdIn(item.name) != array.id()) return std::nullopt;
  return JsonNode::Of(item, array.depth + 1);
}

uint64_t JsonDocument::SizeOf(const JsonNode& node) {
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
  const auto [lowest, behind] = RanksOf(array);
  end = std::min(end, behind - lowest);
  if (first >= end || !Spend(end - first)) return;
  if (out.empty()) out.reserve(end - first);
  const auto add = [&out, depth = array.depth + 1](const cluster::Item& item) {
    out.push_back(JsonNode::Of(item, depth));
  };
  if (list_.empty()) return items_->Range(lowest + first, end - first, add);
  for (uint64_t rank = lowest + first; rank < std::min(lowest + end, list_.size()); ++rank)
    add({list_[rank].first, list_[rank].second});
}

JsonNodes JsonDocument::HiddenBy(const JsonNode& node) {
  JsonNodes hidden;
  if (items_ == nullptr) return hidden;
  items_->ForEachHidden(node.name, [&](const cluster::Item& item) {
    const JsonNode other = JsonNode::Of(item, node.depth);
    if (other.text != node.text) hidden.push_back(other);
  });
  return hidden;
}

bool AreEqualJson(JsonDocument& of_a, const JsonNode& a, JsonDocument& of_b, const JsonNode& b,
                  bool is_strict) {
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
