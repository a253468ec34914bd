// The JSON commands that change values which exist.
#include <algorithm>
#include <cmath>
#include <vector>

#include <fmt/format.h>

#include "server/json/json_printer.h"
#include "server/ops/collection_value.h"
#include "server/ops/json_call.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// As in Redis, a result beyond 2^63 - 1 overflows unless an operand is that large already.
std::string Calculate(JsonCall& call, std::string_view a, std::string_view b, bool multiplies) {
  const auto left = JsonIntegerIn(a);
  if (const auto right = JsonIntegerIn(b); left && right) {
    const JsonInteger most = std::max(*left, *right) > INT64_MAX ? UINT64_MAX : INT64_MAX;
    JsonInteger result = *left + *right;
    if (!(multiplies && __builtin_mul_overflow(*left, *right, &result)) && result >= INT64_MIN &&
        result <= most)
      return fmt::format("{}", result);
    if (!call.is_of_valkey()) call.Fail("OVERFLOW", "numeric overflow");
  }
  call.document.Spend(b.size() / 32);
  const double result =
      multiplies ? JsonDoubleIn(a) * JsonDoubleIn(b) : JsonDoubleIn(a) + JsonDoubleIn(b);
  if (!std::isfinite(result)) call.Fail("OVERFLOW", "result is not a number");
  return call.is_of_valkey() ? FormatScore(result) : JsonOfDouble(result);
}

// Returns the text of the argument, which has to be of this kind.
std::string LeafAt(JsonCall& call, size_t index, JsonKind kind, std::string_view error) {
  if (kind == JsonKind::kNumber && ParseInteger(call.op.args[index]))
    return std::string(call.op.args[index]);
  const auto tree = ParseJsonTree(call.op.args[index], call.op.rules);
  if (tree && JsonNode{.text = TextOfTree(*tree)}.kind() == kind)
    return std::string(TextOfTree(*tree));
  tree || tree.error().code != "LIMIT" ? call.Fail("WRONGTYPE", error)
                                       : call.document.Fail(tree.error());
  return "";
}

// RESP2 gets the results as JSON, and RESP3 as numbers.
void ChangeNumbers(JsonCall& call, bool multiplies) {
  const std::string operand = LeafAt(call, 2, JsonKind::kNumber, "bad input number");
  if (!call.NeedKey()) return;
  const JsonPath path = call.PathAt(1);
  const JsonNodes matches = call.Matches(path, JsonKind::kNumber);
  std::string json = "[";
  if (call.is_resp3()) call.reply.Array(matches.size());
  for (size_t i = 0; i < matches.size() && call.ok(); ++i) {
    const bool is_number = matches[i].kind() == JsonKind::kNumber;
    const std::string result =
        is_number ? Calculate(call, matches[i].text, operand, multiplies) : "null";
    if (is_number) call.editor().ReplaceWithLeaf(matches[i], result);
    if (call.is_resp3()) {
      const auto integer = SignedJsonIntegerIn(result);
      integer     ? call.reply.Integer(*integer)
      : is_number ? call.reply.Double(JsonDoubleIn(result))
                  : call.reply.Null();
    } else if (!path.is_legacy) {
      (i == 0 ? json : json += ',') += result;
    } else if (is_number) {
      json = result;
    }
  }
  if (!call.is_resp3()) call.reply.Bulk(path.is_legacy ? json : json += ']');
}

// Returns the text that JSON.CLEAR gives a leaf, which may be the one that it has.
std::string_view ClearedLeaf(const JsonCall& call, const JsonNode& leaf) {
  if (leaf.kind() == JsonKind::kNumber) return JsonDoubleIn(leaf.text) == 0 ? leaf.text : "0";
  if (!call.is_of_valkey() || leaf.kind() == JsonKind::kNull) return leaf.text;
  return leaf.kind() == JsonKind::kString ? "\"" : "false";
}

// Without an index it appends.
void InsertElements(JsonCall& call, std::optional<int64_t> index) {
  std::vector<JsonTree> trees;
  for (size_t i = index ? 3 : 2; i < call.op.args.size(); ++i) trees.push_back(call.TreeAt(i));
  if (!call.NeedKey()) return;
  call.AnswerEach(call.PathAt(1), JsonKind::kArray, [&](const JsonNode& array) {
    const auto size = static_cast<int64_t>(call.document.SizeOf(array));
    int64_t at = index.value_or(size);
    if (at < 0) at = size == 0 && call.is_of_valkey() ? 0 : at + size;
    if (at < 0 || at > size) return call.Fail("OUTOFBOUNDARIES", "index out of bounds");
    call.editor().Insert(array, static_cast<uint64_t>(at), trees);
    call.reply.Integer(size + std::ssize(trees));
  });
}

}  // namespace

