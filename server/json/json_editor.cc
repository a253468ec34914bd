#include "server/json/json_editor.h"

#include <algorithm>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/base/rendezvous.h"
#include "server/json/json_position.h"
#include "storage/checksum.h"

namespace cartwheel::server {

std::expected<cluster::ElementsChange, JsonError> JsonEditor::NewDocument(const JsonTree& tree,
                                                                          const JsonRules& rules,
                                                                          uint64_t random) {
  auto whole = cluster::ElementsChange::Replacing(cluster::Type::kJson);
  JsonDocument empty(whole);
  JsonEditor editor(empty, rules, random);
  editor.Write("", 0, tree, 0, Purpose::kSet);
  if (!empty.ok()) return std::unexpected(empty.error());
  const std::string_view bytes = whole.Own(std::move(editor.bytes_));
  const auto name_of = [bytes](const Edit& edit) { return bytes.substr(edit.at, edit.name_bytes); };
  std::ranges::sort(editor.edits_, {}, name_of);
  whole.puts.reserve(editor.edits_.size());
  for (const Edit& edit : editor.edits_)
    whole.puts.push_back({.name = name_of(edit),
                          .value = bytes.substr(edit.at + edit.name_bytes, edit.value_bytes)});
  return whole;
}

// ---- values

void JsonEditor::Replace(const JsonNode& node, const JsonTree& tree) {
  if (IsGone(node)) return;
  Vacate(node);
  Write(node.name, node.ordinal, tree, node.depth, Purpose::kSet);
}

void JsonEditor::ReplaceWithLeaf(const JsonNode& node, std::string_view text) {
  if (IsGone(node)) return;
  Vacate(node);
  Put(node.name, node.ordinal, text);
}

void JsonEditor::AddMember(const JsonNode& object, std::string_view name, const JsonTree& tree) {
  if (emptied_.contains(object.id())) return;
  const auto [anchor, is_first] = anchors_.try_emplace(object.id(), 0, object.name);
  uint64_t& next = anchor->second.first;
  if (is_first) next = document_.AnchorOf(object.id()).value_or(JsonNode()).ordinal;
  Write(JsonName::OfMember(object.id(), name).get(), next++, tree, object.depth + 1, Purpose::kSet);
}

void JsonEditor::Insert(const JsonNode& array, uint64_t index, std::span<const JsonTree> trees) {
  const auto position_at = [&](uint64_t at) {
    const auto element = document_.Element(array, static_cast<int64_t>(at));
    return element ? element->name.substr(kJsonIdBytes) : "";
  };
  JsonPositions positions(index == 0 ? "" : position_at(index - 1), position_at(index),
                          trees.size(), cluster::NextRandom(random_));
  for (size_t i = 0; i < trees.size() && document_.ok(); ++i)
    Write(JsonName(array.id(), positions.Next()).get(), 0, trees[i], array.depth + 1,
          Purpose::kElement);
}

void JsonEditor::Merge(const JsonNode& node, const JsonTree& patch) {
  const auto without_nulls = [](const JsonTree& tree) {
    JsonTree merged;
    MergeIntoTree(merged, tree);
    return merged;
  };
  if (!document_.ok()) return;
  if (!patch.is_object() || !node.is_object()) return Replace(node, without_nulls(patch));
  for (const auto& member : patch.get_object()) {
    const bool removes = TextOfTree(member.value()) == "null";
    if (const auto old = document_.Member(node, member.key())) {
      removes ? void(Remove(*old)) : Merge(*old, member.value());
    } else if (!removes) {
      AddMember(node, member.key(), without_nulls(member.value()));
    }
  }
}

bool JsonEditor::Remove(const JsonNode& node) {
  if (IsGone(node)) return false;
  Vacate(node);
  Drop(node.name);
  return true;
}

void JsonEditor::RemoveChildren(const JsonNode& node) {
  if (!emptied_.insert(node.id()).second) return;
  JsonNodes children;
  document_.Slice(node, 0, UINT64_MAX, children);
  for (const JsonNode& child : children) {
    Vacate(child);
    Drop(child.name);
  }
}

// Removes all that is within the node, and within its siblings.
void JsonEditor::Vacate(const JsonNode& node) {
  removed_bytes_ += node.name.size() + 1 + node.text.size() + kBesideJsonItem;
  JsonNodes versions = document_.HiddenBy(node);
  if (node.has_id()) versions.push_back(node);
  for (const JsonNode& each : versions) {
    if (!each.has_id()) continue;
    RemoveChildren(each);
    Drop(JsonName(each.id()).get());
  }
}

// ---- items

void JsonEditor::Write(std::string_view name, uint64_t ordinal, const JsonTree& tree, int depth,
                       Purpose purpose) {
  if (depth > rules_.most_depth) document_.Fail(JsonError::TooDeep(rules_));
  if (!document_.ok()) return;
  if (tree.is_string()) return Put(name, ordinal, TextOfTree(tree));
  const bool has_path = tree.is_object() && purpose != Purpose::kElement;
  const JsonId id = has_path ? IdForObject(name) : DrawId(tree.is_array());
  const JsonName anchor(id);
  Put(name, ordinal, std::string(TextOfTree(tree)).append(anchor.get()));
  uint64_t members = 0;
  if (const auto* const array = tree.if_array()) {
    JsonPositions positions;
    for (const JsonTree& element : *array)
      Write(JsonName(id, positions.Next()).get(), 0, element, depth + 1, Purpose::kElement);
  } else {
    for (const auto& member : tree.get_object())
      Write(JsonName::OfMember(id, member.key()).get(), members++, member.value(), depth + 1,
            purpose);
  }
  Put(anchor.get(), members, has_path ? name : "");
}

// Members may be left of an earlier object at this path, which another node has removed while they
// were written. The new object must not show them.
JsonId JsonEditor::IdForObject(std::string_view name) {
  if (name.empty()) return kIdOfRootObject;
  const JsonId id = JsonIdFrom(storage::ChecksumOf(name, 0), /*is_array=*/false);
  const auto anchor = document_.AnchorOf(id);
  if (id == kIdOfRootObject || (anchor && anchor->text != name) || !taken_.insert(id).second)
    return DrawId(/*is_array=*/false);
  if (document_.HasId(id)) RemoveChildren({.text = std::string("{").append(JsonName(id).get())});
  return id;
}

// The ids count up, which keeps an element in few pages.
JsonId JsonEditor::DrawId(bool is_array) {
  for (drawn_ = drawn_ == 0 ? cluster::NextRandom(random_) : drawn_ + 1;;
       drawn_ = cluster::NextRandom(random_)) {
    const JsonId id = JsonIdFrom(drawn_, is_array);
    if (id != kIdOfRootObject && !document_.HasId(id) && taken_.insert(id).second) return id;
  }
}

void JsonEditor::Put(std::string_view name, uint64_t ordinal, std::string_view text) {
  added_bytes_ += name.size() + 1 + text.size() + kBesideJsonItem;
  if (added_bytes_ > rules_.most_bytes) return document_.Fail(JsonError::TooLarge(rules_));
  const size_t at = bytes_.size();
  cluster::ByteWriter(bytes_ += name).Varint(ordinal);
  bytes_ += text;
  edits_.push_back({at, name.size(), bytes_.size() - at - name.size()});
}

void JsonEditor::Drop(std::string_view name) {
  edits_.push_back({bytes_.size(), name.size(), 0});
  bytes_ += name;
}

bool JsonEditor::Finish() {
  for (const auto& [id, anchor] : anchors_) Put(JsonName(id).get(), anchor.first, anchor.second);
  anchors_.clear();
  if (added_bytes_ > removed_bytes_ &&
      document_.stored_bytes() + added_bytes_ - removed_bytes_ > rules_.most_bytes)
    document_.Fail(JsonError::TooLarge(rules_));
  return document_.ok() && !edits_.empty();
}

void JsonEditor::MakeIn(cluster::Collection& items) {
  const std::string_view bytes = items.Keep(std::move(bytes_));
  for (const Edit& edit : edits_) {
    const std::string_view name = bytes.substr(edit.at, edit.name_bytes);
    edit.value_bytes == 0
        ? void(items.Remove(name))
        : items.Put({name, bytes.substr(edit.at + name.size(), edit.value_bytes)});
  }
}

}  // namespace cartwheel::server
