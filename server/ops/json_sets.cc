// The JSON commands that can create a document or a member.
#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <utility>

#include "server/ops/json_call.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

struct JsonSetting {
  bool may_add = true;
  bool may_replace = true;
  bool merges = false;
  bool is_followed = false;  // by another change of the key, which needs the new items
};

// Redis adds a member only where the path names one place. Valkey adds it to each parent.
bool AddMissing(JsonCall& call, const JsonPath& path, bool has_matches, const JsonTree& tree) {
  const JsonStep& last = path.steps.back();
  const bool is_name = last.kind == JsonStep::Kind::kName && !last.is_in_union;
  if (!call.is_of_valkey() && !has_matches && !path.is_static())
    call.Fail("ERR", "wrong static path");
  if (!call.is_of_valkey() && !has_matches && !is_name)
    call.Fail("ERR", "array index out of range");
  if (!is_name || (call.is_of_valkey() ? path.has_descent() : has_matches)) return false;
  bool has_added = false;
  for (const JsonNode& parent : call.search.FindParents(path)) {
    if (!parent.is_object() || call.document.Member(parent, last.name)) continue;
    call.editor().AddMember(parent, last.name, tree);
    has_added = true;
  }
  return has_added;
}

// Changes one match after the other, as JSON.MERGE does, and Valkey's JSON.SET. So a match within
// another one is changed too, if the new value has its place.
class NestedMatches {
 public:
  NestedMatches(JsonDocument& document, const JsonNodes& matches, const JsonTree& value,
                bool merges)
      : document_(document), value_(value), merges_(merges) {
    for (const JsonNode& match : matches) names_.insert(match.name);
  }

  // `place` is where `old` is in the new value.
  void SetWithin(const JsonNode& old, JsonTree& place) {
    if (names_.contains(old.name)) merges_ ? MergeIntoTree(place, value_) : void(place = value_);
    if (old.is_array()) UnpackRuns(place);
    if (auto* const array = place.if_array()) {
      int64_t index = 0;
      for (JsonTree& element : *array) Visit(document_.Element(old, index++), element);
    } else if (auto* const object = place.if_object()) {
      for (auto& member : *object) {
        document_.Spend(member.key().size() / 16);
        Visit(document_.Member(old, member.key()), member.value());
      }
    }
  }

  // Copies the old value to `place`. Returns whether there is a match within it.
  bool Copy(const JsonNode& old, JsonTree& place) {
    if (!old.has_id()) {
      place = document_.Whole(old).text;
      return false;
    }
    old.is_array() ? void(place.emplace_array()) : void(place.emplace_object());
    JsonNodes children;
    document_.Children(old, children);
    bool has_match = false;
    for (const JsonNode& child : children) {
      JsonTree& inner = old.is_array() ? place.get_array().emplace_back(nullptr)
                                       : place.get_object()[child.member()];
      has_match |= Copy(child, inner) || names_.contains(child.name);
    }
    return has_match;
  }

 private:
  // It also walks what has no old value, so that each copy counts as work.
  void Visit(const std::optional<JsonNode>& old, JsonTree& place) {
    if (document_.Spend(1 + TextOfTree(place).size() / 16))
      SetWithin(old.value_or(JsonNode{"none", "null"}), place);
  }

  JsonDocument& document_;
  const JsonTree& value_;
  bool merges_;
  std::set<std::string_view> names_;
};

// A merge without a match within it changes only the members of its patch.
void ChangeInTurn(JsonCall& call, const JsonNodes& matches, const JsonTree& tree, bool merges) {
  NestedMatches nested(call.document, matches, tree, merges);
  for (const JsonNode& node : matches) {
    if (!call.ok() || call.editor().IsGone(node)) continue;
    JsonTree value;
    if (merges && !nested.Copy(node, value)) {
      call.editor().Merge(node, tree);
      continue;
    }
    nested.SetWithin(node, value);
    call.editor().Replace(node, value);
  }
}

// Returns whether the reply is OK.
bool SetAtPath(JsonCall& call, bool exists, const JsonPath& path, const JsonTree& tree,
               const JsonSetting& setting) {
  if (path.error) call.document.Fail(*path.error);
  if (!exists && !setting.may_add) return false;
  if (!exists && !path.is_root()) call.Fail("SYNTAXERR", "new objects must be created at the root");
  if (!call.ok() || (exists && path.is_root() && !setting.may_replace)) return false;
  if (path.is_root() && !setting.is_followed && !(exists && setting.merges)) {
    call.ReplaceDocument(tree);
    return true;
  }
  JsonNodes matches = call.search.Find(path);
  if (!(matches.empty() ? setting.may_add : setting.may_replace)) return false;
  DropRepeats(matches);
  if (matches.size() > 1 && path.has_descent() && (setting.merges || call.is_of_valkey())) {
    ChangeInTurn(call, matches, tree, setting.merges);
  } else if (setting.merges) {
    for (const JsonNode& node : matches) call.editor().Merge(node, tree);
  } else {
    for (const JsonNode& node : matches) call.editor().Replace(node, tree);
  }
  if (path.is_root()) return true;
  if ((setting.may_add && AddMissing(call, path, !matches.empty(), tree)) || !matches.empty())
    return true;
  if (call.is_of_valkey() && path.is_legacy) call.document.Fail(call.search.Miss(path));
  return call.is_of_valkey();
}

