#include "server/json/json_editor.h"

#include <algorithm>
#include <iterator>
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
  editor.SortEdits();
  const std::string_view bytes = whole.Own(std::move(editor.bytes_));
  whole.puts.reserve(editor.edits_.size());
  for (const ItemInText& item : editor.edits_)
    whole.puts.push_back({.name = item.NameIn(bytes), .value = item.ValueIn(bytes)});
  return whole;
}

void JsonEditor::BeginDocument(JsonTree& tree, size_t slice_bytes) {
  slice_bytes_ = slice_bytes;
  Write("", 0, tree, 0, Purpose::kSet);
}

void JsonEditor::WriteMore() {
  for (const Within& within : std::exchange(unwritten_, {})) WriteWithin(within);
}

bool JsonEditor::FreeIds(size_t bytes) {
  constexpr size_t kBytesOfId = 8;
  const auto count = static_cast<ptrdiff_t>(bytes / kBytesOfId + 1);
  taken_.erase(taken_.begin(), std::ranges::next(taken_.begin(), count, taken_.end()));
  return !taken_.empty();
}

void JsonEditor::MoveItemsTo(SortedItems& items) {
  SortEdits();
  items.Add(bytes_, {edits_.data(), edits_.size()});
  bytes_.clear();
  edits_.clear();
}

void JsonEditor::SortEdits() {
  std::ranges::sort(edits_, {}, [this](const ItemInText& edit) { return edit.NameIn(bytes_); });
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
  WriteLeaf(node.name, node.ordinal, text);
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
  const std::string_view before = index == 0 ? "" : position_at(index - 1);
  const std::string_view behind = position_at(index);
  JsonPositions positions(before, behind, trees.size(), cluster::NextRandom(random_));
  if (positions.bytes() > std::max({JsonPositions::kBytesBetween, before.size(), behind.size()}) &&
      rules_.moves_elements && InsertWithMoves(array, index, trees, positions.bytes()))
    return;
  for (size_t i = 0; i < trees.size() && document_.ok(); ++i)
    Write(JsonName(array.id(), positions.Next()).get(), 0, trees[i], array.depth + 1,
          Purpose::kElement);
}

// Spreads the new elements and their neighbours evenly, so that their positions are shorter than
// `too_long`. Returns false if there is no room. More neighbours must get larger gaps, so an
// insertion moves O(log n) of them on average (Bender et al., "Two simplified algorithms for
// maintaining order in a list", 2002). Only elements that were inserted between others move, and
// none with siblings.
bool JsonEditor::InsertWithMoves(const JsonNode& array, uint64_t index,
                                 std::span<const JsonTree> trees, size_t too_long) {
  const auto stays = [this](const JsonNode& element) {
    return element.name.size() <= kJsonIdBytes + JsonPositions::kBytesAtEnd ||
           !document_.HiddenBy(element).empty();
  };
  for (uint64_t reach = 4, step = 256; document_.ok(); reach *= 4, step *= 8) {
    JsonNodes near;
    const uint64_t first = index - std::min(index, reach + 1);
    document_.Slice(array, first, index + reach + 1, near);
    const size_t at = std::min<size_t>(index - first, near.size());
    size_t begin = at;
    size_t end = at;
    while (begin > 0 && at - begin < reach && !stays(near[begin - 1])) --begin;
    while (end < near.size() && end - at < reach && !stays(near[end])) ++end;
    const bool has_all = at - begin < reach && end - at < reach;
    JsonPositions positions = JsonPositions::Spread(
        begin == 0 ? "" : near[begin - 1].name.substr(kJsonIdBytes),
        end == near.size() ? "" : near[end].name.substr(kJsonIdBytes), end - begin + trees.size(),
        has_all ? 2 : step, cluster::NextRandom(random_));
    if (positions.bytes() >= too_long) {
      if (has_all) return false;
      continue;
    }
    for (size_t i = begin; i < end; ++i) Drop(near[i].name);
    const auto next_name = [&] { return JsonName(array.id(), positions.Next()); };
    for (size_t i = begin; i < at; ++i) Store(next_name().get(), 0, near[i].text);
    for (const JsonTree& tree : trees)
      Write(next_name().get(), 0, tree, array.depth + 1, Purpose::kElement);
    for (size_t i = at; i < end; ++i) Store(next_name().get(), 0, near[i].text);
    return true;
  }
  return false;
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
  if (!node.is_in_run) Drop(node.name);
  return true;
}

void JsonEditor::RemoveChildren(const JsonNode& node) {
  if (!emptied_.insert(node.id()).second) return;
  JsonNodes children;
  document_.ItemsWithin(node, children);
  for (const JsonNode& child : children) {
    Vacate(child);
    Drop(child.name);
  }
}

