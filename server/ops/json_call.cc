#include "server/ops/json_call.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/ops/json_source.h"
#include "server/ops/string_value.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kJsonKindNames[] = {"null",   "boolean", "number",
                                               "string", "array",   "object"};

}  // namespace

bool JsonCall::NeedKey() {
  if (!exists())
    Fail("NONEXISTENT", "could not perform this operation on a key that doesn't exist");
  return ok();
}

int64_t JsonCall::IntegerAt(size_t index, int64_t otherwise) {
  const auto integer = index < op.args.size() ? ParseInteger(op.args[index]) : otherwise;
  if (!integer) Fail("ERR", "value is not an integer or out of range");
  return integer.value_or(0);
}

JsonTree JsonCall::TreeAt(size_t index) {
  auto tree = ParseJsonTree(op.args[index], op.rules);
  if (tree) return *std::move(tree);
  document.Fail(std::move(tree.error()));
  return "null";
}

JsonNodes JsonCall::Matches(const JsonPath& path, std::optional<JsonKind> kind) {
  JsonNodes matches = search.Find(path);
  if (op.access != Access::kRead) DropRepeats(matches);
  if (!path.is_legacy) return matches;
  if (matches.empty()) {
    document.Fail(search.Miss(path));
  } else if (kind && std::ranges::count(matches, *kind, &JsonNode::kind) == 0) {
    Fail("WRONGTYPE", "wrong type of path value - expected " +
                          std::string(kJsonKindNames[std::to_underlying(*kind)]) + " but found " +
                          std::string(NameOfJsonType(matches[0])));
  }
  return matches;
}

bool JsonCall::HasRoom(size_t began) {
  if (reply.size() - began > in.max_string_bytes) document.Fail(JsonError::TooLongReply());
  return ok();
}

void JsonCall::ReplaceDocument(const JsonTree& tree) {
  auto whole = JsonEditor::NewDocument(tree, op.rules, random_);
  if (!whole) return document.Fail(std::move(whole.error()));
  whole->expire_at = ExpiryOf(in.values[key_]);
  whole_ = cluster::Change::Elements(*std::move(whole));
}

void JsonCall::ReplaceDocumentInSlices(std::string_view json, std::string_view event) {
  out.items_follow =
      std::make_unique<JsonSource>(json, op.rules, ExpiryOf(in.values[key_]), random_);
  Tell(event);
}

void JsonCall::Commit(std::string_view event) {
  if (!Check()) return;
  if (whole_) {
    out.changes[key_] = *std::move(whole_);
  } else {
    editor_->MakeIn(*in.collections[key_]);
  }
  Tell(event);
}

void JsonCall::Tell(std::string_view event) const {
  out.Tell({is_of_valkey() ? kGenericEvents : kModuleEvents, event}, key_);
}

std::string_view NameOfJsonType(const JsonNode& node) {
  return JsonIntegerIn(node.text) ? "integer" : kJsonKindNames[std::to_underlying(node.kind())];
}

}  // namespace cartwheel::server