void RoundAsAsked(JsonCall& call, std::string_view name, JsonTree& tree) {
  constexpr std::pair<std::string_view, FloatFormat> kFormats[] = {
      {"FP16", kFloat16}, {"BF16", kBrainFloat16}, {"FP32", kFloat32}, {"FP64", kFloat64}};
  const auto* const format = std::ranges::find_if(
      kFormats, [name](const auto& each) { return EqualsIgnoreCase(each.first, name); });
  if (format == std::end(kFormats))
    return call.Fail("SYNTAXERR", "FPHA is FP16, BF16, FP32 or FP64");
  if (!RoundArrays(tree, format->second))
    call.Fail("OVERFLOW", "value out of range for " + std::string(format->first));
}

// Whether a JSON.SET is going to replace the whole document, with a text that needs slices.
bool SetsInSlices(const JsonCall& call) {
  const Args args = call.op.args;
  if (args[2].size() <= call.in.most_text_at_once) return false;
  const JsonPath path = call.PathAt(1);
  return !path.error && path.is_root() &&
         (args.size() == 3 ||
          (args.size() == 4 && EqualsIgnoreCase(args[3], call.exists() ? "xx" : "nx")));
}

}  // namespace

void JsonSet(JsonCall& call) {
  const Args args = call.op.args;
  if (call.is_of_valkey() && args.size() > 4)
    return call.Fail("ERR", "wrong number of arguments for 'json.set' command");
  if (SetsInSlices(call)) {
    call.ReplaceDocumentInSlices(args[2], "json.set");
    return call.reply.Ok();
  }
  JsonTree tree = call.TreeAt(2);
  JsonSetting setting;
  for (size_t i = 3; i < args.size(); ++i) {
    if (EqualsIgnoreCase(args[i], "nx") && setting.may_add) {
      setting.may_replace = false;
    } else if (EqualsIgnoreCase(args[i], "xx") && setting.may_replace) {
      setting.may_add = false;
    } else if (EqualsIgnoreCase(args[i], "fpha") && i + 1 < args.size()) {
      RoundAsAsked(call, args[++i], tree);
    } else {
      return call.Fail("SYNTAXERR", "syntax error");
    }
  }
  SetAtPath(call, call.exists(), call.PathAt(1), tree, setting) ? call.reply.Ok()
                                                                : call.reply.Null();
  call.Commit("json.set");
}

void JsonMerge(JsonCall& call) {
  SetAtPath(call, call.exists(), call.PathAt(1), call.TreeAt(2), {.merges = true})
      ? call.reply.Ok()
      : call.reply.Null();
  call.Commit("json.merge");
}

void JsonCheckSet(JsonCall& call) {
  SetAtPath(call, call.exists(), call.PathAt(1), call.TreeAt(2), {});
  call.Check();
  call.reply.Ok();
}

// Each part is first checked against the documents as they are. A part on a repeated key is then
// worked out again, and has no effect if an earlier part has taken its path away.
void JsonMSet(JsonCall& call) {
  const size_t count = call.in.keys.size();
  std::map<std::string_view, std::vector<size_t>> parts_of_keys;
  for (size_t i = 0; i < count; ++i) parts_of_keys[call.in.keys[i].key].push_back(i);
  const auto set = [](JsonCall& part, size_t i, bool exists, bool is_followed) {
    return SetAtPath(part, exists, part.PathAt(3 * i + 1), part.TreeAt(3 * i + 2),
                     {.is_followed = is_followed});
  };
  std::deque<JsonCall> checked;
  std::vector<bool> is_set(count);
  for (size_t i = 0; i < count; ++i) {
    JsonCall& part = checked.emplace_back(call.op, call.in, call.out, i, i);
    is_set[i] = set(part, i, part.exists(), false);
    if (!part.Check() && !part.ok()) return call.document.Fail(part.document.error());
  }
  for (size_t i = 0; i < count; ++i) {
    const std::vector<size_t>& parts = parts_of_keys[call.in.keys[i].key];
    if (parts.size() == 1) {
      checked[i].Commit("json.mset");
      continue;
    }
    JsonCall part(call.op, call.in, call.out, parts[0], i);
    const bool is_planned = set(part, i, true, i != parts.back());
    part.Commit("json.mset");
    is_set[i] = is_planned && part.ok();
  }
  call.is_of_valkey() || std::ranges::count(is_set, false) == 0 ? call.reply.Ok()
                                                                : call.reply.Null();
}

}  // namespace cartwheel::server