// Removes all that is within the node, and within its siblings.
void JsonEditor::Vacate(const JsonNode& node) {
  if (node.is_in_run)
    return leaving_[JsonIdIn(node.name)].push_back(
        JsonPositions::IndexOf(node.name.substr(kJsonIdBytes)));
  removed_bytes_ += node.name.size() + 1 + node.text.size() + kBesideJsonItem;
  JsonNodes versions = document_.HiddenBy(node);
  if (node.has_id() || node.is_in_pieces()) versions.push_back(node);
  for (const JsonNode& version : versions) {
    const JsonNode each = version.is_in_pieces() ? version.pieces() : version;
    if (!each.has_id()) continue;
    RemoveChildren(each);
    Drop(JsonName(each.id()).get());
  }
}

// Makes a hole for each of the ascending indexes. A run at an end that shows no more numbers goes
// instead, with its holes. Holes count for no limit, so that no removal is refused.
void JsonEditor::TakeFromRuns(JsonId array, std::span<const uint64_t> indexes) {
  constexpr uint64_t kInRun = kNumbersInRun;
  PackedArray& packed = document_.PackedOf(array);
  const auto drops_run = [&](uint64_t run) {
    const uint64_t end = std::min(run + kInRun, packed.end_index());
    const std::span leaving(std::ranges::lower_bound(indexes, run),
                            std::ranges::lower_bound(indexes, end));
    if (leaving.size() + packed.CountHoles(run, end) < end - run) return false;
    Drop(PackedArray::NameOfRun(array, run).get());
    for (const uint64_t hole : packed.ListHoles(run, end))
      Drop(PackedArray::NameOfHole(array, hole).get());
    return true;
  };
  uint64_t first = packed.first_index() / kInRun;
  uint64_t end = (packed.end_index() + kInRun - 1) / kInRun;
  const bool may_empty_last = indexes.back() / kInRun + 1 == end;
  if (indexes.front() / kInRun == first) {
    while (first < end && drops_run(first * kInRun)) ++first;
  }
  while (may_empty_last && first < end && drops_run((end - 1) * kInRun)) --end;
  for (const uint64_t index : indexes) {
    if (index / kInRun >= first && index / kInRun < end)
      Store(PackedArray::NameOfHole(array, index).get(), 0, "");
  }
}

// ---- items

void JsonEditor::Write(std::string_view name, uint64_t ordinal, const JsonTree& tree, int depth,
                       Purpose purpose) {
  if (depth > rules_.most_depth) document_.Fail(JsonError::TooDeep(rules_));
  if (!document_.ok()) return;
  if (TextOfTree(tree).starts_with(kMarkOfFolded)) Unfold(const_cast<JsonTree&>(tree));
  if (tree.is_string()) return WriteLeaf(name, ordinal, TextOfTree(tree));
  if (HasPieces(tree)) return WriteWithin({&tree, BeginPieces(name, ordinal), 0, depth, purpose});
  const bool has_path = tree.is_object() && purpose != Purpose::kElement;
  const JsonId id = has_path ? IdForObject(name) : DrawId(tree.is_array());
  const JsonName anchor(id);
  const bool is_packed = rules_.packs_arrays && HasRuns(tree);
  Put(name, ordinal,
      std::string(TextOfTree(tree)).append(anchor.get()).append(is_packed ? "p" : ""));
  Put(anchor.get(), tree.is_object() ? tree.get_object().size() : 0, has_path ? name : "");
  WriteWithin({&tree, id, 0, depth + 1, tree.is_object() ? purpose : Purpose::kElement});
}

void JsonEditor::WriteWithin(Within within) {
  const boost::json::object* const object = within.tree->if_object();
  const size_t size = object != nullptr ? object->size() : within.tree->get_array().size();
  for (size_t& next = within.next; next < size && document_.ok(); ++next) {
    if (bytes_.size() >= slice_bytes_) return unwritten_.push_back(within);
    // The slice has room, so nothing of the value before has been left for the next one.
    if (next > 0 && slice_bytes_ != SIZE_MAX) FreeWritten(*within.tree, next - 1);
    if (object != nullptr) {
      const auto& member = object->begin()[next];
      Write(JsonName::OfMember(within.id, member.key()).get(), next, member.value(), within.depth,
            within.purpose);
    } else if (const JsonTree& element = within.tree->get_array()[next];
               TextOfTree(element).starts_with(',')) {
      WriteRun(within, TextOfTree(element).substr(1));
    } else if (TextOfTree(element).starts_with(kMarkOfPiece)) {
      WritePiece(within.id, next, TextOfTree(element).substr(1));
    } else {
      Write(JsonName(within.id, JsonPositions(next).Next()).get(), 0, element, within.depth,
            within.purpose);
    }
  }
}

// Only in the tree of BeginDocument, which is not constant.
void JsonEditor::FreeWritten(const JsonTree& parent, size_t index) {
  auto& tree = const_cast<JsonTree&>(parent);
  (tree.is_object() ? tree.get_object().begin()[index].value() : tree.get_array()[index]) = nullptr;
}