// In Redis the key goes with the last value of its root.
void JsonDel(JsonCall& call) {
  const JsonPath path = call.PathAt(1);
  if (!call.exists()) return call.reply.Integer(0);
  JsonNodes matches = call.search.Find(path);
  DropRepeats(matches);
  const bool has_root = !matches.empty() && matches[0].depth == 0;
  int64_t removed = has_root ? 1 : 0;
  for (size_t i = 0; !has_root && i < matches.size(); ++i)
    removed += call.editor().Remove(matches[i]) || call.is_of_valkey() ? 1 : 0;
  call.reply.Integer(removed);
  const auto of_root = std::ranges::count(matches, 1, &JsonNode::depth);
  const bool empties = of_root > 0 && !call.is_of_valkey() &&
                       std::cmp_equal(of_root, call.document.SizeOf(call.document.Root()));
  if (has_root || empties) call.DeleteDocument();
  call.Commit("json.del");
}

void JsonClear(JsonCall& call) {
  if (!call.NeedKey()) return;
  JsonNodes matches = call.search.Find(call.PathAt(1));
  DropRepeats(matches);
  int64_t cleared = 0;
  for (const JsonNode& node : matches) {
    if (call.editor().IsGone(node) ||
        (node.has_id() ? call.document.SizeOf(node) == 0 : ClearedLeaf(call, node) == node.text))
      continue;
    node.has_id() ? call.editor().RemoveChildren(node)
                  : call.editor().ReplaceWithLeaf(node, ClearedLeaf(call, node));
    ++cleared;
  }
  call.reply.Integer(cleared);
  call.Commit("json.clear");
}

void JsonToggle(JsonCall& call) {
  if (!call.NeedKey()) return;
  const JsonPath path = call.PathAt(1);
  call.AnswerEach(path, JsonKind::kBoolean, [&](const JsonNode& node) {
    const std::string_view text = node.text == "true" ? "false" : "true";
    call.editor().ReplaceWithLeaf(node, text);
    path.is_legacy ? call.reply.Bulk(text) : call.reply.Integer(text == "true" ? 1 : 0);
  });
  call.Commit("json.toggle");
}

void JsonNumIncrBy(JsonCall& call) {
  ChangeNumbers(call, /*multiplies=*/false);
  call.Commit("json.numincrby");
}

void JsonNumMultBy(JsonCall& call) {
  ChangeNumbers(call, /*multiplies=*/true);
  call.Commit("json.nummultby");
}

void JsonStrAppend(JsonCall& call) {
  const size_t last = call.op.args.size() - 1;
  const std::string more = LeafAt(call, last, JsonKind::kString,
                                  R"(the value has to be a string of JSON, such as '"text"')");
  if (!call.NeedKey()) return;
  call.AnswerEach({last == 2 ? call.op.args[1] : ".", call.op.rules}, JsonKind::kString,
                  [&](const JsonNode& node) {
                    const std::string text =
                        std::string(call.document.Whole(node).text).append(more, 1);
                    call.editor().ReplaceWithLeaf(node, text);
                    call.reply.Integer(std::ssize(text) - 1);
                  });
  call.Commit("json.strappend");
}

void JsonArrAppend(JsonCall& call) {
  InsertElements(call, std::nullopt);
  call.Commit("json.arrappend");
}

void JsonArrInsert(JsonCall& call) {
  InsertElements(call, call.IntegerAt(2));
  call.Commit("json.arrinsert");
}

// An index beyond an end stands for that end.
void JsonArrPop(JsonCall& call) {
  const int64_t index = call.IntegerAt(2, -1);
  if (!call.NeedKey()) return;
  call.AnswerEach(call.PathAt(1), JsonKind::kArray, [&](const JsonNode& array) {
    auto element = call.document.Element(array, index);
    if (!element) element = call.document.Element(array, index < 0 ? 0 : -1);
    if (!element) return call.reply.Null();
    call.reply.Bulk(JsonOfNode(call.document, *element));
    call.editor().Remove(*element);
  });
  call.Commit("json.arrpop");
}

void JsonArrTrim(JsonCall& call) {
  const int64_t start = call.IntegerAt(2);
  const int64_t stop = call.IntegerAt(3);
  if (!call.NeedKey()) return;
  call.AnswerEach(call.PathAt(1), JsonKind::kArray, [&](const JsonNode& array) {
    const auto size = static_cast<int64_t>(call.document.SizeOf(array));
    const auto place = [size](int64_t index) {
      return std::clamp<int64_t>(index < 0 ? index + size : index, 0, size);
    };
    const int64_t first = start < 0 && call.is_of_valkey() ? 0 : place(start);
    const int64_t end = std::clamp(place(stop) + 1, first, size);
    JsonNodes gone;
    call.document.Slice(array, 0, static_cast<uint64_t>(first), gone);
    call.document.Slice(array, static_cast<uint64_t>(end), UINT64_MAX, gone);
    for (const JsonNode& element : gone) call.editor().Remove(element);
    call.reply.Integer(end - first);
  });
  call.Commit("json.arrtrim");
}

}  // namespace cartwheel::server