void JsonEditor::WriteRun(const Within& at, std::string_view numbers) {
  if (at.depth > rules_.most_depth) return document_.Fail(JsonError::TooDeep(rules_));
  const uint64_t index = at.next * kNumbersInRun;
  if (rules_.packs_arrays) return Put(PackedArray::NameOfRun(at.id, index).get(), 0, numbers);
  for (JsonPositions positions(index); !numbers.empty();)
    Put(JsonName(at.id, positions.Next()).get(), 0, TakeFirstNumber(numbers));
}

void JsonEditor::WriteLeaf(std::string_view name, uint64_t ordinal, std::string_view text) {
  if (text.size() <= 1 + JsonRules::kLongestWholeString || text[0] != '"' || !rules_.packs_arrays)
    return Put(name, ordinal, text);
  const JsonId id = BeginPieces(name, ordinal);
  for (size_t index = 0; 1 + index * JsonRules::kPieceBytes < text.size(); ++index)
    WritePiece(id, index, text.substr(1 + index * JsonRules::kPieceBytes, JsonRules::kPieceBytes));
}

JsonId JsonEditor::BeginPieces(std::string_view name, uint64_t ordinal) {
  const JsonId id = DrawId(/*is_array=*/true);
  Put(name, ordinal, std::string("l[").append(JsonName(id).get()));
  Put(JsonName(id).get(), 0, "");
  return id;
}

void JsonEditor::WritePiece(JsonId string, uint64_t index, std::string_view bytes) {
  Put(PackedArray::NameOfRun(string, index * kNumbersInRun).get(), 0,
      std::string("\"").append(bytes));
}

// Members may be left of an earlier object at this path, which another node has removed while they
// were written. The new object must not show them.
JsonId JsonEditor::IdForObject(std::string_view name) {
  if (name.empty()) return kIdOfRootObject;
  const JsonId id = JsonIdFrom(storage::ChecksumOf(name, 0), /*is_array=*/false);
  const auto anchor = document_.AnchorOf(id);
  if (id == kIdOfRootObject || (anchor && anchor->text != name) || !TakeId(id))
    return DrawId(/*is_array=*/false);
  if (document_.HasId(id)) RemoveChildren({.text = std::string("{").append(JsonName(id).get())});
  return id;
}

// The ids count up, which keeps an element in few pages.
JsonId JsonEditor::DrawId(bool is_array) {
  for (drawn_ = drawn_ == 0 ? cluster::NextRandom(random_) : drawn_ + 1;;
       drawn_ = cluster::NextRandom(random_)) {
    const JsonId id = JsonIdFrom(drawn_, is_array);
    if (id != kIdOfRootObject && !document_.HasId(id) && TakeId(id)) return id;
  }
}

bool JsonEditor::TakeId(JsonId id) {
  const uint64_t number = id >> 1;
  const auto behind = taken_.upper_bound(number);
  if (behind != taken_.begin()) {
    uint64_t& last = std::prev(behind)->second;
    if (number <= last + 1) return std::exchange(last, std::max(last, number)) < number;
  }
  taken_.emplace_hint(behind, number, number);
  return true;
}

void JsonEditor::Put(std::string_view name, uint64_t ordinal, std::string_view text) {
  added_bytes_ += name.size() + 1 + text.size() + kBesideJsonItem;
  if (added_bytes_ > rules_.most_bytes) return document_.Fail(JsonError::TooLarge(rules_));
  Store(name, ordinal, text);
}

void JsonEditor::Store(std::string_view name, uint64_t ordinal, std::string_view text) {
  const size_t at = bytes_.size();
  cluster::ByteWriter(bytes_ += name).Varint(ordinal);
  bytes_ += text;
  edits_.push_back({at, static_cast<uint32_t>(name.size()),
                    static_cast<uint32_t>(bytes_.size() - at - name.size())});
}

void JsonEditor::Drop(std::string_view name) {
  edits_.push_back({bytes_.size(), static_cast<uint32_t>(name.size()), 0});
  bytes_ += name;
}

bool JsonEditor::Finish() {
  for (const auto& [id, anchor] : anchors_) Put(JsonName(id).get(), anchor.first, anchor.second);
  anchors_.clear();
  for (auto& [array, indexes] : std::exchange(leaving_, {})) {
    std::ranges::sort(indexes);
    indexes.erase(std::ranges::unique(indexes).begin(), indexes.end());
    if (!emptied_.contains(array)) TakeFromRuns(array, indexes);
  }
  if (added_bytes_ > removed_bytes_ &&
      document_.stored_bytes() + added_bytes_ - removed_bytes_ > rules_.most_bytes)
    document_.Fail(JsonError::TooLarge(rules_));
  return document_.ok() && !edits_.empty();
}

void JsonEditor::MakeIn(cluster::Collection& items) {
  const std::string_view bytes = items.Keep(std::move(bytes_));
  for (const ItemInText& edit : edits_) {
    edit.value_bytes == 0 ? void(items.Remove(edit.NameIn(bytes)))
                          : items.Put({edit.NameIn(bytes), edit.ValueIn(bytes)});
  }
}

}  // namespace cartwheel::server
